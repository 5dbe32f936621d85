/**
 * Advances the simulator's clock with real time, so that simulated clients can use real sockets. Before an external event is handled,
 * everything that is due runs.
 */
import { EventLog, type LineSink } from '@quorate/simulator/event-log'
import { Scheduler } from '@quorate/simulator/scheduler'

const stepMs = 2

export class RealTime {
  readonly scheduler: Scheduler
  readonly #startedAtMs: number = performance.now()
  #timer: NodeJS.Timeout | undefined
  #isInside = false
  #isOver = false

  constructor(trace: LineSink) {
    this.scheduler = new Scheduler(new EventLog(trace))
  }

  start(): void {
    this.#timer = setInterval(() => this.enter('clock', 'ticks', () => {}), stepMs)
  }

  /** Stops the clock. */
  stop(): void {
    this.#isOver = true
    clearInterval(this.#timer)
  }

  /** Runs the function as an event at the current time, after all events that were due earlier. */
  enter(actor: string, what: string, run: () => void): void {
    if (this.#isOver) return
    // What a handler causes at once belongs to its event.
    if (this.#isInside) return run()
    const { scheduler } = this
    const nowUs = Math.floor((performance.now() - this.#startedAtMs) * 1_000)
    const event = { isDone: false }
    scheduler.after(nowUs - scheduler.nowUs, actor, what, () => {
      run()
      event.isDone = true
    })
    this.#isInside = true
    try {
      while (!event.isDone) scheduler.runNext()
    } finally {
      this.#isInside = false
    }
  }
}
