/** The table of the admin server's cost. */
import { type Medians, table } from '../runner/medians.ts'

export function renderAdminTable(medians: Medians): string {
  const rows = medians.cases.map((name) => {
    const figure = { case: name, figure: 'value' }
    const percent = 100 * (medians.median('on', figure)! / medians.median('off', figure)! - 1)
    const change = `${percent < 0 ? '−' : '+'}${Math.abs(percent).toFixed(1)}%`
    return [name, medians.withRange('off', figure), medians.withRange('on', figure), change]
  })
  const conditions = medians.conditions.replace(/^(?:One run|Medians of \d+ runs)/, 'Measured')
  return `${conditions}\n\n${table([['Median (range)', 'HTTP off', 'HTTP on', 'Change'], ...rows])}`
}
