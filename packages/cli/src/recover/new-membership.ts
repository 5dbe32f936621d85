/**
 * The membership that the survivors go on with.
 *
 * 1. Every quorum of it has a server with the chosen history: those that lag behind may not outvote it before they have caught up.
 *    So at most as many of them vote as servers have that history; the others observe.
 * 2. Its version is later than that of any membership of the old ensemble.
 */
import { epochOf, type Zxid } from '@quorate/protocol'
import { type ConsensusName, type Member, type Membership, membershipOf } from '@quorate/server'
import type { Survivor } from './survivor.ts'

export interface MembershipChoice {
  /** Default: `zab`. */
  readonly consensus?: ConsensusName
  /** Best history first. */
  readonly survivors: readonly Survivor[]
  /** Its history is chosen. */
  readonly start: Survivor
  readonly memberById: ReadonlyMap<number, Member>
  readonly version: Zxid
}

export function chooseMembership(choice: MembershipChoice): Membership {
  const { consensus = 'zab', survivors, start, memberById, version } = choice
  // Without hard state, a Raft or Paxos server cannot take part in the first election.
  const mayVote = ({ serverId, history }: Survivor): boolean =>
    memberById.get(serverId)?.isVoter === true &&
    (consensus === 'zab' || history.hardState !== undefined)
  const electable = survivors.filter((one) => one.serverId === start.serverId || mayVote(one))
  const level = electable.filter((survivor) => hasSameHistory(survivor, start))
  const lagging = electable.filter((survivor) => !hasSameHistory(survivor, start))
  const voters = new Set([...level, ...lagging.slice(0, level.length)])
  const members = survivors.map((survivor) => ({
    ...memberById.get(survivor.serverId)!,
    isVoter: voters.has(survivor),
  }))
  return membershipOf({ members, version })
}

/** In every engine, two histories that end with the same zxid are equal. */
export function hasSameHistory(a: Survivor, b: Survivor): boolean {
  return epochOfHistory(a) === epochOfHistory(b) && a.history.lastZxid === b.history.lastZxid
}

/**
 * Of the last leader that the history is from. A server that was lost while it caught up has transactions of a later one than its
 * currentEpoch, and with them all that had been acknowledged before. An election passes it over, as a quorum has more; here there is none.
 */
function epochOfHistory({ history }: Survivor): number {
  return Math.max(history.currentEpoch, epochOf(history.lastZxid))
}

/** For sorting: the best history first; a voter before others. */
export function byHistory(
  memberById: ReadonlyMap<number, Member>,
): (a: Survivor, b: Survivor) => number {
  const isVoter = ({ serverId }: Survivor): number =>
    memberById.get(serverId)?.isVoter === true ? 1 : 0
  return (a, b) =>
    epochOfHistory(b) - epochOfHistory(a) ||
    b.history.lastZxid - a.history.lastZxid ||
    isVoter(b) - isVoter(a) ||
    b.serverId - a.serverId
}
