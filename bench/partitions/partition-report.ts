/** The tables of the partitioning benchmark. */
import type { Load } from '../load/standard-loads.ts'
import { type Medians, rounded, table } from '../runner/medians.ts'

export type PartName = 'throughput' | 'slow-disk' | 'move' | 'balancer' | 'simulation'

export const accessPatterns = {
  unpartitioned: 'Unpartitioned',
  staying: 'One unit',
  threaded: 'One unit, threads',
  switching: 'Alternating groups',
} as const

export const throughputLoads: readonly Load[] = [
  { name: 'Reads, 1 × 1', conns: 1, pipeline: 1, reads: 100 },
  { name: 'Reads, 50 × 1', conns: 50, pipeline: 1, reads: 100 },
  { name: 'Reads, 20 × 64', conns: 20, pipeline: 64, reads: 100 },
  { name: 'Writes, 1 × 1', conns: 1, pipeline: 1, reads: 0 },
  { name: 'Writes, 50 × 1', conns: 50, pipeline: 1, reads: 0 },
  { name: 'Writes, 20 × 64', conns: 20, pipeline: 64, reads: 0 },
]

export const partitionTables: Readonly<Record<PartName, (medians: Medians) => string>> = {
  throughput: throughputTable,
  'slow-disk': slowDiskTable,
  move: moveTable,
  balancer: (medians) =>
    `${medians.conditions}\n\n${figureTable(medians, 'Balancer', 'balance', {
      groupsBefore: 'Data groups at the start',
      groupsAfter: 'Data groups at the end',
      skewBefore: 'Busiest group ÷ mean, at the start',
      skewAfter: 'Busiest group ÷ mean, at the end',
      moveCount: 'Units moved',
      lastMoveSeconds: 'Time until the last move (s)',
      quietSeconds: 'Time observed after it (s)',
    })}`,
  simulation: (medians) =>
    figureTable(medians, 'Simulation', 'writes', {
      serverCount: 'Servers',
      perSecond: 'Writes per simulated second',
      appliedPerWrite: 'Busiest server: transactions applied per write',
      messagesPerWrite: 'Busiest server: messages sent to other servers per write',
      rootPerSecond: 'Root group: transactions per simulated second',
    }),
}

function figureTable(
  medians: Medians,
  heading: string,
  name: string,
  titleByFigure: Readonly<Record<string, string>>,
): string {
  const rows = Object.entries(titleByFigure).map(([figure, title]) => ({
    title,
    case: name,
    figure,
  }))
  return medians.table(heading, rows)
}

function throughputTable(medians: Medians): string {
  const { unpartitioned } = accessPatterns
  const others = Object.values(accessPatterns).filter(
    (server) => server !== unpartitioned && medians.servers.includes(server),
  )
  const rates = throughputLoads.map(({ name }) => {
    const rate = (server: string): number | undefined =>
      medians.median(server, { case: name, figure: 'perSecond' })
    const compared = (server: string): readonly string[] => [
      rounded(rate(server)),
      rounded(rate(server)! / rate(unpartitioned)!),
    ]
    return [name, rounded(rate(unpartitioned)), ...others.flatMap(compared)]
  })
  const heading = ['Requests per second', unpartitioned, ...others.flatMap((it) => [it, 'Ratio'])]
  return `${medians.conditions}\n\n${table([heading, ...rates])}`
}

function slowDiskTable(medians: Medians): string {
  const figureOf = (server: string, figure: string): number =>
    medians.median(server, { case: 'writes', figure })!
  const row = (title: string, value: (server: string) => number): readonly string[] => [
    title,
    ...medians.servers.map((server) => rounded(value(server))),
  ]
  const rows = [
    row('Writes per second', (server) => figureOf(server, 'perSecond')),
    row(
      'Ratio to 1 group',
      (server) => figureOf(server, 'perSecond') / figureOf('1 group', 'perSecond'),
    ),
    row('Cores used by all servers', (server) => figureOf(server, 'serverCpus')),
  ]
  return `${medians.conditions}\n\n${table([['Slow disks', ...medians.servers], ...rows])}`
}

function moveTable(medians: Medians): string {
  const server = medians.servers[0]!
  const rows = Object.entries({
    pauseMs: 'Slowest write during the move (ms)',
    baselinePauseMs: 'Slowest write in the second before it (ms)',
    moveMs: 'Duration of the move (ms)',
  }).map(([figure, title]) => [
    title,
    rounded(medians.median(server, { case: 'move', figure })),
    rounded(medians.values(server, { case: 'move', figure }).at(-1)),
  ])
  const nodes = rounded(medians.median(server, { case: 'move', figure: 'nodeCount' }))
  return `${medians.conditions}\n\n${table([[`A unit of ${nodes} znodes`, 'Median', 'Largest'], ...rows])}`
}
