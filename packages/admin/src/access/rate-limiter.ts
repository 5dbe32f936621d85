/** One token bucket per client address, in bounded memory. */

interface Bucket {
  tokens: number
  updatedAtMs: number
}

/** Beyond this, the address that has been quiet for longest is forgotten. */
const addressesMax = 10_000

export class RateLimiter {
  readonly #perSecond: number
  readonly #burst: number
  readonly #buckets = new Map<string, Bucket>()

  constructor(perSecond: number, burst: number) {
    this.#perSecond = perSecond
    this.#burst = burst
  }

  /** @returns whether the address had a token left */
  take(address: string, nowMs: number = performance.now()): boolean {
    const bucket = this.#buckets.get(address) ?? { tokens: this.#burst, updatedAtMs: nowMs }
    this.#buckets.delete(address)
    if (this.#buckets.set(address, bucket).size > addressesMax)
      this.#buckets.delete(this.#buckets.keys().next().value!)
    const earned = ((nowMs - bucket.updatedAtMs) / 1_000) * this.#perSecond
    bucket.tokens = Math.min(this.#burst, bucket.tokens + earned)
    bucket.updatedAtMs = nowMs
    if (bucket.tokens < 1) return false
    bucket.tokens--
    return true
  }
}
