/**
 * Limits a job that takes several calls. It combines the caller's signal and deadline, and the end of anything that the job depends on,
 * into one signal for all of the job's calls and waits.
 *
 * 1. A job that reaches its limit rejects with the same error, whichever of its calls noticed it.
 * 2. Cleanup after the job does not run under the job's limit.
 */
import {
  type AbortSignalLike,
  type CallOptions,
  type Clock,
  type World,
  ZooKeeperError,
} from '@quorate/client/core'
import { callRules } from '@quorate/client/arguments/call-options'
import { OptionTable } from '@quorate/client/arguments/option-check'
import { type AbortSource, abortSource, onAbort, type Signal } from './abort-source.ts'
import { optionsClock } from './options-clock.ts'
import { codeOf, mayHaveBeenApplied } from './outcome.ts'

/** Names the job in errors. */
export interface Subject {
  readonly op: string
  readonly path: string
}

const callOptions: OptionTable<CallOptions> = new OptionTable(callRules)

export class Limit implements Disposable {
  readonly clock: Clock
  readonly #subject: Subject
  readonly #source: AbortSource = abortSource()
  readonly #releases: (() => void)[] = []
  #error: unknown

  constructor(clock: Clock, { signal, deadlineMs }: CallOptions, subject: Subject) {
    this.clock = clock
    this.#subject = subject
    if (deadlineMs !== undefined) this.timeOutAfter(deadlineMs, optionsClock(clock))
    if (signal !== undefined)
      this.until(signal, () => new ZooKeeperError('Aborted', { ...subject, cause: signal.reason }))
  }

  /**
   * The limit of a job that the application has called with these options.
   * @param table the rules for the options, if the call has more than those of every call
   * @throws ZooKeeperError BadArguments
   */
  static ofCall(
    world: World,
    options: CallOptions,
    subject: Subject,
    table: OptionTable<CallOptions> = callOptions,
  ): Limit {
    table.check(options, subject.op, world)
    return new Limit(world.clock, options, subject)
  }

  get signal(): Signal {
    return this.#source.signal
  }

  /** The options of a call that belongs to the job. */
  get call(): CallOptions {
    return { signal: this.#source.signal }
  }

  get isOver(): boolean {
    return this.#source.signal.aborted
  }

  /** Returns a limit for a part of the job, which also ends when `signal` is aborted. */
  within(signal: AbortSignalLike, error: () => unknown): Limit {
    const part = new Limit(this.clock, {}, this.#subject)
    part.until(this.signal, () => this.#error)
    part.until(signal, error)
    return part
  }

  /** Ends the job, too, when this time has passed. */
  timeOutAfter(delayMs: number, clock: Clock = this.clock): void {
    const alarm = clock.wakeAfter(delayMs, () => {
      this.end(new ZooKeeperError('OperationTimeout', this.#subject))
    })
    this.#releases.push(() => alarm.cancel())
  }

  /** Ends the job, too, when `signal` is aborted. */
  until(signal: AbortSignalLike, error: () => unknown): void {
    this.#releases.push(onAbort(signal, () => this.end(error())))
  }

  /** @throws the error that ended the job, if its deadline has passed or one of its signals was aborted */
  check(): void {
    if (this.isOver) throw this.#error
  }

  /** The error for the job to reject with after a call failed: the limit's error if the limit is reached, and the call's otherwise. */
  errorOf(error: unknown): unknown {
    return this.isOver ? this.#error : error
  }

  /** Settles like the call, but rejects with {@link errorOf} its error. */
  resultOf<T>(call: Promise<T>): Promise<T> {
    return call.catch((error: unknown) => {
      throw this.errorOf(error)
    })
  }

  /** Like `resultOf`, but resolves with undefined if the node does not exist and the limit is not reached. */
  ifExists<T>(call: Promise<T>): Promise<T | undefined> {
    return call.catch((error: unknown) => {
      if (this.isOver || codeOf(error) !== 'NoNode') throw this.errorOf(error)
      return undefined
    })
  }

  /**
   * Like `errorOf`, for a write that the caller may retry. It adds `applied: 'unknown'` where needed, because the limit's own error does
   * not show whether the write was sent.
   * @param isInDoubt whether an earlier attempt may have been applied
   */
  errorOfWrite(error: unknown, isInDoubt = false): unknown {
    const reported = this.errorOf(error)
    const isDoubtful = isInDoubt || mayHaveBeenApplied(error)
    if (!isDoubtful || !(reported instanceof ZooKeeperError) || reported.applied === 'unknown')
      return reported
    const { code, path, op, cause } = reported
    return new ZooKeeperError(code, { path, op, cause, applied: 'unknown' })
  }

  /**
   * Waits until `wake` or `fail` is called, or until the limit is reached.
   * @param listen returns the functions that stop listening
   * @throws the limit's error, or what `fail` was given
   */
  async wait(
    listen: (wake: () => void, fail: (error: unknown) => void) => readonly (() => void)[],
  ): Promise<void> {
    this.check()
    const stops: (() => void)[] = []
    try {
      await new Promise<void>((resolve, reject) => {
        stops.push(onAbort(this.signal, resolve), ...listen(resolve, reject))
      })
    } finally {
      for (const stop of stops) stop()
    }
    this.check()
  }

  /**
   * Waits for `job`. The job keeps running if the limit is reached.
   * @throws the limit's error, or that of the job
   */
  async join<T>(job: Promise<T>): Promise<T> {
    // If the limit is already reached, nothing else handles a rejection of the job, and that could end the process.
    job.catch(() => {})
    await this.wait((wake, fail) => {
      job.then(wake, fail)
      return []
    })
    return await job
  }

  /** @throws the limit's error */
  pause(delayMs: number): Promise<void> {
    return this.wait((wake) => {
      const alarm = this.clock.wakeAfter(delayMs, wake)
      return [() => alarm.cancel()]
    })
  }

  [Symbol.dispose](): void {
    for (const release of this.#releases.splice(0)) release()
  }

  /** Makes the job reject with this error, unless its limit is already reached. */
  end(error: unknown): void {
    if (this.isOver) return
    this.#error = error
    this.#source.abort(error)
  }
}
