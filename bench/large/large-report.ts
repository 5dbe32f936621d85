/** The tables of the benchmark of large installations. */
import { type Medians, ratio, rounded, type Row, sum, table } from '../runner/medians.ts'
import type { Figures } from '../runner/results.ts'
import { scenarios } from './scenarios.ts'

const growthMax = 1.1

function figuresOf(medians: Medians, name: string, server = 'Quorate'): Figures {
  return (
    medians.measurements.findLast((it) => it.server === server && it.case === name)?.figures ?? {}
  )
}

/** One row for each load and system. */
export function renderLoads(medians: Medians): string {
  const columns = {
    cpuSeconds: 'CPU (s)',
    peakMb: 'Peak (MB)',
    residentMb: 'At the end (MB)',
    blockCpuMs: 'Block (CPU ms)',
    elections: 'Elections',
    expired: 'Expired',
  }
  const phaseTitles: Readonly<Record<string, string>> = {
    'watches: close one': 'A connection with 500,000 watches closes',
  }
  const rows = medians.cases.flatMap((name) =>
    medians.servers.flatMap((server) => {
      const { outcome, detail, scale = 1 } = figuresOf(medians, name, server)
      const title = scenarios[name]?.title ?? phaseTitles[name]
      if (outcome === undefined || (title === undefined && name.includes(':'))) return []
      const cells = Object.keys(columns).map((figure) =>
        rounded(medians.median(server, { case: name, figure })),
      )
      const load = `${title ?? name}${scale === 1 ? '' : ` (× ${scale})`}`
      return [[load, medians.label(server), `${outcome}${detail ? `: ${detail}` : ''}`, ...cells]]
    }),
  )
  return table([['Load', 'System', 'Outcome', ...Object.values(columns)], ...rows])
}

/** Quorate's results beside their targets. Only loads that were served in full are compared. */
export function renderTargets(medians: Medians): string {
  const names = medians.cases.filter((name) => name in scenarios)
  const value = (name: string, figure: string, server = 'Quorate') =>
    medians.median(server, { case: name, figure })
  const all = (figure: string, reduce: (values: number[]) => number): string => {
    const values = names.flatMap((name) => value(name, figure) ?? [])
    return rounded(values.length === 0 ? undefined : reduce(values))
  }
  const served = (name: string, figure: string, server?: string) =>
    figuresOf(medians, name, server)['outcome'] === 'served'
      ? value(name, figure, server)
      : undefined
  const relative = (name: string, figure: string) =>
    rounded(ratio(served(name, figure), served(name, figure, 'ZooKeeper')))
  const rate = (name: string) => medians.withRange('Quorate', { case: name, figure: 'ratio' })
  const failed = names.filter((name) => figuresOf(medians, name)['outcome'] === 'failed')
  return table([
    ['Measure', 'Target', 'Quorate'],
    ['Failed scenarios', 'none', failed.join(', ') || 'none'],
    ['Elections that no injected fault explains', '0', all('unplannedElections', sum)],
    ['Expired sessions', '0', all('expired', sum)],
    ['Reads 20 × 64 ÷ the other build', '≥ 0.9', rate('reads')],
    ...names.map((name) => [
      `CPU time and peak memory ÷ ZooKeeper: ${name}`,
      '≤ 0.5 and ≤ 1',
      `${relative(name, 'cpuSeconds')} and ${relative(name, 'peakMb')}`,
    ]),
    [
      'Longest block of another client (CPU ms)',
      '≤ 50',
      all('blockCpuMs', (it) => Math.max(...it)),
    ],
    ...['shared-watches', 'distinct-watches'].map((name) => [
      `${scenarios[name]!.title} (MB)`,
      '≤ 1,500',
      rounded(served(name, 'peakMb')),
    ]),
    ['One unit ÷ unpartitioned, reads 20 × 64', '≥ 0.75', rate('unit: reads')],
    ['One unit ÷ unpartitioned, writes 20 × 64', '≥ 0.75', rate('unit: writes')],
    ...soakRows(medians),
  ])
}

function soakRows({ measurements }: Medians): readonly Row[] {
  const periods = measurements.filter(
    (it) => it.server === 'Quorate' && it.case.startsWith('soak: period'),
  )
  const third = Math.floor(periods.length / 3)
  if (third === 0) return []
  return Object.entries({ residentMb: 'memory', diskMb: 'disk space' }).map(([figure, title]) => {
    const values = periods.map(({ figures }) => Number(figures[figure]))
    const [middle, last] = [
      Math.max(...values.slice(-2 * third, -third)),
      Math.max(...values.slice(-third)),
    ]
    const verdict = last <= growthMax * middle ? 'levels off' : 'grows'
    return [`Soak: ${title}`, 'levels off', `${verdict} (${middle} MB, then ${last} MB)`]
  })
}
