/**
 * Runs each firing of a scheduled job in at most one process.
 *
 * 1. A job starts only after its process has seen its own claim in the record.
 * 2. A claim belongs to no session, so it outlasts a short job, an expiry and a crash.
 *
 * Layout: the persistent node `firings` below the path. With `noOverlap`, a mutex on the path.
 */
import {
  type CallOptions,
  type ClientCodec,
  type ZooKeeper,
  ZooKeeperError,
} from '@quorate/client/core'
import { childPath } from '@quorate/client/nodes/subtree'
import { ofType, OptionTable } from '@quorate/client/arguments/option-check'
import { type BytesClient, bytesClient } from '../foundation/bytes-client.ts'
import { willBeReleased } from '../foundation/forgotten-locks.ts'
import { Limit } from '../foundation/limit.ts'
import { isInNextSession } from '../foundation/outcome.ts'
import { RecipeError } from '../foundation/recipe-error.ts'
import { endBlock } from '../foundation/removal.ts'
import { randomUuid } from '../foundation/uuid.ts'
import type { HeldLock } from '../lock/held-lock.ts'
import { Mutex } from '../lock/mutex.ts'
import { FiringNode } from './firing-node.ts'
import {
  type Firing,
  type FiringOutcome,
  type FiringRecord,
  firingsMax,
  firingsOf,
  isOutcome,
  mayBeForgotten,
  withFiring,
} from './firing-record.ts'

/**
 * The name of a firing, such as its scheduled time. Every process must derive the same key, and keys must increase with time. Text is
 * compared character by character, and runs of digits as numbers. A key has at most 128 characters.
 */
export type FiringKey = string | number | { toISOString(): string }

/** The options of {@link oncePerFiring}. */
export interface OncePerFiringOptions {
  /** Identifies this process in `last()`. Default: `HOST:PID`. */
  readonly id?: string
  /** Whether `run` skips a firing while an earlier one is still running in any process. Default: false. */
  readonly noOverlap?: boolean
}

/** The argument of a job. */
export interface RunningFiring<C extends ClientCodec> {
  readonly key: string
  /** With `noOverlap`, the lock that keeps later firings out. Stop the work if its `lost` signal is aborted. */
  readonly lock: HeldLock<C> | undefined
}

/** Keeps the node small. */
export const keyLengthMax = 128

const optionTable = new OptionTable<OncePerFiringOptions>({
  id: ofType('string'),
  noOverlap: ofType('boolean'),
})

/**
 * Lets several processes share a scheduled job. Each calls `run` when its own timer fires, and one of them runs the job.
 *
 *     const report = oncePerFiring(zk, '/jobs/report')
 *     cron.schedule('0 3 * * *', ({ date }) => report.run(date, sendReport))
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
 * The firings of one job. Create it with {@link oncePerFiring}. A firing runs **at most** once: if its process dies after the claim, no
 * other process runs it.
 *
 * `deadlineMs` and `signal` limit the requests of a call, and not the job. The default deadline is the session timeout, so that the firings
 * of a long outage do not all run after it.
 */
export class OncePerFiring<C extends ClientCodec> {
  readonly path: string
  readonly #client: BytesClient
  readonly #node: FiringNode
  readonly #id: string
  readonly #mutex: Mutex<C> | undefined

  constructor(zk: ZooKeeper<C>, path: string, options: OncePerFiringOptions) {
    this.path = path
    this.#client = bytesClient(zk)
    optionTable.check(options, 'oncePerFiring', this.#client.world)
    this.#node = new FiringNode(this.#client, childPath(path, 'firings'))
    this.#id = options.id ?? this.#client.world.processName ?? ''
    this.#mutex = options.noOverlap ? new Mutex(zk, path, { id: this.#id }) : undefined
  }

  /**
   * Claims the firing. If this process wins, runs `job` and records how it ended.
   * @returns whether this call ran the job
   * @throws the job's error; the errors of {@link claim}
   */
  async run(
    key: FiringKey,
    job: (firing: RunningFiring<C>) => unknown,
    options: CallOptions = {},
  ): Promise<boolean> {
    const name = this.#nameOf(key)
    if (typeof job !== 'function') throw this.#refused('The job must be a function.')
    using limit = this.#limit('run', options)
    if (!(await this.#claim(name, limit))) return false
    let outcome: FiringOutcome = 'skipped'
    try {
      await using lock = await this.#tryLock(limit)
      if (lock === undefined && this.#mutex !== undefined) return false
      outcome = 'failed'
      await job({ key: name, lock })
      outcome = 'succeeded'
      return true
    } finally {
      await endBlock(this.#client, this.#finishOrWarn(name, outcome))
    }
  }

  /**
   * Claims the firing without running anything, for a scheduler that starts the job itself.
   * @returns true for exactly the call that has won the firing
   * @throws RecipeError FiringTooOld
   * @throws ZooKeeperError BadArguments, OperationTimeout, Aborted or a server error. With `applied: 'unknown'`, the firing may be lost.
   */
  async claim(key: FiringKey, options: CallOptions = {}): Promise<boolean> {
    const name = this.#nameOf(key)
    using limit = this.#limit('claim', options)
    return await this.#claim(name, limit)
  }

  /** Records the outcome of a firing that {@link claim} has won. It does nothing if the firing is no longer remembered. */
  async finish(key: FiringKey, outcome: FiringOutcome, options: CallOptions = {}): Promise<void> {
    const name = this.#nameOf(key)
    if (!isOutcome(outcome))
      throw this.#refused("The outcome must be 'succeeded', 'failed' or 'skipped'.")
    using limit = this.#limit('finish', options)
    await this.#node.update((record) => {
      const firing = record.firings.find((it) => it.key === name)
      if (firing === undefined || firing.outcome === outcome) return undefined
      const firings = record.firings.map((it) => (it === firing ? { ...it, outcome } : it))
      return { ...record, firings }
    }, limit)
  }

  /** Reads the firing that was claimed last, or undefined if there is none. */
  async last(options: CallOptions = {}): Promise<Firing | undefined> {
    return (await this.recent(options))[0]
  }

  /** Reads the firings that are remembered, newest first. */
  async recent(options: CallOptions = {}): Promise<Firing[]> {
    using limit = this.#limit('recent', options)
    await limit.resultOf(this.#client.sync(this.path, limit.call))
    const found = await limit.resultOf(this.#node.read(limit))
    return found === undefined ? [] : firingsOf(found.record)
  }

  async #claim(key: string, limit: Limit): Promise<boolean> {
    const claim = randomUuid(this.#client.world.random)
    const { firings } = await this.#node.update((record) => {
      if (record.firings.some((it) => it.key === key)) return undefined
      if (mayBeForgotten(record, key)) throw this.#tooOld(key, record)
      return withFiring(record, { key, id: this.#id, outcome: 'unfinished', claim })
    }, limit)
    return firings.some((it) => it.claim === claim)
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
  async #finishOrWarn(key: string, outcome: FiringOutcome): Promise<void> {
    try {
      await this.finish(key, outcome)
    } catch (cause) {
      if (!(cause instanceof ZooKeeperError)) throw cause
      const { path } = this
      const message = `Cannot record that a firing of ${path} has the outcome "${outcome}", so it stays "unfinished".`
      this.#client.world.warn?.(new ZooKeeperError(cause.code, { path, message, cause }))
    }
  }

  #limit(op: string, options: CallOptions): Limit {
    const { world, timeout } = this.#client
    const limit = Limit.ofCall(world, options, { op, path: this.path })
    if (options.deadlineMs === undefined) limit.timeOutAfter(timeout)
    return limit
  }

  #nameOf(key: FiringKey): string {
    const name = textOf(key)
    if (name !== undefined && name !== '' && name.length <= keyLengthMax) return name
    throw this.#refused(
      `The key of a firing must be a valid Date, an integer from 0, or text of 1 to ${keyLengthMax} characters.`,
    )
  }

  #refused(message: string): ZooKeeperError {
    return new ZooKeeperError('BadArguments', { path: this.path, message })
  }

  #tooOld(key: string, { forgottenUpTo }: FiringRecord): RecipeError {
    const { path } = this
    const message = `The firing ${JSON.stringify(key)} of ${path} may have run already, because only the ${firingsMax} firings after ${JSON.stringify(forgottenUpTo)} are remembered. Check the clocks, and use keys that increase with time. To start again, delete ${childPath(path, 'firings')}.`
    return new RecipeError('FiringTooOld', { path, message })
  }
}

function textOf(key: FiringKey): string | undefined {
  if (typeof key === 'string') return key
  if (typeof key === 'number')
    return Number.isSafeInteger(key) && key >= 0 ? String(key) : undefined
  try {
    return key.toISOString()
  } catch {
    // An invalid date, or another type.
    return undefined
  }
}
