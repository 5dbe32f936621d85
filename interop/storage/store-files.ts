/** What a server is doing to its data directory, judged from outside by its files. */
import { lstatSync, readdirSync, readlinkSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { EnsembleMember } from '../../harness/ensemble-member.ts'

export const phases = ['flush', 'checkpoint', 'to-memory', 'to-rocksdb', 'install'] as const

export type Phase = (typeof phases)[number]

/** A checkpoint's marker has the name of a snapshot, and this size. */
const markerBytes = 21

/** The result is exact while the process is suspended. The caller knows which migration a start performs. */
export function isInPhase(member: EnsembleMember, phase: Phase): boolean {
  if (phase === 'flush') return isWritingTable(member.pid)
  const store = namesIn(join(member.dataDirectory, 'store'))
  const treeCount = store.filter((name) => name.startsWith('tree.')).length
  const files = namesIn(join(member.dataDirectory, 'version-2'))
  if (phase === 'checkpoint')
    return store.some((name) => name.endsWith('.tmp')) || hasUnmarkedCheckpoint(member, files)
  if (phase === 'install') return treeCount > 1 || files.some((name) => name.includes('received'))
  if (treeCount === 0) return false
  if (!isNewestMarker(member, files)) return true
  return phase === 'to-memory' && files.some((name) => isPartialSnapshot(member, name))
}

/** The directory of the current store, which contains `db` and the checkpoints. */
export function storePath(member: EnsembleMember): string {
  const root = join(member.dataDirectory, 'store')
  return join(root, namesIn(root).find((name) => /^tree\.\d+$/.test(name)) ?? 'none')
}

function checkpointNames(member: EnsembleMember): string[] {
  return namesIn(storePath(member)).filter((name) => name.startsWith('checkpoint.'))
}

/** The compaction that follows a flush also writes table files. */
function isWritingTable(pid: number): boolean {
  return namesIn(`/proc/${pid}/fd`).some((descriptor) => {
    const link = `/proc/${pid}/fd/${descriptor}`
    try {
      return readlinkSync(link).endsWith('.sst') && (lstatSync(link).mode & 0o200) !== 0
    } catch {
      // The descriptor has just been closed.
      return false
    }
  })
}

function hasUnmarkedCheckpoint(member: EnsembleMember, files: readonly string[]): boolean {
  return newestZxid(checkpointNames(member), 'checkpoint') > newestZxid(files, 'snapshot')
}

function isNewestMarker(member: EnsembleMember, files: readonly string[]): boolean {
  return sizeOf(member, `snapshot.${newestZxid(files, 'snapshot').toString(16)}`) === markerBytes
}

function sizeOf(member: EnsembleMember, name: string): number {
  const path = join(member.dataDirectory, 'version-2', name)
  return statSync(path, { throwIfNoEntry: false })?.size ?? 0
}

function newestZxid(names: readonly string[], prefix: string): number {
  const pattern = new RegExp(`^${prefix}\\.([0-9a-f]+)$`)
  const digits = names.flatMap((name) => pattern.exec(name)?.[1] ?? [])
  return Math.max(-1, ...digits.map((each) => Number.parseInt(each, 16)))
}

/** An earlier kill may have left a partial marker, which does not count. */
function isPartialSnapshot(member: EnsembleMember, name: string): boolean {
  return name.startsWith('snapshot.') && name.endsWith('.tmp') && sizeOf(member, name) > markerBytes
}

function namesIn(directory: string): string[] {
  try {
    return readdirSync(directory)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return []
    throw error
  }
}
