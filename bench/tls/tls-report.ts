/** The tables of the comparison with TLS. */
import { unmixedLoads } from '../load/standard-loads.ts'
import { loadRows, renderLoadTables } from '../peers/peer-report.ts'
import { type Medians, rounded } from '../runner/medians.ts'

export function renderTlsTables(medians: Medians): string {
  const generatorCpus = medians.servers.flatMap((server) =>
    loadRows(unmixedLoads, 'generatorCpus').map((row) => medians.median(server, row) ?? 0),
  )
  return [
    `${medians.conditions} The load generator used at most ${rounded(Math.max(...generatorCpus))} of its one core.`,
    ...renderLoadTables(medians, unmixedLoads),
  ].join('\n\n')
}
