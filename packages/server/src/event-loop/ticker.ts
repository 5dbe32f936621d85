/** Calls a function periodically, each time after pending socket input has been read. */
import { runAfterInput } from './behind-input.ts'

export interface TickerOptions {
  readonly intervalMs: number
  readonly ticked: () => void
  /** Called when the timer fires more than one interval late. */
  readonly stalled: (lateMs: number) => void
}

export class Ticker {
  readonly #options: TickerOptions
  #timer: NodeJS.Timeout | undefined
  #dueAtMs = 0
  #isStopped = false

  constructor(options: TickerOptions) {
    this.#options = options
    this.#arm()
  }

  stop(): void {
    this.#isStopped = true
    clearTimeout(this.#timer)
  }

  #arm(): void {
    const { intervalMs } = this.#options
    this.#dueAtMs = performance.now() + intervalMs
    this.#timer = setTimeout(() => this.#fired(), intervalMs)
  }

  #fired(): void {
    const { intervalMs, stalled } = this.#options
    const lateMs = performance.now() - this.#dueAtMs
    const isStall = lateMs > intervalMs
    if (isStall) stalled(lateMs)
    runAfterInput({ isStall, stallMs: intervalMs }, () => {
      if (this.#isStopped) return
      this.#options.ticked()
      this.#arm()
    })
  }
}
