/**
 * Tracks the deadlines of many calls with few timers. Calls with the same delay expire in the order in which they were made, so they share
 * one timer.
 */
import type { Alarm, Clock } from '../world.ts'

export interface Bounded {
  /** Called when the deadline has passed. */
  expire(): void
}

/** A timer may fire up to this long before its deadline, as measured by `nowMs`. */
const toleranceMs = 1

export class Deadlines {
  readonly #clock: Clock
  readonly #queuesByDelayMs = new Map<number, DeadlineQueue>()

  constructor(clock: Clock) {
    this.#clock = clock.forOptions ?? clock
  }

  /** @returns the queue to delete the entry from if it finishes before its deadline */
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
  /** The deadline of each entry, earliest first. */
  readonly #dueAtMs = new Map<Bounded, number>()
  #alarm: Alarm | undefined

  constructor(clock: Clock, delayMs: number, emptied: () => void) {
    this.#clock = clock
    this.#delayMs = delayMs
    this.#emptied = emptied
  }

  add(bounded: Bounded): void {
    this.#dueAtMs.set(bounded, this.#clock.nowMs() + this.#delayMs)
    this.#alarm ??= this.#clock.wakeAfter(this.#delayMs, () => this.#onDue())
  }

  delete(bounded: Bounded): void {
    this.#dueAtMs.delete(bounded)
    if (this.#dueAtMs.size > 0) return
    this.#alarm?.cancel()
    this.#alarm = undefined
    this.#emptied()
  }

  #onDue(): void {
    const nowMs = this.#clock.nowMs()
    for (const [bounded, atMs] of this.#dueAtMs) {
      if (atMs > nowMs + toleranceMs) {
        this.#alarm = this.#clock.wakeAfter(atMs - nowMs, () => this.#onDue())
        return
      }
      bounded.expire()
    }
  }
}
