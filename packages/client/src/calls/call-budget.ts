/** The caller's deadline and signal over a call that is made of several requests: what each step may still take. */
import { Call, type CallOptions, callOptionsOf } from './call.ts'
import { Deadlines } from './deadlines.ts'
import type { Clock } from '../world.ts'

/** What a step is part of, for its errors. */
export interface WholeCall {
  readonly op: string
  readonly path: string
}

export class CallBudget {
  readonly #clock: Clock
  readonly #options: CallOptions
  readonly #endAtMs: number | undefined

  /** Counts from now. */
  constructor(clock: Clock, options: CallOptions) {
    this.#clock = clock
    this.#options = callOptionsOf(options)
    const { deadlineMs } = options
    this.#endAtMs = deadlineMs === undefined ? undefined : clock.nowMs() + deadlineMs
  }

  /** The limits of the next step. */
  get limits(): CallOptions {
    if (this.#endAtMs === undefined) return this.#options
    return { ...this.#options, deadlineMs: Math.max(0, this.#endAtMs - this.#clock.nowMs()) }
  }

  /** @throws ZooKeeperError Aborted or OperationTimeout when the budget ends before the pause */
  pause(delayMs: number, whole: WholeCall): Promise<void> {
    return this.#wait(whole, (wake) => {
      const alarm = this.#clock.wakeAfter(delayMs, wake)
      return () => alarm.cancel()
    })
  }

  /**
   * Waits for what is no request and knows no limit. What comes of it after the budget is dropped.
   * @throws ZooKeeperError Aborted or OperationTimeout when the budget ends before; what `job` rejects with
   */
  async join<T>(job: Promise<T>, whole: WholeCall): Promise<T> {
    const settled = Promise.allSettled([job])
    await this.#wait(whole, (wake) => {
      void settled.then(wake)
      return () => {}
    })
    return job
  }

  /** @param listen returns how to stop listening */
  #wait({ op, path }: WholeCall, listen: (wake: () => void) => () => void): Promise<void> {
    return new Promise<void>((resolve, reject) => {
      const wait = { name: op, type: 0, path, isWrite: false, write() {}, read() {} }
      const call = new Call(wait, () => resolve(), reject)
      call.limit(new Deadlines(this.#clock), this.limits)
      if (!call.isSettled) call.onSettled(listen(() => call.succeed(undefined)))
    })
  }
}

/** So long that those who met once hardly meet again: at random up to a bound that doubles with each try. */
export function backOffMs(random: { next(): number }, tries: number): number {
  return random.next() * Math.min(backOffMsMax, backOffMsFirst * 2 ** Math.min(tries, 10))
}

const backOffMsFirst = 5
const backOffMsMax = 1000
