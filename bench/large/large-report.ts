/** The table of the benchmark of large installations. */
import { type Medians, rounded, table } from '../runner/medians.ts'
import type { Figures } from '../runner/results.ts'
import { scenarios } from './scenarios.ts'

function figuresOf(medians: Medians, name: string, server: string): Figures {
  return (
    medians.measurements.findLast((it) => it.server === server && it.case === name)?.figures ?? {}
  )
}

function rankOf(name: string): number {
  return Object.keys(scenarios).indexOf(name.split(':')[0]!)
}

/** One row for each load and system. */
export function renderLoads(medians: Medians): string {
  const columns = {
    cpuSeconds: 'CPU (s)',
    peakMb: 'Peak (MB)',
    residentMb: 'At the end (MB)',
    blockCpuMs: 'Block (CPU ms)',
  }
  const phaseTitles: Readonly<Record<string, string>> = {
    'watches: close one': 'A connection with 500,000 watches closes',
  }
  const cases = medians.cases.toSorted((a, b) => rankOf(a) - rankOf(b))
  const rows = cases.flatMap((name) =>
    medians.servers.flatMap((server) => {
      const { outcome, detail, version, scale = 1 } = figuresOf(medians, name, server)
      const title = scenarios[name]?.title ?? phaseTitles[name]
      if (outcome === undefined || (title === undefined && name.includes(':'))) return []
      const cells = Object.keys(columns).map((figure) =>
        rounded(medians.median(server, { case: name, figure })),
      )
      const load = `${title ?? name}${scale === 1 ? '' : ` (× ${scale})`}`
      const result = `${outcome}${detail ? `: ${detail}` : ''}`
      const system = version === undefined ? medians.label(server) : `${server} ${version}`
      return [[load, system, result, ...cells]]
    }),
  )
  const grouped = rows.map((row, i) => (row[0] === rows[i - 1]?.[0] ? row.with(0, '') : row))
  return `${medians.conditions}\n\n${table([['Load', 'System', 'Outcome', ...Object.values(columns)], ...grouped])}`
}
