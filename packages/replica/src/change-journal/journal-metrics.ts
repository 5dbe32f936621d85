/** The metrics of the changes that are retained for change streams and the history of nodes. */
import { gauge, type MetricSet, metricSet } from '../monitoring/metric-set.ts'
import type { JournalStatus } from './change-journal.ts'

/** `wallMs` is the present time, in milliseconds since 1970. */
export const journalMetrics: MetricSet<JournalStatus & { readonly wallMs: number }> = metricSet([
  gauge(
    'quorate_history_disk_bytes',
    'Size of the retained changes on disk.',
    ({ diskBytes }) => diskBytes,
  ),
  gauge(
    'quorate_history_memory_bytes',
    'Memory used to cache and index the retained changes.',
    ({ memoryBytes }) => memoryBytes,
  ),
  gauge(
    'quorate_history_oldest_change_age_seconds',
    'The age of the oldest retained change; 0 if there is none.',
    ({ wallMs, oldestMs = Infinity }) => Math.max(0, Math.floor((wallMs - oldestMs) / 1_000)),
    { overGroups: 'max' },
  ),
])
