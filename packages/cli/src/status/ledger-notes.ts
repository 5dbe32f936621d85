/** The servers that stay out because they have another ledger, in the output of `quorate status`. */
import {
  describeChoices,
  describeLedgers,
  type LedgerSide,
  type TwoLedgers,
} from '@quorate/server/monitoring/two-ledgers'
import { dataProblemsOf } from './data-notes.ts'
import type { SurveyedMember } from './survey.ts'

export interface Conflict extends TwoLedgers {
  readonly serverId: number
  readonly group: number
}

/** One for each replica that stays out. A leader repeats what such a member has reported earlier, so the member's own report counts. */
export function conflictsOf(members: readonly SurveyedMember[]): readonly Conflict[] {
  const conflictByReplica = new Map<string, Conflict>()
  for (const member of members)
    for (const { serverId, group, ledgers } of dataProblemsOf(member)) {
      const key = `${serverId} ${group}`
      if (ledgers === undefined || (conflictByReplica.has(key) && member.id !== serverId)) continue
      const other = group === 0 ? withServing(ledgers.other, members) : ledgers.other
      conflictByReplica.set(key, { serverId, group, own: ledgers.own, other })
    }
  return [...conflictByReplica.values()]
}

/** A member knows only the servers that it has heard, and their state at that time. All servers that serve have one ledger. */
function withServing(side: LedgerSide, members: readonly SurveyedMember[]): LedgerSide {
  const serving = members.flatMap(({ id, probe }) =>
    id !== undefined && probe?.state === 'serving' && probe.role !== 'read-only'
      ? { ...probe, id }
      : [],
  )
  if (!serving.some(({ id }) => side.serverIds.includes(id))) return side
  const ids = new Set([...side.serverIds, ...serving.map(({ id }) => id)])
  const { zxid, nodeCount } = serving.find(({ role }) => role === 'leader') ?? serving[0]!
  return { ...side, serverIds: [...ids].toSorted((a, b) => a - b), lastZxid: zxid, nodeCount }
}

/** The command applies to a whole server, so its choices are given once. */
export function ledgerNotes(conflicts: readonly Conflict[]): string[] {
  if (conflicts.length === 0) return []
  const described = conflicts.flatMap((conflict) => {
    const { serverId, group } = conflict
    const owner = group === 0 ? `Server ${serverId}` : `Group ${group} on server ${serverId}`
    return [
      `${owner} has committed writes that the history of other servers lacks, so it keeps its files and stays out.`,
      ...describeLedgers(conflict).map((line) => `  ${line}`),
    ]
  })
  const choices = conflicts
    .filter((one) => one === conflicts.find(({ serverId }) => serverId === one.serverId))
    .flatMap(describeChoices)
  return [
    ...described,
    ...new Set(choices),
    'The writes of the other history are then lost, and its files are set aside. First read "Two histories" in the manual.',
  ]
}
