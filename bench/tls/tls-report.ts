/** The table of the comparison with TLS. */
import { unmixedLoads } from '../load/standard-loads.ts'
import { renderThroughput } from '../peers/peer-report.ts'
import type { Medians } from '../runner/medians.ts'

export function renderTlsTable(medians: Medians): string {
  return `${medians.conditions}\n\n${renderThroughput(medians, unmixedLoads)}`
}
