/** The metrics of scheduled backups. */
import type { BackupStatus } from '@quorate/backup/schedule/backup-status'
import { gauge, metricSet, type MetricSet, secondsOf } from '@quorate/replica/monitoring/metric-set'

export const backupMetrics: MetricSet<BackupStatus> = metricSet([
  gauge('quorate_backup_age_seconds', 'The age of the last verified backup.', ({ ageMs }) =>
    secondsOf(ageMs),
  ),
  gauge(
    'quorate_backup_log_age_seconds',
    'The age of the latest state that can be restored from the backups and their archived logs.',
    ({ logAgeMs }) => secondsOf(logAgeMs),
  ),
  gauge(
    'quorate_backup_failing',
    '1 while backups, the archiving of the log or the removal of old backups fail, for example because their volume is gone, otherwise 0.',
    ({ problem }) => Number(problem !== undefined),
  ),
  gauge(
    'quorate_backup_overdue',
    '1 if no backup has succeeded for two intervals and ten minutes, or the log has not been archived for ten minutes, otherwise 0.',
    ({ isOverdue }) => Number(isOverdue),
  ),
  gauge(
    'quorate_backup_active',
    '1 on the member that takes the backups, otherwise 0.',
    ({ isActive }) => Number(isActive),
    { mntr: false },
  ),
])
