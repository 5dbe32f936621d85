/** What the admin server sees of scheduled backups, and when they count as overdue. */
import type { BackupStatus } from './backup-status.ts'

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

export interface ListedBackup {
  readonly path: string
  readonly fromMs: number
  /** It is before `fromMs` until logs have been archived. */
  readonly untilMs: number
  readonly bytes: number
}

/** The backups of the current chain in one member's directory, oldest first, or why they are not known. */
export type Listing = { readonly backups: readonly ListedBackup[] } | { readonly problem: string }

export interface ScheduledBackups {
  readonly status: BackupStatus
  /**
   * Has the active member take a backup that is no older than this call.
   * @throws Error whose message has the cause
   */
  takeNow(): Promise<void>
  /** Has every member read its directory, because each may have its own. The caller must check the answers. Never rejects. */
  list(): Promise<ReadonlyMap<number, Listing>>
}
