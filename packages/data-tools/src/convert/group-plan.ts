/**
 * Decides the outcome of a conversion for the data groups of a partitioned ensemble. Reads and writes nothing.
 *
 * 1. A group gets the last membership in its best ledger, so no reconfiguration remains in progress.
 * 2. A majority of the voters in that membership have reported intact replicas. Consecutive memberships differ by one voter, so the
 *    ledger has every acknowledged write, and no later membership has been committed.
 */
import { parseMembership } from '@quorate/consensus/quorum/parse-membership'
import type { GroupDecision, PartitionDecision, ServerReport } from './conversion-files.ts'
import { byLedger, checkLedgers, decideLedger, holds, serversText } from './conversion-plan.ts'
import { contradiction, ConvertError } from './convert-error.ts'

type Replica = NonNullable<ServerReport['partitions']>['replicas'][number] &
  Pick<ServerReport, 'serverId' | 'token'>

/** The reported replicas of a data group, best ledger first. */
export function replicasOf(reports: readonly ServerReport[], group: number): readonly Replica[] {
  return allReplicas(reports)
    .filter((replica) => replica.group === group)
    .toSorted((a, b) => byLedger(a, b) || a.serverId - b.serverId)
}

function allReplicas(reports: readonly ServerReport[]): readonly Replica[] {
  return reports.flatMap(({ serverId, token, partitions }) =>
    (partitions?.replicas ?? []).map((replica) => ({ serverId, token, ...replica })),
  )
}

/**
 * @param source the server with the chosen ledger of the root group
 * @returns undefined if that ledger is not partitioned
 * @throws ConvertError CONVERT_CONTRADICTION, CONVERT_MEMBERS_MISSING
 */
export function decideGroups(
  reports: readonly ServerReport[],
  source: ServerReport,
): PartitionDecision | undefined {
  const { patterns = [], layoutId = null, foundedGroups = [] } = source.partitions ?? {}
  const replicas = allReplicas(reports)
  const foreign = replicas.find((replica) => replica.layoutId !== layoutId)
  if (foreign !== undefined)
    throw contradiction(
      `The directory groups/${foreign.group} of server ${foreign.serverId} is from before the tree was last partitioned, or from another ensemble. Abort any conversion, and move groups out of that server's dataDir and dataLogDir.`,
    )
  if (layoutId === null) return undefined
  const written = replicas.filter(({ lastZxid }) => lastZxid > 0).map(({ group }) => group)
  const groups = [...new Set([...foundedGroups, ...written])]
    .toSorted((a, b) => a - b)
    .map((group) => decideGroup(reports, group, foundedGroups.includes(group)))
  return { patterns, layoutId, groups }
}

/** @param mayHoldUnits false for a group that is being founded, or whose removal a server has not carried out yet */
function decideGroup(
  reports: readonly ServerReport[],
  group: number,
  mayHoldUnits: boolean,
): GroupDecision {
  const replicas = replicasOf(reports, group)
  checkLedgers(replicas, ` in group ${group}`)
  const [best] = replicas
  if (best === undefined) throw tooFew(`No server that takes part has a replica of group ${group}`)
  const [membership] = replicas
    .filter((replica) => replica === best || holds(replica, best))
    .map((replica) => parseMembership(replica.membership))
    .toSorted((a, b) => b.version - a.version)
  const { voterIds } = membership!.quorums
  const lacking = voterIds.filter(
    (id) => !replicas.some(({ serverId, isIntact }) => serverId === id && isIntact),
  )
  if (mayHoldUnits && 2 * lacking.length >= voterIds.length)
    throw tooFew(
      `Group ${group} has ${voterIds.length} voters, and the data of ${serversText(lacking)} is missing`,
    )
  return { group, ...decideLedger(replicas, `/${group}`), membership: membership!.text }
}

function tooFew(problem: string): ConvertError {
  return new ConvertError(
    'CONVERT_MEMBERS_MISSING',
    `${problem}, so acknowledged writes could be lost. Abort any conversion, and include more servers. If their disks are gone, run "quorate recover" first.`,
  )
}
