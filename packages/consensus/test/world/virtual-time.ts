/** The simulator's scheduler as an engine's `Clock`. Every in-memory world of these tests runs on it. */
import type { Appointment, Clock } from '../../src/engine/peer-link.ts'
import { EventLog } from '../../../simulator/src/event-log.ts'
import { Scheduler } from '../../../simulator/src/scheduler.ts'

/** More events than this at one instant are a livelock. */
const eventsPerInstantMax = 20_000

export class VirtualTime implements Clock {
  readonly #scheduler = new Scheduler(new EventLog())
  #stalledUntilUs = 0
  #eventsAtInstant = 0

  get nowMs(): number {
    return this.#nowUs / 1_000
  }

  after(delayMs: number, run: () => void): Appointment {
    return this.#at(this.#nowUs + Math.ceil(delayMs * 1_000), run)
  }

  /** Runs the next event. Returns false if there is none. */
  step(): boolean {
    const beforeUs = this.#nowUs
    const hasRun = this.#scheduler.runNext()
    this.#eventsAtInstant = this.#nowUs > beforeUs ? 0 : this.#eventsAtInstant + 1
    if (this.#eventsAtInstant > eventsPerInstantMax) throw new Error(`livelock at ${this.nowMs} ms`)
    return hasRun
  }

  /** Runs all events that are due within the duration, including those at its very end. */
  run(durationMs: number): void {
    const endUs = this.#nowUs + Math.ceil(durationMs * 1_000)
    // Events may schedule others after the end marker, so repeat until only the marker runs.
    for (let count = Infinity; count > 1;) {
      let hasEnded = false
      this.#at(endUs, () => (hasEnded = true))
      const isRunning = (): boolean => !hasEnded
      for (count = 0; isRunning(); count++) this.step()
    }
  }

  /** @throws Error if the condition is still false after `limitMs` */
  runUntil(condition: () => boolean, limitMs = 60_000): void {
    const endMs = this.nowMs + limitMs
    while (!condition())
      if (this.nowMs > endMs || !this.step()) throw new Error(`timed out after ${limitMs} ms`)
  }

  /** Lets time pass without running any event, as in a paused process. Then runs the overdue ones. */
  stall(durationMs: number): void {
    this.#stalledUntilUs = this.#nowUs + durationMs * 1_000
    this.run(0)
  }

  get #nowUs(): number {
    return Math.max(this.#scheduler.nowUs, this.#stalledUntilUs)
  }

  #at(atUs: number, run: () => void): Appointment {
    return this.#scheduler.after(atUs - this.#scheduler.nowUs, 'test', 'event', run)
  }
}
