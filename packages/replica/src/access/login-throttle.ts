/**
 * Slows down the guessing of a user's password from one address. Beyond a burst of failures, an attempt is not evaluated at all, because
 * a delayed refusal would not stop a client that only waits for successes. Other users and addresses are not affected.
 */
import { parsePeerAddress } from '@quorate/tree/internal'

const burstCount = 10
const intervalMs = 1_000
const sourceCountMax = 16_384

interface Source {
  /** When its failures are all forgotten. */
  clearAtMs: number
  /** Repeating the last wrong password, as an instance with an old configuration does, is no guess. */
  lastGuess: string | undefined
}

export class LoginThrottle {
  readonly #sources = new Map<string, Source>()

  admits(address: string, name: string, nowMs: number): boolean {
    const source = this.#sources.size === 0 ? undefined : this.#sources.get(keyOf(address, name))
    return source === undefined || source.clearAtMs - nowMs <= (burstCount - 1) * intervalMs
  }

  /** @param guess a hash of the password, if that is known */
  failed(address: string, name: string, nowMs: number, guess?: string): void {
    const key = keyOf(address, name)
    const known = this.#sources.get(key)
    if (guess !== undefined && guess === known?.lastGuess) return
    this.#sources.delete(key)
    if (this.#sources.size === sourceCountMax)
      this.#sources.delete(this.#sources.keys().next().value!)
    const clearAtMs = Math.max(nowMs, known?.clearAtMs ?? nowMs) + intervalMs
    this.#sources.set(key, { clearAtMs, lastGuess: guess })
  }
}

/** One IPv6 host usually has a whole /64. */
function keyOf(address: string, name: string): string {
  return `${parsePeerAddress(address)?.subarray(0, 8).join() ?? address} ${name}`
}
