/** The metrics of the changes that are retained for change streams and the history of nodes. */
import { figuresOf, type MetricGroup } from '../metric.ts'

const { level } = figuresOf('quorate_history_')

export const historyMetrics: MetricGroup = {
  title: 'Retained changes',
  intro:
    'These cover all groups on the server, and are absent with [`quorate.history.maxSizeMb=0`](../operations/storage.md#retained-changes). `mntr` shows them with the prefix `zk_`.',
  metrics: [
    level('disk_bytes', 'Size of the retained changes on disk.'),
    level('memory_bytes', 'Memory used to cache and index the retained changes.'),
    level(
      'oldest_change_age_seconds',
      'The age of the oldest retained change; 0 if there is none.',
    ),
  ],
}
