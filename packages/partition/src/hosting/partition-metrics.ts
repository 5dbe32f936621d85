/** The metrics of the data groups and the gateway of a partitioned server. */
import {
  countMetrics,
  gauge,
  metricSet,
  type MetricSet,
} from '@quorate/replica/monitoring/metric-set'
import { gatewayCounts } from '../gateway/gateway-counts.ts'
import type { PartitionNode } from './partition-node.ts'

export const partitionMetrics: MetricSet<PartitionNode> = metricSet([
  gauge(
    'quorate_partition_groups',
    'Data groups in the ensemble, without the root group.',
    ({ totals }) => totals.groupCount,
  ),
  gauge(
    'quorate_partition_unavailable_groups',
    'Data groups that have no leader, or that this server cannot reach.',
    ({ totals }) => totals.unavailableCount,
  ),
  gauge(
    'quorate_partition_degraded_groups',
    'Data groups that lack a replica, or have one that is not in sync. Only on the leader.',
    (node) => node.degradedCount,
  ),
  gauge(
    'quorate_partition_writes_stopped',
    '1 while `quorate partitions merge` has stopped all writes, otherwise 0.',
    (node) => Number(node.areWritesStopped),
  ),
  countMetrics(gatewayCounts).from(({ gateway }) => gateway.counters),
])
