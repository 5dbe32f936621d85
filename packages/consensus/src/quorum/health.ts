/**
 * The one calculation of failure tolerance. Probes, `srvr`, metrics, the console, autopilot, `leave` and subtree moves all use it.
 *
 * 1. A tolerance of N means that after the loss of any N servers, every group has a majority of voters that are in sync.
 * 2. Whatever is unknown counts as failed.
 */
import type { EngineStatus, LearnerStatus } from '../engine/engine.ts'
import { HierarchicalQuorums } from './hierarchical-quorums.ts'
import type { Membership } from './membership.ts'

/** One consensus group, as its leader sees it. It is plain JSON. */
export interface GroupHealth {
  /** 0 for an unpartitioned ensemble, and for the root group of a partitioned one. */
  readonly id: number
  readonly voters: readonly number[]
  /** The voters after a change that is in flight. */
  readonly nextVoters?: readonly number[] | undefined
  /** The members that are connected and caught up, including observers. Empty while the group has no leader. */
  readonly inSync: readonly number[]
}

/** A member that has been silent for longer is not in sync. */
export const contactTicks = 2

export function majorityOf(voterCount: number): number {
  return Math.floor(voterCount / 2) + 1
}

/** How many more of the group's voters can fail. It is -1 if those in sync are not a majority. */
export function toleranceOf({
  voters,
  nextVoters = voters,
  inSync,
}: Omit<GroupHealth, 'id'>): number {
  const surplusOf = (ids: readonly number[]): number =>
    ids.filter((id) => inSync.includes(id)).length - majorityOf(ids.length)
  return Math.max(-1, Math.min(surplusOf(voters), surplusOf(nextVoters)))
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
  return isCaughtUp === true && nowMs - lastContactMs <= contactTicks * tickTimeMs
}

/** The health of group 0. Undefined unless this server leads it, and for weighted quorums. Call it only while the server serves. */
export function rootHealthOf(leader: LeaderState): GroupHealth | undefined {
  const { serverId, status, memberships } = leader
  const own = status?.isLogStalled === true ? [] : [serverId]
  if (memberships === undefined) return { id: 0, voters: [serverId], inSync: own }
  const { committed, lastSeen } = memberships
  if (status?.state !== 'leading' || committed.quorums instanceof HierarchicalQuorums)
    return undefined
  const learners = status.learners.filter((it) => isLearnerInSync(it, leader))
  return {
    id: 0,
    voters: committed.quorums.voterIds,
    nextVoters: lastSeen.version > committed.version ? lastSeen.quorums.voterIds : undefined,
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
