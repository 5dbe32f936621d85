/**
 * Limits the calls in flight on a connection of a lock holder, because its heartbeats are answered only after them (ADR 66).
 *
 * A burst begins with a fixed first round. Whenever a call has to wait, the window measures how long the link, the server and the
 * application take to complete the calls in flight. It then admits as much as they would complete in {@link LockTimes.round}.
 *
 * Writes are measured in bytes. Reads are counted, because the size of a reply is not known in advance. The last call may exceed the
 * limit, so a value of any size can be sent.
 */
import { assertInvariant } from '@quorate/protocol'
import { isSimulated } from '@quorate/protocol/internal'
import type { Call } from '../calls/call.ts'
import type { Clock } from '../world.ts'
import * as LockTimes from './lock-times.ts'
import type { SessionLeases } from './session-lease.ts'

interface Times {
  readonly timeoutMs: number
  readonly leases: SessionLeases
}

/** The first round, per second of the timeout. It takes half the timeout at 125 ms per read, or at 32 KB/s. */
const firstReads = 4
const firstBytes = 16_000

/** The calls that were in flight when another had to wait. */
interface Round {
  /** Newest first. */
  readonly calls: readonly { readonly sentAtMs: number; readonly cost: number }[]
  unanswered: number
}

class Allowance {
  readonly first: number
  limit: number
  inFlight = 0
  round: Round | undefined

  constructor(first: number) {
    this.first = first
    this.limit = first
  }
}

export class SendWindow {
  readonly #clock: Clock
  readonly #times: Times
  readonly #reads: Allowance
  readonly #writes: Allowance

  constructor(clock: Clock, times: Times) {
    this.#clock = clock
    this.#times = times
    this.#reads = new Allowance((firstReads * times.timeoutMs) / 1_000)
    this.#writes = new Allowance((firstBytes * times.timeoutMs) / 1_000)
  }

  /** @param inFlight the connection's calls, oldest first */
  admits(call: Call, inFlight: ReadonlyMap<number, Call>): boolean {
    if (!this.#times.leases.areInUse) return true
    const allowance = this.#allowanceOf(call)
    // A call that has not waited begins a new burst, whose calls may cost much more than those of the last one.
    if (!call.isCaptured && allowance.inFlight < allowance.first) {
      allowance.limit = allowance.first
      allowance.round = undefined
    }
    if (allowance.inFlight < allowance.limit) return true
    allowance.round ??= {
      calls: [...inFlight.values()]
        .filter((it) => this.#allowanceOf(it) === allowance)
        .map((it) => ({ sentAtMs: it.sentAtMs, cost: costOf(it) }))
        .toReversed(),
      unanswered: allowance.inFlight,
    }
    return false
  }

  sent(call: Call): void {
    this.#allowanceOf(call).inFlight += costOf(call)
    if (this.#times.leases.areInUse) call.sentAtMs = this.#clock.nowMs()
  }

  answered(call: Call): void {
    const allowance = this.#allowanceOf(call)
    allowance.inFlight -= costOf(call)
    if (allowance.round !== undefined) allowance.round.unanswered -= costOf(call)
    if (isSimulated())
      assertInvariant(allowance.inFlight >= 0, 'only a call in flight leaves the window')
  }

  /** Call this after the application has worked on the replies. */
  update(): void {
    for (const allowance of [this.#reads, this.#writes]) {
      const { round } = allowance
      if (round === undefined || round.unanswered > 0) continue
      allowance.limit =
        costPerMs(round, this.#clock.nowMs()) * this.#times.timeoutMs * LockTimes.round
      allowance.round = undefined
    }
  }

  #allowanceOf(call: Call): Allowance {
    return call.operation.isWrite ? this.#writes : this.#reads
  }
}

/** The highest rate that the round proves: everything that was sent since some call has been completed by now. */
function costPerMs({ calls }: Round, nowMs: number): number {
  let completed = 0
  let rate = 0
  for (const { sentAtMs, cost } of calls) {
    completed += cost
    if (cost > 0) rate = Math.max(rate, completed / (nowMs - sentAtMs))
  }
  return rate
}

/** Heartbeats and other requests of the connection itself have no `bytes`, and so cost nothing. */
function costOf({ operation, bytes }: Call): number {
  return operation.isWrite ? bytes : Math.min(1, bytes)
}
