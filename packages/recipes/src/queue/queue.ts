/**
 * A queue of items, each taken by one consumer.
 *
 * 1. Each item is taken once, by the consumer whose delete succeeds.
 * 2. If a caller cancels while an item is being taken, the item is kept for the next `take` on this object.
 * 3. An item is lost if its consumer fails after taking it and before finishing the job. Use {@link LockingQueue} if that matters.
 *
 * Layouts: without priorities ZooKeeper's own and Curator's SimpleDistributedQueue (`qn-NNNNNNNNNN`), with priorities
 * kazoo's Queue (`entry-PPP-NNNNNNNNNN`).
 */
import type { CallOptions, CodecChoice, ValueCodec, ValueOf } from '@quorate/client/core'
import { childPath } from '@quorate/client/nodes/subtree'
import { valueCodecOf } from '@quorate/client/codecs/value-codec'
import { callRules } from '@quorate/client/arguments/call-options'
import { checkedOnUse, OptionTable } from '@quorate/client/arguments/option-check'
import { type AnyZooKeeper, type BytesClient, bytesClient } from '../foundation/bytes-client.ts'
import { encodeValue } from '../foundation/coded-value.ts'
import { ensurePersistent, nameOf } from '../foundation/container.ts'
import { type CzxidByName, sortByCzxid } from '../foundation/creation-order.ts'
import { Limit } from '../foundation/limit.ts'
import { itemKind } from '../foundation/node-names.ts'
import {
  codeOf,
  isInNextSession,
  isTransient,
  mayHaveBeenApplied,
  pauseBeforeRetry,
} from '../foundation/outcome.ts'
import { sortSequenced } from '../foundation/sequence.ts'
import { randomUuid } from '../foundation/uuid.ts'
import { PinnedItem } from './pinned-item.ts'
import { orderByPriority, priorityName } from './priority.ts'
import { QueueItemError } from '../foundation/recipe-error.ts'
import { type Order, WaitingNames } from './waiting-names.ts'

/** Options common to all queues. */
export interface QueueOptions<C extends CodecChoice> {
  /** The codec of the items. Default 'utf8'. */
  readonly codec?: C
}

/** Options for adding an item to a priority queue or a locking queue. */
export interface PutOptions extends CallOptions {
  /** An integer from 0 to 999. Lower numbers are taken first. Default 100. */
  readonly priority?: number
}

export const putOptions: OptionTable<PutOptions> = new OptionTable({
  priority: checkedOnUse,
  ...callRules,
})

/** Returns a first-in, first-out queue. Compatible with Curator's SimpleDistributedQueue. */
export function queue<C extends CodecChoice = 'utf8'>(
  zk: AnyZooKeeper,
  path: string,
  options: QueueOptions<C> = {},
): Queue<ValueOf<C>> {
  const client = bytesClient(zk)
  return new Queue(client, path, {
    codec: itemCodec(client, options),
    order: orderByAge,
    hasPriorities: false,
    nameOf: () => itemKind,
  })
}

/**
 * Returns a queue ordered by priority, lowest number first, and then by age. Compatible with
 * kazoo's Queue.
 */
export function priorityQueue<C extends CodecChoice = 'utf8'>(
  zk: AnyZooKeeper,
  path: string,
  options: QueueOptions<C> = {},
): Queue<ValueOf<C>, PutOptions> {
  const client = bytesClient(zk)
  return new Queue<ValueOf<C>, PutOptions>(client, path, {
    codec: itemCodec(client, options),
    order: orderByPriority,
    hasPriorities: true,
    nameOf: ({ priority }) => priorityName(path, priority),
  })
}

function orderByAge(names: readonly string[], czxidByName?: CzxidByName): readonly string[] {
  const items = sortSequenced(names, [itemKind])
  return (czxidByName === undefined ? items : sortByCzxid(items, czxidByName)).map(
    ({ name }) => name,
  )
}

export function itemCodec<C extends CodecChoice>(
  zk: BytesClient,
  { codec }: QueueOptions<C>,
): ValueCodec<ValueOf<C>> {
  return valueCodecOf(codec ?? 'utf8') as ValueCodec<ValueOf<C>>
}

interface QueueSettings<V, P> {
  readonly codec: ValueCodec<V>
  readonly order: Order
  readonly hasPriorities: boolean
  readonly nameOf: (options: P) => string
}

/** The outcome of an attempt to take an item. */
type Claim =
  | { readonly path: string; readonly bytes: Uint8Array | null }
  | { readonly error: unknown }

/**
 * A queue that deletes each item when a consumer takes it. If that consumer then crashes, the item
 * is lost; `lockingQueue` avoids this. Create one with {@link queue} or {@link priorityQueue}.
 */
export class Queue<V, P extends CallOptions = CallOptions> {
  readonly path: string
  readonly #zk: BytesClient
  readonly #settings: QueueSettings<V, P>
  readonly #names: WaitingNames
  /** Items that were taken for callers that had already cancelled. */
  readonly #kept: Claim[] = []

  constructor(zk: BytesClient, path: string, settings: QueueSettings<V, P>) {
    this.path = path
    this.#zk = zk
    this.#settings = settings
    this.#names = new WaitingNames(zk, { path, ...settings })
  }

  /**
   * Adds an item.
   * @throws ZooKeeperError InvalidValue if the codec rejects the value, BadArguments for an invalid
   *   priority, or an error with `applied: 'unknown'`, after which a retry may add a duplicate
   */
  async put(value: V, options: P = {} as P): Promise<void> {
    const { path } = this
    const bytes = encodeValue(this.#settings.codec, path, value)
    using limit = Limit.ofCall(this.#zk.world, options, { op: 'put', path }, putOptions)
    await putItem(this.#zk, childPath(path, this.#settings.nameOf(options)), bytes, limit)
  }

  /**
   * Waits for an item, removes it from the queue and returns it.
   * @throws QueueItemError ItemInDoubt if the connection was lost and another consumer may have
   *   taken the item, or InvalidItem if the codec cannot decode it. Both carry the item's bytes.
   */
  async take(options: CallOptions = {}): Promise<V> {
    using limit = this.#limit(options)
    for (;;) {
      const claim = await this.#next(limit)
      if (claim !== undefined) return this.#value(claim)
      await this.#names.more(limit)
    }
  }

  /**
   * Takes the next item, or returns undefined if the queue is empty.
   * @throws QueueItemError as {@link take} does
   */
  async tryTake(options: CallOptions = {}): Promise<V | undefined> {
    using limit = this.#limit(options)
    const claim = await this.#next(limit)
    return claim === undefined ? undefined : this.#value(claim)
  }

  /** Returns the number of items in the queue. */
  async count(options: CallOptions = {}): Promise<number> {
    return (await this.#zk.exists(this.path, options))?.numChildren ?? 0
  }

  #limit(options: CallOptions): Limit {
    return Limit.ofCall(this.#zk.world, options, { op: 'take', path: this.path })
  }

  async #next(limit: Limit): Promise<Claim | undefined> {
    for (;;) {
      limit.check()
      const kept = this.#kept.shift()
      if (kept !== undefined) return kept
      const name = await this.#names.next(limit)
      if (name === undefined) return undefined
      const claiming = this.#claim(name)
      try {
        const claim = await limit.join(claiming)
        if (claim !== undefined) return claim
      } catch (error) {
        void this.#keep(claiming)
        throw error
      }
    }
  }

  /** Keeps an item that was taken for a cancelled call, and gives it to the next caller. */
  async #keep(claiming: Promise<Claim | undefined>): Promise<void> {
    const claim = await claiming
    if (claim !== undefined) this.#kept.push(claim)
    this.#names.refresh()
  }

  /** Takes the named item, unless another consumer has. It ignores deadlines and signals, because it must finish once begun. */
  async #claim(name: string): Promise<Claim | undefined> {
    const path = childPath(this.path, name)
    const czxid = this.#names.czxidIfReusable(name)
    const pinned = czxid === undefined ? undefined : new PinnedItem(this.#zk, path, czxid)
    let bytes: Uint8Array | null | undefined
    let isInDoubt = false
    let mayBeLeft = false
    try {
      for (;;) {
        try {
          bytes ??= await (pinned?.read() ?? this.#zk.get(path))
          await (pinned?.delete() ?? this.#zk.delete(path))
          return { path, bytes }
        } catch (error) {
          if (codeOf(error) === 'NoNode') {
            if (!isInDoubt) return undefined
            return { error: inDoubt(path, bytes ?? null) }
          }
          // Until the item has been read, no delete has been sent, so a lost reply cannot mean that the item was taken.
          isInDoubt ||= bytes !== undefined && mayHaveBeenApplied(error)
          if (!isTransient(error) && !isInNextSession(this.#zk, error)) {
            mayBeLeft = true
            return { error: isInDoubt ? inDoubt(path, bytes ?? null, error) : error }
          }
          await pauseBeforeRetry(this.#zk)
        }
      }
    } finally {
      this.#names.done(name, mayBeLeft)
    }
  }

  #value(claim: Claim): V {
    if ('error' in claim) throw claim.error
    return decodeItem(this.#settings.codec, claim)
  }
}

/** Creates an item's node, and the queue's node if it is missing. */
export async function putItem(
  zk: BytesClient,
  path: string,
  bytes: Uint8Array | null,
  limit: Limit,
): Promise<void> {
  for (let prefix = path; ;) {
    try {
      await zk.create(prefix, bytes, { sequential: true, ...limit.call })
      return
    } catch (error) {
      if (limit.isOver) throw limit.errorOfWrite(error)
      const code = codeOf(error)
      if (code === 'NoNode') await ensurePersistent(zk, path.slice(0, path.lastIndexOf('/')), limit)
      // The server repeated a sequence number. Insert a UUID: consumers still recognize the name by its prefix and its number.
      else if (code === 'NodeExists' && prefix === path)
        prefix = `${path}${randomUuid(zk.world.random)}-${nameOf(path)}`
      else throw error
    }
  }
}

/** @throws QueueItemError InvalidItem */
export function decodeItem<V>(
  codec: ValueCodec<V>,
  { path, bytes }: { readonly path: string; readonly bytes: Uint8Array | null },
): V {
  try {
    return codec.decode(bytes)
  } catch (cause) {
    const message = `Cannot decode the queue item ${path}. Check the queue's codec. The item has been taken, and its data is in this error's bytes property.`
    throw new QueueItemError('InvalidItem', { path, bytes, message, cause })
  }
}

function inDoubt(path: string, bytes: Uint8Array | null, cause?: unknown): QueueItemError {
  const message = `The reply to deleting the queue item ${path} was lost, so this consumer or another one may have taken it. The item's data is in this error's bytes property.`
  return new QueueItemError('ItemInDoubt', { path, bytes, message, cause })
}
