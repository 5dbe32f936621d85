/** Every exported metric, in the sections of docs/reference/metrics.md. A metric is declared where it is measured, not here. */
import { leaderMetrics } from '@quorate/server/four-letter-words/view-metrics'
import type { Metric, MetricGroup } from '../metric.ts'
import { adminMetrics } from './admin-metrics.ts'
import { declaredMetrics, isFromZooKeeper } from './declared-metrics.ts'
import { processMetrics } from './process-metrics.ts'

interface Section extends Omit<MetricGroup, 'metrics'> {
  readonly includes: (metric: Metric) => boolean
}

function named(prefix: string): Section['includes'] {
  return ({ name }) => name.startsWith(prefix)
}

/** A metric belongs to the last section that includes it. */
const sections: readonly Section[] = [
  {
    title: 'Quorate',
    intro: 'These metrics are the same for every consensus engine.',
    includes: () => true,
  },
  {
    title: 'Fair scheduling and limits',
    intro:
      "These count the requests of this server's own clients. `quorate top` names the clients.",
    includes: named('quorate_admission_'),
  },
  {
    title: 'Users and grants',
    intro: '`quorate grants report` names the clients that lack a grant.',
    includes: ({ name }) => /^quorate_(?:access|admission_denied)_/.test(name),
  },
  {
    title: 'Storage',
    intro:
      'With `quorate.storage=memory`, only `quorate_storage_info` is present. `mntr` shows the others with the prefix `zk_` and without `_total`. The cache counters restart when the server loads a new tree.',
    includes: named('quorate_storage_'),
  },
  {
    title: 'Retained changes',
    intro:
      'These cover all groups on the server, and are absent with [`quorate.history.maxSizeMb=0`](../operations/storage.md#retained-changes). `mntr` shows them with the prefix `zk_`.',
    includes: named('quorate_history_'),
  },
  {
    title: 'Backups',
    intro:
      "These exist only on servers with [`quorate.backup.dir`](../operations/backup.md). Every server reports the age of the ensemble's backups. Before the first backup, the ages count from the start of the schedule. `mntr` shows the ages and the two [states](backup.md#scheduled-backups) with the prefix `zk_`.",
    includes: named('quorate_backup_'),
  },
  {
    title: 'Autopilot',
    intro:
      'Every server exports `quorate_autopilot_enabled`. Only the leader exports the others, and only with autopilot, autoscaling or joins turned on.',
    includes: named('quorate_autopilot_'),
  },
  {
    title: 'Autoscaling',
    intro:
      'The `quorate_autoscale_*` metrics exist only if [autoscaling](../operations/membership.md#scale-with-load) is on.',
    includes: ({ name }) => /^quorate_(?:autoscale_|connections_shed_|draining)/.test(name),
  },
  {
    title: 'Partitioning',
    intro:
      'These exist only if `quorate.partitions` is set. `mntr` shows them with the prefix `zk_` and without `_total`. [Partition the tree](partitioning.md#what-the-figures-cover) says which groups the other metrics cover.',
    includes: named('quorate_partition_'),
  },
  {
    title: 'Partition groups',
    intro:
      'A partitioned server exports these metrics for each replica that it runs, but not in `mntr`. Group 0 is the root group.',
    includes: named('quorate_group_'),
  },
  {
    title: 'Memory',
    intro: 'See the [memory budget](limits.md#memory-budget).',
    includes: named('quorate_memory_'),
  },
  {
    title: 'Process',
    intro:
      'The `process_` metrics are those of every Prometheus client library. File descriptors are reported on Linux.',
    includes: (metric) => metric.name.startsWith('process_') || processMetrics.includes(metric),
  },
  {
    title: 'ZooKeeper gauges',
    intro:
      'As in Apache ZooKeeper, these are absent while the server does not serve clients. "The last reset" means the last use of the four-letter word `srst`.',
    includes: isFromZooKeeper,
  },
  {
    title: 'ZooKeeper gauges of the leader',
    intro: 'Only the leader of an ensemble reports these.',
    includes: ({ name }) => leaderMetrics.declarations.some((it) => it.name === name),
  },
  {
    title: 'ZooKeeper counters and summaries',
    intro:
      'A summary has `_count` and `_sum`, but no quantiles. For quantiles, use the `quorate_` histograms.',
    includes: (metric) => isFromZooKeeper(metric) && metric.type !== 'gauge',
  },
]

const metricsBySection = Map.groupBy(
  [...adminMetrics, ...processMetrics, ...declaredMetrics],
  (metric) => sections.findLast(({ includes }) => includes(metric)),
)

export const metricGroups: readonly MetricGroup[] = sections.map((section) => ({
  title: section.title,
  intro: section.intro,
  metrics: metricsBySection.get(section) ?? [],
}))

export const metricTable = metricGroups.flatMap(({ metrics }) => metrics)
