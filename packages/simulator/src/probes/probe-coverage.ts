/** Which code probes a set of runs should have reached, and did not. */
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import { probeNames } from './probe-names.ts'

/** The probes of all other areas apply to every engine. */
const enginesByArea: Readonly<Record<string, readonly ConsensusName[]>> = {
  zab: ['zab'],
  raft: ['raft'],
  paxos: ['paxos'],
  replication: ['raft', 'paxos'],
}

const listedMax = 20

/** One line. Without an engine, it covers the probes of all engines. */
export function describeCoverage(
  reports: ReadonlyMap<string, number>,
  engine?: ConsensusName,
): string {
  const names = probeNames.filter(
    (name) =>
      engine === undefined || (enginesByArea[name.split('.')[0]!]?.includes(engine) ?? true),
  )
  const missed = names.filter((name) => !reports.has(`PROBE ${name}`))
  const list = missed.length === 0 ? '' : `; not reached: ${missed.slice(0, listedMax).join(', ')}`
  const more = missed.length > listedMax ? ` and ${missed.length - listedMax} more` : ''
  return `code probes: ${names.length - missed.length} of ${names.length} reached${list}${more}`
}
