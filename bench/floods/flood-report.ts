/** The tables of the `floods` benchmark. */
import { type Medians, ratio, rounded, sum, table } from '../runner/medians.ts'
import type { Render } from '../runner/record.ts'
import { floodKinds } from './flood-kinds.ts'

const columns = {
  writeMedianMs: 'Write median (ms)',
  writeP99Ms: 'Write p99 (ms)',
  readMedianMs: 'Read median (ms)',
  readP99Ms: 'Read p99 (ms)',
  alonePerSecond: 'Flood alone (per second)',
  sharedPerSecond: 'Flood beside the client (per second)',
}

const faults = {
  floodFailures: 'failed requests of the flood',
  floodDisconnects: 'lost connections of the flood',
  quietFailures: 'failed or unanswered requests of the quiet client',
  quietDisconnects: 'lost connections of the quiet client',
  exitedServers: 'servers that exited',
  abortedRuns: 'runs that could not be completed',
}

function judged(value: number | undefined, isMet: (value: number) => boolean): string {
  return rounded(value) + (value === undefined || isMet(value) ? '' : ' (missed)')
}

function targetTable(medians: Medians, kinds: readonly string[]): string {
  const rows = kinds.map((kind) => {
    const of = (figure: keyof typeof columns, server = 'Quorate') =>
      medians.median(server, { case: kind, figure })
    return [
      kind,
      ...(['writeP99Ms', 'readP99Ms'] as const).map((figure) =>
        judged(ratio(of(figure), of(figure, 'ZooKeeper')), (share) => share <= 0.2),
      ),
      judged(of('writeMedianMs'), (ms) => ms <= 20),
      judged(ratio(of('sharedPerSecond'), of('alonePerSecond')), (share) => share >= 0.7),
    ]
  })
  const heading = [
    "Quorate's targets",
    "Write p99 ÷ ZooKeeper's (≤ 0.2)",
    "Read p99 ÷ ZooKeeper's (≤ 0.2)",
    'Write median (≤ 20 ms)',
    'Throughput that the flood keeps (≥ 0.7)',
  ]
  return table([heading, ...rows])
}

function renderFairness(medians: Medians): string {
  const kinds = floodKinds.filter((kind) => medians.cases.includes(kind))
  const runs = kinds.flatMap((kind) => medians.servers.map((server) => ({ kind, server })))
  const rows = runs.map(({ kind, server }) => [
    `${kind}, ${medians.label(server)}`,
    ...Object.keys(columns).map((figure) =>
      rounded(medians.median(server, { case: kind, figure })),
    ),
  ])
  const notes = runs.flatMap(({ kind, server }) =>
    Object.entries(faults).flatMap(([figure, title]) => {
      const total = sum(medians.values(server, { case: kind, figure }))
      return total === 0 ? [] : [`- ${kind}, ${server}: ${title}: ${rounded(total)}`]
    }),
  )
  return [
    medians.conditions,
    table([['Flood', ...Object.values(columns)], ...rows]),
    ...(medians.servers.includes('Quorate') ? [targetTable(medians, kinds)] : []),
    notes.join('\n') || 'No request failed, and no connection was lost.',
  ].join('\n\n')
}

function renderLimits(medians: Medians): string {
  const rows = medians.cases.map((name) => {
    const of = (figure: string) => medians.median('Quorate', { case: name, figure })
    return [
      `\`${name}\``,
      rounded(of('limit')),
      rounded(of('measured')),
      judged(100 * (of('measured')! / of('limit')! - 1), (percent) => Math.abs(percent) <= 10),
      rounded(of('failures')),
    ]
  })
  const heading = ['Measure', 'Limit', 'Measured', 'Deviation (within 10%)', 'Failures']
  return `${medians.conditions}\n\n${table([heading, ...rows])}`
}

export const floodTables: Readonly<Record<'fairness' | 'limits', Render>> = {
  fairness: renderFairness,
  limits: renderLimits,
}
