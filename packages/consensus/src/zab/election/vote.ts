/** The votes of a leader election, and how they compare. */
import { type Notification, PeerState } from '@quorate/protocol/peer/notification'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { QuorumSystem } from '../../quorum/quorum-system.ts'

/** A proposed leader, with the values that rank it. */
export interface Candidate {
  readonly leader: number
  readonly zxid: Zxid
  /** currentEpoch of the proposed leader. */
  readonly peerEpoch: number
}

export interface Vote extends Candidate {
  /** The election's round, which Apache calls electionEpoch. */
  readonly round: number
}

export type ElectionState = 'looking' | 'following' | 'leading' | 'observing'

/** A received vote. */
export interface CastVote extends Vote {
  /** The sender's state. */
  readonly state: ElectionState
  /** The version of the notification's format. */
  readonly version: number
}

/** Indexed by wire value, see {@link PeerState}. */
const states: readonly ElectionState[] = ['looking', 'following', 'leading', 'observing']

/** @returns undefined for an unknown wire value */
export function electionStateOf(notification: Notification): ElectionState | undefined {
  return states[notification.state]
}

export function peerStateOf(state: ElectionState): number {
  return PeerState[state]
}

/**
 * Whether `candidate` is better than `current`: a higher epoch, then a higher zxid, then a higher ID. A server of weight 0 never wins, and
 * loses to any other server.
 *
 * Compatibility: an Apache server of weight 0 keeps proposing itself if it has the best ledger. But a pending configuration that gives it
 * a weight may need its vote for another server, which is the only one that the others can elect.
 */
export function beats(candidate: Candidate, current: Candidate, quorums: QuorumSystem): boolean {
  if (quorums.weightOf(candidate.leader) === 0) return false
  if (quorums.weightOf(current.leader) === 0) return true
  if (candidate.peerEpoch !== current.peerEpoch) return candidate.peerEpoch > current.peerEpoch
  if (candidate.zxid !== current.zxid) return candidate.zxid > current.zxid
  return candidate.leader > current.leader
}

/**
 * Whether two votes count together. If either sender is looking, all values must match. Servers that have a leader may have elected it in
 * different rounds and with different zxids (ZOOKEEPER-1805), but agree on its epoch. A notification without a format version may carry an
 * outdated epoch (ZOOKEEPER-1732), so against a versioned one only the leader is compared.
 */
export function agree(one: CastVote, other: CastVote): boolean {
  if (one.leader !== other.leader) return false
  if (one.state === 'looking' || other.state === 'looking') {
    return one.zxid === other.zxid && one.round === other.round && one.peerEpoch === other.peerEpoch
  }
  if (one.version > 0 !== other.version > 0) return true
  return one.peerEpoch === other.peerEpoch
}

/** The newest vote of each server, for one kind of vote. */
export class VoteSet {
  readonly #voteById = new Map<number, CastVote>()

  /** Only voters may be added, which bounds the size of the set. */
  set(serverId: number, vote: CastVote): void {
    this.#voteById.set(serverId, vote)
  }

  /** @returns whether there was a vote of this server */
  delete(serverId: number): boolean {
    return this.#voteById.delete(serverId)
  }

  clear(): void {
    this.#voteById.clear()
  }

  /** The servers whose votes count together with `vote`. */
  supportersOf(vote: CastVote): Set<number> {
    const supporters = new Set<number>()
    for (const [serverId, cast] of this.#voteById) {
      if (agree(vote, cast)) supporters.add(serverId)
    }
    return supporters
  }

  /** Whether the server's own vote in this set says that it leads (ZOOKEEPER-3537). */
  isLeading(serverId: number): boolean {
    return this.#voteById.get(serverId)?.state === 'leading'
  }
}

/**
 * The version of the membership in a notification.
 * @param text lines joined by \n; one of them, usually the last, is `version=<hex>`
 * @returns undefined if there is no such line, or its value is not a valid zxid
 */
export function membershipVersionOf(text: string): Zxid | undefined {
  const digits = /(?:^|\n)version=([0-9a-f]{1,16})\s*(?:\n|$)/i.exec(text)?.[1]
  if (digits === undefined) return undefined
  const version = Number.parseInt(digits, 16)
  return Number.isSafeInteger(version) ? version : undefined
}
