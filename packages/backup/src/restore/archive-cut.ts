/**
 * Finds one moment in all groups' archived logs. Dates select it, except where zxids show that a date is wrong. ADR 40 has the reasons.
 *
 * 1. No group goes past the manifest's `ends`. Its later files may belong to a round that did not reach the other groups.
 * 2. A group stops at its first transaction that is dated after the requested time, unless that date is also after the archive's end and
 *    the transaction is known to be earlier: from the manifest, a checkpoint, or a later transaction of the same log.
 * 3. If the root group's log passes the requested time twice, the checkpoints keep the data groups at the same one of those moments.
 */
import type { GroupZxids, StoredBackup } from '@quorate/log/backup/stored-backups'
import type { ZxidBounds } from '@quorate/partition/restore/log-span'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { type ArchivedTxn, archivedTxns, groupsOf } from './archived-log.ts'
import type { RestoreFiles } from './restore-ports.ts'

export interface ArchiveCut {
  readonly toTimeMs: number
  readonly boundsByGroup: ReadonlyMap<number, ZxidBounds>
}

type Log = Iterable<ArchivedTxn>

interface Limits {
  readonly toTimeMs: number
  /** The time at which the archive ends. */
  readonly endMs: number
  /** Up to this zxid, the group's transactions are known to precede the requested time. */
  readonly knownZxid: Zxid
}

/** @param requestedMs undefined for the latest state */
export function archiveCutOf(
  files: RestoreFiles,
  backup: StoredBackup,
  requestedMs: number | undefined,
): ArchiveCut {
  const { starts, ends } = backup.manifest
  const logOf = (group: number): Log => archivedTxns(files, backup, group)
  const end = archiveEndOf(backup, logOf(0))
  const toTimeMs = requestedMs ?? end.timeMs
  const known = toTimeMs >= end.timeMs ? end.committed : {}
  const rootLimits = { toTimeMs, endMs: end.timeMs, knownZxid: known[0] ?? 0 }
  const rootZxid = lastZxidBefore(logOf(0), starts[0]!, rootLimits)
  const { before, hasSkippedDates, beforeStep } = surveyRoot(logOf(0), rootZxid, toTimeMs)
  const boundsByGroup = new Map([[0, { min: rootZxid, max: ends[0]! }]])
  for (const group of groupsOf(backup).filter((it) => it !== 0)) {
    const min = lastZxidBefore(logOf(group), starts[group] ?? 0, {
      toTimeMs,
      // If the root group is past a step of the clock, a date before the archive's end may be from before that step.
      endMs: hasSkippedDates ? toTimeMs : end.timeMs,
      knownZxid: Math.max(known[group] ?? 0, before[group] ?? 0),
    })
    const max = Math.min(ends[group]!, beforeStep[group] ?? Infinity)
    boundsByGroup.set(group, { min, max })
  }
  return { toTimeMs, boundsByGroup }
}

/** The latest time up to which all groups' logs are complete, and the transactions that are known to precede it. */
function archiveEndOf(
  backup: StoredBackup,
  rootLog: Log,
): { timeMs: number; committed: GroupZxids } {
  const { untilMs, ends, committed } = backup.manifest
  if (committed !== undefined) return { timeMs: untilMs, committed }
  // Every release archives the root group first, so the other logs reach its last transaction, even if the archiving clock was behind.
  let timeMs = untilMs
  for (const txn of rootLog) if (txn.zxid === ends[0]) timeMs = Math.max(timeMs, txn.timeMs)
  return { timeMs, committed: { 0: ends[0]! } }
}

/** The last transaction that rule 2 includes. */
function lastZxidBefore(log: Log, startZxid: Zxid, { toTimeMs, endMs, knownZxid }: Limits): Zxid {
  let last = startZxid
  for (const { zxid, timeMs } of log) {
    if (timeMs > toTimeMs && timeMs <= endMs) break
    if (timeMs <= toTimeMs || zxid <= knownZxid) last = zxid
  }
  return last
}

interface RootSurvey {
  /** The last checkpoint before the cut. */
  readonly before: GroupZxids
  /** Whether a transaction before the cut is dated after the requested time. */
  readonly hasSkippedDates: boolean
  /** If the clock goes back to the requested time after the cut: the last checkpoint in between. */
  readonly beforeStep: GroupZxids
}

function surveyRoot(rootLog: Log, cutZxid: Zxid, toTimeMs: number): RootSurvey {
  let before: GroupZxids = {}
  let after: GroupZxids = {}
  let hasSkippedDates = false
  for (const { zxid, timeMs, checkpoint } of rootLog) {
    if (zxid <= cutZxid) {
      before = checkpoint ?? before
      hasSkippedDates ||= timeMs > toTimeMs
    } else if (timeMs > toTimeMs) after = checkpoint ?? after
    else return { before, hasSkippedDates, beforeStep: after }
  }
  return { before, hasSkippedDates, beforeStep: {} }
}
