/**
 * Judges the health of each member and of the ensemble. `quorate status` applies it to the members' answers to `srvr`, and
 * `/v1/ensemble` to what one server knows. Only the leader can calculate the failure tolerance, so its figure is passed on.
 */
import { type ServingMember, zxidLag } from '@quorate/server/four-letter-words/probe-member'
import type { EnsembleHealth, MemberRole } from '../v1/contract/ensemble.ts'

export interface ObservedMember extends Pick<ServingMember, 'memory' | 'disk'> {
  readonly id?: number | undefined
  readonly role: MemberRole
  readonly zxid?: ServingMember['zxid'] | undefined
  readonly notReady?: string | undefined
  readonly dataProblems?: ServingMember['dataProblems'] | undefined
  readonly laggingIds?: readonly number[] | undefined
  readonly failureTolerance?: number | undefined
  readonly unavailableGroupCount?: number | undefined
  readonly degradedGroupCount?: number | undefined
}

export type MemberHealth =
  | 'ok'
  | 'lagging'
  | 'read-only'
  /** It serves, but its `/readyz` fails. */
  | 'not-ready'
  /** It serves, but no majority has settled a digest mismatch. */
  | 'disputed'
  /** It serves, but its files would not survive a restart. */
  | 'unsaved'
  | 'not-serving'
  | 'unreachable'
  /** Nothing is known about it, for example because its client address is not. */
  | 'unknown'

export interface JudgedMember {
  readonly health: MemberHealth
  /** Transactions behind the leader. Undefined unless the member replicates, and both zxids are known. */
  readonly lag: number | undefined
}

export interface Judgement {
  readonly health: EnsembleHealth
  /** In the order of the observed members. */
  readonly members: readonly JudgedMember[]
  readonly failureTolerance: number | undefined
  /** The most that any member reports. */
  readonly unavailableGroupCount: number
  /** Undefined unless a member reports it. */
  readonly degradedGroupCount: number | undefined
}

/** @param lagMax the transactions by which a member may be behind. A member that its source reports as too slow lags in any case. */
export function judgeEnsemble(observed: readonly ObservedMember[], lagMax: number): Judgement {
  const leader = newestLeaderOf(observed)
  const slowIds = new Set<number | undefined>(observed.flatMap(({ laggingIds = [] }) => laggingIds))
  const members = observed.map((member): JudgedMember => {
    const lag = lagOf(member, leader)
    return { lag, health: healthOf(member, (lag ?? 0) > lagMax || slowIds.has(member.id)) }
  })
  const degradedCounts = observed.flatMap(({ degradedGroupCount }) => degradedGroupCount ?? [])
  const figures = {
    failureTolerance: (leader ?? observed.find(({ role }) => role === 'standalone'))
      ?.failureTolerance,
    unavailableGroupCount: Math.max(0, ...observed.map((it) => it.unavailableGroupCount ?? 0)),
    degradedGroupCount: degradedCounts.length === 0 ? undefined : Math.max(...degradedCounts),
  }
  // A follower or observer serves only while it has a leader.
  if (!observed.some(({ role }) => isServing(role)))
    return { ...figures, members, health: 'no-quorum' }
  const isDegraded =
    members.some(({ health }) => health !== 'ok' && health !== 'unknown') ||
    figures.unavailableGroupCount + (figures.degradedGroupCount ?? 0) > 0 ||
    observed.some(hasOtherProblem)
  if (isDegraded) return { ...figures, members, health: 'degraded' }
  const isKnown = members.every(({ health }) => health === 'ok')
  return { ...figures, members, health: isKnown ? 'healthy' : 'unconfirmed' }
}

/** The leader with the highest zxid, because a deposed one may still claim to lead. */
export function newestLeaderOf(members: readonly ObservedMember[]): ObservedMember | undefined {
  return members
    .filter(({ role, zxid }) => role === 'leader' && zxid !== undefined)
    .toSorted((a, b) => b.zxid! - a.zxid!)[0]
}

/** Sentences about a member that is short of memory or disk space. @param name such as its ID */
export function resourceWarningsOf({ memory, disk }: ObservedMember, name: string): string[] {
  const warnings: string[] = []
  if (memory !== undefined) {
    const state = memory === 'full' ? 'refuses new load for lack of memory' : 'is low on memory'
    warnings.push(
      `Server ${name} ${state}. Delete nodes, move clients to other servers, or add memory.`,
    )
  }
  if (disk !== undefined)
    warnings.push(`Server ${name} is low on disk space. Look for DISK_LOW in its log.`)
  return warnings
}

/** Whether a member in this role accepts writes. */
export function isServing(role: MemberRole): boolean {
  return role === 'leader' || role === 'follower' || role === 'observer' || role === 'standalone'
}

function lagOf(
  { role, zxid }: ObservedMember,
  leader: ObservedMember | undefined,
): number | undefined {
  const replicates = isServing(role) && role !== 'standalone'
  if (!replicates || zxid === undefined || leader?.zxid === undefined) return undefined
  return zxidLag(leader.zxid, zxid)
}

function healthOf(member: ObservedMember, isBehind: boolean): MemberHealth {
  const { role, notReady, dataProblems = [] } = member
  if (role === 'looking') return 'not-serving'
  if (role === 'unknown' || role === 'unreachable' || role === 'read-only') return role
  if (notReady !== undefined) return 'not-ready'
  for (const { state } of dataProblems)
    if (state === 'disputed' || state === 'unsaved') return state
  return isBehind ? 'lagging' : 'ok'
}

/** Whether the member reports something that degrades the ensemble although the member itself may be ok. */
function hasOtherProblem({ memory, disk, dataProblems = [] }: ObservedMember): boolean {
  return (memory ?? disk) !== undefined || dataProblems.some(({ ledgers }) => ledgers)
}
