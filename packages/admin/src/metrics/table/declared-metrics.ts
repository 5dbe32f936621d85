/** The rows for the metrics that the server's code declares. */
import type {
  Measurements,
  MetricDeclaration,
  MetricValue,
  Totals,
} from '@quorate/replica/monitoring/metric-set'
import { featureMetrics } from '@quorate/server/features/index'
import { viewMetrics } from '@quorate/server/four-letter-words/view-metrics'
import { coreMetrics } from '@quorate/server/monitoring/core-metrics'
import type { Metric } from '../metric.ts'
import type { Reading } from '../reading.ts'

/** The server is measured once for each scrape. */
const measurementsByReading = new WeakMap<Reading, Measurements>()

export const declaredMetrics: readonly Metric[] = [viewMetrics, coreMetrics, featureMetrics]
  .flatMap(({ declarations }) => declarations)
  .map((it) => ({ ...it, read: (reading: Reading) => valueOf(it, reading) }) as Metric)

/** Whether the metric has a name from Apache ZooKeeper. */
export function isFromZooKeeper({ name }: MetricDeclaration): boolean {
  return !/^(?:quorate|process)_/.test(name)
}

function valueOf(declaration: MetricDeclaration, reading: Reading): MetricValue {
  const { inspection } = reading
  if (inspection === undefined) return declaration.whileLoading
  const measurements = measurementsByReading.get(reading) ?? inspection.measure()
  measurementsByReading.set(reading, measurements)
  const value = measurements.get(declaration)
  if (value === undefined || !isFromZooKeeper(declaration)) return value
  // Apache ZooKeeper has gauges only while it serves, and sums whole milliseconds.
  if (declaration.type === 'gauge' && !inspection.isServing) return undefined
  if (declaration.type !== 'summary' || Array.isArray(value)) return value
  const { count, sum } = value as Totals
  return { count, sum: Math.round(sum) }
}
