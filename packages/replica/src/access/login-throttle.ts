/**
 * Slows down the guessing of one name's password from one address, on the client ports and the admin port together. After a burst of
 * failures, logins wait in a queue, and each further failure stops that queue for an interval.
 *
 * 1. A correct login waits like a wrong one, or a guesser would take silence as its answer. It delays no other login.
 * 2. Nothing may show the outcome of a login before its turn, not even a counter. So a client that hangs up learns nothing.
 * 3. Repeating a password that is known to be wrong is not a guess. It neither waits nor delays others.
 * 4. No login is refused. Callers queue at most one for each connection.
 */
import { parsePeerAddress } from '@quorate/tree/acl/ip-match'

export const loginBurst = 10
export const loginIntervalMs = 200
const toleranceMs = (loginBurst - 1) * loginIntervalMs
/** Beyond this many sources, or wrong passwords, the oldest is forgotten. */
const rememberedMax = 16_384
/** The logins that leave a queue in one event-loop iteration. */
const sliceCountMax = 256

export interface LoginAttempt {
  readonly address: string
  readonly name: string
  readonly isWrong: boolean
  /** The presented `digest` identity. SASL does not show whether two attempts have the same password. */
  readonly guess?: string | undefined
}

interface Waiter extends LoginAttempt {
  /** The lowest goes first. */
  readonly sinceMs: number
  proceed(): void
}

type After = (delayMs: number, run: () => void) => void

export class LoginThrottle {
  /** When the failures of a source, which is an address and a name, are all forgotten. */
  readonly #clearAtMsBySource = new Map<string, number>()
  readonly #wrongGuesses = new Map<string, true>()
  readonly #queuesBySource = new Map<string, Set<Waiter>>()

  /** Whether the attempt may be answered now. If not, it has to {@link wait}. */
  admits(attempt: LoginAttempt, nowMs: number): boolean {
    const source = sourceOf(attempt)
    const isBlocked = this.#queuesBySource.has(source) || this.#opensAtMs(source) > nowMs
    if (isBlocked) return this.isRepeat(attempt)
    this.#charge(attempt, nowMs)
    return true
  }

  isRepeat(attempt: LoginAttempt): boolean {
    return attempt.isWrong && this.#wrongGuesses.has(guessOf(attempt))
  }

  /** @returns a function that leaves the queue */
  wait(waiter: Waiter, nowMs: number, after: After): () => void {
    const source = sourceOf(waiter)
    const queue = this.#queuesBySource.get(source) ?? new Set()
    if (!this.#queuesBySource.has(source)) this.#schedule(source, queue, nowMs, after)
    this.#queuesBySource.set(source, queue.add(waiter))
    return () => void queue.delete(waiter)
  }

  /** Serves the queues if the driver has no timers. */
  ticked(nowMs: number): void {
    for (const [source, queue] of this.#queuesBySource) this.#release(source, queue, nowMs)
  }

  #schedule(source: string, queue: Set<Waiter>, nowMs: number, after: After): void {
    const atMs = Math.max(nowMs, this.#opensAtMs(source))
    after(atMs - nowMs, () => {
      if (this.#queuesBySource.get(source) === queue) this.#release(source, queue, atMs)
      if (queue.size > 0) this.#schedule(source, queue, atMs, after)
    })
  }

  #release(source: string, queue: Set<Waiter>, nowMs: number): void {
    const waiters = [...queue].toSorted((a, b) => a.sinceMs - b.sinceMs)
    for (const waiter of waiters.slice(0, sliceCountMax)) {
      if (this.#opensAtMs(source) > nowMs) break
      queue.delete(waiter)
      this.#charge(waiter, nowMs)
      waiter.proceed()
    }
    if (queue.size === 0) this.#queuesBySource.delete(source)
  }

  #opensAtMs(source: string): number {
    return (this.#clearAtMsBySource.get(source) ?? -Infinity) - toleranceMs
  }

  #charge(attempt: LoginAttempt, nowMs: number): void {
    if (!attempt.isWrong || this.isRepeat(attempt)) return
    const source = sourceOf(attempt)
    const clearAtMs = Math.max(nowMs, this.#clearAtMsBySource.get(source) ?? nowMs)
    remember(this.#clearAtMsBySource, source, clearAtMs + loginIntervalMs)
    if (attempt.guess !== undefined) remember(this.#wrongGuesses, guessOf(attempt), true)
  }
}

function remember<V>(map: Map<string, V>, key: string, value: V): void {
  map.delete(key)
  if (map.set(key, value).size > rememberedMax) map.delete(map.keys().next().value!)
}

/** One IPv6 host usually has a whole /64. Joining copies the text, so that a long name is not retained. */
function sourceOf({ address, name }: LoginAttempt): string {
  const network = parsePeerAddress(address)?.toByteArray().slice(0, 8).join()
  return [network ?? address, name.slice(0, 128)].join(' ')
}

function guessOf(attempt: LoginAttempt): string {
  return [attempt.guess?.slice(-28), sourceOf(attempt)].join(' ')
}
