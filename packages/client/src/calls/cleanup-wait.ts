/** Limits how long a disposal waits for the servers, so that a process can shut down during an outage. */
import type { Alarm, Clock } from '../world.ts'
import type { OpenCalls } from './open-calls.ts'

/** Longer than an ordinary change of leader, and far below the 30 seconds that Kubernetes allows for a shutdown. */
const patienceMs = 3_000

export class CleanupWait {
  readonly #clock: Clock
  readonly #calls: OpenCalls
  /** The waits of one client share this, so that a series of disposals waits only once. */
  #stalledAtCount = -1

  constructor(clock: Clock, calls: OpenCalls) {
    this.#clock = clock
    this.#calls = calls
  }

  /** Waits for the cleanup while the servers answer calls. @returns false if they have stopped. The cleanup then continues. */
  async wait(cleanup: Promise<unknown>): Promise<boolean> {
    const ended = cleanup.then(() => true)
    let alarm: Alarm | undefined
    try {
      for (;;) {
        const { answerCount } = this.#calls
        const waited = new Promise<boolean>((resolve) => {
          if (answerCount === this.#stalledAtCount) return resolve(false)
          // After a pause of this process, the replies may still be unread.
          alarm = this.#clock.wakeAfter(patienceMs, () =>
            this.#clock.afterTurn(() => resolve(false)),
          )
        })
        if (await Promise.race([ended, waited])) return true
        if (answerCount !== this.#calls.answerCount) continue
        this.#stalledAtCount = answerCount
        return false
      }
    } finally {
      alarm?.cancel()
    }
  }
}
