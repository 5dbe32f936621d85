/**
 * Limits the calls in flight of a session with a lease, because its heartbeats are answered only after them (ADR 66).
 *
 * 1. Each reply raises the limit by its call's cost, and the limit decays with time. It therefore settles at what the link, the server and
 *    the application complete in an eighth of the timeout.
 * 2. Writes are measured in bytes. Reads are counted, because the size of a reply is not known in advance.
 * 3. Early in a burst, the limit follows the rate of the first replies, so a long link costs few extra round trips.
 * 4. One call of each kind is always allowed.
 */
import { assertInvariant } from '@quorate/protocol'
import { isSimulated } from '@quorate/protocol/internal'
import type { Call } from '../calls/call.ts'
import type { Clock } from '../world.ts'
import type { SessionLeases } from './session-lease.ts'

interface Times {
  readonly timeoutMs: number
  readonly leases: SessionLeases
}

class Allowance {
  inFlight = 0
  limit = 0
  /** What has been answered since nothing was in flight, and when the measurement of that began. */
  answered = 0
  sinceMs = 0
  /** The lowest limit at the start of a burst, per second of the timeout. */
  readonly first: number

  constructor(first: number) {
    this.first = first
  }
}

/** Calls may differ from those that were measured, so an estimate admits at most this multiple of what is known. */
const gainMax = 16

export class SendWindow {
  readonly #clock: Clock
  readonly #times: Times
  readonly #reads = new Allowance(4)
  readonly #writes = new Allowance(16_000)
  #decayedAtMs = 0
  /** When the window ends, unless a lease is open or calls are in flight. Undefined while it is off. */
  #untilMs: number | undefined
  /** Until then, a burst starts with the measured limit, because the first one was too high. */
  #slowUntilMs = -Infinity

  constructor(clock: Clock, times: Times) {
    this.#clock = clock
    this.#times = times
  }

  /** Turns the window on for a while, so that it also covers the acquisition of a lock. */
  engage(): void {
    const wasOff = this.#untilMs === undefined
    this.#untilMs = this.#decay() + this.#times.timeoutMs / 12
    if (wasOff) for (const it of [this.#reads, this.#writes]) it.limit = this.#scaled(it.first)
  }

  admits(call: Call): boolean {
    if (this.#untilMs === undefined) return true
    const allowance = this.#allowanceOf(call)
    if (allowance.inFlight > 0) return allowance.inFlight + costOf(call) <= allowance.limit
    const nowMs = this.#decay()
    const first = this.#scaled(allowance.first)
    if (nowMs > this.#slowUntilMs) allowance.limit = Math.max(allowance.limit, first)
    // A call that has not waited begins a new burst.
    if (!call.isCaptured) allowance.limit = Math.min(allowance.limit, gainMax * first)
    allowance.answered = 0
    // Replies are timed from their first byte, which leaves out the round trip and any unrelated work before it.
    allowance.sinceMs = call.operation.isWrite ? nowMs : Infinity
    const isIdle = this.#reads.inFlight + this.#writes.inFlight === 0
    if (isIdle && nowMs > this.#untilMs && this.#times.leases.isEmpty) this.#untilMs = undefined
    return true
  }

  sent(call: Call): void {
    this.#allowanceOf(call).inFlight += costOf(call)
  }

  left(call: Call, isAnswered: boolean): void {
    const allowance = this.#allowanceOf(call)
    allowance.inFlight -= costOf(call)
    if (isSimulated())
      assertInvariant(allowance.inFlight >= 0, 'only a call in flight leaves the window')
    if (!isAnswered || this.#untilMs === undefined) return
    allowance.limit += costOf(call)
    allowance.answered += costOf(call)
  }

  /** Call this before input is handled. */
  heard(): void {
    if (this.#untilMs === undefined) return
    this.#reads.sinceMs = Math.min(this.#reads.sinceMs, this.#decay())
  }

  /** Call this after the application has worked on the replies. */
  update(): void {
    if (this.#untilMs === undefined) return
    const nowMs = this.#decay()
    for (const it of [this.#reads, this.#writes]) {
      const gain = Math.min(gainMax, this.#times.timeoutMs / 5 / (nowMs - it.sinceMs))
      if (gain > 1 && nowMs > this.#slowUntilMs) it.limit = Math.max(it.limit, gain * it.answered)
    }
  }

  /** Whether a server may stay silent for long, because it is still receiving this call, which fills the window alone. */
  isLarge(call: Call): boolean {
    return call.bytes > this.#scaled(this.#writes.first) && call.bytes >= this.#writes.inFlight
  }

  /** How long the calls in flight will take at the recent rate. */
  get backlogMs(): number {
    const fills = [this.#reads, this.#writes].map((it) => it.inFlight / Math.max(1, it.limit))
    return (Math.max(...fills) * this.#times.timeoutMs) / 8
  }

  slowDown(): void {
    this.#slowUntilMs = this.#decay() + this.#times.timeoutMs
  }

  #allowanceOf(call: Call): Allowance {
    return call.operation.isWrite ? this.#writes : this.#reads
  }

  #scaled(perSecond: number): number {
    return (perSecond * this.#times.timeoutMs) / 1_000
  }

  /** @returns the time */
  #decay(): number {
    const nowMs = this.#clock.nowMs()
    const divisor = 1 + (8 * Math.max(0, nowMs - this.#decayedAtMs)) / this.#times.timeoutMs
    this.#decayedAtMs = nowMs
    this.#reads.limit /= divisor
    this.#writes.limit /= divisor
    return nowMs
  }
}

/** Heartbeats and other requests of the connection itself have no `bytes`, and so cost nothing. */
function costOf({ operation, bytes }: Call): number {
  return operation.isWrite ? bytes : Math.min(1, bytes)
}
