/**
 * Coroutines for the steps of a connection that have to wait. Unlike promises, they resume within the callback that they waited for,
 * so no frame can arrive in between, and they all end when their connection closes.
 *
 * 1. Only a callback from outside the connection is reported as progress. A task that the connection starts or resumes itself does
 *    not call back into it.
 * 2. No task takes a step after `stop`.
 */
import type { Appointment, Clock } from '@quorate/consensus/engine/peer-link'

type Start = (resume: (value: unknown) => void) => void
export type Task<Result = void> = Generator<Start, Result, unknown>

const backoffMsMax = 50

export class Tasks {
  readonly #clock: Clock
  readonly #progressed: () => void
  readonly #pending = new Set<Appointment>()
  #waiters: { readonly isMet: () => boolean; readonly resume: () => void }[] = []
  #isStopped = false

  /** @param progressed is called after a callback from outside the connection has resumed a task */
  constructor(clock: Clock, progressed: () => void) {
    this.#clock = clock
    this.#progressed = progressed
  }

  run<Result>(task: Task<Result>, done?: (result: Result) => void): void {
    const step = (value: unknown): void => {
      if (this.#isStopped) return
      const next = task.next(value)
      if (this.#isStopped) return
      if (next.done === true) done?.(next.value)
      else next.value(step)
    }
    step(undefined)
  }

  /** Waits for something outside the connection, until `start` has called `done`. It may do so at once. */
  wait<Result>(start: (done: (result: Result) => void) => void): Task<Result> {
    return suspend<Result>((resume) => {
      let hasReturned = false
      start((result) => {
        if (this.#isStopped) return
        resume(result)
        if (hasReturned) this.#progressed()
      })
      hasReturned = true
    })
  }

  /** Runs the tasks concurrently. */
  *all<Result>(tasks: readonly Task<Result>[]): Task<Result[]> {
    if (tasks.length === 0) return []
    return yield* suspend<Result[]>((done) => {
      const results: Result[] = []
      let leftCount = tasks.length
      for (const [index, task] of tasks.entries())
        this.run(task, (result) => {
          results[index] = result
          if (--leftCount === 0) done(results)
        })
    })
  }

  /** The condition may depend only on the state of the connection, because only its progress causes a check. */
  *until(isMet: () => boolean): Task {
    if (!isMet()) yield* suspend<void>((resume) => this.#waiters.push({ isMet, resume }))
  }

  /** Resumes one task whose condition is met. @returns whether there was one */
  resumeWaiter(): boolean {
    if (this.#waiters.length === 0) return false
    const waiter = this.#waiters.find(({ isMet }) => isMet())
    if (waiter === undefined) return false
    this.#waiters = this.#waiters.filter((each) => each !== waiter)
    waiter.resume()
    return true
  }

  *sleep(delayMs: number): Task {
    yield* this.wait<void>((done) => {
      const timer = this.#clock.after(delayMs, () => {
        this.#pending.delete(timer)
        done()
      })
      this.#pending.add(timer)
    })
  }

  /** @param failureCount the failures before this one */
  backOff(failureCount: number): Task {
    return this.sleep(Math.min(2 ** failureCount, backoffMsMax))
  }

  onStop(cancel: () => void): void {
    this.#pending.add({ cancel })
  }

  stop(): void {
    this.#isStopped = true
    this.#waiters = []
    for (const timer of this.#pending) timer.cancel()
    this.#pending.clear()
  }
}

function* suspend<Result>(start: (resume: (result: Result) => void) => void): Task<Result> {
  return (yield start) as Result
}
