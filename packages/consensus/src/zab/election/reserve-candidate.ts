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
 * The longest period of being a candidate or abstaining, in shortest notification intervals. A server that arrives in one period may have to wait
 * for the next.
 */
const turnIntervalsMax = 16

/** In shortest intervals: the longest pause between two notifications. */
const pauseIntervalsMax = 4

export interface Turn {
  /** The server to propose; undefined to abstain. */
  readonly candidate: Candidate | undefined
  readonly lengthMs: number
}

export class ReserveCandidate {
  /** A new leader waits for this server, and voters that do not know of it only answer it, so it must keep asking. */
  readonly intervalMsMax: number
  readonly #self: Candidate
  readonly #turnMsMax: number
  #turnMs: number
  /** Turns are timed separately from notifications, so that rounds started by other servers do not make this one start more rounds. */
  #nextTurnAtMs = 0
  #isNeeded = false
  #isStanding = false

  constructor(self: Candidate, options: ElectionOptions) {
    const { minNotificationIntervalMs, maxNotificationIntervalMs } = options
    this.intervalMsMax = pauseIntervalsMax * minNotificationIntervalMs
    this.#self = self
    this.#turnMs = minNotificationIntervalMs
    this.#turnMsMax = Math.min(
      turnIntervalsMax * minNotificationIntervalMs,
      maxNotificationIntervalMs,
    )
  }

  /** Whether this server is ahead of a proposed leader, which then could not accept it. If so, it starts to alternate between candidacy and abstention. */
  isAheadOf({ peerEpoch, zxid }: Candidate): boolean {
    const { peerEpoch: ownEpoch, zxid: ownZxid } = this.#self
    const isAhead = peerEpoch < ownEpoch || (peerEpoch === ownEpoch && zxid < ownZxid)
    this.#isNeeded ||= isAhead
    return isAhead
  }

  /** The next turn, which starts a round; undefined if none is due. */
  nextTurn(nowMs: number): Turn | undefined {
    if (!this.#isNeeded || nowMs < this.#nextTurnAtMs) return undefined
    this.#turnMs = Math.min(2 * this.#turnMs, this.#turnMsMax)
    this.#nextTurnAtMs = nowMs + this.#turnMs
    this.#isStanding = !this.#isStanding
    return { candidate: this.#isStanding ? this.#self : undefined, lengthMs: this.#turnMs }
  }
}

/** In shortest notification intervals: twice a reserve candidate's first turn. */
const patienceIntervals = 4

/**
 * Gives up on reserve candidates that do not win. Voters that never logged the pending configuration cannot vote for one. The active
 * configuration then elects one of its own voters, which fetches the history that it lacks (ADR 0024).
 */
export class ReserveFallback {
  readonly #patienceMs: number
  #firstHeardAtMs: number | undefined
  #isActive = false

  constructor({ minNotificationIntervalMs }: ElectionOptions) {
    this.#patienceMs = patienceIntervals * minNotificationIntervalMs
  }

  /** Whether votes for reserve candidates are ignored, and a quorum of the active configuration decides alone. */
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
