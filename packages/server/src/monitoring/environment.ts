/** Describes the process's environment for `envi` and `mntr`. */
import { readdirSync, readFileSync, statSync } from 'node:fs'
import * as os from 'node:os'
import { ifReadable } from '@quorate/protocol/platform/if-readable'

/** Java's names for Node's architectures. */
const javaArchitectures: Readonly<Record<string, string>> = {
  x64: 'amd64',
  arm64: 'aarch64',
  ia32: 'x86',
}

/**
 * Compatibility: `envi` prints `node.*` lines in place of ZooKeeper's lines about Java.
 */
export function environmentLines(version: string): readonly (readonly [string, string])[] {
  return [
    ['zookeeper.version', version],
    ['host.name', os.hostname()],
    ['node.version', process.version],
    ['node.path', process.execPath],
    ['os.name', os.type()],
    ['os.arch', javaArchitectures[process.arch] ?? process.arch],
    ['os.version', os.release()],
    ['user.name', orUnknown(() => os.userInfo().username)],
    ['user.home', orUnknown(() => os.userInfo().homedir)],
    ['user.dir', orUnknown(() => process.cwd())],
    ['node.memory.rss', orUnknown(() => megabytes(process.memoryUsage().rss))],
    ['node.memory.heap', orUnknown(() => megabytes(process.memoryUsage().heapTotal))],
    ['node.memory.external', orUnknown(() => megabytes(process.memoryUsage().external))],
  ]
}

/** Returns `?` on failure, as Java does. A container's user may have no name, a directory may be gone, or descriptors may run out. */
function orUnknown(read: () => string): string {
  return ifReadable(() => read()) ?? '?'
}

function megabytes(bytes: number): string {
  return `${Math.floor(bytes / 1_048_576)}MB`
}

/** The number of open file descriptors of this process, and their limit. Undefined if the system does not report them. */
export function descriptorCounts(): { readonly open: number; readonly max: number } | undefined {
  try {
    const limits = readFileSync('/proc/self/limits', 'utf8')
    const max = /^Max open files\s+(\d+)/m.exec(limits)
    // Since Linux 6.2 the size is the count, which saves listing one entry per connection.
    const open = statSync('/proc/self/fd').size || readdirSync('/proc/self/fd').length
    return { open, max: Number(max?.[1]) }
  } catch {
    return undefined
  }
}
