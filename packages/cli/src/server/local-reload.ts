/**
 * Reloads a server on this machine without credentials. The command listens on a socket file that belongs to the server's user, and signals
 * the server, which connects, reloads and sends the outcome. Other users cannot predict the socket's name or connect to it, and the server
 * ignores their sockets.
 *
 * The signal is SIGURG, because its default action is to do nothing: a wrong process survives it. SIGHUP would stop a
 * server on a terminal, and a closed terminal would make one under nohup apply a half-edited file.
 */
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { lchownSync, lstatSync, statSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { connect, createServer, type Server, type Socket } from 'node:net'
import { json } from 'node:stream/consumers'
import {
  type ConfigReloader,
  failedReload,
  type ReloadOutcome,
} from '@quorate/server/lifecycle/config-reloader'

const connectMsMax = 10_000
/** Unlike /tmp, it is writable in a read-only container, and systemd's PrivateTmp does not hide it. */
const directory = '/dev/shm'

function prefixOf(pid: number): string {
  return `quorate-reload-${pid}-`
}

export function serveLocalReloads(reloader: ConfigReloader): void {
  if (process.platform === 'linux')
    process.on('SIGURG', () => void answerCommands(reloader).catch(() => {}))
}

async function answerCommands(reloader: ConfigReloader): Promise<void> {
  for (const name of await readdir(directory)) {
    if (!name.startsWith(prefixOf(process.pid))) continue
    const path = `${directory}/${name}`
    const file = lstatSync(path, { throwIfNoEntry: false })
    if (file?.isSocket() !== true || file.uid !== process.geteuid!()) continue
    const socket = connect(path, () => {
      void reloader.reload().then((outcome) => socket.end(JSON.stringify(outcome)))
    })
    // A killed command leaves a socket without a listener.
    socket.unref().on('error', () => {})
  }
}

/** Closing the listener removes its file. */
async function listenFor(pid: number, listener: Server): Promise<void> {
  const path = `${directory}/${prefixOf(pid)}${randomUUID()}`
  const umask = process.umask(0o177)
  listener.listen(path)
  process.umask(umask)
  await once(listener, 'listening')
  if (process.geteuid!() === 0) lchownSync(path, statSync(`/proc/${pid}`).uid, -1)
}

const problemByCode: Readonly<Record<string, string>> = {
  ESRCH: 'No such process is running. Check --pid.',
  EPERM: "The process belongs to another user. Run the command as the server's user or as root.",
}

/** Never rejects. */
export async function reloadProcess(pid: number, timeoutMs: number): Promise<ReloadOutcome> {
  const listener = createServer()
  listener.maxConnections = 1
  try {
    process.kill(pid, 0)
    await listenFor(pid, listener)
    process.kill(pid, 'SIGURG')
    const signal = AbortSignal.timeout(Math.min(timeoutMs, connectMsMax))
    const [socket] = (await once(listener, 'connection', { signal })) as [Socket]
    return (await json(socket.setTimeout(timeoutMs, () => socket.destroy()))) as ReloadOutcome
  } catch (error) {
    const { code = '', syscall } = error as NodeJS.ErrnoException
    if (syscall === 'listen')
      return failedReload(
        'RELOAD_UNANSWERED',
        `Cannot create a socket in ${directory}. Make that directory writable, or use --server.`,
      )
    const problem =
      problemByCode[code] ??
      'It did not answer. Check that it is a Quorate server, and run the command in its container, if it has one.'
    return failedReload('RELOAD_UNANSWERED', problem)
  } finally {
    listener.close()
  }
}
