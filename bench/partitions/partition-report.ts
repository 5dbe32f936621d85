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
  const rows = throughputLoads.map(({ name }) => ({ title: name, case: name, figure: 'perSecond' }))
  const ratios = medians.relativeTo(accessPatterns.unpartitioned)
  return `${medians.conditions}\n\n${ratios.table('Requests per second ÷ unpartitioned', rows)}`
}

function slowDiskTable(medians: Medians): string {
  const titles = { perSecond: 'Writes per second', serverCpus: 'Cores used by all servers' }
  return `${medians.conditions}\n\n${figureTable(medians, 'Slow disks', 'writes', titles)}`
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
