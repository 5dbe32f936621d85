/** The tables of the partitioning benchmark. */
import type { Load } from '../load/standard-loads.ts'
import { type Medians, rounded, table } from '../runner/medians.ts'

export type PartName = 'throughput' | 'slow-disk' | 'move'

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
}

function throughputTable(medians: Medians): string {
  const rows = throughputLoads.map(({ name }) => ({ title: name, case: name, figure: 'perSecond' }))
  const ratios = medians.relativeTo(accessPatterns.unpartitioned)
  return `${medians.conditions}\n\n${ratios.table('Requests per second ÷ unpartitioned', rows)}`
}

function slowDiskTable(medians: Medians): string {
  const rows = [
    { title: 'Writes per second', case: 'writes', figure: 'perSecond' },
    { title: 'Cores used by all servers', case: 'writes', figure: 'serverCpus' },
  ]
  return `${medians.conditions}\n\n${medians.table('Slow disks', rows)}`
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
