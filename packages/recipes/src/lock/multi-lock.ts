/**
 * Several locks that are held together or not at all.
 *
 * They are acquired in path order, with a semaphore after another lock of the same path, whatever order the caller lists them in. So two
 * multi-locks that share locks cannot deadlock. Curator's InterProcessMultiLock acquires them as listed, so list them in this order there
 * if both are used.
 *
 * Each path is locked once even if it is listed repeatedly, as in a transfer from an account to itself. A second lock on the path would
 * wait for the first.
 */
import type { CallOptions, ClientCodec, ZooKeeper, Zxid } from '@quorate/client/core'
import { childPath } from '@quorate/client/nodes/subtree'
import { type AbortSource, abortSource, onAbort, type Signal } from '../foundation/abort-source.ts'
import { bytesClient } from '../foundation/bytes-client.ts'
import { willBeReleased } from '../foundation/forgotten-locks.ts'
import { Limit } from '../foundation/limit.ts'
import { leasesName } from '../foundation/node-names.ts'
import { isLockLost } from '../foundation/recipe-error.ts'
import { endBlock } from '../foundation/removal.ts'
import { GuardedWriter } from './guarded-writer.ts'
import type { HeldLock } from './held-lock.ts'
import { QueuedLock } from './queued-lock.ts'
import type { AcquireOptions, Lock, LockOptions } from './lock.ts'
import { Mutex } from './mutex.ts'
import { Semaphore } from './semaphore.ts'

/**
 * Acquires several locks, all or none. It takes them in path order, so two multi-locks cannot
 * deadlock each other.
 */
export class MultiLock<C extends ClientCodec = 'utf8'> {
  readonly #zk: ZooKeeper<C>
  /** In path order, one per path. */
  readonly #locks: readonly Lock<C>[]

  /**
   * @param locks paths of mutexes, or locks of any kind created with the same `zk`. A repeated path
   *   is locked once: a write lock takes precedence over a read lock, and a semaphore gives one
   *   lease.
   * @throws RangeError if `locks` is empty
   */
  constructor(zk: ZooKeeper<C>, locks: readonly (string | Lock<C>)[], options: LockOptions = {}) {
    if (locks.length === 0) throw new RangeError('A multi-lock needs at least one lock.')
    this.#zk = zk
    const named = locks.map((lock) =>
      typeof lock === 'string' ? new Mutex(zk, lock, options) : lock,
    )
    this.#locks = onePerPath(named).toSorted(compareLocks)
  }

  /**
   * Waits until all locks are held. If one cannot be acquired, the others are released. If one is
   * lost while waiting for the next, the others are released and acquisition starts again.
   * @throws ZooKeeperError OperationTimeout, Aborted, or a server error
   */
  async acquire(options: AcquireOptions = {}): Promise<HeldLocks<C>> {
    using limit = this.#limit('acquire', options)
    for (;;) {
      const held = await this.#takeAll('acquire', limit)
      if (held !== undefined) return held
    }
  }

  /** Acquires the locks if all are available. Otherwise returns undefined and holds none. */
  async tryAcquire(options: AcquireOptions = {}): Promise<HeldLocks<C> | undefined> {
    using limit = this.#limit('tryAcquire', options)
    return await this.#takeAll('tryAcquire', limit)
  }

  /** Acquires the locks, runs `job`, and releases them even if `job` throws. */
  async run<R>(job: (held: HeldLocks<C>) => Promise<R> | R, options?: AcquireOptions): Promise<R> {
    await using held = await this.acquire(options)
    for (const lock of held.locks) willBeReleased(lock)
    return await job(held)
  }

  /** Returns undefined, and releases the other locks, if one is unavailable or is lost before all are held. */
  async #takeAll(op: 'acquire' | 'tryAcquire', limit: Limit): Promise<HeldLocks<C> | undefined> {
    using part = this.#limit(op, limit.call)
    const taken: HeldLock<C>[] = []
    try {
      for (const lock of this.#locks) {
        const held = await lock[op](part.call)
        if (held === undefined) {
          await limit.join(releaseAll(taken))
          return undefined
        }
        taken.push(held)
        // Stop waiting for the next lock if this one is lost: its new holder may want the next one too.
        part.until(held.lost, () => held.lost.reason)
      }
      const all = new HeldLocks(this.#zk, taken)
      all.check()
      return all
    } catch (error) {
      // Not awaited: while disconnected, the release keeps trying until the session ends.
      releaseAll(taken).catch(() => {})
      if (limit.isOver || !isLockLost(part.errorOf(error))) throw limit.errorOf(error)
      return undefined
    }
  }

  #limit(op: string, options: CallOptions): Limit {
    const path = this.#locks.map((lock) => lock.path).join(' and ')
    return Limit.ofCall(bytesClient(this.#zk).world, options, { op, path })
  }
}

/** The locks granted by a {@link MultiLock}. Losing one of them counts as losing all. */
export class HeldLocks<C extends ClientCodec> implements AsyncDisposable {
  /** The locks in path order, one per path. */
  readonly locks: readonly HeldLock<C>[]
  /** Writes to ZooKeeper that the servers reject once any of the locks is lost. */
  readonly guarded: GuardedWriter<C>
  readonly #zk: ZooKeeper<C>
  readonly #lost: AbortSource = abortSource()

  constructor(zk: ZooKeeper<C>, locks: readonly HeldLock<C>[]) {
    this.locks = locks
    this.#zk = zk
    this.guarded = new GuardedWriter(zk, locks)
    for (const { lost } of locks) onAbort(lost, () => this.#lost.abort(lost.reason))
  }

  /** The fencing token of each lock, in the order of {@link locks}. */
  get tokens(): readonly Zxid[] {
    return this.locks.map(({ token }) => token)
  }

  /** Aborted with RecipeError LockLost when any of the locks is lost. */
  get lost(): Signal {
    return this.#lost.signal
  }

  /** Whether all locks are held, as far as this process knows. */
  get isHeld(): boolean {
    return this.locks.every((lock) => lock.isHeld)
  }

  /**
   * Asserts {@link isHeld}.
   * @throws RecipeError LockLost or Released if any of the locks is not held
   */
  check(): void {
    for (const lock of this.locks) lock.check()
  }

  /** Releases all locks, even if releasing one of them fails. */
  async release(options: CallOptions = {}): Promise<void> {
    await releaseAll(this.locks, options)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await endBlock(bytesClient(this.#zk), this.release())
  }
}

/** The order in which all processes acquire locks: by path, with a semaphore last among those of one path. */
function compareLocks<C extends ClientCodec>(a: Lock<C>, b: Lock<C>): number {
  if (a.path !== b.path) return a.path < b.path ? -1 : 1
  return Number(a instanceof Semaphore) - Number(b instanceof Semaphore)
}

/** Removes duplicate locks. A write lock replaces a read lock, because its holder may also read. */
function onePerPath<C extends ClientCodec>(locks: readonly Lock<C>[]): readonly Lock<C>[] {
  const lockByPlace = new Map<string, Lock<C>>()
  for (const lock of locks) {
    // A semaphore and a mutex with the same path are independent.
    const place = lock instanceof Semaphore ? childPath(lock.path, leasesName) : lock.path
    const other = lockByPlace.get(place)
    if (other === undefined || (other instanceof QueuedLock && other.isShared))
      lockByPlace.set(place, lock)
  }
  return [...lockByPlace.values()]
}

/** Releases every lock even if some releases fail, and then throws the first error. */
async function releaseAll(
  locks: readonly { release(options?: CallOptions): Promise<void> }[],
  options?: CallOptions,
): Promise<void> {
  const outcomes = await Promise.allSettled(locks.map((lock) => lock.release(options)))
  const failure = outcomes.find((outcome) => outcome.status === 'rejected')
  if (failure !== undefined) throw failure.reason
}
