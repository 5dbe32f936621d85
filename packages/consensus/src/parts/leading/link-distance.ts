/**
 * Decides from the round trips of pings whether a learner is far from its leader.
 *
 * Load can only lengthen a round trip, so one quick answer shows for good that a connection is short. After a slow first answer, the
 * leader pings back to back, long enough for a short but busy link to show itself.
 */
const roundTripMsDefault = 5
const probeCountMin = 5
/** The probes take at least this many times the threshold, even if they are all as quick as the quickest. */
const probeSpanFactor = 100

export class LinkDistance {
  shortestMs: number = Infinity
  isLong = false
  lastPinged = 0
  lastAnswered = 0
  readonly #thresholdMs: number
  #count = 0
  #timed: { readonly number: number; readonly sentMs: number } | undefined

  constructor(thresholdMs: number = roundTripMsDefault) {
    this.#thresholdMs = thresholdMs
  }

  /** @param number increases with each ping */
  pinged(number: number, nowMs: number): void {
    this.lastPinged = number
    this.#timed ??= { number, sentMs: nowMs }
  }

  /** @returns whether the leader should ping again at once */
  answered(number: number, nowMs: number): boolean {
    this.lastAnswered = Math.max(this.lastAnswered, number)
    if (this.#timed === undefined || number < this.#timed.number) return false
    this.shortestMs = Math.min(this.shortestMs, nowMs - this.#timed.sentMs)
    this.#timed = undefined
    const count = ++this.#count
    const mayBeLong = this.shortestMs >= this.#thresholdMs
    const hasSpan = count * this.shortestMs >= probeSpanFactor * this.#thresholdMs
    this.isLong = mayBeLong && count >= probeCountMin && hasSpan
    return mayBeLong && !this.isLong
  }
}
