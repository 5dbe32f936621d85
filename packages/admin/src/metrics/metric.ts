/** One row of the metric table. */
import type { Metric as SourceMetric } from '@quorate/replica/monitoring/metric-set'
import type { Reading } from './reading.ts'

export type Metric = SourceMetric<Reading>

export interface MetricGroup {
  readonly title: string
  readonly intro: string
  readonly metrics: readonly Metric[]
}
