import { CodedError } from '@quorate/protocol/platform/coded-error'

/** Why a backup cannot be restored as requested. */
export type BackupErrorCode =
  /** The file is unreadable, corrupt or not a snapshot. Use another backup. */
  | 'BACKUP_DAMAGED'
  /** Apache ZooKeeper wrote the snapshot during changes, so it needs the logs that follow it. */
  | 'BACKUP_INCONSISTENT'
  /** The logs do not continue the backup: a file is missing or damaged, or belongs to another history. */
  | 'BACKUP_LOG_GAP'
  /** The requested zxid or time is before the backup, is not in the logs, or is ambiguous because a clock was set back. */
  | 'BACKUP_POINT_UNREACHABLE'
  /** The directory holds the scheduled backups of several ensembles. Name the `history-*` folder of one. */
  | 'BACKUP_AMBIGUOUS'
  /** The restored epoch would exceed the maximum. Use `quorate export` and `import`. */
  | 'BACKUP_EPOCH_EXHAUSTED'

export class BackupError extends CodedError<BackupErrorCode> {
  override readonly name = 'BackupError'
}
