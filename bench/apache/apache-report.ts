/** The tables of the detailed comparisons with Apache ZooKeeper: both medians, and the ratio of Quorate's to ZooKeeper's. */
import { type Figure, type Medians, ratio, rounded, table } from '../runner/medians.ts'

export const serverNames: readonly string[] = ['apache', 'quorate']

const row = (name: string, figure: string, title: string): Figure => ({ case: name, figure, title })

const memoryFigures = [
  row('idle', 'serverRssMb', 'memory when idle, MB'),
  row('loaded', 'serverRssMb', 'memory after the loads, MB'),
]

const standaloneFigures = [
  row('start-up', 'milliseconds', 'start to first reply, ms'),
  ...memoryFigures,
  row('watch 100 × 100', 'medianRoundMs', '10,000 watches: first write to last notification, ms'),
  row('large: filled', 'serverRssMb', 'large tree: memory, MB'),
  row('large: filled', 'diskMb', 'large tree: disk, MB'),
  row('large: restart', 'milliseconds', 'large tree: start after kill -9 to first reply, ms'),
  row('large: restarted', 'serverRssMb', 'large tree: memory after that, MB'),
]

/** Memory is the total of the three servers. */
const ensembleFigures = [
  ...memoryFigures,
  ...['kill -9 of the leader', 'SIGSTOP of the leader'].flatMap((name) => [
    row(name, 'longestGapMs', `${name}: no acknowledged write for, ms`),
    row(name, 'medianGapOfWritersMs', `${name}: median of 12 writers, ms`),
    row(name, 'ambiguous', `${name}: ambiguous writes`),
    row(name, 'refused', `${name}: failed attempts to connect`),
  ]),
  row('join', 'milliseconds', 'a follower with an empty disk joins, ms'),
  row('join: writes before', 'p99Us', 'p99 of writes before that, µs'),
  row('join: writes meanwhile', 'p99Us', 'p99 of writes meanwhile, µs'),
]

export function renderStandalone(medians: Medians): string {
  const [apacheNodes, quorateNodes] = pair(medians, 'large: fill 8 × 128', 'operations')
  const tree = `The large tree has ${rounded(apacheNodes ?? quorateNodes)} nodes of 100 bytes; values are 1 KiB otherwise.`
  return [
    describe(medians, tree),
    rateTable(medians),
    figureTable(medians, standaloneFigures),
    diskTable(medians),
  ].join('\n\n')
}

export function renderEnsembles(medians: Medians): string {
  return [
    describe(medians, 'Each ensemble has three servers on that machine; values are 1 KiB.'),
    rateTable(medians, /outage|leader|join|fill/),
    figureTable(medians, ensembleFigures),
  ].join('\n\n')
}

function describe(medians: Medians, workload: string): string {
  const { measurements } = medians
  const disturbed = measurements.filter(({ figures }) => Number(figures['otherCpus'] ?? 0) > 0.35)
  return [
    ...(medians.environment === undefined ? [] : [medians.conditions]),
    `Servers: ${medians.servers.map((server) => medians.label(server)).join(', ')}; ratio = quorate ÷ apache.`,
    workload,
    `Other processes took more than 0.35 CPUs during ${disturbed.length} of ${measurements.length} measurements.`,
  ].join(' ')
}

/** @param excluded matches the cases that another table shows */
function rateTable(medians: Medians, excluded?: RegExp): string {
  const rows = casesWith(medians, 'operationsPerSecond', excluded).map((name) => [
    name,
    ...withRatio(medians, name, 'operationsPerSecond'),
    withRatio(medians, name, 'serverCpuSecondsPer1000')[2]!,
    ...pair(medians, name, 'p99Us').map(rounded),
  ])
  const rates = [...columns('op/s'), 'ratio', 'CPU per op: ratio']
  return table([['connections × depth', ...rates, ...columns('p99 µs')], ...rows])
}

function figureTable(medians: Medians, figures: readonly Figure[]): string {
  const rows = figures.map((it) => [it.title, ...withRatio(medians, it.case, it.figure)])
  return table([['measure (lower is better)', ...serverNames, 'ratio'], ...rows])
}

/** The disk's write rate and the number of snapshots, for the cases that wrote anything. */
function diskTable(medians: Medians): string {
  const rates = (name: string) => pair(medians, name, 'serverDiskMbPerSecond')
  const rows = casesWith(medians, 'snapshots')
    .filter((name) => rates(name).some((mb) => (mb ?? 0) > 0.1))
    .map((name) => [name, ...[...rates(name), ...pair(medians, name, 'snapshots')].map(rounded)])
  return table([['case', ...columns('disk MB/s'), ...columns('snapshots')], ...rows])
}

function columns(title: string): readonly string[] {
  return serverNames.map((server) => `${server} ${title}`)
}

function withRatio(medians: Medians, name: string, figure: string): readonly string[] {
  const [apache, quorate] = pair(medians, name, figure)
  return [rounded(apache), rounded(quorate), ratio(quorate, apache)?.toFixed(2) ?? '–']
}

function pair(medians: Medians, name: string, figure: string): readonly (number | undefined)[] {
  return serverNames.map((server) => medians.median(server, { case: name, figure }))
}

function casesWith(medians: Medians, figure: string, excluded?: RegExp): readonly string[] {
  return medians.cases.filter(
    (name) =>
      excluded?.test(name) !== true && pair(medians, name, figure).some((it) => it !== undefined),
  )
}
