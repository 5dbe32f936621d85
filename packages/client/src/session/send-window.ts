/**
 * Limits the calls in flight on a connection of a lock holder, because its heartbeats are answered only after them (ADR 66).
 *
 * A burst begins with a fixed first round. Whenever a call has to wait, the window measures how long the link, the server and the
 * application take to complete the calls in flight. It then admits as much as they would complete in {@link LockTimes.round}.
 *
 * Writes are measured in bytes. Reads are counted, because the size of a reply is not known in advance. Each type of read has its own
 * limit, so that cheap listings do not open the window for large values. One call of each kind is always allowed.
 *
 * The window cannot split a call, so it also tells which calls may keep a healthy server silent while they are being sent.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { isSimulated } from '@quorate/protocol/platform/code-probes'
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
/** A write of this size, per second of the timeout, is sent within {@link LockTimes.silence} on any link of 3 KB/s or more. */
const smallBytes = 1_000

/** The calls that were in flight when another had to wait. */
interface Round {
  /** Newest first. */
  readonly calls: readonly { readonly sentAtMs: number; readonly cost: number }[]
  unanswered: number
}

/** The state of one kind of call. */
interface Allowance {
  readonly first: number
  limit: number
  inFlight: number
  /** The estimate for a call that has not been serialized yet. */
  lastCost: number
  round?: Round | undefined
}

export class SendWindow {
  readonly #clock: Clock
  readonly #times: Times
  readonly #allowanceByKind = new Map<number | 'write', Allowance>()
  #batchAtMs: number | undefined
  /** The size of the largest write that was answered in half of {@link LockTimes.silence}. */
  #promptBytes = 0

  constructor(clock: Clock, times: Times) {
    this.#clock = clock
    this.#times = times
  }

  /** @param sentCalls the connection's calls in flight, oldest first */
  admits(call: Call, sentCalls: ReadonlyMap<number, Call>): boolean {
    if (!this.#times.leases.areInUse) return true
    if (!call.isCaptured) this.#beginBurst()
    const allowance = this.#allowanceOf(call)
    const { inFlight, limit, lastCost } = allowance
    if (inFlight === 0 || inFlight + (costOf(call) || lastCost) <= limit) return true
    if (allowance.round !== undefined) return false
    const calls = [...sentCalls.values()]
      .filter((it) => it.sentAtMs !== undefined && kindOf(it) === kindOf(call))
      .map((it) => ({ sentAtMs: it.sentAtMs!, cost: costOf(it) }))
    allowance.round = { calls: calls.toReversed(), unanswered: inFlight }
    return false
  }

  /** @param isNewBatch whether the call is the first of a socket write. The others share its time, which saves reading the clock. */
  sent(call: Call, isNewBatch: boolean): void {
    const cost = costOf(call)
    call.sentAtMs = undefined
    if (isNewBatch) this.#batchAtMs = undefined
    if (cost === 0 || !this.#times.leases.areInUse) return
    this.#batchAtMs ??= this.#clock.nowMs()
    const allowance = this.#allowanceOf(call)
    call.sentAtMs = this.#batchAtMs
    allowance.inFlight += cost
    allowance.lastCost = cost
  }

  answered(call: Call): void {
    if (call.sentAtMs === undefined) return
    const allowance = this.#allowanceOf(call)
    allowance.inFlight -= costOf(call)
    if (allowance.round !== undefined) allowance.round.unanswered -= costOf(call)
    if (isSimulated()) assertInvariant(allowance.inFlight >= 0, 'a call keeps its cost in flight')
    if (!call.operation.isWrite || call.bytes <= this.#promptBytes) return
    const promptMs = (this.#times.timeoutMs * LockTimes.silence) / 2
    if (this.#clock.nowMs() - call.sentAtMs <= promptMs) this.#promptBytes = call.bytes
  }

  /** Whether the call may take longer than {@link LockTimes.silence} to send, for all that this connection has shown. */
  mayBeSlow({ bytes }: Call): boolean {
    return bytes > Math.max((smallBytes * this.#times.timeoutMs) / 1_000, 2 * this.#promptBytes)
  }

  /** Call this after the application has worked on the replies. */
  update(): void {
    for (const allowance of this.#allowanceByKind.values()) {
      const { round } = allowance
      if (round === undefined || round.unanswered > 0) continue
      const roundMs = this.#times.timeoutMs * LockTimes.round
      allowance.limit = costPerMs(round, this.#clock.nowMs()) * roundMs
      allowance.round = undefined
    }
  }

  /** No call is waiting. The next ones may cost much more than those that were measured. */
  #beginBurst(): void {
    for (const allowance of this.#allowanceByKind.values()) {
      if (allowance.inFlight >= allowance.first) continue
      allowance.limit = allowance.first
      allowance.round = undefined
    }
  }

  #allowanceOf(call: Call): Allowance {
    let allowance = this.#allowanceByKind.get(kindOf(call))
    if (allowance === undefined) {
      const perSecond = call.operation.isWrite ? firstBytes : firstReads
      const first = (perSecond * this.#times.timeoutMs) / 1_000
      allowance = { first, limit: first, inFlight: 0, lastCost: 0 }
      this.#allowanceByKind.set(kindOf(call), allowance)
    }
    return allowance
  }
}

function kindOf({ operation }: Call): number | 'write' {
  return operation.isWrite ? 'write' : operation.type
}

/** The highest rate that the round proves: everything that was sent since some call has been completed by now. */
function costPerMs({ calls }: Round, nowMs: number): number {
  let completed = 0
  let rate = 0
  for (const { sentAtMs, cost } of calls) {
    completed += cost
    rate = Math.max(rate, completed / (nowMs - sentAtMs))
  }
  return rate
}

/** Heartbeats and other requests of the connection itself have no `bytes`, and so cost nothing. */
function costOf({ operation, bytes }: Call): number {
  return operation.isWrite ? bytes : Math.min(1, bytes)
}
