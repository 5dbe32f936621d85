/** Limits the number of pending calls and the memory that their requests use. */
import type { PendingCalls } from './call.ts'
import type { OpenCalls } from './open-calls.ts'

export interface PendingLimits {
  readonly pendingMax: number
  readonly pendingBytesMax: number
}

export class PendingBound {
  readonly calls: PendingCalls
  readonly #limits: PendingLimits
  readonly #callCount: () => number
  readonly #waiters: (() => void)[] = []
  #isOver = false

  /** @param callCount returns the number of pending calls */
  constructor(limits: PendingLimits, open: OpenCalls, callCount: () => number) {
    this.calls = { bytes: 0, open }
    this.#limits = limits
    this.#callCount = callCount
  }

  get isReached(): boolean {
    const { pendingMax, pendingBytesMax } = this.#limits
    return this.#callCount() >= pendingMax || this.calls.bytes >= pendingBytesMax
  }

  /** Resolves when the pending calls are at or below half of both limits. */
  drained(): Promise<void> {
    if (this.#isDrained) return Promise.resolve()
    return new Promise((resolve) => this.#waiters.push(resolve))
  }

  /** Called after calls were answered or abandoned. */
  decreased(): void {
    if (this.#waiters.length === 0 || !this.#isDrained) return
    for (const resolve of this.#waiters.splice(0)) resolve()
  }

  /** Called when the session ends. `drained` then resolves without waiting to learn the outcomes of the unanswered writes. */
  end(): void {
    this.#isOver = true
    this.decreased()
  }

  get #isDrained(): boolean {
    if (this.#isOver) return true
    const { pendingMax, pendingBytesMax } = this.#limits
    return this.#callCount() <= pendingMax / 2 && this.calls.bytes <= pendingBytesMax / 2
  }
}
