/**
 * A server that votes only in a membership that was proposed, and may be needed as a leader all the same.
 *
 * Compatibility: in Apache ZooKeeper only voters of the active configuration are candidates, so no leader is established if all of
 * them are behind the voters of a pending configuration. In Quorate such a voter alternates between proposing itself and abstaining,
 * because servers that never logged the pending configuration cannot vote for it.
 */
import type { ElectionOptions } from './election-ports.ts'
import type { Candidate } from './vote.ts'

/** Of the shortest interval: how long somebody stands, or steps back, at most. Who comes meanwhile may have to wait for the other. */
const turnIntervalsMax = 16

/** In shortest intervals: the longest pause between two notifications. */
const pauseIntervalsMax = 4

export interface Turn {
  /** Whom to propose; undefined: nobody. */
  readonly candidate: Candidate | undefined
  readonly lengthMs: number
}

export class ReserveCandidate {
  /** A new leader waits for this server, and voters that do not know of it only answer it, so it must keep asking. */
  readonly intervalMsMax: number
  readonly #self: Candidate
  readonly #turnMsMax: number
  #turnMs: number
  /** Not as often as it asks: that others begin rounds may not make it begin more of them. */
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

  /** Whether it has what a proposed leader lacks, who then could not take it in; from then on it stands in turns. */
  isAheadOf({ peerEpoch, zxid }: Candidate): boolean {
    const { peerEpoch: ownEpoch, zxid: ownZxid } = this.#self
    const isAhead = peerEpoch < ownEpoch || (peerEpoch === ownEpoch && zxid < ownZxid)
    this.#isNeeded ||= isAhead
    return isAhead
  }

  /** The next turn, which begins a round; undefined: not yet. */
  nextTurn(nowMs: number): Turn | undefined {
    if (!this.#isNeeded || nowMs < this.#nextTurnAtMs) return undefined
    this.#turnMs = Math.min(2 * this.#turnMs, this.#turnMsMax)
    this.#nextTurnAtMs = nowMs + this.#turnMs
    this.#isStanding = !this.#isStanding
    return { candidate: this.#isStanding ? this.#self : undefined, lengthMs: this.#turnMs }
  }
}
