/** The lock that `Mutex` and both halves of `ReadWriteLock` are built on. */
import type { CallOptions, ClientCodec, ZooKeeper } from '@quorate/client/core'
import { type BytesClient, bytesClient } from '../foundation/bytes-client.ts'
import { checkReleased, waitsAt } from '../foundation/forgotten-locks.ts'
import { Limit } from '../foundation/limit.ts'
import type { OwnNode } from '../foundation/own-node.ts'
import { HeldLock } from './held-lock.ts'
import {
  type Contender,
  contendersOf,
  idValue,
  type Place,
  reachFront,
  takeFront,
} from './contenders.ts'
import { type AcquireOptions, type Lock, type LockOptions, runWith } from './lock.ts'
import { type LockKind, lockKinds } from './lock-names.ts'

/** A lock that is granted in request order. Create one with `Mutex` or `ReadWriteLock`. */
export class QueuedLock<C extends ClientCodec> implements Lock<C> {
  readonly path: string
  readonly #zk: ZooKeeper<C>
  readonly #client: BytesClient
  readonly #options: LockOptions & LockKind

  constructor(zk: ZooKeeper<C>, path: string, options: LockOptions & LockKind) {
    this.path = path
    this.#zk = zk
    this.#client = bytesClient(zk)
    this.#options = options
  }

  /** Whether several clients may hold the lock at once, as with a read lock. */
  get isShared(): boolean {
    const { name, waitsFor } = this.#options
    return !waitsFor(name)
  }

  async acquire(options: AcquireOptions = {}): Promise<HeldLock<C>> {
    return new HeldLock(this.#zk, await this.reach(options))
  }

  async tryAcquire(options: AcquireOptions = {}): Promise<HeldLock<C> | undefined> {
    using limit = this.#limit('tryAcquire', options)
    const node = await takeFront(this.#client, this.#place(), limit)
    if (node === undefined) {
      await checkReleased(this.#client, this.path, limit)
      return undefined
    }
    node.hold(this.#options.lossPolicy)
    return new HeldLock(this.#zk, node)
  }

  /** Acquires the lock, runs `job`, and releases the lock even if `job` throws. */
  run<R>(job: (held: HeldLock<C>) => Promise<R> | R, options?: AcquireOptions): Promise<R> {
    return runWith(this, job, options)
  }

  /** Lists the holders and waiters in queue order. */
  async contenders(options: CallOptions = {}): Promise<readonly Contender[]> {
    using limit = this.#limit('contenders', options)
    return await contendersOf(this.#client, this.path, lockKinds, limit)
  }

  /** For use by other recipes: like {@link acquire}, but returns the lock's node. */
  async reach(options: AcquireOptions, onListed: () => void = () => {}): Promise<OwnNode> {
    using limit = this.#limit('acquire', options)
    using _ = waitsAt(this.#client, this.path, limit)
    const node = await reachFront(this.#client, { ...this.#place(), onListed }, limit)
    node.hold(this.#options.lossPolicy)
    return node
  }

  #limit(op: string, options: CallOptions): Limit {
    return Limit.ofCall(this.#client.world, options, { op, path: this.path })
  }

  #place(): Place {
    const { id, name, prefixOf, waitsFor } = this.#options
    const value = idValue(this.#client, id)
    return { parent: this.path, name, prefixOf, value, kinds: lockKinds, waitsFor }
  }
}
