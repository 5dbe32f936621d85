/** The bound of what waits for answers: how many calls, and what their requests take in memory. */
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

  /** @param callCount how many calls wait now */
  constructor(limits: PendingLimits, open: OpenCalls, callCount: () => number) {
    this.calls = { bytes: 0, open }
    this.#limits = limits
    this.#callCount = callCount
  }

  get isReached(): boolean {
    const { pendingMax, pendingBytesMax } = this.#limits
    return this.#callCount() >= pendingMax || this.calls.bytes >= pendingBytesMax
  }

  /** Resolves when no more than half is pending of what may be. */
  drained(): Promise<void> {
    if (this.#isDrained) return Promise.resolve()
    return new Promise((resolve) => this.#waiters.push(resolve))
  }

  /** Calls were answered, or have given up. */
  lessened(): void {
    if (this.#waiters.length === 0 || !this.#isDrained) return
    for (const resolve of this.#waiters.splice(0)) resolve()
  }

  /** No more calls will come. What another session asks about those that are left is not waited for. */
  end(): void {
    this.#isOver = true
    this.lessened()
  }

  get #isDrained(): boolean {
    if (this.#isOver) return true
    const { pendingMax, pendingBytesMax } = this.#limits
    return this.#callCount() <= pendingMax / 2 && this.calls.bytes <= pendingBytesMax / 2
  }
}
