/**
 * Chooses the survivors' new membership.
 *
 * 1. Every quorum contains a server with the chosen ledger, so that lagging servers cannot outvote it before they catch up. The lagging
 *    voters therefore never outnumber the voters with that ledger. The remaining servers become observers.
 * 2. Its version is later than that of any membership of the old ensemble.
 */
import { epochOf, type Zxid } from '@quorate/protocol/txn/zxid'
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import type { Member } from '@quorate/consensus/quorum/member'
import { type Membership, membershipOf } from '@quorate/consensus/quorum/membership'
import type { Survivor } from './survivor.ts'

export interface MembershipChoice {
  /** Default: `zab`. */
  readonly consensus?: ConsensusName
  /** Best ledger first. */
  readonly survivors: readonly Survivor[]
  /** The survivor whose ledger is chosen. */
  readonly start: Survivor
  readonly memberById: ReadonlyMap<number, Member>
  readonly version: Zxid
}

export function chooseMembership(choice: MembershipChoice): Membership {
  const { consensus = 'zab', survivors, start, memberById, version } = choice
  // Without hard state, a Raft or Paxos server cannot take part in the first election.
  const mayVote = ({ serverId, ledger }: Survivor): boolean =>
    memberById.get(serverId)?.isVoter === true &&
    (consensus === 'zab' || ledger.hardState !== undefined)
  const electable = survivors.filter((one) => one.serverId === start.serverId || mayVote(one))
  const level = electable.filter((survivor) => hasSameLedger(survivor, start))
  const lagging = electable.filter((survivor) => !hasSameLedger(survivor, start))
  const voters = new Set([...level, ...lagging.slice(0, level.length)])
  const members = survivors.map((survivor) => ({
    ...memberById.get(survivor.serverId)!,
    isVoter: voters.has(survivor),
  }))
  return membershipOf({ members, version })
}

/** In every engine, two ledgers that end with the same zxid are equal. */
export function hasSameLedger(a: Survivor, b: Survivor): boolean {
  return epochOfLedger(a) === epochOfLedger(b) && a.ledger.lastZxid === b.ledger.lastZxid
}

/**
 * The epoch of the last leader that contributed to the ledger. A server that stopped while catching up can have transactions of an epoch
 * later than its currentEpoch, and then has all writes acknowledged before them. An election can ignore this, because the quorum has a more
 * complete ledger. A recovery has no quorum.
 */
function epochOfLedger({ ledger }: Survivor): number {
  return Math.max(ledger.currentEpoch, epochOf(ledger.lastZxid))
}

/** For sorting: the best ledger first; a voter before others. */
export function byLedger(
  memberById: ReadonlyMap<number, Member>,
): (a: Survivor, b: Survivor) => number {
  const isVoter = ({ serverId }: Survivor): number =>
    memberById.get(serverId)?.isVoter === true ? 1 : 0
  return (a, b) =>
    epochOfLedger(b) - epochOfLedger(a) ||
    b.ledger.lastZxid - a.ledger.lastZxid ||
    isVoter(b) - isVoter(a) ||
    b.serverId - a.serverId
}
