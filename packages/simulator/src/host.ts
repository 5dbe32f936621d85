/**
 * A machine that runs one process. Every event for the process passes through its host.
 *
 * 1. An event scheduled for one incarnation (`life`) of the process never reaches a later one.
 * 2. While the process is paused, its events are queued. When it resumes, timers run before input, as in Node's event loop. This order
 *    makes a careless server expire live sessions.
 * 3. The host's monotonic clock runs at its own rate, and so do its timers.
 */
import type { Part } from './event-log.ts'
import type { Appointment, Cause, Event, Gate, Scheduler } from './scheduler.ts'
import { usPerMs } from './world.ts'

export type { Cause } from './scheduler.ts'

/** Virtual time 0 on every host's wall clock, in ms since 1970. */
export const epochWallMs = 1_700_000_000_000

/** The maximum clock drift in either direction, in parts per million. */
export const driftPpmMax = 5_000

interface Held {
  readonly cause: Cause
  readonly event: Event
}

export class Host implements Gate {
  readonly name: string
  readonly #scheduler: Scheduler
  #life = 0
  #isUp = false
  #isPaused = false
  #isResuming = false
  #held: Held[] = []
  #timers: Through
  #inputs: Through
  /** The sum of all clock jumps. */
  wallOffsetMs = 0
  /** How fast the monotonic clock runs, in parts per million above the true rate. Constant after the start. */
  driftPpm = 0
  /** Called for each timer that drift has shifted. */
  onDrifted: (() => void) | undefined

  /** Handles an exception that would end the process. It rethrows one that it does not expect. */
  onUncaught: ((error: unknown) => void) | undefined

  constructor(name: string, scheduler: Scheduler) {
    this.name = name
    this.#scheduler = scheduler
    this.#timers = { gate: this, life: 0, cause: 'timer' }
    this.#inputs = { gate: this, life: 0, cause: 'input' }
  }

  /** The incarnation number, incremented whenever the process ends. */
  get life(): number {
    return this.#life
  }

  /** Whether the machine has power. Without power it is silent; with power but no process it refuses connections. */
  get isUp(): boolean {
    return this.#isUp
  }

  /** The host that owns the sockets. It differs only for a thread. */
  get process(): Host {
    return this
  }

  get isPaused(): boolean {
    return this.#isPaused
  }

  get nowUs(): number {
    return this.#scheduler.nowUs
  }

  get monotonicMs(): number {
    const { nowUs } = this.#scheduler
    const driftUs = this.driftPpm === 0 ? 0 : (nowUs / 1_000_000) * this.driftPpm
    return Math.floor((nowUs + driftUs) / usPerMs)
  }

  get wallMs(): number {
    return epochWallMs + this.monotonicMs + this.wallOffsetMs
  }

  powerOn(): void {
    this.#isUp = true
  }

  /** Ends the process. With `losesPower`, the machine goes down too. */
  endProcess(losesPower: boolean): void {
    this.#life++
    this.#isUp = !losesPower
    this.#isPaused = false
    this.#held = []
    this.#timers = { gate: this, life: this.#life, cause: 'timer' }
    this.#inputs = { gate: this, life: this.#life, cause: 'input' }
  }

  pause(): void {
    this.#isPaused = true
  }

  /** Delivers all events queued during the pause at once, so that later events cannot overtake them. */
  resume(): void {
    if (!this.#isPaused) return
    this.#isPaused = false
    const held = this.#held
    this.#held = []
    this.#isResuming = true
    this.#handOver(held)
    this.#isResuming = false
  }

  #handOver(held: readonly Held[]): void {
    const life = this.#life
    for (const cause of ['timer', 'input'] as const) {
      for (const { event } of held.filter((one) => one.cause === cause)) {
        if (life !== this.#life) return
        // The process may cancel a timer that is due but has not fired yet.
        if (event.isCancelled) continue
        this.note(event.what, event.a, event.b)
        this.execute(event.run)
      }
    }
  }

  /** Runs the work of a timer after any pending input: immediately, unless the process is resuming from a pause. */
  afterInput(what: string, run: () => void): Appointment | undefined {
    if (this.#isResuming) return this.after(0, 'input', what, run)
    run()
    return undefined
  }

  /** Runs the callback at the end of the current event, unless the process has ended by then. */
  atEventEnd(what: string, run: () => void): void {
    const life = this.#life
    this.#scheduler.atEventEnd(() => {
      if (life === this.#life) this.gate('input', what, run)
    })
  }

  after(
    delayUs: number,
    cause: Cause,
    what: string,
    run: () => void,
    a?: Part,
    b?: Part,
  ): Appointment {
    const isTimer = cause === 'timer'
    const ownDelayUs = isTimer && this.driftPpm !== 0 ? this.#drifted(delayUs) : delayUs
    const through = isTimer ? this.#timers : this.#inputs
    return this.#scheduler.afterAtGate(ownDelayUs, through, this.name, what, run, a, b)
  }

  /** Runs an event, or queues it if the process is paused. Drops an event that was scheduled before the last restart. */
  pass(life: number, cause: Cause, event: Event): void {
    if (life !== this.#life) return
    if (this.#isPaused) this.#held.push({ cause, event })
    else this.execute(event.run)
  }

  /** Runs the callback now or, if the process is paused, when it resumes. */
  gate(cause: Cause, what: string, run: () => void, a?: Part, b?: Part): void {
    if (!this.#isPaused) return this.execute(run)
    const event = { actor: this.name, what, a, b, run, isCancelled: false }
    this.#held.push({ cause, event })
  }

  /** Runs the callback when the paused process resumes, before its timers, like code that the pause has interrupted. */
  firstOnResume(what: string, run: () => void): void {
    this.gate('timer', what, run)
    this.#held.unshift(...this.#held.splice(-1))
  }

  note(what: string, a?: Part, b?: Part, c?: Part): void {
    this.#scheduler.note(this.name, what, a, b, c)
  }

  /** Runs code of the process now. */
  execute(run: () => void): void {
    this.#scheduler.actor = this.name
    if (this.onUncaught === undefined) return run()
    try {
      run()
    } catch (error) {
      this.onUncaught(error)
    }
  }

  #drifted(delayUs: number): number {
    const ownDelayUs = delayUs / (1 + this.driftPpm / 1_000_000)
    if (Math.abs(ownDelayUs - delayUs) >= 1) this.onDrifted?.()
    return ownDelayUs
  }
}

interface Through {
  readonly gate: Gate
  readonly life: number
  readonly cause: Cause
}
