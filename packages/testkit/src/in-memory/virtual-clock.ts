/**
 * A clock that advances only when a test tells it to.
 *
 * 1. Timers fire in order, each at its due time, and only while the clock is being advanced.
 * 2. The callbacks and promises that one timer triggers finish before the next timer fires, unless they wait for a later time.
 *    The clock does not wait for real sockets, files or timers.
 * 3. The pause after a write conflict also ends after its delay in real time, so that competing writers finish while the clock is stopped.
 */
import { realTimeWorld } from '@quorate/client/node/node-world'
import type { Alarm, Clock } from '@quorate/client/core'
import { afterRealTurn } from '../real-turn.ts'

interface PendingAlarm {
  readonly atMs: number
  readonly wake: () => void
}

/** A chain of promises may take several event-loop iterations before it has a visible effect. */
const idleTurns = 2

export class VirtualClock implements Clock {
  readonly #epochMs = Date.now()
  #nowMs = 0
  /** Sorted by due time, then by creation. */
  readonly #alarms: PendingAlarm[] = []
  #turnCount = 0
  #moving: Promise<void> = Promise.resolve()

  nowMs(): number {
    return this.#nowMs
  }

  /** Whole milliseconds since 1970: the real time at creation, plus the virtual time since. */
  wallMs(): number {
    return this.#epochMs + Math.floor(this.#nowMs)
  }

  wakeAfter(delayMs: number, wake: () => void): Alarm {
    const alarm = { atMs: this.#nowMs + Math.max(0, delayMs), wake }
    const at = this.#alarms.findLastIndex(({ atMs }) => atMs <= alarm.atMs) + 1
    this.#alarms.splice(at, 0, alarm)
    return {
      cancel: () => {
        const index = this.#alarms.indexOf(alarm)
        if (index >= 0) this.#alarms.splice(index, 1)
      },
    }
  }

  wakeAfterConflict(delayMs: number, wake: () => void): Alarm {
    const alarms = [this, realTimeWorld.clock].map((clock) =>
      clock.wakeAfter(delayMs, () => {
        cancel()
        wake()
      }),
    )
    const cancel = (): void => {
      for (const alarm of alarms) alarm.cancel()
    }
    return { cancel }
  }

  afterTurn(run: () => void): void {
    this.#turnCount++
    afterRealTurn(() => {
      this.#turnCount--
      run()
    })
  }

  /**
   * Advances the clock. Resolves when all timers that became due have run. Concurrent calls run one after another.
   * @throws RangeError if the duration is negative or not finite
   */
  advance(durationMs: number): Promise<void> {
    if (!(durationMs >= 0 && durationMs < Infinity))
      return Promise.reject(
        new RangeError(
          `Cannot advance the clock by ${durationMs} ms. Use a finite duration of 0 or more.`,
        ),
      )
    const moved = this.#moving.then(() => this.#moveTo(this.#nowMs + durationMs))
    this.#moving = moved.catch(() => {})
    return moved
  }

  async #moveTo(untilMs: number): Promise<void> {
    await this.#settle()
    while (this.#alarms[0] !== undefined && this.#alarms[0].atMs <= untilMs) {
      const { atMs, wake } = this.#alarms.shift()!
      this.#nowMs = Math.max(this.#nowMs, atMs)
      wake()
      await this.#settle()
    }
    this.#nowMs = untilMs
  }

  async #settle(): Promise<void> {
    for (let idle = 0; idle < idleTurns; idle = this.#turnCount === 0 ? idle + 1 : 0)
      await new Promise<void>((resolve) => afterRealTurn(resolve))
  }
}
