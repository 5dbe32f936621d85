/**
 * The one calculation of failure tolerance. Probes, `srvr`, metrics, the console, autopilot, `leave` and subtree moves all use it.
 *
 * 1. A tolerance of N means that after the loss of any N servers, every group has a quorum of voters that are in sync.
 *    Weights and groups count as they do for a commit.
 * 2. Whatever is unknown counts as failed.
 */
import type { EngineStatus, LearnerStatus } from '../engine/engine.ts'
import { HierarchicalQuorums } from './hierarchical-quorums.ts'
import type { Membership } from './membership.ts'
import type { QuorumSystem } from './quorum-system.ts'

/** The servers of one `group.N` line. A quorum has more than half of the weight in more than half of these. */
export interface VotingGroup {
  readonly totalWeight: number
  readonly voters: readonly { readonly id: number; readonly weight: number }[]
}

/** One consensus group, as its leader sees it. It is plain JSON. */
export interface GroupHealth {
  /** 0 for an unpartitioned ensemble, and for the root group of a partitioned one. */
  readonly id: number
  readonly voters: readonly number[]
  /** The voters after a change that is in flight. */
  readonly nextVoters?: readonly number[] | undefined
  /** The groups of `voters` that have any weight. Absent if a quorum is a plain majority. */
  readonly hierarchy?: readonly VotingGroup[] | undefined
  /** The same for `nextVoters`. */
  readonly nextHierarchy?: readonly VotingGroup[] | undefined
  /** The members that are connected and caught up, including observers. Empty while the group has no leader. */
  readonly inSync: readonly number[]
}

/** A member that has been silent for longer is not in sync. */
export const contactTicks = 2

export function majorityOf(voterCount: number): number {
  return Math.floor(voterCount / 2) + 1
}

/** How many more of the group's voters can fail, whichever they are. It is -1 if those in sync are not a quorum. */
export function toleranceOf(group: Omit<GroupHealth, 'id'>): number {
  const { voters, hierarchy, nextVoters, nextHierarchy, inSync } = group
  const configurations = [hierarchy ?? plainMajorityOf(voters)]
  if (nextVoters !== undefined) configurations.push(nextHierarchy ?? plainMajorityOf(nextVoters))
  return Math.min(...configurations.map((each) => failuresToLoseQuorum(each, inSync))) - 1
}

function plainMajorityOf(voterIds: readonly number[]): readonly VotingGroup[] {
  return [{ totalWeight: voterIds.length, voters: voterIds.map((id) => ({ id, weight: 1 })) }]
}

/** Voting groups share no server, so the worst case takes out those that are cheapest to lose, until at most half are left. */
function failuresToLoseQuorum(groups: readonly VotingGroup[], inSync: readonly number[]): number {
  return groups
    .map((group) => failuresToLoseGroup(group, inSync))
    .toSorted((a, b) => a - b)
    .slice(0, Math.ceil(groups.length / 2))
    .reduce((sum, count) => sum + count, 0)
}

/** In the worst case, the heaviest voters fail first. */
function failuresToLoseGroup(group: VotingGroup, inSync: readonly number[]): number {
  const weights = group.voters
    .filter(({ id }) => inSync.includes(id))
    .map(({ weight }) => weight)
    .toSorted((a, b) => b - a)
  let weightLeft = weights.reduce((sum, weight) => sum + weight, 0)
  let count = 0
  while (2 * weightLeft > group.totalWeight) weightLeft -= weights[count++]!
  return count
}

/** Undefined if a quorum is a plain majority. */
export function hierarchyOf(quorums: QuorumSystem): readonly VotingGroup[] | undefined {
  if (!(quorums instanceof HierarchicalQuorums)) return undefined
  return [...quorums.groups.values()]
    .map((ids) => ({
      totalWeight: ids.reduce((sum, id) => sum + quorums.weightOf(id), 0),
      voters: ids
        .filter((id) => quorums.isVoter(id))
        .map((id) => ({ id, weight: quorums.weightOf(id) })),
    }))
    .filter(({ totalWeight }) => totalWeight > 0)
}

export function isWeighted({ hierarchy, nextHierarchy }: GroupHealth): boolean {
  return (hierarchy ?? nextHierarchy) !== undefined
}

/** How many more servers can fail, whichever they are. */
export function ensembleTolerance(groups: readonly GroupHealth[]): number {
  return Math.min(...groups.map((group) => toleranceOf(group)))
}

export interface LeaderState {
  readonly serverId: number
  readonly status: EngineStatus | undefined
  /** Undefined on a standalone server. */
  readonly memberships:
    | { readonly committed: Membership; readonly lastSeen: Membership }
    | undefined
  /** On the engine's clock. */
  readonly nowMs: number
  readonly tickTimeMs: number
}

export function isLearnerInSync(
  { isCaughtUp, lastContactMs }: LearnerStatus,
  { nowMs, tickTimeMs }: Pick<LeaderState, 'nowMs' | 'tickTimeMs'>,
): boolean {
  return isCaughtUp && nowMs - lastContactMs <= contactTicks * tickTimeMs
}

/** The health of group 0. Undefined unless this server leads it. Call it only while the server serves. */
export function rootHealthOf(leader: LeaderState): GroupHealth | undefined {
  const { serverId, status, memberships } = leader
  const own = status?.isLogStalled === true ? [] : [serverId]
  if (memberships === undefined) return { id: 0, voters: [serverId], inSync: own }
  const { committed, lastSeen } = memberships
  if (status?.state !== 'leading') return undefined
  const next = lastSeen.version > committed.version ? lastSeen.quorums : undefined
  const learners = status.learners.filter((it) => isLearnerInSync(it, leader))
  return {
    id: 0,
    voters: committed.quorums.voterIds,
    hierarchy: hierarchyOf(committed.quorums),
    nextVoters: next?.voterIds,
    nextHierarchy: next && hierarchyOf(next),
    inSync: [...own, ...learners.map((learner) => learner.serverId)],
  }
}

/**
 * How many spare servers a group needs before it grows. An even number of voters tolerates no more failures than one voter fewer, so an
 * odd number grows by two, unless it is below `votersMin`.
 */
export function sparesNeeded(
  voterCount: number,
  { target, votersMin }: { readonly target: number; readonly votersMin: number },
): number {
  return voterCount % 2 === 1 && voterCount + 1 < target && voterCount >= votersMin ? 2 : 1
}
