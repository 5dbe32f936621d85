/** The tables of holder.ts. In its results, the field `server` names the client, and the case names the server. */
import { type Figure, Medians } from '../runner/medians.ts'
import { caseOf, readsBesideTrickle, readsWithDeadline, writeLoads } from './holder-loads.ts'

export const curatorHolder = 'Curator, holder'

export function renderHolderTables(medians: Medians): string {
  const reads: readonly Figure[] = [
    {
      title: `Round trips for ${readsBesideTrickle.name}`,
      case: caseOf(readsBesideTrickle, 'Quorate'),
      figure: 'roundTrips',
    },
    {
      title: `Failures of ${readsWithDeadline.name}`,
      case: caseOf(readsWithDeadline, 'Quorate'),
      figure: 'failures',
    },
  ]
  const writes: readonly Figure[] = medians.cases
    .filter((name) => writeLoads.some((load) => name.startsWith(load.name)))
    .map((name) => ({ title: name, case: name, figure: 'elapsedMs' }))
  const { rttMs, warmUp } = medians.measurements[0]!.figures
  const withRanges = { showsRange: true }
  const readers = new Medians(medians.measurements.filter((it) => it.server !== curatorHolder))
  return [
    `${medians.conditions} A round trip takes ${rttMs} ms. Each client was warmed for at least ${warmUp} s.`,
    readers.table('Reads', reads, withRanges),
    medians.table('Time, ms', writes, withRanges),
    medians.relativeTo(curatorHolder).table('Time ÷ Curator', writes, withRanges),
  ].join('\n\n')
}
