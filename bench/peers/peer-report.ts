/** The tables and the chart of the comparison with ZooKeeper and etcd. */
import { type Load, loads, type TreeLoad, treeLoads } from '../load/standard-loads.ts'
import { renderBarChart } from '../runner/bar-chart.ts'
import type { Figure, FigureKey, Medians } from '../runner/medians.ts'
import type { Render } from '../runner/record.ts'

export const peerLoads: readonly TreeLoad[] = [...loads, ...treeLoads]

const outage = { case: 'failover', figure: 'outageMs' }
const memory = { case: 'loaded', figure: 'memoryMb' }
const rateOf = (name: string): FigureKey => ({ case: name, figure: 'operationsPerSecond' })

function loadRows(chosen: readonly Load[], figure: string): readonly Figure[] {
  return chosen.map(({ name }) => ({ title: name, case: name, figure }))
}

/** The tables of throughput and latency, with one row per load. */
function renderLoadTables(medians: Medians, chosen: readonly Load[]): readonly string[] {
  return [
    medians.table('Operations per second', loadRows(chosen, 'operationsPerSecond'), {
      showsRange: true,
    }),
    medians.table('p99 latency, ms', loadRows(chosen, 'p99Ms')),
  ]
}

/** The CPU time of the busiest thread bounds the rate on a machine with many cores. */
function renderRatios(medians: Medians, chosen: readonly Load[], base: string): readonly string[] {
  const threadRows = loadRows(chosen, 'threadUsPerOperation')
  const ratios = medians.relativeTo(base)
  return [
    ratios.table(`Busiest thread ÷ ${base}`, threadRows, { showsRange: true }),
    ratios.table(`Rate ÷ ${base}`, loadRows(chosen, 'operationsPerSecond'), { showsRange: true }),
  ]
}

function measuredLoads({ cases }: Medians): readonly TreeLoad[] {
  return peerLoads.filter(({ name }) => cases.includes(name))
}

export function renderBuildTables(medians: Medians): string {
  const measured = measuredLoads(medians)
  return [
    medians.conditions,
    ...renderLoadTables(medians, measured),
    ...medians.servers.slice(1).flatMap((base) => renderRatios(medians, measured, base)),
  ].join('\n\n')
}

function renderPeerTables(medians: Medians): string {
  const measured = measuredLoads(medians)
  return [
    medians.conditions,
    ...renderLoadTables(medians, measured),
    ...renderRatios(
      medians,
      measured.filter(({ reads, treeOptions }) => reads === 0 || treeOptions !== undefined),
      'ZooKeeper',
    ),
    medians.table(
      'Three servers',
      [
        { title: 'Write outage after kill -9 of the leader, ms', ...outage },
        { title: 'Total memory after the loads, MB', ...memory },
        { title: 'Sessions opened and closed per second', case: 'sessions', figure: 'perSecond' },
      ],
      { showsRange: true },
    ),
    medians.table('Standalone server', [
      { title: 'Start to first reply, empty, ms', case: 'start', figure: 'milliseconds' },
      { title: 'Restart after kill -9, large tree, ms', case: 'large tree', figure: 'restartMs' },
      { title: 'Memory after that restart, MB', case: 'large tree', figure: 'memoryMb' },
    ]),
  ].join('\n\n')
}

function renderLeaderChanges(medians: Medians): string {
  const figures = [
    ['Failed calls', 'failedCalls'],
    ['Longest write pause, ms', 'pauseMs'],
  ] as const
  const events = medians.cases.filter((name) => name !== 'version')
  const tables = figures.map(([heading, figure]) =>
    medians.table(
      heading,
      events.map((name) => ({ title: name, case: name, figure })),
      { showsRange: true },
    ),
  )
  return [medians.conditions, ...tables].join('\n\n')
}

export const peerTables: Readonly<Record<'comparison' | 'leader-changes', Render>> = {
  comparison: renderPeerTables,
  'leader-changes': renderLeaderChanges,
}

export function renderHeadlineFigures(medians: Medians): string {
  return medians.table('Three servers, two cores', [
    { title: 'Reads per second', ...rateOf('Reads, 50 × 1') },
    { title: 'Writes per second', ...rateOf('Writes, 50 × 1') },
    { title: 'Leader failover, ms', ...outage },
    { title: 'Memory, MB', ...memory },
  ])
}

export function renderPeerChart(medians: Medians): string {
  const figures = [
    { title: 'Reads per second, 50 × 1', ...rateOf('Reads, 50 × 1') },
    { title: 'Reads per second, 20 × 64', ...rateOf('Reads, 20 × 64') },
    { title: 'Writes per second, 50 × 1', ...rateOf('Writes, 50 × 1') },
    { title: 'Writes per second, 20 × 64', ...rateOf('Writes, 20 × 64') },
    { title: 'Leader failover, ms (lower is better)', ...outage },
    { title: 'Memory, MB (lower is better)', ...memory },
  ]
  return renderBarChart(medians, figures, (server) => server === 'Quorate')
}
