/** The environment of server 1, on a clock that only the test advances. */
import type { Appointment, Clock } from '@quorate/consensus/engine/peer-link'
import type { ReplicaReport } from '@quorate/replica/driver-port'
import type { Environment } from '../src/ports/environment.ts'

export class VirtualEnvironment implements Environment, Clock {
  readonly serverId = 1
  readonly clock: Clock = this
  readonly reports: ReplicaReport[] = []
  nowMs = 0
  /** In the order in which they are due. */
  #timers: { readonly atMs: number; readonly run: () => void }[] = []

  /** The codes that have been logged. */
  get codes(): string[] {
    return this.reports.map(({ code }) => code)
  }

  get nextTimerAtMs(): number {
    return this.#timers[0]?.atMs ?? Infinity
  }

  wallMs(): number {
    return this.nowMs
  }

  random(): number {
    return 0
  }

  report(report: ReplicaReport): void {
    this.reports.push(report)
  }

  defer(run: () => void): void {
    this.after(0, run)
  }

  after(delayMs: number, run: () => void): Appointment {
    const timer = { atMs: this.nowMs + delayMs, run }
    this.#timers.splice(this.#timers.findLastIndex(({ atMs }) => atMs <= timer.atMs) + 1, 0, timer)
    return { cancel: () => void (this.#timers = this.#timers.filter((each) => each !== timer)) }
  }

  /** Runs everything that is due within the duration. */
  run(durationMs = 0): void {
    const endMs = this.nowMs + durationMs
    while (this.nextTimerAtMs <= endMs) {
      const timer = this.#timers.shift()!
      this.nowMs = timer.atMs
      timer.run()
    }
    this.nowMs = endMs
  }
}
