/**
 * The server's clock, and timers whose callbacks run after pending socket input has been read.
 *
 * Node runs due timers before it reads sockets. After a process stall (a stopped container, a blocked loop, a sleeping laptop), the pings
 * of live peers and sessions are still unread when the timer would declare them dead. So the callback waits until the loop has polled its
 * sockets: once if the timer is on time, and several times after a stall, because a connection that is waiting to be accepted is read one
 * iteration later. A stall can also happen in the middle of an iteration, after the poll.
 */
import { performance } from 'node:perf_hooks'
import type { Appointment } from '@quorate/consensus/engine/peer-link'

/** A timer that fires later than this indicates a process stall. */
const stallMs = 100
/** A stall that could make a live session seem expired. */
const longStallMs = 500
const aheadMsMax = 10

/** Monotonic time in whole milliseconds, ZooKeeper's unit for latencies and session times. */
export function monotonicMs(): number {
  return Math.floor(performance.now())
}

/**
 * The next delay of a periodic timer. Waking an idle thread costs more than a timer's work, so timers approach the multiples of their
 * intervals, where they fire together. A delay is at most 5% shorter than the interval, and never longer.
 */
export function alignedDelayMs(intervalMs: number): number {
  const behindMs = monotonicMs() % intervalMs
  // Timers fire slightly late, so one that is just ahead needs no correction.
  if (intervalMs - behindMs <= aheadMsMax) return intervalMs
  return intervalMs - Math.min(behindMs, Math.floor(intervalMs / 20))
}

/** The callbacks that wait for {@link releaseTimers}. */
let held: (() => void)[] | undefined

/** Delays all callbacks of this thread, because the thread that reads its sockets is busy. They then see that as a stall of their own. */
export function holdTimers(): void {
  held ??= []
}

export function releaseTimers(): void {
  for (const run of held ?? []) setImmediate(run)
  held = undefined
}

function runUnlessHeld(run: () => void): void {
  if (held === undefined) run()
  else held.push(run)
}

/** One-shot timers, which can be cancelled until their callback runs. Callbacks run in the order in which their timers fired. */
export class Timers {
  readonly #pending = new Set<Timer>()
  readonly #fired = new Set<Timer>()

  after(delayMs: number, run: () => void): Appointment {
    const dueAtMs = performance.now() + delayMs
    const timeout = setTimeout(() => this.#awaitInput(timer), delayMs)
    const cancel = (): void => {
      this.#pending.delete(timer)
      clearTimeout(timeout)
    }
    const timer: Timer = { dueAtMs, run, cancel, isInputRead: false }
    this.#pending.add(timer)
    return timer
  }

  /** Whether a callback is more than `lateMs` late. */
  isOverdue(lateMs: number): boolean {
    const limitMs = performance.now() - lateMs
    for (const { dueAtMs } of this.#pending) if (dueAtMs < limitMs) return true
    return false
  }

  cancelAll(): void {
    for (const timer of this.#pending) timer.cancel()
  }

  #awaitInput(timer: Timer): void {
    this.#fired.add(timer)
    runAfterInput({ isStall: performance.now() - timer.dueAtMs > stallMs, stallMs }, () => {
      timer.isInputRead = true
      for (const oldest of this.#fired) {
        if (!oldest.isInputRead) return
        this.#fired.delete(oldest)
        if (this.#pending.delete(oldest)) oldest.run()
      }
    })
  }
}

interface Timer extends Appointment {
  readonly dueAtMs: number
  readonly run: () => void
  isInputRead: boolean
}

export interface TickerOptions {
  readonly intervalMs: number
  readonly ticked: () => void
  /** Called when the timer fires more than one interval late, or its callback waits that long for input to be read. */
  readonly stalled: (lateMs: number) => void
}

/** Calls a function periodically, each time after pending socket input has been read. */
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
    this.#timer = setTimeout(() => this.#fired(), alignedDelayMs(intervalMs))
  }

  #fired(): void {
    const { intervalMs, stalled } = this.#options
    const lateMs = performance.now() - this.#dueAtMs
    const isStall = lateMs > intervalMs
    if (isStall) stalled(lateMs)
    const firedAtMs = performance.now()
    runAfterInput({ isStall, stallMs: intervalMs }, () => {
      if (this.#isStopped) return
      const waitedMs = performance.now() - firedAtMs
      if (waitedMs > intervalMs) stalled(waitedMs)
      this.#options.ticked()
      this.#arm()
    })
  }
}

/** The event-loop iterations that a timer's callback waits after a stall, so that pending input is read first. See the file header. */
const iterationsAfterStall = 4

/** @param timer whether the timer fired late, and how long an event-loop iteration must take to count as a stall */
function runAfterInput(
  timer: { readonly isStall: boolean; readonly stallMs: number },
  run: () => void,
): void {
  if (timer.isStall) return runAfter(iterationsAfterStall, run)
  const firedAtMs = performance.now()
  setImmediate(() => {
    // Check only once, so that timers still run if every iteration is this slow.
    if (performance.now() - firedAtMs > timer.stallMs) runAfter(iterationsAfterStall, run)
    else runUnlessHeld(run)
  })
}

/** @param extraCount how often to wait again if the last iteration has itself left input unread for long */
function runAfter(iterations: number, run: () => void, extraCount = iterationsAfterStall): void {
  const startMs = performance.now()
  setImmediate(() => {
    if (iterations > 1) runAfter(iterations - 1, run)
    else if (extraCount > 0 && performance.now() - startMs > longStallMs)
      runAfter(1, run, extraCount - 1)
    else runUnlessHeld(run)
  })
}
