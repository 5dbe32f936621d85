/** Every exported metric. To add one, add a row to its group and run `npm run generate`, which writes docs/reference/metrics.md. */
import type { MetricGroup } from '../metric.ts'
import { accessMetrics, admissionMetrics } from './admission-metrics.ts'
import { autopilotMetrics } from './autopilot-metrics.ts'
import { backupMetrics } from './backup-metrics.ts'
import { groupMetrics } from './group-metrics.ts'
import { historyMetrics } from './history-metrics.ts'
import { loadMetrics } from './load-metrics.ts'
import { memoryMetrics } from './memory-metrics.ts'
import { partitionMetrics } from './partition-metrics.ts'
import { processMetrics } from './process-metrics.ts'
import { quorateMetrics } from './quorate-metrics.ts'
import { storageMetrics } from './storage-metrics.ts'
import { leaderGauges, servingGauges, zookeeperCounters } from './zookeeper-metrics.ts'

export const metricGroups: readonly MetricGroup[] = [
  quorateMetrics,
  admissionMetrics,
  accessMetrics,
  storageMetrics,
  historyMetrics,
  backupMetrics,
  autopilotMetrics,
  loadMetrics,
  partitionMetrics,
  groupMetrics,
  memoryMetrics,
  processMetrics,
  servingGauges,
  leaderGauges,
  zookeeperCounters,
]

export const metricTable = metricGroups.flatMap(({ metrics }) => metrics)
