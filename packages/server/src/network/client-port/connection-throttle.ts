/**
 * Limits the rate of session requests with a token bucket. Optionally, it also rejects a random share of requests before the bucket is
 * empty (see "BLUE: A New Class of Active Queue Management Algorithms"). With the bucket alone, clients that always arrive late starve
 * while tokens are scarce. Random rejection affects all clients equally.
 */
import type { ConnectionThrottleOptions } from '@quorate/config/server-config'
import type { SessionAttempt } from '@quorate/replica/replica-options'

export class ConnectionThrottle {
  readonly #options: ConnectionThrottleOptions
  readonly #random: () => number
  readonly #capacity: number
  readonly #fillCount: number
  #tokens: number
  #filledAtMs: number
  #shareChangedAtMs: number
  /** The probability that a request is rejected regardless of the tokens in the bucket. */
  #dropShare = 0

  /**
   * @param nowMs on the monotonic clock, as in {@link admit}
   * @param random a number in [0, 1)
   */
  constructor(options: ConnectionThrottleOptions, nowMs: number, random: () => number) {
    // The capacity and fill rate are configured in new sessions, so scale them by the cost of one.
    const scale = options.weights?.create ?? 1
    this.#options = options
    this.#random = random
    this.#capacity = options.tokens * scale
    this.#fillCount = options.fillCount * scale
    this.#tokens = this.#capacity
    this.#filledAtMs = nowMs
    this.#shareChangedAtMs = nowMs
  }

  get dropShare(): number {
    return this.#dropShare
  }

  /** Takes the tokens for a session request. Returns false if the request is rejected. */
  admit(attempt: SessionAttempt, nowMs: number): boolean {
    if (this.#capacity === 0) return true
    this.#fill(nowMs)
    if (this.#options.freezeTimeMs !== -1 && this.#isDroppedAtRandom(nowMs)) return false
    const cost = this.#options.weights?.[attempt] ?? 1
    if (this.#tokens < cost) return false
    this.#tokens -= cost
    return true
  }

  #fill(nowMs: number): void {
    const { fillTimeMs } = this.#options
    const passedMs = nowMs - this.#filledAtMs
    if (passedMs <= fillTimeMs) return
    const added = Math.floor((passedMs * this.#fillCount) / fillTimeMs)
    this.#tokens = Math.min(this.#tokens + added, this.#capacity)
    this.#filledAtMs = nowMs
  }

  #isDroppedAtRandom(nowMs: number): boolean {
    if (nowMs - this.#shareChangedAtMs > this.#options.freezeTimeMs) {
      this.#shareChangedAtMs = nowMs
      this.#changeShare()
    }
    return this.#random() < this.#dropShare
  }

  #changeShare(): void {
    const { dropIncrease, dropDecrease, decreaseRatio } = this.#options
    const missing = this.#capacity - this.#tokens
    if (this.#tokens === 0) this.#dropShare = Math.min(this.#dropShare + dropIncrease, 1)
    else if (missing <= Math.round(this.#capacity * decreaseRatio))
      this.#dropShare = Math.max(this.#dropShare - dropDecrease, 0)
  }
}
