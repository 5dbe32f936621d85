/**
 * Finds the files that recovery from one of the newest snapshots would not read.
 *
 * A purge keeps the newest N snapshots that look complete, and every log that may hold a record after the oldest of them: the logs that
 * start later, and the one that was being written when that snapshot was taken.
 */
import { unlessCode } from '@quorate/protocol/platform/if-readable'
import {
  type DataFile,
  listLogs,
  listSnapshots,
  type SnapshotFile,
} from '../disk/data-directories.ts'
import { indexAt } from '../directory/inventory.ts'
import type { Disk } from '../disk/disk.ts'
import { unreadableCodes } from '../disk/read-file.ts'
import { isPlausibleSnapshot } from '../snapshot/snapshot-reader.ts'

/** Fewer would leave nothing to fall back to. Apache ZooKeeper has the same minimum. */
export const snapshotRetainCountMin = 3

export interface PurgeOptions {
  readonly disk: Disk
  /** The version-2 folder of dataDir. */
  readonly dataDirectory: string
  /** The version-2 folder of dataLogDir. */
  readonly logDirectory: string
  /** The number of snapshots to keep. A smaller value is raised to {@link snapshotRetainCountMin}. */
  readonly retainCount: number
  /** The log is also kept from this transaction on. */
  readonly keptZxid?: number | undefined
}

/** A permanently unreadable snapshot counts as damaged. Other errors may be transient, so they are thrown and nothing is purged. */
function isReadable(disk: Disk, snapshot: SnapshotFile): boolean {
  return unlessCode(() => isPlausibleSnapshot(disk, snapshot), ...unreadableCodes) ?? false
}

/** An error is thrown only at the end, so that a `FetchedDisk` fetches all files together. */
export function readableOf(disk: Disk, snapshots: readonly SnapshotFile[]): SnapshotFile[] {
  const kept: SnapshotFile[] = []
  const errors: unknown[] = []
  for (const snapshot of snapshots) {
    try {
      if (isReadable(disk, snapshot)) kept.push(snapshot)
    } catch (error) {
      errors.push(error)
    }
  }
  if (errors.length > 0) throw errors[0]
  return kept
}

/**
 * Lists the files that can be purged, in the order in which to remove them. Logs come last, oldest first: a crash may undo the latest
 * removals, and the remaining log must have no gap, because learners are synchronised from it.
 */
export function findPurgeable(options: PurgeOptions): readonly DataFile[] {
  const { disk, dataDirectory, logDirectory } = options
  const snapshots = listSnapshots(disk, dataDirectory)
  const count = Math.max(options.retainCount, snapshotRetainCountMin)
  const oldest = readableOf(disk, snapshots).slice(0, count).at(-1)
  if (oldest === undefined) return []
  const logs = logsBefore(listLogs(disk, logDirectory), oldest, options.keptZxid)
  return [...snapshots.filter(({ zxid }) => zxid < oldest.zxid), ...logs]
}

/** The logs that recovery from this snapshot would not read. @param keptZxid the log is also kept from here on */
export function logsBefore<Log extends DataFile>(
  logs: readonly Log[],
  base: DataFile,
  keptZxid: number = Infinity,
): Log[] {
  return logs.slice(0, indexAt(logs, Math.min(base.zxid, keptZxid)))
}
