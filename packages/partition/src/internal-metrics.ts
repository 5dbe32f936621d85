/** Like `internal`. Every server needs these declarations, but only a partitioned one loads the rest of the package. */
export { partitionMetrics } from './hosting/partition-metrics.ts'
