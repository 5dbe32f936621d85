/**
 * Finds the lowest memory limit of this process's control group and its ancestors. `process.constrainedMemory()` reads only the process's
 * own group, and mistakes a version 1 reservation for a limit.
 */
import { posix } from 'node:path'

/** Yields the path of each file that it needs, and receives the file's text, which is empty if there is no such file. */
export type FileReads<T> = Generator<string, T, string>

interface Hierarchy {
  readonly type: 'cgroup' | 'cgroup2'
  /** The directories of the process's group and of its visible ancestors. */
  readonly groups: readonly { readonly directory: string; readonly isOwn: boolean }[]
}

export const mountInfoPath = '/proc/self/mountinfo'
const usualMountPoints = { cgroup: '/sys/fs/cgroup/memory', cgroup2: '/sys/fs/cgroup' }
const usedPatterns = {
  cgroup: /^total_(?:rss|shmem) (\d+)$/gm,
  cgroup2: /^(?:anon|shmem) (\d+)$/gm,
}

export class CgroupLimit {
  #memberships = ''
  #hierarchy: Hierarchy | undefined;

  /**
   * @param figure `free` subtracts what each group uses. Unlike `process.availableMemory()`, it counts cached files as free.
   * @returns bytes. Without a limit, that is Infinity or nearly 2^63.
   */
  *read(figure: 'limit' | 'free' = 'limit'): FileReads<number> {
    const memberships = yield '/proc/self/cgroup'
    // A host can have thousands of mounts, so they are read again only if the process has been moved.
    if (memberships !== this.#memberships) {
      this.#hierarchy = hierarchyOf({ memberships, mountInfo: yield mountInfoPath })
      this.#memberships = memberships
    }
    const { type, groups = [] } = this.#hierarchy ?? {}
    let lowest = Infinity
    for (const { directory, isOwn } of groups) {
      const limits: (string | undefined)[] = []
      const prefix = `${directory}/memory`
      // Above memory.high, the kernel stalls a process until it has freed memory.
      if (type === 'cgroup2') limits.push(yield `${prefix}.max`, yield `${prefix}.high`)
      else if (isOwn || (yield `${prefix}.use_hierarchy`).trim() !== '0')
        limits.push(yield `${prefix}.limit_in_bytes`)
      // This figure includes the ancestors that a container cannot see.
      if (type === 'cgroup' && isOwn)
        limits.push(/^hierarchical_memory_limit (\d+)$/m.exec(yield `${prefix}.stat`)?.[1])
      let bytes = Math.min(...limits.map(Number).filter((limit) => limit > 0))
      const stat = figure === 'free' ? yield `${prefix}.stat` : ''
      for (const [, used] of stat.matchAll(usedPatterns[type!])) bytes -= Number(used)
      lowest = Math.min(lowest, bytes)
    }
    return lowest
  }
}

/** A line of `memberships` is `id:controllers:path`. On a hybrid system, version 2 has the controllers that no line names. */
function hierarchyOf({
  memberships,
  mountInfo,
}: Readonly<Record<'memberships' | 'mountInfo', string>>): Hierarchy | undefined {
  const version1Path = /^\d+:(?:[^:\n]*,)?memory(?:,[^:\n]*)?:(\/.*)$/m.exec(memberships)?.[1]
  const path = version1Path ?? /^0::(\/.*)$/m.exec(memberships)?.[1]
  if (path === undefined) return undefined
  const type = version1Path === undefined ? 'cgroup2' : 'cgroup'
  const mounts = mountsOf(mountInfo, type)
  const names = namesOf(path)
  const groups = mounts.flatMap(({ root, mountPoint }) => {
    const below = names.slice(root.length)
    if (below.includes('..') || root.some((name, at) => name !== names[at])) return []
    return Array.from({ length: below.length + 1 }, (_, depth) => ({
      directory: posix.join(mountPoint, ...below.slice(0, depth)),
      isOwn: depth === below.length,
    }))
  })
  // A path with ".." is outside the cgroup namespace, whose limits then do not apply.
  if (groups.length > 0 || names.includes('..')) return { type, groups }
  // The mount was made in another namespace. Its root is the nearest group that can be identified.
  return { type, groups: [{ directory: mounts[0]!.mountPoint, isOwn: true }] }
}

/** A line is `id parent device root mountPoint options tag* - type source superOptions`. The result is never empty. */
function mountsOf(
  mountInfo: string,
  type: Hierarchy['type'],
): { readonly root: readonly string[]; readonly mountPoint: string }[] {
  const lines = mountInfo.matchAll(/^(?:\S+ ){3}(\S+) (\S+) .*- (cgroup2?) \S* (\S+)$/gm)
  const rootsByMountPoint = new Map<string, string>()
  // A later mount hides an earlier one at the same place.
  for (const [, root, mountPoint, mountType, options] of lines)
    if (mountType === type && (type === 'cgroup2' || options!.split(',').includes('memory')))
      rootsByMountPoint.set(unescaped(mountPoint!), unescaped(root!))
  if (rootsByMountPoint.size === 0) rootsByMountPoint.set(usualMountPoints[type], '/')
  return [...rootsByMountPoint].map(([mountPoint, root]) => ({ root: namesOf(root), mountPoint }))
}

function namesOf(path: string): string[] {
  return path.split('/').filter((name) => name !== '')
}

function unescaped(field: string): string {
  return field.replaceAll(/\\([0-7]{3})/g, (_, octal: string) =>
    String.fromCodePoint(Number.parseInt(octal, 8)),
  )
}
