/** The single timer of a session. It is reset repeatedly, and measures how long a pause of this process delayed it. */
import type { Alarm, Clock } from '../world.ts'

export class SessionTimer {
  /** When it is due, or Infinity if it is not set. */
  atMs: number = Infinity
  readonly #clock: Clock
  readonly #onDue: () => void
  readonly #stalls = new StallMeter()
  #alarm: Alarm | undefined

  constructor(clock: Clock, onDue: () => void) {
    this.#clock = clock
    this.#onDue = onDue
  }

  /** @param atMs undefined cancels the timer @param forgetAfterMs how long a pause of this process is remembered */
  set(atMs: number | undefined, forgetAfterMs: number): void {
    this.#alarm?.cancel()
    this.#alarm = undefined
    const nowMs = this.#clock.nowMs()
    this.#stalls.awake(nowMs, forgetAfterMs)
    this.atMs = atMs ?? Infinity
    this.#stalls.expect(Math.max(nowMs, this.atMs))
    if (atMs === undefined) return
    this.#alarm = this.#clock.wakeAfter(Math.max(0, atMs - nowMs), () => {
      this.#stalls.awake(this.#clock.nowMs(), forgetAfterMs)
      this.#onDue()
    })
  }

  longestStallMs(withinMs: number): number {
    return this.#stalls.longestMs(this.#clock.nowMs(), withinMs)
  }
}

/**
 * Measures pauses of this process by how overdue a timer is when the process runs again. The result is a lower bound, because the pause may
 * have begun long before the timer was due.
 */
export class StallMeter {
  #dueAtMs = Infinity
  #longestMs = 0
  #longestEndMs = -Infinity

  /** Records when the timer is due, or Infinity if there is none. */
  expect(dueAtMs: number): void {
    this.#dueAtMs = dueAtMs
  }

  /** Records that the process is running now. */
  awake(nowMs: number, forgetAfterMs: number): void {
    const lateMs = nowMs - this.#dueAtMs
    if (lateMs > this.longestMs(nowMs, forgetAfterMs)) {
      this.#longestMs = lateMs
      this.#longestEndMs = nowMs
    }
  }

  /** The longest stall that ended within the last `withinMs`. */
  longestMs(nowMs: number, withinMs: number): number {
    return nowMs - this.#longestEndMs <= withinMs ? this.#longestMs : 0
  }
}
