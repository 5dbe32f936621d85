/**
 * Runs each firing of a scheduled job in at most one process.
 *
 * Layout: the persistent nodes `firings` and `firings-clock` below the path. With `noOverlap`, a mutex on the path.
 */
import {
  type CallOptions,
  type ClientCodec,
  type ZooKeeper,
  ZooKeeperError,
} from '@quorate/client/core'
import { ofType, OptionTable, type Rule } from '@quorate/client/arguments/option-check'
import { abortSource, type Signal } from '../foundation/abort-source.ts'
import { type BytesClient, bytesClient } from '../foundation/bytes-client.ts'
import { willBeReleased } from '../foundation/forgotten-locks.ts'
import type { Limit } from '../foundation/limit.ts'
import { optionsClock } from '../foundation/options-clock.ts'
import { isInNextSession, pause } from '../foundation/outcome.ts'
import { endBlock } from '../foundation/removal.ts'
import type { HeldLock } from '../lock/held-lock.ts'
import { Mutex } from '../lock/mutex.ts'
import {
  type Attempt,
  type AttemptEnd,
  everyMsMax,
  FiringClaims,
  keyLengthMax,
  retriesMax,
  type Wanted,
} from './firing-claims.ts'
import { type Firing, type FiringOutcome, firingsMax, isOutcome } from './firing-record.ts'
import { runTimed } from './timed-run.ts'

/**
 * The name of a firing, such as its scheduled time. Every process must derive the same key, and keys must increase with time. Text is
 * compared character by character, and runs of digits as numbers. A key has at most 128 characters.
 */
export type FiringKey = string | number | { toISOString(): string }

/** The options of {@link oncePerFiring}. */
export interface OncePerFiringOptions {
  /**
   * The period of the schedule. With it, calls take no key, and the servers' clock decides whether a firing is due. A call may come up to half
   * a period early.
   */
  readonly everyMs?: number
  /** Identifies this process in `last()`. Default: `HOST:PID`. */
  readonly id?: string
  /** Whether `run` skips a firing while an earlier one is still running in any process. Default: false. */
  readonly noOverlap?: boolean
  /**
   * How often a failed firing is started again, up to 100. `run` pauses for 1 s, and then twice as long each time, up to a minute. A call
   * in another process may make the next attempt instead. Default: 0.
   */
  readonly retries?: number
  /** After this time, the job's `signal` is aborted and the attempt has failed. Default: no limit. */
  readonly timeLimitMs?: number
}

/** The argument of a job. */
export interface RunningFiring<C extends ClientCodec> {
  /** Unique for each firing, and the same for all of its attempts. */
  readonly key: string
  /** Counts from 1. */
  readonly attempt: number
  /** Aborted after `timeLimitMs`. */
  readonly signal: Signal
  /** With `noOverlap`, the lock that keeps later firings out. Stop the work if its `lost` signal is aborted. */
  readonly lock: HeldLock<C> | undefined
}

type Job<C extends ClientCodec> = (firing: RunningFiring<C>) => unknown

/** An attempt that `claim` has won, and when, on the monotonic clock. */
interface OpenAttempt extends Attempt {
  readonly claimedAtMs: number
}

/** The limit of a timer. */
const timeLimitMsMax = 2 ** 31 - 1

function integerRule(min: number, max: number): Rule {
  return {
    expected: `an integer from ${min} to ${max}`,
    accepts: (value) => Number.isInteger(value) && Number(value) >= min && Number(value) <= max,
  }
}

const optionTable = new OptionTable<OncePerFiringOptions>({
  everyMs: integerRule(1, everyMsMax),
  id: ofType('string'),
  noOverlap: ofType('boolean'),
  retries: integerRule(0, retriesMax),
  timeLimitMs: integerRule(1, timeLimitMsMax),
})

/**
 * Lets several processes share a scheduled job. Each calls `run` when its own timer fires, and one of them runs the job.
 *
 *     const report = oncePerFiring(zk, '/jobs/report', { everyMs: 86_400_000 })
 *     cron.schedule('0 3 * * *', () => report.run(sendReport))
 *
 * @throws ZooKeeperError BadArguments
 */
export function oncePerFiring<C extends ClientCodec = 'utf8'>(
  zk: ZooKeeper<C>,
  path: string,
  options: OncePerFiringOptions = {},
): OncePerFiring<C> {
  return new OncePerFiring(zk, path, options)
}

/**
 * The firings of one job. Create it with {@link oncePerFiring}. Without `retries`, a firing runs **at most** once. If its process dies after
 * the claim, no other process runs it.
 *
 * `deadlineMs` and `signal` limit the requests of a call, and not the job. The default deadline is the session timeout, so that the firings
 * of a long outage do not all run after it.
 */
export class OncePerFiring<C extends ClientCodec> implements AsyncDisposable {
  readonly path: string
  readonly #client: BytesClient
  readonly #claims: FiringClaims
  readonly #mutex: Mutex<C> | undefined
  readonly #everyMs: number | undefined
  readonly #timeLimitMs: number | undefined
  readonly #closing = abortSource()
  readonly #calls = new Set<Promise<unknown>>()
  /** The latest {@link firingsMax}, oldest first. */
  #claimed: readonly OpenAttempt[] = []
  #lastWarning: string | undefined

  constructor(zk: ZooKeeper<C>, path: string, options: OncePerFiringOptions) {
    this.path = path
    this.#client = bytesClient(zk)
    optionTable.check(options, 'oncePerFiring', this.#client.world)
    const id = options.id ?? this.#client.world.processName ?? ''
    this.#claims = new FiringClaims(this.#client, path, { id, retries: options.retries ?? 0 })
    this.#mutex = options.noOverlap ? new Mutex(zk, path, { id }) : undefined
    this.#everyMs = options.everyMs
    this.#timeLimitMs = options.timeLimitMs
  }

  /**
   * Claims the firing that is due by `everyMs`. If this process wins, runs `job` and records how it ended.
   * @returns whether this call ran the job. After {@link close}, it is false.
   * @throws the job's error; RecipeError FiringTimedOut; the errors of {@link claim}
   */
  run(job: (firing: RunningFiring<C>) => unknown, options?: CallOptions): Promise<boolean>
  /** Like the other form, for a job without `everyMs`. */
  run(
    key: FiringKey,
    job: (firing: RunningFiring<C>) => unknown,
    options?: CallOptions,
  ): Promise<boolean>
  async run(...args: unknown[]): Promise<boolean> {
    const [wanted, job, options] = this.#split(args)
    if (typeof job !== 'function') throw this.#refused('The job must be a function.')
    return await this.#whileOpen(() => this.#run(wanted, job as Job<C>, options as CallOptions))
  }

  /**
   * Claims the firing that is due by `everyMs` without running anything, for a scheduler that starts the job itself.
   * @returns true for exactly the call that has won the firing. After {@link close}, it is false.
   * @throws ZooKeeperError BadArguments, OperationTimeout, Aborted or a server error. With `applied: 'unknown'`, the firing may be lost.
   */
  claim(options?: CallOptions): Promise<boolean>
  /**
   * Like the other form, for a job without `everyMs`.
   * @throws RecipeError FiringTooOld, FiringKeyRepeated or FiringInFuture
   */
  claim(key: FiringKey, options?: CallOptions): Promise<boolean>
  async claim(...args: unknown[]): Promise<boolean> {
    const [wanted, options] = this.#split(args)
    return await this.#whileOpen(async () => {
      using limit = this.#claims.limit('claim', options as CallOptions)
      const attempt = await this.#claim(wanted, limit)
      if (attempt === undefined) return false
      const claimedAtMs = this.#client.world.clock.nowMs()
      this.#claimed = [...this.#claimed, { ...attempt, claimedAtMs }].slice(-firingsMax)
      return true
    })
  }

  /** With `everyMs`, records the outcome of the last firing that {@link claim} has won. */
  finish(outcome: FiringOutcome, options?: CallOptions): Promise<void>
  /** Records the outcome of a firing that {@link claim} has won. It does nothing if the firing is no longer remembered. */
  finish(key: FiringKey, outcome: FiringOutcome, options?: CallOptions): Promise<void>
  async finish(...args: unknown[]): Promise<void> {
    const key = this.#everyMs === undefined ? this.#nameOf(args.shift()) : this.#claimed.at(-1)?.key
    const [outcome, options] = args
    if (!isOutcome(outcome))
      throw this.#refused("The outcome must be 'succeeded', 'failed' or 'skipped'.")
    if (key === undefined) throw this.#refused('Call finish only after claim has returned true.')
    using limit = this.#claims.limit('finish', options as CallOptions)
    const own = this.#claimed.findLast((it) => it.key === key)
    const durationMs = own && this.#client.world.clock.nowMs() - own.claimedAtMs
    await this.#claims.finish(own ?? { key }, { outcome, durationMs }, limit)
  }

  /** Reads the firing that was claimed last, or undefined if there is none. */
  async last(options: CallOptions = {}): Promise<Firing | undefined> {
    return (await this.recent(options))[0]
  }

  /** Reads the firings that are remembered, newest first. */
  async recent(options: CallOptions = {}): Promise<Firing[]> {
    using limit = this.#claims.limit('recent', options)
    return await this.#claims.recent(limit)
  }

  /**
   * Leaves further firings and retries to other processes, and waits until the jobs that `run` has started have ended and their outcomes are
   * recorded. Call it before you close the client, and not from the job.
   */
  async close(): Promise<void> {
    this.#closing.abort()
    await Promise.allSettled(this.#calls)
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #whileOpen(start: () => Promise<boolean>): Promise<boolean> {
    if (this.#closing.signal.aborted) return false
    const call = start()
    this.#calls.add(call)
    return await call.finally(() => this.#calls.delete(call))
  }

  async #run(first: Wanted, job: Job<C>, options: CallOptions | undefined): Promise<boolean> {
    let failure: { readonly error: unknown } | undefined
    for (let wanted = first; ;) {
      using limit = this.#claims.limit('run', options)
      const attempt = await this.#claim(wanted, limit).catch((error: unknown) => {
        throw failure === undefined ? error : failure.error
      })
      if (attempt === undefined) break
      try {
        if (await this.#attempt(attempt, job, limit)) return true
        break
      } catch (error) {
        failure = { error }
      }
      const pauseMs = this.#claims.retryPauseMs(attempt)
      if (pauseMs !== undefined) await pause(this.#client, pauseMs, this.#closing.signal)
      if (pauseMs === undefined || this.#closing.signal.aborted) break
      wanted = { after: attempt }
    }
    if (failure !== undefined) throw failure.error
    return false
  }

  /** @returns false if the attempt is skipped */
  async #attempt(attempt: Attempt, job: Job<C>, limit: Limit): Promise<boolean> {
    let end: AttemptEnd = { outcome: 'skipped' }
    try {
      const lock = await this.#tryLock(limit)
      if (lock === undefined && this.#mutex !== undefined) return false
      const { key, number } = attempt
      const run = await runTimed((signal) => job({ key, attempt: number, signal, lock }), {
        clock: optionsClock(this.#client.world.clock),
        limitMs: this.#timeLimitMs,
        path: this.path,
      })
      end = run.end
      // A job that ignores its signal keeps later firings out until it returns.
      const released = run.stopped.then(() => lock?.[Symbol.asyncDispose]())
      if (end.mayBeRunning) released.catch(() => {})
      else await released
      if (end.outcome === 'failed') throw run.error
      return true
    } finally {
      await endBlock(this.#client, this.#finishOrWarn(attempt, end))
    }
  }

  async #claim(wanted: Wanted, limit: Limit): Promise<Attempt | undefined> {
    const { attempt, key, warning } = await this.#claims.claim(wanted, limit)
    // A program that polls gets each warning once.
    if (warning !== undefined && this.#lastWarning !== `${warning.code} ${key}`) {
      this.#lastWarning = `${warning.code} ${key}`
      this.#client.world.warn?.(warning)
    }
    return attempt
  }

  /** Only the winner of a firing tries the lock, so a process that merely checks a firing never causes a skip. */
  async #tryLock(limit: Limit): Promise<HeldLock<C> | undefined> {
    for (;;) {
      try {
        const held = await this.#mutex?.tryAcquire(limit.call)
        if (held !== undefined) willBeReleased(held)
        return held
      } catch (error) {
        if (limit.isOver || !isInNextSession(this.#client, error)) throw limit.errorOf(error)
      }
    }
  }

  /** The caller must learn the job's own result, so a failure here is only a warning. */
  async #finishOrWarn(attempt: Attempt, end: AttemptEnd): Promise<void> {
    try {
      using limit = this.#claims.limit('finish')
      await this.#claims.finish(attempt, end, limit)
    } catch (cause) {
      if (!(cause instanceof ZooKeeperError)) throw cause
      const { path } = this
      const message = `Cannot record that a firing of ${path} has the outcome "${end.outcome}", so it stays "unfinished".`
      this.#client.world.warn?.(new ZooKeeperError(cause.code, { path, message, cause }))
    }
  }

  /** @returns the firing that a call asks for, and its further arguments */
  #split(args: readonly unknown[]): [Wanted, ...unknown[]] {
    const [first, ...rest] = args
    const everyMs = this.#everyMs
    if (everyMs === undefined) return [{ key: this.#nameOf(first) }, ...rest]
    if (textOf(first) === undefined) return [{ everyMs }, ...args]
    throw this.#refused('A job with the option everyMs takes no key. Remove one of them.')
  }

  #nameOf(key: unknown): string {
    const name = textOf(key)
    if (name !== undefined && name !== '' && name.length <= keyLengthMax) return name
    throw this.#refused(
      `The key of a firing must be a valid Date, an integer from 0, or text of 1 to ${keyLengthMax} characters. For a job without keys, give oncePerFiring the option everyMs.`,
    )
  }

  #refused(message: string): ZooKeeperError {
    return new ZooKeeperError('BadArguments', { path: this.path, message })
  }
}

function textOf(key: unknown): string | undefined {
  if (typeof key === 'string') return key
  if (typeof key === 'number')
    return Number.isSafeInteger(key) && key >= 0 ? String(key) : undefined
  try {
    return (key as { toISOString(): string }).toISOString()
  } catch {
    // An invalid date, or another type.
    return undefined
  }
}
