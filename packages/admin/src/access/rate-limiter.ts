/** One token bucket per client address, in bounded memory. */
import { hash } from 'node:crypto'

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
    setAsNewest(this.#buckets, address, bucket, addressesMax)
    const earned = ((nowMs - bucket.updatedAtMs) / 1_000) * this.#perSecond
    bucket.tokens = Math.min(this.#burst, bucket.tokens + earned)
    bucket.updatedAtMs = nowMs
    if (bucket.tokens < 1) return false
    bucket.tokens--
    return true
  }
}

/** Sets an entry, and evicts the least recently set one if the map then exceeds `sizeMax`. */
export function setAsNewest<K, V>(map: Map<K, V>, key: K, value: V, sizeMax: number): void {
  map.delete(key)
  map.set(key, value)
  if (map.size > sizeMax) map.delete(map.keys().next().value!)
}

export const loginBurst = 20
export const loginIntervalSeconds = 5
const rememberedMax = 10_000

/**
 * Limits password guessing. Unless the name is a stored user's, every password yields an identity, and any endpoint can reveal
 * whether a guess was right. The limit therefore applies to the number of different credentials that an address presents.
 */
export class LoginLimiter {
  readonly #rates = new RateLimiter(1 / loginIntervalSeconds, loginBurst)
  /** Hashes of the address and credentials of admitted requests. */
  readonly #remembered = new Map<string, true>()

  /** Credentials that were admitted before are always admitted, so guessing does not lock out a user at the same address. */
  admits(address: string, credentials: string, nowMs: number = performance.now()): boolean {
    const key = hash('sha256', `${address} ${credentials}`, 'base64')
    if (!this.#remembered.has(key) && !this.#rates.take(address, nowMs)) return false
    setAsNewest(this.#remembered, key, true, rememberedMax)
    return true
  }
}
