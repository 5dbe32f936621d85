/** The table of the `writes` benchmark. */
import { type Medians, table } from '../runner/medians.ts'

/** Omits the loads for which other tables give the manual's figure. */
export function renderPublishedWrites(medians: Medians): string {
  const cases = medians.cases.filter((name) => !/^(?:local|standalone), (?:50x1|20x64)$/.test(name))
  return renderWriteTable(medians, cases)
}

export function renderWriteTable(
  medians: Medians,
  cases: readonly string[] = medians.cases,
): string {
  const [own, other] = medians.servers as [string, string]
  const ratios = medians.relativeTo(other)
  const rows = cases.map((name) => {
    const rate = { case: name, figure: 'perSecond' }
    const rates = [own, other].map((server) => medians.withRange(server, rate))
    return [name, ...rates, ratios.median(own, rate)?.toFixed(2) ?? '–']
  })
  const heading = ['Writes per second', medians.label(own), medians.label(other), 'Median ratio']
  return `${medians.conditions}\n\n${table([heading, ...rows])}`
}
