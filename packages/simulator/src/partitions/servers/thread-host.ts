/**
 * The part of a simulated process that runs one replica. It shares the process's clocks and names its group in the event log. It ends with
 * the process or earlier, and nothing that it schedules runs after that.
 */
import type { Part } from '../../event-log.ts'
import { type Cause, Host } from '../../host.ts'
import type { Appointment, Scheduler } from '../../scheduler.ts'

export class ThreadHost extends Host {
  readonly #process: Host
  readonly #scheduler: Scheduler
  readonly #actor: string
  readonly #life: number
  #isStopped = false
  #deferred: (() => void)[] = []

  constructor(process: Host, scheduler: Scheduler, group: number) {
    super(process.name, scheduler)
    this.#process = process
    this.#scheduler = scheduler
    this.#actor = `${process.name}/g${group}`
    this.#life = process.life
  }

  get isRunning(): boolean {
    return !this.#isStopped && this.#life === this.#process.life
  }

  override get process(): Host {
    return this.#process
  }

  override get monotonicMs(): number {
    return this.#process.monotonicMs
  }

  override get wallMs(): number {
    return this.#process.wallMs
  }

  stop(): void {
    this.#isStopped = true
  }

  /** Runs the callback after the input of this instant. As with `setImmediate`, one event runs everything that is due. */
  defer(run: () => void): void {
    if (this.#deferred.push(run) > 1) return
    this.after(0, 'input', 'runs deferred work', () => {
      const due = this.#deferred
      this.#deferred = []
      for (const each of due) if (this.isRunning) each()
    })
  }

  override after(
    delayUs: number,
    cause: Cause,
    what: string,
    run: () => void,
    a?: Part,
    b?: Part,
  ): Appointment {
    return this.#process.after(delayUs, cause, what, this.#guarded(run), a, b)
  }

  override afterInput(what: string, run: () => void): Appointment | undefined {
    return this.#process.afterInput(what, this.#guarded(run))
  }

  override atEventEnd(what: string, run: () => void): void {
    this.#process.atEventEnd(what, this.#guarded(run))
  }

  override note(what: string, a?: Part, b?: Part, c?: Part): void {
    this.#scheduler.note(this.#actor, what, a, b, c)
  }

  #guarded(run: () => void): () => void {
    return () => {
      if (this.isRunning) run()
    }
  }
}
