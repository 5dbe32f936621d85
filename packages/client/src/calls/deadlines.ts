/**
 * The deadlines of many calls behind few alarms. Calls with the same time to go are due in the order in which they were made, so one alarm
 * serves them all: thousands that are made at once cost no timer each.
 */
import type { Alarm, Clock } from '../world.ts'

export interface Bounded {
  /** Its time is over. */
  expire(): void
}

/** Clocks of timers and of moments differ by less. */
const toleranceMs = 1

export class Deadlines {
  readonly #clock: Clock
  readonly #queuesByDelayMs = new Map<number, DeadlineQueue>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** @returns where to delete it from when it is over before */
  add(bounded: Bounded, deadlineMs: number): DeadlineQueue {
    const delayMs = Math.max(0, Math.ceil(deadlineMs))
    let queue = this.#queuesByDelayMs.get(delayMs)
    if (queue === undefined) {
      queue = new DeadlineQueue(this.#clock, delayMs, () => this.#queuesByDelayMs.delete(delayMs))
      this.#queuesByDelayMs.set(delayMs, queue)
    }
    queue.add(bounded)
    return queue
  }
}

export class DeadlineQueue {
  readonly #clock: Clock
  readonly #delayMs: number
  readonly #emptied: () => void
  /** In the order in which they are due. */
  readonly #dueAtMs = new Map<Bounded, number>()
  #alarm: Alarm | undefined

  constructor(clock: Clock, delayMs: number, emptied: () => void) {
    this.#clock = clock
    this.#delayMs = delayMs
    this.#emptied = emptied
  }

  add(bounded: Bounded): void {
    this.#dueAtMs.set(bounded, this.#clock.nowMs() + this.#delayMs)
    this.#alarm ??= this.#clock.wakeAfter(this.#delayMs, () => this.#ring())
  }

  delete(bounded: Bounded): void {
    this.#dueAtMs.delete(bounded)
    if (this.#dueAtMs.size > 0) return
    this.#alarm?.cancel()
    this.#alarm = undefined
    this.#emptied()
  }

  #ring(): void {
    const nowMs = this.#clock.nowMs()
    for (const [bounded, atMs] of this.#dueAtMs) {
      if (atMs > nowMs + toleranceMs) {
        this.#alarm = this.#clock.wakeAfter(atMs - nowMs, () => this.#ring())
        return
      }
      bounded.expire()
    }
  }
}
