/** The state of scheduled backups, as `srvr` and the admin server report it. */
import type { BackupConfig } from '@quorate/config/internal'
import type { Zxid } from '@quorate/protocol'

export interface LastBackup {
  readonly timeMs: number
  readonly zxid: Zxid
  readonly bytes: number
  readonly serverId: number
  readonly path: string
}

/** The state of the whole ensemble's backups. On a member that is not active, it is up to one archiving period old. */
export interface BackupStatus {
  readonly settings: BackupConfig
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
