/** What the root group's leader knows about the health of all groups, and the questions that are answered from it. */
import {
  type GroupHealth,
  majorityOf,
  sparesNeeded,
  toleranceOf,
} from '@quorate/consensus/quorum/health'
import { type GroupId, type GroupRecord, rootGroup } from '../model/records.ts'

export interface EnsembleHealth {
  /** The root group comes first. A group that has never had a leader is left out; it holds no unit. */
  readonly groups: readonly GroupHealth[]
  /** The members of the root group. */
  readonly members: readonly number[]
  /** The members that can take no replica, because they must not or are absent. */
  readonly excluded: readonly number[]
  /** The leader's setting, which is the one that the balancer follows. */
  readonly replicas: number
}

/**
 * A status can be a tick old. The record is current, and announces every removal of a replica before it happens.
 * @param status from the group's leader, if it has one
 * @param isPresent whether the server has been in sync with the root group since before the status was requested
 */
export function dataGroupHealthOf(
  { id, hosts, change }: GroupRecord,
  status: { readonly voters: readonly number[]; readonly caughtUp: readonly number[] } | undefined,
  isPresent: (serverId: number) => boolean,
): GroupHealth {
  if (status === undefined) return { id, voters: hosts, inSync: [] }
  const { voters, caughtUp } = status
  // A replica that is being replaced stays until its successor votes.
  const awaitsSuccessor = change?.add !== undefined && !voters.includes(change.add)
  const leaving = awaitsSuccessor ? undefined : change?.remove
  return {
    id,
    voters,
    nextVoters: voters.filter((each) => hosts.includes(each) && each !== leaving),
    inSync: caughtUp.filter((each) => isPresent(each)),
  }
}

/**
 * Why a unit must not move between the two groups now, if that is so. The target needs as many voters as the source, and must survive
 * as many failures, up to what `replicas` asks for. No unit outlasts the root group, so a move there is always allowed.
 */
export function whyLessDurable(
  health: EnsembleHealth,
  { from, to }: { readonly from: GroupId; readonly to: GroupId },
): string | undefined {
  if (to === rootGroup) return undefined
  const [source, target] = [from, to].map((group) => health.groups.find(({ id }) => id === group))
  if (source === undefined || toleranceOf(source) < 0) return `Group ${from} has no quorum.`
  if (target === undefined || toleranceOf(target) < 0) return `Group ${to} has no quorum.`
  const { replicas } = health
  const voterCount = (target.nextVoters ?? target.voters).length
  const wanted = Math.min(source.voters.length, replicas)
  const lessDurable = `Group ${to} is less durable than group ${from}`
  if (voterCount < wanted) return `${lessDurable}: it has ${voterCount} of ${wanted} replicas.`
  // The root group of a new ensemble is about to grow too, and its observers already copy the unit.
  if (from === rootGroup && lacksReplica(health, target))
    return `Group ${to} is still getting its replicas.`
  if (toleranceOf(target) >= Math.min(toleranceOf(source), replicas - majorityOf(replicas)))
    return undefined
  const behind = target.voters.filter((id) => !target.inSync.includes(id))
  return `${lessDurable}: its replica on server ${behind.join(' and ')} is not in sync.`
}

/** {@link whyLessDurable} for the tasks of the root group's leader. */
export function moveObstacle(
  parts: { readonly health: () => EnsembleHealth | undefined },
  move: { readonly from: GroupId; readonly to: GroupId },
): string | undefined {
  const health = parts.health()
  return health === undefined ? 'The root group has no leader.' : whyLessDurable(health, move)
}

/** Whether there are members to give the data group a replica that it lacks, or it has yet to drop the replica of a former member. */
export function lacksReplica(health: EnsembleHealth, { voters }: GroupHealth): boolean {
  const { groups, members, excluded, replicas } = health
  if (voters.some((id) => !members.includes(id))) return true
  const spares = members.filter((id) => !excluded.includes(id) && !voters.includes(id))
  const largest = Math.max(...groups.map((group) => group.voters.length))
  return (
    voters.length < replicas &&
    spares.length >= sparesNeeded(voters.length, { target: replicas, votersMin: largest })
  )
}

/** The data groups that have a leader, but lack a replica or have one that is not in sync. */
export function degradedGroups(health: EnsembleHealth): GroupHealth[] {
  return health.groups.filter(
    (group) =>
      group.id !== rootGroup &&
      group.inSync.length > 0 &&
      (lacksReplica(health, group) || group.voters.some((id) => !group.inSync.includes(id))),
  )
}
