/** The table of the `writes` benchmark. */
import { median, type Medians, rounded, table } from '../runner/medians.ts'

export function renderWriteTable(medians: Medians): string {
  const [own, other] = medians.servers as [string, string]
  const rows = medians.cases.map((name) => {
    const valuesOf = (server: string, figure = 'perSecond'): number[] =>
      medians.measurements
        .filter((it) => it.server === server && it.case === name)
        .map(({ figures }) => figures[figure] as number)
    const ratio = median(valuesOf(own).map((rate, pair) => rate / valuesOf(other)[pair]!))!
    const rates = [own, other].map((server) =>
      medians.withRange(server, { case: name, figure: 'perSecond' }),
    )
    return [name, ...rates, ratio.toFixed(2), rounded(median(valuesOf(own, 'cpuUsPerWrite')))]
  })
  const heading = [
    'Writes per second (range)',
    medians.label(own),
    medians.label(other),
    'Median ratio',
    "Quorate's CPU time per write, µs",
  ]
  return `${medians.conditions}\n\n${table([heading, ...rows])}`
}
