/**
 * Decides whether files are missing from a ledger that no durable mark describes, such as that of Apache ZooKeeper (ADR 96).
 *
 * ZooKeeper writes its snapshots from its log, so a snapshot without any log is either incomplete, copied by hand, or fresh from a leader.
 * The files cannot show which. A member can settle that by a repair, and an operator with `quorate accept-loss`.
 *
 * Compatibility: Apache ZooKeeper serves a snapshot whose log is missing, and votes with an epoch whose data is missing.
 */
import type { DurableMark } from '@quorate/log/damage/durable-mark'
import type { Zxid } from '@quorate/protocol/txn/zxid'

export interface FoundFiles {
  readonly mark: Pick<DurableMark, 'durable'> | undefined
  /** Zab's `currentEpoch`, or 0. */
  readonly currentEpoch: number
  /** The newest one. It is blank if it has only the system nodes. */
  readonly snapshot: { readonly zxid: Zxid; readonly isBlank: boolean } | undefined
  readonly logs: 'some' | 'none' | 'no folder'
  /**
   * The log that Quorate last recorded. `none`: it, or one of its tools, has recorded that there was none. `moved`: the log is in the
   * directory in which it was written, but not in dataLogDir.
   */
  readonly recordedLog: 'unknown' | 'none' | 'some' | 'moved'
  /** Whether a directory next to dataDir has the first log of a ledger, and no snapshot. */
  readonly hasStrayLog: boolean
}

/** What is missing, if anything: the `log` after the snapshot, or all `data`. */
export function lostFilesOf(found: FoundFiles): 'log' | 'data' | undefined {
  const { mark, snapshot, logs, recordedLog } = found
  // ZooKeeper may have continued the ledger since the mark was written.
  const isOutdated = mark === undefined || mark.durable < (snapshot?.zxid ?? 0)
  if (recordedLog === 'moved' && isOutdated) return 'log'
  // Recovery compares the files with a mark, and refuses logs without a snapshot.
  if (mark !== undefined || logs === 'some' || recordedLog === 'none') return undefined
  if (snapshot === undefined) return found.currentEpoch > 0 ? 'data' : undefined
  // A server that has never been written to has a blank snapshot and an empty folder.
  const isUnused = snapshot.isBlank && logs === 'none' && recordedLog === 'unknown'
  return isUnused && !found.hasStrayLog ? undefined : 'log'
}
