/** The pauses between the retries of the client and its recipes. They end with the client, so that no timer keeps the process alive. */
import type { AbortSignalLike } from '../calls/calls-by-signal.ts'
import type { Clock } from '../world.ts'

export class Pauses {
  readonly #clock: Clock
  readonly #ends = new Set<() => void>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Resolves after the delay, or as soon as the signal aborts. */
  wait(delayMs: number, signal?: AbortSignalLike): Promise<void> {
    return new Promise<void>((resolve) => {
      const end = (): void => {
        alarm.cancel()
        this.#ends.delete(end)
        signal?.removeEventListener('abort', end)
        resolve()
      }
      const alarm = this.#clock.wakeAfter(delayMs, end)
      this.#ends.add(end)
      signal?.addEventListener('abort', end)
    })
  }

  /** Ends all pauses early, so that the waiters notice that the client has ended. */
  end(): void {
    for (const end of this.#ends) end()
  }
}
