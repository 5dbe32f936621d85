/**
 * The pauses between the tries of what a client does by itself. They end with the client: an alarm of one that is closed would keep the
 * process alive.
 */
import type { Alarm, Clock } from '../world.ts'

export class Pauses {
  readonly #clock: Clock
  readonly #wakeByAlarm = new Map<Alarm, () => void>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  wait(delayMs: number): Promise<void> {
    return new Promise<void>((resolve) => {
      const alarm = this.#clock.wakeAfter(delayMs, () => {
        this.#wakeByAlarm.delete(alarm)
        resolve()
      })
      this.#wakeByAlarm.set(alarm, resolve)
    })
  }

  /** Wakes all that wait, for them to see that it is over. */
  end(): void {
    for (const [alarm, wake] of this.#wakeByAlarm) {
      alarm.cancel()
      wake()
    }
    this.#wakeByAlarm.clear()
  }
}
