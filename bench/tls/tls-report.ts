/** The tables of the comparison with TLS. */
import { unmixedLoads } from '../load/standard-loads.ts'
import { loadRows, renderLoadTables } from '../peers/peer-report.ts'
import type { Medians } from '../runner/medians.ts'

export function renderTlsTables(medians: Medians): string {
  return [
    medians.conditions,
    ...renderLoadTables(medians, unmixedLoads),
    medians.table('Cores used by the load generator', loadRows(unmixedLoads, 'generatorCpus')),
  ].join('\n\n')
}
