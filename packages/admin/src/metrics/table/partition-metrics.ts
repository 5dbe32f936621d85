/** Metrics of the data groups and the gateway of a partitioned server. */
import { figuresOf, type MetricGroup } from '../metric.ts'

const { level, total } = figuresOf('quorate_partition_')

export const partitionMetrics: MetricGroup = {
  title: 'Partitioning',
  intro:
    'These exist only if `quorate.partitions` is set. `mntr` shows them with the prefix `zk_` and without `_total`. [Partition the tree](partitioning.md#what-the-figures-cover) says which groups the other metrics cover.',
  metrics: [
    level('groups', 'Data groups in the ensemble, without the root group.'),
    level(
      'unavailable_groups',
      'Data groups that have no leader, or that this server cannot reach.',
    ),
    level(
      'degraded_groups',
      'Data groups that lack a replica, or have one that is not in sync. Only on the leader.',
    ),
    level(
      'writes_stopped',
      '1 while `quorate partitions merge` has stopped all writes, otherwise 0.',
    ),
    total(
      'group_switches',
      'Requests that went to a different group than the previous request on the same connection.',
    ),
    total(
      'barriers',
      'Times that the server waited for a group to catch up, to keep requests and watch events in order.',
    ),
    total(
      'retries',
      'Requests that a group refused, usually during a move, and that were sent again.',
    ),
    total('watch_handovers', "Times that a connection's watches followed a unit to another group."),
    total('refused_multis', 'Multis that were refused because they crossed a unit boundary.'),
  ],
}
