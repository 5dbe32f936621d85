/** The state of scheduled backups, as `srvr` and the admin server report it. */
import type { Zxid } from '@quorate/protocol/txn/zxid'

export interface BackupSettings {
  /** An absolute path or an `s3://` URL, unless there is a `problem`. */
  readonly directory: string
  readonly intervalMs: number
  readonly retainCount: number
  /** Why no backup can be taken. The server starts all the same. */
  readonly problem?: string
}

export interface LastBackup {
  readonly timeMs: number
  readonly zxid: Zxid
  readonly bytes: number
  readonly serverId: number
  readonly path: string
}

/** The state of the whole ensemble's backups. On a member that is not active, it is up to one archiving period old. */
export interface BackupStatus {
  readonly settings: BackupSettings
  /** The active member. */
  readonly serverId: number | undefined
  readonly isActive: boolean
  readonly isRunning: boolean
  readonly last: LastBackup | undefined
  readonly archivedUntilMs: number | undefined
  /** Before the first backup, both ages count from the start of the schedule. */
  readonly ageMs: number
  readonly logAgeMs: number
  /** Whether two backups have been missed, or the log has not been archived for ten minutes. */
  readonly isOverdue: boolean
  readonly problem: string | undefined
}
