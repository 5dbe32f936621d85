/** The metrics of scheduled backups. */
import { gauge, type MetricGroup, secondsOf } from '../metric.ts'

export const backupMetrics: MetricGroup = {
  title: 'Backups',
  intro:
    "These exist only on servers with [`quorate.backup.dir`](../operations/backup.md). Every server reports the age of the ensemble's backups. Before the first backup, the ages count from the start of the schedule. `mntr` shows the ages and the two [states](backup.md#scheduled-backups) with the prefix `zk_`.",
  metrics: [
    gauge('quorate_backup_age_seconds', 'The age of the last verified backup.', ({ inspection }) =>
      secondsOf(inspection?.backups?.ageMs),
    ),
    gauge(
      'quorate_backup_log_age_seconds',
      'The age of the latest state that can be restored from the backups and their archived logs.',
      ({ inspection }) => secondsOf(inspection?.backups?.logAgeMs),
    ),
    gauge(
      'quorate_backup_interval_seconds',
      'The value of quorate.backup.interval.',
      ({ config }) => secondsOf(config.backup?.intervalMs),
    ),
    gauge(
      'quorate_backup_failing',
      '1 while backups, the archiving of the log or the removal of old backups fail, for example because their volume is gone, otherwise 0.',
      ({ inspection }) => inspection?.backups && Number(inspection.backups.problem !== undefined),
    ),
    gauge(
      'quorate_backup_overdue',
      '1 if no backup has succeeded for two intervals and ten minutes, or the log has not been archived for ten minutes, otherwise 0.',
      ({ inspection }) => inspection?.backups && Number(inspection.backups.isOverdue),
    ),
    gauge(
      'quorate_backup_active',
      '1 on the member that takes the backups, otherwise 0.',
      ({ inspection }) => inspection?.backups && Number(inspection.backups.isActive),
    ),
  ],
}
