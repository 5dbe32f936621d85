/**
 * The lifetime of one role, from one election's decision to the next. If the role ends during a disk operation, the operation finishes, its
 * continuation is skipped, and the next role waits for it.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { codeProbe, isSimulated } from '@quorate/protocol/platform/code-probes'
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import type { Appointment, Clock } from '../engine/peer-link.ts'

/** Why a role ended, and what comes next. */
export interface RoleEnd {
  readonly code: LogCode
  readonly reason: string
  /** After a reconfiguration or a transfer: the next leader, which needs no election. */
  readonly designatedLeader?: number
  /** The designated leader was named in a transfer, so it is expected to begin at once. */
  readonly isTransfer?: boolean
  /** If set, this server is not a candidate for a short time, so that another one is elected. */
  readonly givesWay?: boolean
  /** Zab only: like `givesWay`, but for this long. */
  readonly givesWayMs?: number
  /** An epoch that some voter has accepted: the next must be higher. */
  readonly epochHeard?: number
}

export class RoleLife {
  readonly #clock: Clock
  readonly #timers = new Set<Appointment>()
  #isOver = false
  #operationCount = 0
  #whenIdle: (() => void) | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get isOver(): boolean {
    return this.#isOver
  }

  /** Starts an operation; `then` follows its completion unless the role is over by then. */
  run(operation: (done: () => void) => void, then: () => void): void {
    assertInvariant(!this.#isOver, 'a role that has ended starts no disk operation')
    this.#operationCount++
    operation(() => {
      if (isSimulated()) assertInvariant(this.#operationCount > 0, 'an operation completes once')
      this.#operationCount--
      if (!this.#isOver) then()
      else if (this.#operationCount === 0) this.#whenIdle?.()
    })
  }

  after(delayMs: number, run: () => void): Appointment {
    const timer = this.#clock.after(delayMs, () => {
      this.#timers.delete(timer)
      if (!this.#isOver) run()
    })
    this.#timers.add(timer)
    return timer
  }

  /** @param run receives the time by which it is late, during which this server may not have read its input */
  every(intervalMs: number, run: (stalledMs: number) => void): void {
    const dueMs = this.#clock.nowMs + intervalMs
    this.after(this.#clock.alignedDelayMs?.(intervalMs) ?? intervalMs, () => {
      run(Math.max(0, this.#clock.nowMs - dueMs))
      if (!this.#isOver) this.every(intervalMs, run)
    })
  }

  /** Ends the role, and calls `idle` when no operation is in flight. */
  end(idle: () => void): void {
    if (isSimulated()) assertInvariant(!this.#isOver, 'a role ends once')
    this.#isOver = true
    for (const timer of this.#timers) timer.cancel()
    this.#timers.clear()
    this.#whenIdle = idle
    if (this.#operationCount === 0) idle()
    else codeProbe('consensus.next-role-waits-for-disk')
  }
}
