/** What the rest of the server and the admin server see of scheduled backups. */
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
  /** See {@link isOverdue}. */
  readonly isOverdue: boolean
  readonly problem: string | undefined
}

export interface BackupAges extends Pick<BackupStatus, 'ageMs' | 'logAgeMs'> {
  readonly intervalMs: number
  /** How long this member's schedule has run. */
  readonly runningMs: number
}

/** As in the alerts `QuorateBackupOverdue` and `QuorateBackupLogsStale`. */
const overdueGraceMs = 600_000

/**
 * Whether two backups have been missed, or the log has not been archived for ten minutes. This also covers work that is stuck without an
 * error. After a start, the ages include the downtime, so the member first has time to catch up.
 */
export function isOverdue({ ageMs, logAgeMs, intervalMs, runningMs }: BackupAges): boolean {
  const lateMs = Math.max(ageMs - 2 * intervalMs, logAgeMs)
  return Math.min(lateMs, runningMs) > overdueGraceMs
}

export interface ScheduledBackups {
  readonly status: BackupStatus
  /**
   * Has the active member take a backup that is no older than this call.
   * @throws Error whose message has the cause
   */
  takeNow(): Promise<void>
}
