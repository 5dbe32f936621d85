/**
 * Keeps a wrong clock from silently shortening the restore of a scheduled backup. A replay stops at the first transaction that is dated
 * after its limit, which is too early if the clock was ahead then. The replay itself notices a clock that went back within its own logs.
 */
import { BackupError } from '@quorate/log'
import { compareZxids, type StoredBackup } from '@quorate/log/internal'
import { formatZxid } from '@quorate/protocol'
import { formatTime, type Messages } from '../reporting.ts'
import { type ArchivedTxn, archivedTxns, groupsOf } from './archived-log.ts'
import type { SourcePorts } from './local-source.ts'
import { endOf } from './scheduled-backups.ts'

/** A manifest's `untilMs` is the start of a round of archiving, which also copies the transactions that are committed while it runs. */
const roundMsMax = 5_000
/** The logs begin with the transactions that were committed while the snapshot was written. */
const snapshotMsMax = 1_800_000

/**
 * The limit for the latest state of a partitioned ensemble. The groups' logs were archived one after the other, so they end at different
 * moments, and only a time can select the same moment in all of them.
 */
export function latestTimeOf(backup: StoredBackup, { warn }: Messages): number {
  const endMs = endOf(backup)
  let [highestMs, hasGoneBack] = [0, false]
  for (const group of groupsOf(backup)) {
    let isPastEnd = false
    for (const { timeMs } of archivedTxns(backup, group)) {
      hasGoneBack ||= isPastEnd && timeMs <= endMs
      isPastEnd ||= timeMs > endMs
      highestMs = Math.max(highestMs, timeMs)
    }
  }
  if (highestMs <= endMs) return endMs
  if (!hasGoneBack && highestMs <= backup.manifest.untilMs + roundMsMax) return endMs
  warn(
    `The archive ends at ${formatTime(endMs)}, but has transactions dated up to ${formatTime(highestMs)}, so a clock may have been wrong. All of them are restored, and the groups may end a moment apart.`,
  )
  return highestMs
}

/**
 * @param all in the order of `findBackups`
 * @throws BackupError BACKUP_POINT_UNREACHABLE if a later backup has a state from before that time
 */
export async function checkClocks(
  chosen: StoredBackup,
  all: readonly StoredBackup[],
  toTimeMs: number,
  { warn, fetch }: SourcePorts,
): Promise<void> {
  const history = all.filter(({ manifest }) => manifest.history === chosen.manifest.history)
  const later = history.slice(history.indexOf(chosen) + 1)
  for (const rival of later.toReversed())
    if (await goesBackTo(toTimeMs, { chosen, later: rival }, fetch))
      throw new BackupError(
        'BACKUP_POINT_UNREACHABLE',
        `A clock was set back, so ${formatTime(toTimeMs)} names no single point: ${chosen.path} covers that time, but the later backup ${rival.path} has a state from before it. Name one of these folders, or find the transaction with "quorate log" and pass --to-zxid.`,
      )
  const archivedMs = Math.min(
    ...[chosen, ...later].map(({ manifest }) => manifest.untilMs).filter((it) => it >= toTimeMs),
  )
  for (const group of groupsOf(chosen)) {
    const doubt = doubtIn(chosen, group, { toTimeMs, archivedMs })
    if (doubt !== undefined) return warn(`A clock was wrong: ${doubt} than the requested time.`)
  }
  const { repeated } = chosen.manifest
  if (repeated !== undefined && repeated.fromMs <= toTimeMs && toTimeMs <= repeated.untilMs)
    warn(
      `A clock was set back from ${formatTime(repeated.untilMs)} to ${formatTime(repeated.fromMs)}, so it may have shown the requested time twice. The restored state may be newer than you intend. Check it with "quorate log".`,
    )
}

/** Describes the first transaction up to the end of the replay whose date cannot be right. */
function doubtIn(
  backup: StoredBackup,
  group: number,
  { toTimeMs, archivedMs }: { readonly toTimeMs: number; readonly archivedMs: number },
): string | undefined {
  const { fromMs } = backup.manifest
  let highestMs = fromMs - snapshotMsMax
  for (const txn of archivedTxns(backup, group)) {
    const { timeMs } = txn
    if (timeMs > archivedMs + roundMsMax)
      return `${describe(txn)}, but had been archived by ${formatTime(archivedMs)}. The restore stops before it, although it may be older`
    if (timeMs > toTimeMs) break
    if (timeMs > 0 && timeMs < highestMs - roundMsMax)
      return `${describe(txn)}, which is before the state that it follows. It is restored, although it may be newer`
    highestMs = Math.max(highestMs, timeMs)
  }
  return undefined
}

function describe({ zxid, timeMs }: ArchivedTxn): string {
  return `transaction 0x${formatZxid(zxid)} is dated ${formatTime(timeMs)}`
}

async function goesBackTo(
  toTimeMs: number,
  { chosen, later }: { readonly chosen: StoredBackup; readonly later: StoredBackup },
  fetch: SourcePorts['fetch'],
): Promise<boolean> {
  const { fromMs, untilMs, ends } = later.manifest
  // A time before the chosen backup comes from a clock that was behind, and does not compete with it.
  const competes = (timeMs: number): boolean =>
    chosen.manifest.fromMs <= timeMs && timeMs <= toTimeMs
  if (compareZxids(ends, chosen.manifest.ends) <= 0) return false
  if (competes(untilMs)) return true
  // A server replaces a backup as soon as the clock is set to before its start, so the others need not be read.
  if (toTimeMs < fromMs && fromMs <= untilMs) return false
  await fetch(later.path, 'logs')
  for (const group of groupsOf(later))
    for (const { zxid, timeMs } of archivedTxns(later, group))
      if (zxid > (chosen.manifest.ends[group] ?? 0) && competes(timeMs)) return true
  return false
}
