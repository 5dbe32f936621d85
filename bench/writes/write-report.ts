/** The table of the `writes` benchmark. */
import { median, type Medians, table } from '../runner/medians.ts'

export function renderWriteTable(medians: Medians): string {
  const [own, other] = medians.servers as [string, string]
  const rows = medians.cases.map((name) => {
    const valuesOf = (server: string): number[] =>
      medians.measurements
        .filter((it) => it.server === server && it.case === name)
        .map(({ figures }) => figures['perSecond'] as number)
    const ratio = median(valuesOf(own).map((rate, pair) => rate / valuesOf(other)[pair]!))!
    const rates = [own, other].map((server) =>
      medians.withRange(server, { case: name, figure: 'perSecond' }),
    )
    return [name, ...rates, ratio.toFixed(2)]
  })
  const heading = ['Writes per second', medians.label(own), medians.label(other), 'Median ratio']
  return `${medians.conditions}\n\n${table([heading, ...rows])}`
}
