/** Live charts of the requests, latency and sessions of all members. */
import type { MemberLoad, Series } from '@quorate/admin/v1/contract/series'
import { Notice } from '../../components/states.tsx'
import { type ChartLine, TimeChart } from '../../components/time-chart.tsx'
import { formatCompact, formatDuration } from '../../format/format.ts'
import { type Sample, withGaps } from './samples.ts'

const spanMinMs = 30_000

const problems: Readonly<Record<NonNullable<MemberLoad['problem']>, string>> = {
  unreachable: 'is unreachable, or runs Apache ZooKeeper',
  unsupported: 'runs Apache ZooKeeper',
  silent: 'did not answer in time',
}

/** Names the members whose load is unknown, so that nobody reads it as zero. */
export function LoadOmissions({ members }: { readonly members: readonly MemberLoad[] }) {
  const omitted = members.flatMap(({ id, problem }) =>
    problem === null ? [] : `Server ${id} ${problems[problem]}.`,
  )
  if (omitted.length === 0) return null
  const title = `The totals cover ${members.length - omitted.length} of ${members.length} servers`
  return <Notice title={title}>{omitted.join(' ')}</Notice>
}

export function LoadCharts({ series }: { readonly series: Series }) {
  const samples = withGaps(series)
  const times = samples.map(({ time }) => time)
  const axis = { times, spanMs: Math.max(spanMinMs, (times.at(-1) ?? 0) - (times[0] ?? 0)) }
  const line = (label: string, tone: ChartLine['tone'], field: keyof Sample): ChartLine => ({
    label,
    tone,
    values: samples.map((sample) => sample[field] ?? null),
  })
  return (
    <div class="overview-charts">
      <TimeChart
        title="Requests per second"
        {...axis}
        lines={[
          line('Reads', 'good', 'readsPerSecond'),
          line('Writes', 'accent', 'writesPerSecond'),
        ]}
        format={formatCompact}
        emptyText="Waiting for the first sample"
      />
      <TimeChart
        title="Latency"
        {...axis}
        lines={[line('p50', 'info', 'latencyP50Ms'), line('p99', 'warning', 'latencyP99Ms')]}
        format={formatDuration}
        prefix="≤ "
        emptyText="No recent requests"
      />
      <TimeChart
        title="Sessions"
        {...axis}
        lines={[line('Sessions', 'accent', 'sessions'), line('Connections', 'good', 'connections')]}
        format={formatCompact}
        emptyText="Waiting for the first sample"
        isWhole
      />
    </div>
  )
}
