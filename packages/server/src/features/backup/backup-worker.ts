/** The entry point of the process that works on the backup directory. See `directory-process.ts`. */
import { describeDiskError } from '../../disk/disk-full.ts'
import type { DirectoryCall, DirectoryReply } from './directory-process.ts'
import { type DirectorySettings, openBackupDirectory } from './node-directory.ts'

const bufferBytesMax = 4 * 1_048_576
const directory = openBackupDirectory(JSON.parse(process.argv[2]!) as DirectorySettings)

function send(reply: DirectoryReply): void {
  // If the server is gone, `disconnect` follows.
  process.send!(reply, undefined, undefined, () => {})
}

async function answer({ id, name, args }: DirectoryCall): Promise<void> {
  try {
    send({ id, value: await Reflect.apply(directory[name], directory, args) })
  } catch (error) {
    send({ id, problem: describeDiskError(error) })
  }
  setImmediate(freeBuffers)
}

/** V8 would let 64 MiB of dead buffers accumulate. */
function freeBuffers(): void {
  if (process.memoryUsage().arrayBuffers > bufferBytesMax) globalThis.gc?.()
}

// Backups contain every value and the password hashes in ACLs.
process.umask(0o077)
// A terminal or a service manager signals the whole group, and the server still archives its log then.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT', 'SIGUSR1'])
  process.on(signal, () => {})
process.on('message', (call: DirectoryCall) => void answer(call))
process.on('disconnect', () => process.exit())
// The server may have ended while this process loaded its code.
if (!process.connected) process.exit()
// This shows the server that no call has blocked.
setInterval(() => send({}), 1_000)
