/** The cases, tables and chart of the comparison of consensus engines. */
import { type Load, loads } from '../load/standard-loads.ts'
import { renderBarChart } from '../runner/bar-chart.ts'
import type { Figure, Medians } from '../runner/medians.ts'
import { renderLoadTables } from '../peers/peer-report.ts'

export interface Fault {
  readonly name: string
  readonly signal: number
  /** The field of zkbench's result that is reported. */
  readonly figure: string
}

export const faults: readonly Fault[] = [
  { name: 'Leader crashes (SIGKILL)', signal: 9, figure: 'first_write_ms' },
  { name: 'Leader freezes (SIGSTOP)', signal: 19, figure: 'first_write_ms' },
  // A leader that is shutting down may still commit a write, so the first write after the signal would prove nothing.
  { name: 'Leader is stopped (SIGTERM)', signal: 15, figure: 'longest_gap_ms' },
]

export const engineLoads: readonly Load[] = loads.filter(
  ({ reads, pipeline }) => reads === 0 || (reads === 90 && pipeline === 1),
)

/** With one writer nothing is batched, which shows the protocol's own cost. */
export const writerCounts: readonly number[] = [1, 50]

const catchUp = { case: 'catch-up', figure: 'milliseconds' }

function costRows(what: string, figure: string): readonly Figure[] {
  return writerCounts.map((count) => ({
    title: `${what}, ${count} × 1`,
    case: `cost, ${count} × 1`,
    figure,
  }))
}

/** The comparison with the peers has the rates of Zab and etcd, so this one only relates the other engines to Zab. */
function renderEngineLoads(medians: Medians): readonly string[] {
  const others = medians.servers.filter((server) => server !== 'Zab' && server !== 'etcd')
  if (others.length === 0 || !medians.servers.includes('Zab'))
    return renderLoadTables(medians, engineLoads)
  const headings = ['Operations per second ÷ Zab', 'p99 latency ÷ Zab'] as const
  return renderLoadTables(medians.relativeTo('Zab', others), engineLoads, headings)
}

export function renderEngineTables(medians: Medians): string {
  const withRange = { showsRange: true }
  const outages = faults.map(({ name }) => ({ title: name, case: name, figure: 'outageMs' }))
  return [
    medians.conditions,
    ...renderEngineLoads(medians),
    medians.table('Cost, all servers together', [
      ...costRows('Messages per commit', 'messagesPerCommit'),
      ...costRows('Log fsyncs per commit', 'fsyncsPerCommit'),
    ]),
    medians.table(
      'Recovery, ms',
      [...outages, { title: 'Follower restarts and catches up', ...catchUp }],
      withRange,
    ),
  ].join('\n\n')
}

export function renderEngineChart(medians: Medians): string {
  const [crash, freeze] = faults.map(({ name }) => ({ case: name, figure: 'outageMs' }))
  const figures = [
    {
      title: 'Messages per commit, 50 × 1 (lower is better)',
      case: 'cost, 50 × 1',
      figure: 'messagesPerCommit',
    },
    { title: 'Catch-up, ms (lower is better)', ...catchUp },
    { title: 'Outage after a crash, ms (lower is better)', ...crash! },
    { title: 'Outage after a freeze, ms (lower is better)', ...freeze! },
  ]
  return renderBarChart(medians, figures, (server) => server !== 'etcd')
}
