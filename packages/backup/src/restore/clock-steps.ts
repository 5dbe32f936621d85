/**
 * Keeps a wrong clock from silently shortening the restore of a scheduled backup. A replay stops at the first transaction that is dated
 * after its limit, which is too early if the clock was ahead then. The replay itself notices a clock that went back within its own logs.
 */
import { BackupError } from '@quorate/log/backup/backup-error'
import { compareZxids, type StoredBackup } from '@quorate/log/backup/stored-backups'
import { formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { formatTime } from '@quorate/protocol/platform/message-parts'
import { type ArchivedTxn, archivedTxns, groupsOf } from './archived-log.ts'
import type { RestoreFiles, RestorePorts } from './restore-ports.ts'

/** The members' clocks may differ by this much without a warning. It has no influence on what is restored. */
const clockErrorMsMax = 5_000
/** The logs begin with the transactions that were committed while the snapshot was written. */
const snapshotMsMax = 1_800_000

/**
 * @param all in the order of `findBackups`
 * @throws BackupError BACKUP_POINT_UNREACHABLE if a later backup has a state from before that time
 */
export async function checkClocks(
  chosen: StoredBackup,
  all: readonly StoredBackup[],
  toTimeMs: number,
  ports: RestorePorts,
): Promise<void> {
  const { files, warn } = ports
  const chain = all.filter(({ manifest }) => manifest.history === chosen.manifest.history)
  const later = chain.slice(chain.indexOf(chosen) + 1)
  for (const rival of later.toReversed())
    if (await goesBackTo(toTimeMs, { chosen, later: rival }, ports))
      throw new BackupError(
        'BACKUP_POINT_UNREACHABLE',
        `A clock was set back, so ${formatTime(toTimeMs)} names no single point: ${chosen.path} covers that time, but the later backup ${rival.path} has a state from before it. Name one of these folders, or find the transaction with "quorate log" and pass --to-zxid.`,
      )
  const witnesses = [chosen, ...later].filter(({ manifest }) => manifest.untilMs >= toTimeMs)
  for (const group of groupsOf(chosen)) {
    const doubt = doubtIn(files, chosen, group, { toTimeMs, witnesses })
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
  files: RestoreFiles,
  backup: StoredBackup,
  group: number,
  {
    toTimeMs,
    witnesses,
  }: { readonly toTimeMs: number; readonly witnesses: readonly StoredBackup[] },
): string | undefined {
  const { fromMs, isPartitioned } = backup.manifest
  let highestMs = fromMs - snapshotMsMax
  for (const txn of archivedTxns(files, backup, group)) {
    const { timeMs } = txn
    if (timeMs > toTimeMs) {
      const committedMs = committedBy(witnesses, group, txn.zxid)
      if (timeMs <= committedMs + clockErrorMsMax) break
      const outcome = isPartitioned
        ? 'It is restored only if later transactions show that it is older'
        : 'The restore stops before it, although it may be older'
      return `${describe(txn)}, but had been committed by ${formatTime(committedMs)}. ${outcome}`
    }
    if (timeMs > 0 && timeMs < highestMs - clockErrorMsMax)
      return `${describe(txn)}, which is before the state that it follows. It is restored, although it may be newer`
    highestMs = Math.max(highestMs, timeMs)
  }
  return undefined
}

/** The earliest time by which these manifests show that the transaction was committed, or Infinity. */
function committedBy(backups: readonly StoredBackup[], group: number, zxid: Zxid): number {
  const times = backups.flatMap((backup) => {
    const { manifest } = backup
    // Releases up to 0.8.0 read only the root group's log at the start of a round.
    const { starts, fromMs, untilMs, ends, committed = { 0: ends[0]! } } = manifest
    if (zxid <= (committed[group] ?? 0) && !hasOnlySnapshot(backup)) return untilMs
    return zxid <= (starts[group] ?? 0) ? Math.max(fromMs, untilMs) : []
  })
  return Math.min(...times)
}

/** Until logs are archived, `untilMs` is when the snapshot began. The snapshot can have later transactions, up to `fromMs`. */
function hasOnlySnapshot({ manifest }: StoredBackup): boolean {
  const { fromMs, untilMs, starts, ends, committed } = manifest
  return committed === undefined && untilMs < fromMs && compareZxids(starts, ends) === 0
}

function describe({ zxid, timeMs }: ArchivedTxn): string {
  return `transaction 0x${formatZxid(zxid)} is dated ${formatTime(timeMs)}`
}

async function goesBackTo(
  toTimeMs: number,
  { chosen, later }: { readonly chosen: StoredBackup; readonly later: StoredBackup },
  { files, fetch }: RestorePorts,
): Promise<boolean> {
  const { fromMs, untilMs, ends } = later.manifest
  // A time before the chosen backup comes from a clock that was behind, and does not compete with it.
  const competes = (timeMs: number): boolean =>
    chosen.manifest.fromMs <= timeMs && timeMs <= toTimeMs
  if (compareZxids(ends, chosen.manifest.ends) <= 0) return false
  if (hasOnlySnapshot(later)) return competes(fromMs)
  if (competes(untilMs)) return true
  // A server replaces a backup as soon as the clock is set to before its start, so the others need not be read.
  if (toTimeMs < fromMs && fromMs <= untilMs) return false
  await fetch(later.path, 'logs')
  for (const group of groupsOf(later))
    for (const { zxid, timeMs, hasOwnDate } of archivedTxns(files, later, group))
      if (hasOwnDate && zxid > (chosen.manifest.ends[group] ?? 0) && competes(timeMs)) return true
  return false
}
