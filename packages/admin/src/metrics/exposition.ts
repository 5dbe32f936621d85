/** Prometheus's text format, version 0.0.4. */
import type { HistogramView } from '@quorate/replica/monitoring/histogram'
import type { Labels, Samples, Totals } from '@quorate/replica/monitoring/metric-set'
import type { Metric } from './metric.ts'
import type { Reading } from './reading.ts'

export const expositionType = 'text/plain; version=0.0.4; charset=utf-8'

/** A metric without a measured value is left out, with its description. */
export function formatMetrics(metrics: readonly Metric[], reading: Reading): string {
  let text = ''
  for (const metric of metrics) {
    const { name, help, type } = metric
    const samples = samplesOf(metric, reading)
    if (samples !== '')
      text += `# HELP ${name} ${escaped(help)}\n# TYPE ${name} ${type}\n${samples}`
  }
  return text
}

function samplesOf(metric: Metric, reading: Reading): string {
  if (metric.type === 'histogram') return series(metric.name, metric.read(reading), histogramLines)
  if (metric.type === 'summary') return series(metric.name, metric.read(reading), totalLines)
  return series(metric.name, metric.read(reading), line)
}

function series<Value>(
  name: string,
  found: Samples<Value>,
  format: (name: string, labels: Labels, value: Value) => string,
): string {
  if (found === undefined) return ''
  if (!Array.isArray(found)) return format(name, {}, found)
  let text = ''
  for (const [labels, value] of found) if (value !== undefined) text += format(name, labels, value)
  return text
}

function histogramLines(name: string, labels: Labels, histogram: HistogramView): string {
  let text = ''
  let count = 0
  for (const [bucket, inBucket] of histogram.counts.entries()) {
    const boundMs = histogram.boundsMs[bucket]
    const le = boundMs === undefined ? '+Inf' : boundMs / 1_000
    count += inBucket
    text += line(`${name}_bucket`, { ...labels, le }, count)
  }
  return text + totalLines(name, labels, { count, sum: histogram.sumMs / 1_000 })
}

function totalLines(name: string, labels: Labels, { count, sum }: Totals): string {
  return line(`${name}_count`, labels, count) + line(`${name}_sum`, labels, sum)
}

function line(name: string, labels: Labels, value: number): string {
  if (!Number.isFinite(value)) return ''
  const pairs = Object.entries(labels).map(
    ([label, text]) => `${label}="${escaped(String(text)).replaceAll('"', '\\"')}"`,
  )
  return `${name}${pairs.length === 0 ? '' : `{${pairs.join(',')}}`} ${value}\n`
}

function escaped(text: string): string {
  return text.replaceAll('\\', '\\\\').replaceAll('\n', '\\n')
}
