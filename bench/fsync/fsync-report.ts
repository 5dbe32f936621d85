/** The table of the limit that disk and sockets set for writes. */
import { type Medians, rounded, table } from '../runner/medians.ts'

export function renderFsyncTable(medians: Medians): string {
  const row = (title: string, value: (name: string) => number | undefined) => [
    title,
    ...medians.cases.map((name) => rounded(value(name))),
  ]
  const median = (figure: string) => (name: string) =>
    medians.median('Quorate', { case: name, figure })
  const limit = median('limitPerSecond')
  const measured = median('perSecond')
  return `${medians.conditions}\n\n${table([
    ['Writes of 1 KiB', ...medians.cases],
    row('Fsync per round (µs)', median('fsyncUs')),
    row('Socket calls per round (µs)', median('socketsUs')),
    row('Limit (writes per second)', limit),
    row('Measured (writes per second)', measured),
  ])}`
}
