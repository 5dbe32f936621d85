/**
 * A server that votes only in a pending configuration, but may still be needed as the leader.
 *
 * Compatibility: in Apache ZooKeeper only voters of the active configuration are candidates, so no leader is established if all of
 * them are behind the voters of a pending configuration. In Quorate such a voter alternates between proposing itself and abstaining,
 * because servers that never logged the pending configuration cannot vote for it.
 */
import type { ElectionOptions } from './election-ports.ts'
import type { Candidate } from './vote.ts'

/**
 * The longest period of candidacy or abstention, in multiples of `minNotificationIntervalMs`. A server that arrives in one period may have
 * to wait for the next.
 */
const turnIntervalsMax = 16

/** The longest pause between two notifications, in multiples of `minNotificationIntervalMs`. */
const pauseIntervalsMax = 4

export interface Turn {
  /** The server to propose; undefined to abstain. */
  readonly candidate: Candidate | undefined
  readonly lengthMs: number
}

export class ReserveCandidate {
  /** Caps the resend interval: a new leader may be waiting for this server, and voters that do not know it never contact it first. */
  readonly intervalMsMax: number
  readonly #self: Candidate
  readonly #turnMsMax: number
  #turnMs: number
  /** When candidacy and abstention next alternate. It has its own clock, so that other servers' rounds do not trigger more rounds. */
  #nextTurnAtMs = 0
  #isNeeded = false
  #isStanding = false

  constructor(self: Candidate, { minNotificationIntervalMs }: ElectionOptions) {
    this.intervalMsMax = pauseIntervalsMax * minNotificationIntervalMs
    this.#self = self
    this.#turnMs = minNotificationIntervalMs
    this.#turnMsMax = turnIntervalsMax * minNotificationIntervalMs
  }

  /** Whether this server's ledger is ahead of a proposed leader's. If so, it starts to alternate between candidacy and abstention. */
  isAheadOf({ peerEpoch, zxid }: Candidate): boolean {
    const { peerEpoch: ownEpoch, zxid: ownZxid } = this.#self
    const isAhead = peerEpoch < ownEpoch || (peerEpoch === ownEpoch && zxid < ownZxid)
    this.#isNeeded ||= isAhead
    return isAhead
  }

  /** Switches between candidacy and abstention, which starts an election round. Undefined if it is not time to switch. */
  nextTurn(nowMs: number): Turn | undefined {
    if (!this.#isNeeded || nowMs < this.#nextTurnAtMs) return undefined
    this.#turnMs = Math.min(2 * this.#turnMs, this.#turnMsMax)
    this.#nextTurnAtMs = nowMs + this.#turnMs
    this.#isStanding = !this.#isStanding
    return { candidate: this.#isStanding ? this.#self : undefined, lengthMs: this.#turnMs }
  }
}

/** How long a {@link ReserveCandidate} gets to win, in multiples of `minNotificationIntervalMs`: twice its first candidacy. */
const patienceIntervals = 4

/**
 * Gives up on reserve candidates that do not win. Voters that never logged the pending configuration cannot vote for one. The active
 * configuration then elects one of its own voters, which fetches the ledger that it lacks (ADR 0024).
 */
export class ReserveFallback {
  readonly #patienceMs: number
  #firstHeardAtMs: number | undefined
  #isActive = false

  constructor({ minNotificationIntervalMs }: ElectionOptions) {
    this.#patienceMs = patienceIntervals * minNotificationIntervalMs
  }

  /** Whether candidates outside the active configuration are ignored, and a quorum of the active configuration decides alone. */
  get isActive(): boolean {
    return this.#isActive
  }

  reserveProposed(nowMs: number): void {
    this.#firstHeardAtMs ??= nowMs
  }

  /** @returns whether the fallback has become active with this call */
  activateIfDue(nowMs: number): boolean {
    if (this.#isActive || this.#firstHeardAtMs === undefined) return false
    this.#isActive = nowMs - this.#firstHeardAtMs >= this.#patienceMs
    return this.#isActive
  }
}
