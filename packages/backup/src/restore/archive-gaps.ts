/** Finds where the archived logs of a backup are missing or damaged. */
import { BackupError } from '@quorate/log/backup/backup-error'
import {
  archivedLogDirectory,
  lacksLogFiles,
  type StoredBackup,
} from '@quorate/log/backup/stored-backups'
import { listLogs } from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import { LogError } from '@quorate/log/log-error'
import { LogFileReader } from '@quorate/log/txn-log/log-file-reader'
import { isSuccessor } from '@quorate/log/txn-log/log-format'
import { formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { archivedTxns, groupsOf } from './archived-log.ts'
import { describeRanges, timeRangesOf } from './restorable-times.ts'
import type { RestoreFiles } from './restore-ports.ts'

/** The last transaction up to which a group's log is known to be complete, if it is before the end that the manifest records. */
interface Gap {
  readonly directory: string
  readonly zxid: Zxid
  readonly timeMs: number
  /** Whether it is only the earliest place where a missing file may belong. */
  readonly isHidden: boolean
}

export function firstGapOf(files: RestoreFiles, backup: StoredBackup): Gap | undefined {
  return groupsOf(backup)
    .flatMap((group) => gapIn(files, backup, group) ?? [])
    .toSorted((a, b) => a.timeMs - b.timeMs)[0]
}

/**
 * Refuses a replay that may have passed over a missing file, or stopped because the file is missing.
 * @param reachedZxidOf the last transaction that a group's replay has applied
 * @throws BackupError BACKUP_LOG_GAP, for {@link explainGap}
 */
export function checkNoHiddenGap(
  files: RestoreFiles,
  backup: StoredBackup,
  reachedZxidOf: (group: number) => Zxid,
): void {
  for (const group of groupsOf(backup)) {
    const gapZxid = hasFileAfterEnd(files, backup, group)
      ? gapIn(files, backup, group)?.zxid
      : hiddenGapIn(files, backup, group)
    if (reachedZxidOf(group) >= (gapZxid ?? Infinity))
      throw new BackupError('BACKUP_LOG_GAP', `A log file of ${backup.path} is missing.`)
  }
}

/** If such a file begins an epoch, a replay reaches it whether or not the log has the manifest's last transaction. */
function hasFileAfterEnd(
  { disk }: RestoreFiles,
  { path, manifest }: StoredBackup,
  group: number,
): boolean {
  const logs = listLogs(disk, archivedLogDirectory(path, group))
  return logs.some(({ zxid }) => zxid > manifest.ends[group]!)
}

/** Turns the error of a replay into one that names what the archive can still restore, if files are missing or damaged. */
export function explainGap(
  files: RestoreFiles,
  error: unknown,
  { backup, all }: { readonly backup: StoredBackup; readonly all: readonly StoredBackup[] },
): unknown {
  if (!(error instanceof BackupError) || error.code !== 'BACKUP_LOG_GAP') return error
  const { path, manifest } = backup
  const gap = firstGapOf(files, backup)
  if (gap === undefined) return error
  // A replay ends only at a transaction that is later than the requested time.
  const intact = { path, manifest: { ...manifest, untilMs: gap.timeMs - 1 } }
  const usable = all.map((each) => (each === backup ? intact : each))
  const advice =
    timeRangesOf(usable).length === 0
      ? 'Name'
      : `The backups can restore ${describeRanges(usable)}. Pass such a time with --to-time, or name`
  const place = `after zxid 0x${formatZxid(gap.zxid)}`
  const problem = gap.isHidden
    ? `lack a file, which may belong at the leader change ${place}`
    : `are missing or damaged ${place}`
  const override = gap.isHidden
    ? ` To replay the remaining files although writes may be missing, name that snapshot and add --logs ${path}.`
    : ''
  return new BackupError(
    'BACKUP_LOG_GAP',
    `The logs in ${gap.directory} ${problem}. ${advice} the snapshot file in ${path} to restore it without logs.${override}`,
    { cause: error },
  )
}

function gapIn(files: RestoreFiles, backup: StoredBackup, group: number): Gap | undefined {
  const { starts, ends } = backup.manifest
  const hiddenZxid = hiddenGapIn(files, backup, group)
  let last = { zxid: starts[group] ?? 0, timeMs: 0 }
  for (const txn of archivedTxns(files, backup, group)) {
    if (last.zxid === hiddenZxid) break
    last = txn
  }
  const directory = archivedLogDirectory(backup.path, group)
  const isHidden = last.zxid === hiddenZxid
  return last.zxid < ends[group]! ? { directory, ...last, isHidden } : undefined
}

/**
 * The zxids do not show a missing file that ended at a leader change, and the manifest's count does not show which file is missing. So if
 * more files are missing than the zxids show gaps, each leader change between two files is in doubt.
 * @returns the last zxid before the first such leader change
 */
function hiddenGapIn(
  { disk }: RestoreFiles,
  { path, manifest }: StoredBackup,
  group: number,
): Zxid | undefined {
  const directory = archivedLogDirectory(path, group)
  if (!lacksLogFiles(manifest, group, disk.list(directory))) return undefined
  const recorded = manifest.logFiles![group]!
  const logs = listLogs(disk, directory).filter(({ zxid }) => zxid <= recorded.zxid)
  let unexplainedCount = recorded.count - logs.length
  let doubtful: Zxid | undefined
  let end = { zxid: manifest.starts[group] ?? 0, isIntact: true }
  for (const { zxid, path: file } of logs) {
    if (zxid > end.zxid + 1 && isSuccessor(end.zxid, zxid)) doubtful ??= end.zxid
    else if (zxid > end.zxid + 1 && end.isIntact) unexplainedCount--
    const next = endOfFile(disk, file)
    end = { ...next, zxid: Math.max(end.zxid, next.zxid) }
  }
  if (end.isIntact && end.zxid < recorded.zxid) unexplainedCount--
  // Transactions after the manifest's end are never needed.
  const isNeeded = doubtful !== undefined && doubtful < manifest.ends[group]!
  return unexplainedCount > 0 && isNeeded ? doubtful : undefined
}

/** The last transaction that can be read. A gap after a damaged file is no evidence of a missing one. */
function endOfFile(disk: Disk, path: string): { zxid: Zxid; isIntact: boolean } {
  let reader: LogFileReader | undefined
  let zxid = 0
  try {
    reader = new LogFileReader(disk, path)
    while (reader.next()) zxid = reader.zxid
    return { zxid, isIntact: zxid > 0 && reader.tail?.kind === 'clean' }
  } catch (error) {
    if (!(error instanceof LogError)) throw error
    return { zxid, isIntact: false }
  } finally {
    reader?.close()
  }
}
