/**
 * The single timer of a session. It also measures pauses of this process, by how overdue it is when the process runs again. That is a lower
 * bound, because the pause may have begun long before the timer was due.
 */
import type { Alarm, Clock } from '../world.ts'

export class SessionTimer {
  /** When it is due, or Infinity if it is not set. */
  atMs: number = Infinity
  readonly #clock: Clock
  readonly #onDue: () => void
  #alarm: Alarm | undefined
  #stallMs = 0
  #stallEndMs = -Infinity

  constructor(clock: Clock, onDue: () => void) {
    this.#clock = clock
    this.#onDue = onDue
  }

  /** @param atMs Infinity cancels the timer @param forgetAfterMs how long a pause of this process is remembered */
  set(atMs: number, forgetAfterMs: number): void {
    this.#alarm?.cancel()
    const nowMs = this.#measureStall(forgetAfterMs)
    this.atMs = Math.max(nowMs, atMs)
    if (atMs === Infinity) return
    this.#alarm = this.#clock.wakeAfter(this.atMs - nowMs, () => {
      this.#measureStall(forgetAfterMs)
      this.#onDue()
    })
  }

  /** The longest pause that ended within the last `withinMs`. */
  longestStallMs(withinMs: number): number {
    return this.#clock.nowMs() - this.#stallEndMs <= withinMs ? this.#stallMs : 0
  }

  /** @returns the time */
  #measureStall(forgetAfterMs: number): number {
    const nowMs = this.#clock.nowMs()
    if (nowMs - this.atMs > this.longestStallMs(forgetAfterMs)) {
      this.#stallMs = nowMs - this.atMs
      this.#stallEndMs = nowMs
    }
    return nowMs
  }
}
