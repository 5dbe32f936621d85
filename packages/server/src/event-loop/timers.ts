/** Timers whose callbacks run after pending socket input has been read. They can be cancelled until then. */
import type { Appointment } from '@quorate/consensus'
import { runAfterInput } from './behind-input.ts'

/** A timer that fires later than this indicates a process stall. */
const stallMs = 100

export class Timers {
  readonly #pending = new Set<Timer>()

  after(delayMs: number, run: () => void): Appointment {
    const timer = new Timer(this.#pending, delayMs, run)
    this.#pending.add(timer)
    return timer
  }

  cancelAll(): void {
    for (const timer of this.#pending) timer.cancel()
  }
}

class Timer implements Appointment {
  readonly #pending: Set<Timer>
  readonly #timer: NodeJS.Timeout

  constructor(pending: Set<Timer>, delayMs: number, run: () => void) {
    this.#pending = pending
    const dueAtMs = performance.now() + delayMs
    this.#timer = setTimeout(() => {
      const isStall = performance.now() - dueAtMs > stallMs
      runAfterInput({ isStall, stallMs }, () => {
        if (this.#pending.delete(this)) run()
      })
    }, delayMs)
  }

  cancel(): void {
    this.#pending.delete(this)
    clearTimeout(this.#timer)
  }
}
