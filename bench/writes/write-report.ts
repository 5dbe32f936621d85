/** The table of the `writes` benchmark. */
import { type Medians, rounded, table } from '../runner/medians.ts'

/** Every load's rate and latency, and their ratios to those of each other system. */
export function renderAllWrites(medians: Medians): string {
  const [own, ...others] = medians.servers as [string, ...string[]]
  const titles = { perSecond: 'Rate', p50Ms: 'p50', p99Ms: 'p99' }
  const ratios = others.map((other) => medians.relativeTo(other))
  const rows = medians.cases.map((name) => {
    const keys = Object.keys(titles).map((figure) => ({ case: name, figure }))
    return [
      name,
      ...keys.map((key) => rounded(medians.median(own, key))),
      twoDecimals(medians.median(own, { case: name, figure: 'p50Fsyncs' })),
      ...ratios.flatMap((it) => keys.map((key) => twoDecimals(it.median(own, key)))),
    ]
  })
  const heading = [own, 'Writes per second', 'p50, ms', 'p99, ms', 'p50, fsyncs']
  for (const other of others) heading.push(...Object.values(titles).map((it) => `${it} ÷ ${other}`))
  return `${medians.conditions}\n\n${table([heading, ...rows])}`
}

function twoDecimals(value: number | undefined): string {
  return value?.toFixed(2) ?? '–'
}
