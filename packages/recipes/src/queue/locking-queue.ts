/**
 * A queue whose items stay in it, locked, until they are consumed (kazoo's LockingQueue). `<path>/entries` holds the items, and
 * `<path>/taken` holds an ephemeral lock for each item that is being processed.
 *
 * 1. One session at a time holds an item. If that session is lost, the item becomes available again.
 * 2. An item is consumed once, by a transaction of the session that holds it.
 * 3. No item is lost when its consumer fails. A consumer that lost its session may still have done all or part of the job, so jobs must be
 *    idempotent.
 */
import {
  type CallOptions,
  type CodecChoice,
  type Stat,
  type ValueCodec,
  type ValueOf,
  ZooKeeperError,
} from '@quorate/client/core'
import { childPath } from '@quorate/client/nodes/subtree'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import type { Signal } from '../foundation/abort-source.ts'
import { type AnyZooKeeper, type BytesClient, bytesClient } from '../foundation/bytes-client.ts'
import { encodeValue } from '../foundation/coded-value.ts'
import { ensurePersistent } from '../foundation/container.ts'
import { expectRelease } from '../foundation/forgotten-locks.ts'
import { Limit } from '../foundation/limit.ts'
import { entriesName, takenName } from '../foundation/node-names.ts'
import {
  codeOf,
  isInNextSession,
  isTransient,
  mayHaveBeenApplied,
  mayPass,
  ownerOf,
  pause,
  pauseBeforeRetry,
  sessionOf,
  Setbacks,
} from '../foundation/outcome.ts'
import { OwnNode } from '../foundation/own-node.ts'
import { createdNode } from '../foundation/protected-create.ts'
import { RecipeError } from '../foundation/recipe-error.ts'
import { endBlock, givingUpSession } from '../foundation/removal.ts'
import { randomUuid } from '../foundation/uuid.ts'
import { orderByPriority, priorityName } from './priority.ts'
import {
  decodeItem,
  itemCodec,
  type PutOptions,
  putOptions,
  putItem,
  type QueueOptions,
} from './queue.ts'
import { WaitingNames } from './waiting-names.ts'

/**
 * Returns a priority queue whose items stay in it, locked, until they are consumed. Compatible with
 * kazoo's LockingQueue.
 */
export function lockingQueue<C extends CodecChoice = 'utf8'>(
  zk: AnyZooKeeper,
  path: string,
  options: QueueOptions<C> = {},
): LockingQueue<ValueOf<C>> {
  const client = bytesClient(zk)
  return new LockingQueue(client, path, itemCodec(client, options))
}

/**
 * A queue that delivers an item again if its consumer fails before `consume()`. Make jobs
 * idempotent. Create one with {@link lockingQueue}.
 */
export class LockingQueue<V> {
  readonly path: string
  readonly #zk: BytesClient
  readonly #codec: ValueCodec<V>
  readonly #entries: string
  readonly #taken: string
  readonly #names: WaitingNames
  /** Distinguishes this object's locks from those of other queue objects in the same session. */
  readonly #id: Uint8Array

  constructor(zk: BytesClient, path: string, codec: ValueCodec<V>) {
    this.path = path
    this.#zk = zk
    this.#codec = codec
    this.#entries = childPath(path, entriesName)
    this.#taken = childPath(path, takenName)
    this.#id = utf8Encode(randomUuid(zk.world.random).replaceAll('-', ''))
    this.#names = new WaitingNames(zk, {
      path: this.#entries,
      takenPath: this.#taken,
      order: orderByPriority,
      hasPriorities: true,
    })
  }

  /**
   * Adds an item.
   * @throws ZooKeeperError InvalidValue if the codec rejects the value, BadArguments for an invalid
   *   priority, or an error with `applied: 'unknown'`, after which a retry may add a duplicate
   */
  async put(value: V, options: PutOptions = {}): Promise<void> {
    const bytes = encodeValue(this.#codec, this.path, value)
    using limit = Limit.ofCall(this.#zk.world, options, { op: 'put', path: this.path }, putOptions)
    await putItem(
      this.#zk,
      childPath(this.#entries, priorityName(this.path, options.priority)),
      bytes,
      limit,
    )
  }

  /**
   * Waits for an item and locks it. A decoding error is thrown only when the item's `value` is
   * read.
   */
  async take(options: CallOptions = {}): Promise<TakenItem<V>> {
    using limit = this.#limit(options)
    for (;;) {
      const item = await this.#next(limit)
      if (item !== undefined) return item
      await this.#names.more(limit)
    }
  }

  /** Locks the next item, or returns undefined if none is available. */
  async tryTake(options: CallOptions = {}): Promise<TakenItem<V> | undefined> {
    using limit = this.#limit(options)
    return await this.#next(limit)
  }

  /** Returns the number of items, including locked ones. */
  async count(options: CallOptions = {}): Promise<number> {
    return (await this.#zk.exists(this.#entries, options))?.numChildren ?? 0
  }

  #limit(options: CallOptions): Limit {
    return Limit.ofCall(this.#zk.world, options, { op: 'take', path: this.path })
  }

  async #next(limit: Limit): Promise<TakenItem<V> | undefined> {
    for (;;) {
      limit.check()
      const name = await this.#names.next(limit)
      if (name === undefined) return undefined
      const claiming = this.#claim(name)
      try {
        const item = await limit.join(claiming)
        if (item !== undefined) return item
      } catch (error) {
        claiming.then((item) => item?.release()).catch(() => {})
        throw error
      }
    }
  }

  /** Locks the named item, unless another consumer holds it. It ignores deadlines and signals, because it must finish once begun. */
  async #claim(name: string): Promise<TakenItem<V> | undefined> {
    const path = childPath(this.#entries, name)
    const czxid = this.#names.czxidIfReusable(name)
    const lock = await this.#lock(childPath(this.#taken, name)).catch((error: unknown) => {
      this.#names.done(name, true)
      throw error
    })
    if (lock === undefined) {
      this.#names.done(name)
      return undefined
    }
    try {
      const { value: bytes, stat } = await this.#zk.getWithStat(path)
      // The listed item is gone, and a newer item has reused its name. Taking that one now would break the queue order.
      if (czxid !== undefined && stat.czxid !== czxid) throw new ZooKeeperError('NoNode', { path })
      const item = { path, bytes }
      return new TakenItem(lock, item, this.#codec, (isBack) => this.#names.done(name, isBack))
    } catch (error) {
      // The previous holder has consumed the item.
      const isConsumed = codeOf(error) === 'NoNode'
      this.#names.done(name, !isConsumed)
      if (!isConsumed) {
        // Not awaited. The removal checks the czxid, because the item's next holder may have a lock with the same name.
        lock.removeByCzxid().catch(() => {})
        throw error
      }
      await lock.removeByCzxid()
      return undefined
    }
  }

  async #lock(path: string): Promise<OwnNode | undefined> {
    const setbacks = new Setbacks(this.#zk.world, `The claim of ${path}`)
    const onRefused = givingUpSession(this.#zk, path)
    const failed = (error: unknown): Promise<void> => {
      onRefused(error)
      return pause(this.#zk, setbacks.failed(error))
    }
    for (let isInDoubt = false; ;) {
      try {
        const { stat } = await this.#zk.createWithStat(path, this.#id, { ephemeral: true })
        return itemLock(this.#zk, path, stat)
      } catch (error) {
        const code = codeOf(error)
        isInDoubt ||= mayHaveBeenApplied(error)
        if (code === 'NodeExists') return isInDoubt ? await this.#own(path, failed) : undefined
        if (code === 'NoNode') {
          using limit = new Limit(this.#zk.world.clock, {}, { op: 'take', path })
          await ensurePersistent(this.#zk, this.#taken, limit)
          continue
        }
        // A lock that may exist must be found even after a refusal, or it would block its item.
        const isRetried = isInDoubt ? mayPass(error) : isTransient(error)
        if (!isRetried && !isInNextSession(this.#zk, error)) throw error
        await failed(error)
      }
    }
  }

  /** Finds the lock that a create may have made before its reply was lost. */
  async #own(
    path: string,
    failed: (error: unknown) => Promise<void>,
  ): Promise<OwnNode | undefined> {
    try {
      const { value, stat } = await this.#zk.getWithStat(path)
      const isOurs =
        ownerOf(stat) === sessionOf(this.#zk) &&
        value?.length === this.#id.length &&
        value.every((byte, i) => byte === this.#id[i])
      return isOurs ? itemLock(this.#zk, path, stat) : undefined
    } catch (error) {
      if (codeOf(error) === 'NoNode') return undefined
      if (!mayPass(error)) throw error
      await failed(error)
      return await this.#own(path, failed)
    }
  }
}

/** Holds the ephemeral node that shows which consumer has an item. */
function itemLock(zk: BytesClient, path: string, stat: Stat): OwnNode {
  const node = new OwnNode(zk, createdNode({ path, stat }))
  node.hold()
  return node
}

/**
 * An item locked by this consumer. Call `consume()` when the job is done, or `release()` to return
 * it to the queue.
 */
export class TakenItem<V> implements AsyncDisposable {
  /** The path of the item's node. */
  readonly path: string
  readonly #lock: OwnNode
  readonly #bytes: Uint8Array | null
  readonly #codec: ValueCodec<V>
  readonly #done: (isBack: boolean) => void
  #consuming: Promise<void> | undefined
  #freeing: Promise<void> | undefined

  constructor(
    lock: OwnNode,
    { path, bytes }: { readonly path: string; readonly bytes: Uint8Array | null },
    codec: ValueCodec<V>,
    done: (isBack: boolean) => void,
  ) {
    this.path = path
    this.#lock = lock
    this.#bytes = bytes
    this.#codec = codec
    this.#done = done
    expectRelease(this, lock)
  }

  /**
   * The decoded item.
   * @throws QueueItemError InvalidItem if the codec cannot decode it
   */
  get value(): V {
    return decodeItem(this.#codec, { path: this.path, bytes: this.#bytes })
  }

  /** A fencing token, which is greater than that of every earlier holder of this item. */
  get token(): number {
    return this.#lock.czxid
  }

  /** Whether this consumer holds the item's lock, as far as this process knows. */
  get isHeld(): boolean {
    return this.#consuming === undefined && this.#lock.isHeld
  }

  /** Aborted with RecipeError LockLost when another consumer may hold the item. */
  get lost(): Signal {
    return this.#lock.lost
  }

  /**
   * Deletes the item from the queue. If that fails, the item is released.
   * @throws RecipeError LockLost if the lock was lost first. The item goes to another consumer,
   *   unless the message says that it may have been consumed.
   */
  consume(): Promise<void> {
    this.#consuming ??= this.#consume()
    return this.#consuming
  }

  /** Returns the item to the queue, unless it was consumed. */
  async release(): Promise<void> {
    if (this.#consuming === undefined) await this.#free()
    else await this.#consuming.catch(() => this.#free())
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await endBlock(this.#lock.zk, this.release())
  }

  #free(): Promise<void> {
    this.#freeing =
      this.#freeing?.catch(() => this.#lock.removeByCzxid()) ??
      this.#lock.removeByCzxid().finally(() => this.#done(true))
    return this.#freeing
  }

  async #consume(): Promise<void> {
    try {
      await this.#removeItem()
    } catch (error) {
      // Not awaited, because the release would block until the client reconnects.
      this.#free().catch(() => {})
      throw error
    }
    this.#lock.deleted()
    this.#done(false)
  }

  async #removeItem(): Promise<void> {
    const { zk, path, owner } = this.#lock
    this.#lock.check()
    this.#lock.handOver()
    for (let isInDoubt = false; ;) {
      // The lock belongs to this consumer only while its session lives. After that, the node may be another consumer's.
      if (sessionOf(zk) !== owner) throw this.#lostError(isInDoubt)
      try {
        // If the first attempt succeeded, a newer item and its lock may have the same names by now.
        if (isInDoubt && !(await this.#isLocked())) return
        await zk.transaction().delete(this.path).delete(path).commit()
        return
      } catch (error) {
        isInDoubt ||= mayHaveBeenApplied(error)
        const code = codeOf(error)
        if (code === 'NoNode' && isInDoubt) return
        if (code === 'NoNode' || code === 'SessionExpired') throw this.#lostError(isInDoubt, error)
        if (!isTransient(error)) throw error
        await pauseBeforeRetry(zk)
      }
    }
  }

  /** @throws ZooKeeperError SessionExpired if the lock's session has ended */
  async #isLocked(): Promise<boolean> {
    const { zk, path, owner, czxid } = this.#lock
    await zk.sync(path)
    const stat = await zk.exists(path)
    if (sessionOf(zk) !== owner) throw new ZooKeeperError('SessionExpired', { path })
    return stat?.czxid === czxid
  }

  #lostError(isInDoubt: boolean, cause?: unknown): RecipeError {
    const outcome = isInDoubt
      ? 'and the reply to consume() was lost. The item may have been consumed; otherwise another consumer will receive it.'
      : 'so it was not consumed. Another consumer will receive it.'
    const message = `The item ${this.path} is no longer locked by this consumer, ${outcome}`
    return new RecipeError('LockLost', { path: this.path, message, cause })
  }
}
