/** Whether a log is complete. Recovery, the background check and the data tools all use these rules. */
import { counterOf, type Zxid } from '@quorate/protocol/txn/zxid'
import { listLogs, versionDirectory } from '../disk/data-directories.ts'
import type { Disk } from '../disk/disk.ts'
import { isSuccessor } from '../txn-log/log-format.ts'
import type { ReplicaPlaces } from './inventory.ts'

/**
 * Whether transactions are missing between two records. A file must continue the ledger with the next counter or a later epoch.
 * @param expectedZxids are known to have been stored. Only they reveal that the last records of an epoch are missing.
 */
export function isLogGap(
  before: Zxid,
  next: Zxid,
  isFirstOfFile: boolean,
  expectedZxids: readonly Zxid[],
): boolean {
  if (next <= before + 1) return false
  if (isFirstOfFile && !isSuccessor(before, next)) return true
  return expectedZxids.some((zxid) => before < zxid && zxid < next && counterOf(zxid) !== 0)
}

/** Every server creates both `version-2` folders before its first snapshot or vote, and the data tools keep them. */
export function isLogFolderLost(disk: Disk, { dataDir, dataLogDir }: ReplicaPlaces): boolean {
  const hasFolder = (parent: string): boolean => disk.list(parent).includes('version-2')
  if (!hasFolder(dataDir) || hasFolder(dataLogDir)) return false
  // Recovery refuses logs that are in the wrong directory, and its message is more precise.
  return listLogs(disk, versionDirectory(dataDir)).length === 0
}
