/** Finds where the archived logs of a backup are missing or damaged. */
import { BackupError } from '@quorate/log/backup/backup-error'
import {
  archivedLogDirectory,
  lacksLogFiles,
  type StoredBackup,
} from '@quorate/log/backup/stored-backups'
import { formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { archivedTxns, groupsOf } from './archived-log.ts'
import { describeRanges } from './restorable-times.ts'
import type { RestoreFiles } from './restore-ports.ts'

/** The last transaction that can be read from a group's log, if it is before the end that the manifest records. */
interface Gap {
  readonly directory: string
  readonly zxid: Zxid
  readonly timeMs: number
}

export function firstGapOf(files: RestoreFiles, backup: StoredBackup): Gap | undefined {
  return groupsOf(backup)
    .flatMap((group) => gapIn(files, backup, group) ?? [])
    .toSorted((a, b) => a.timeMs - b.timeMs)[0]
}

/** A replay does not notice a missing file that ended at a leader change. The manifest's count shows that one is missing, but not which. */
export function hasLostLogFile({ disk }: RestoreFiles, backup: StoredBackup): boolean {
  const { path, manifest } = backup
  return groupsOf(backup).some((group) =>
    lacksLogFiles(manifest, group, disk.list(archivedLogDirectory(path, group))),
  )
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
  const ranges = describeRanges(all.map((each) => (each === backup ? intact : each)))
  return new BackupError(
    'BACKUP_LOG_GAP',
    `The logs in ${gap.directory} are missing or damaged after zxid 0x${formatZxid(gap.zxid)}. The backups can restore ${ranges}. Pass such a time with --to-time, or name the snapshot file in ${path} to restore it without logs.`,
    { cause: error },
  )
}

function gapIn(files: RestoreFiles, backup: StoredBackup, group: number): Gap | undefined {
  const { starts, ends } = backup.manifest
  let last = { zxid: starts[group] ?? 0, timeMs: 0 }
  for (const txn of archivedTxns(files, backup, group)) last = txn
  const directory = archivedLogDirectory(backup.path, group)
  return last.zxid < ends[group]! ? { directory, ...last } : undefined
}
