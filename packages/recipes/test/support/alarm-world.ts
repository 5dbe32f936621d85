/** Node's world, which also tracks the pending timers, because each of them keeps a process alive. */
import type { Alarm, World } from '@quorate/client'
import { nodeWorld } from '@quorate/client/node/node-world'

export class AlarmWorld implements World {
  readonly random = nodeWorld.random
  readonly transport = nodeWorld.transport
  readonly clock = {
    nowMs: (): number => nodeWorld.clock.nowMs(),
    afterTurn: (run: () => void): void => nodeWorld.clock.afterTurn(run),
    wakeAfter: (delayMs: number, wake: () => void): Alarm => {
      const pending = { delayMs }
      this.#pending.add(pending)
      const alarm = nodeWorld.clock.wakeAfter(delayMs, () => {
        this.#pending.delete(pending)
        wake()
      })
      return {
        cancel: () => {
          this.#pending.delete(pending)
          alarm.cancel()
        },
      }
    },
  }
  readonly #pending = new Set<{ readonly delayMs: number }>()

  get delaysMs(): readonly number[] {
    return [...this.#pending].map(({ delayMs }) => delayMs)
  }

  /** Whether a timer with this delay is pending. */
  isSet(delayMs: number): boolean {
    return [...this.#pending].some((alarm) => alarm.delayMs === delayMs)
  }
}
