/**
 * The total order of all events, and the virtual clock.
 *
 * 1. Everything happens in an event scheduled here: messages, disk completions, timers, faults and restarts.
 * 2. Events run in order of time. Events with the same time run in the order in which they were scheduled.
 * 3. Time does not advance while an event runs.
 * 4. Work deferred with {@link Scheduler.atEventEnd} is part of its event: no other event runs in between.
 */
import type { EventLog, Part } from './event-log.ts'

/** A handle for cancelling a scheduled event. */
export interface Appointment {
  cancel(): void
}

export type Cause = 'timer' | 'input'

/** Decides whether and when an event reaches its process. Hosts implement it. */
export interface Gate {
  pass(life: number, cause: Cause, event: Event): void
}

/** A scheduled event: its actor, its line in the event log, and its callback. */
export interface Event {
  readonly actor: string
  readonly what: string
  readonly a: Part | undefined
  readonly b: Part | undefined
  readonly run: () => void
  readonly isCancelled: boolean
}

class Entry implements Appointment, Event {
  readonly atUs: number
  readonly sequence: number
  readonly actor: string
  readonly what: string
  readonly run: () => void
  readonly a: Part | undefined
  readonly b: Part | undefined
  gate: Gate | undefined = undefined
  life = 0
  cause: Cause = 'input'
  isCancelled = false

  constructor(
    atUs: number,
    sequence: number,
    actor: string,
    what: string,
    run: () => void,
    a: Part | undefined,
    b: Part | undefined,
  ) {
    this.atUs = atUs
    this.sequence = sequence
    this.actor = actor
    this.what = what
    this.run = run
    this.a = a
    this.b = b
  }

  cancel(): void {
    this.isCancelled = true
  }
}

export class Scheduler {
  readonly #log: EventLog
  /** A binary heap: the next entry first. */
  readonly #heap: Entry[] = []
  #sequence = 0
  #nowUs = 0
  #step = 0
  #leftToEnd: (() => void)[] = []
  /** The name of the host or other actor whose code ran last. */
  actor = 'script'

  constructor(log: EventLog) {
    this.#log = log
  }

  /** Virtual microseconds since the start. */
  get nowUs(): number {
    return this.#nowUs
  }

  /** The number of events that have run. */
  get step(): number {
    return this.#step
  }

  /**
   * @param actor the name under which the event is logged
   * @param what the line that is logged when the event runs, with a `%` for each part
   */
  after(
    delayUs: number,
    actor: string,
    what: string,
    run: () => void,
    a?: Part,
    b?: Part,
  ): Appointment {
    return this.#push(delayUs, actor, what, run, a, b)
  }

  /** Like `after`, but the gate decides at the scheduled time whether the event runs, waits or is dropped. */
  afterAtGate(
    delayUs: number,
    through: { readonly gate: Gate; readonly life: number; readonly cause: Cause },
    actor: string,
    what: string,
    run: () => void,
    a?: Part,
    b?: Part,
  ): Appointment {
    const entry = this.#push(delayUs, actor, what, run, a, b)
    entry.gate = through.gate
    entry.life = through.life
    entry.cause = through.cause
    return entry
  }

  /** Logs an indented line under the current event. */
  note(actor: string, what: string, a?: Part, b?: Part, c?: Part): void {
    this.#log.write(this.#nowUs, this.#step, actor, true, what, a, b, c)
  }

  /** Defers the callback to the end of the current event. If called between events, the callback runs before the next one. */
  atEventEnd(run: () => void): void {
    this.#leftToEnd.push(run)
  }

  /** Runs the next event. Returns false when there is none. */
  runNext(): boolean {
    this.#endEvent()
    for (;;) {
      const entry = this.#pop()
      if (entry === undefined) return false
      if (entry.isCancelled) continue
      this.#nowUs = entry.atUs
      this.#step++
      this.actor = entry.actor
      this.#log.write(this.#nowUs, this.#step, entry.actor, false, entry.what, entry.a, entry.b)
      if (entry.gate === undefined) entry.run()
      else entry.gate.pass(entry.life, entry.cause, entry)
      this.#endEvent()
      return true
    }
  }

  #endEvent(): void {
    while (this.#leftToEnd.length > 0) {
      const left = this.#leftToEnd
      this.#leftToEnd = []
      for (const run of left) run()
    }
  }

  #push(
    delayUs: number,
    actor: string,
    what: string,
    run: () => void,
    a: Part | undefined,
    b: Part | undefined,
  ): Entry {
    const atUs = this.#nowUs + Math.max(0, Math.floor(delayUs))
    const entry = new Entry(atUs, this.#sequence++, actor, what, run, a, b)
    this.#heap.push(entry)
    this.#siftUp(this.#heap.length - 1)
    return entry
  }

  #pop(): Entry | undefined {
    const first = this.#heap[0]
    const last = this.#heap.pop()
    if (first === undefined || last === undefined || first === last) return first
    this.#siftDown(last)
    return first
  }

  #siftUp(from: number): void {
    const heap = this.#heap
    const entry = heap[from]!
    let at = from
    while (at > 0) {
      const parent = (at - 1) >> 1
      if (!isBefore(entry, heap[parent]!)) break
      heap[at] = heap[parent]!
      at = parent
    }
    heap[at] = entry
  }

  /** Replaces the root of the heap with the entry, and sifts it down. */
  #siftDown(entry: Entry): void {
    const heap = this.#heap
    const { length } = heap
    let at = 0
    for (;;) {
      let child = 2 * at + 1
      if (child >= length) break
      if (child + 1 < length && isBefore(heap[child + 1]!, heap[child]!)) child++
      if (!isBefore(heap[child]!, entry)) break
      heap[at] = heap[child]!
      at = child
    }
    heap[at] = entry
  }
}

function isBefore(a: Entry, b: Entry): boolean {
  return a.atUs < b.atUs || (a.atUs === b.atUs && a.sequence < b.sequence)
}
