/** Decides whether a running replica's files have vanished, and whether it may write them again in the same place (ADR 96). */
import type { DataFile } from '@quorate/log/disk/data-directories'
import { indexAt } from '@quorate/log/directory/inventory'
import { counterOf, type Zxid } from '@quorate/protocol/txn/zxid'

export interface ListedLedger {
  /** That of the newest snapshot or checkpoint marker, which must have been listed after the logs. */
  readonly snapshotZxid: Zxid | undefined
  readonly logs: readonly DataFile[]
  /** The logs of an earlier listing of the same ledger. */
  readonly earlierLogs: readonly DataFile[]
  /** The path of the log that takes the next record, if it exists already. */
  readonly openLog: string | undefined
  /** As it was before the listing. */
  readonly durableZxid: Zxid
}

/** Whether a restart would lack a file. Old files may be removed by a purge or by the operator. */
export function hasVanishedFile(listed: ListedLedger): boolean {
  const { snapshotZxid, logs, openLog, durableZxid } = listed
  const paths = new Set(logs.map(({ path }) => path))
  if (snapshotZxid === undefined || (openLog !== undefined && !paths.has(openLog))) return true
  if (durableZxid <= snapshotZxid || counterOf(durableZxid) === 0) return false
  const gone = listed.earlierLogs.filter(({ path }) => !paths.has(path))
  const all = [...logs, ...gone].toSorted((a, b) => a.zxid - b.zxid)
  const needed = all.slice(indexAt(all, snapshotZxid + 1))
  return needed.length === 0 || needed.some(({ path }) => !paths.has(path))
}

export interface DirectoryIdentity {
  readonly device: bigint
  readonly inode: bigint
  /** The time of its creation, or of its last change if the file system does not record that. */
  readonly createdAtMs: number
}

/** A directory and its ancestors, from the root down. It ends early if the next one is missing. */
export type DirectoryChain = readonly DirectoryIdentity[]

/**
 * Whether a path no longer leads to its volume. Files that were written there would be hidden by the next mount. A directory that was
 * deleted leaves its parent on the same file system, and one that was created again is new.
 * @param before the whole chain, at the time `beforeMs`
 */
export function isVolumeGone(
  { before, beforeMs }: { readonly before: DirectoryChain; readonly beforeMs: number },
  now: DirectoryChain,
): boolean {
  const device = now.at(-1)?.device
  // A file system that the path did not cross before has been mounted on purpose.
  if (device !== before.at(-1)?.device) return before.some((it) => it.device === device)
  // The mount point of a bind mount may be on the same file system as the volume.
  return now.some((it, at) => it.inode !== before[at]?.inode && it.createdAtMs < beforeMs)
}
