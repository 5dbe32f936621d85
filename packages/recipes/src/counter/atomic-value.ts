/** A value that several processes update by compare-and-set, with retries on conflict (Curator's DistributedAtomicValue). */
import type {
  CallOptions,
  Clock,
  CodecChoice,
  Stat,
  ValueCodec,
  ValueOf,
} from '@quorate/client/core'
import { valueCodecOf } from '@quorate/client/codecs/value-codec'
import { type AnyZooKeeper, type BytesClient, bytesClient } from '../foundation/bytes-client.ts'
import { decodeValue, encodeValue } from '../foundation/coded-value.ts'
import { ensureContainer, parentOf } from '../foundation/container.ts'
import { Limit } from '../foundation/limit.ts'
import { codeOf, isTransient } from '../foundation/outcome.ts'
import { RecipeError } from '../foundation/recipe-error.ts'
import type { HeldLock } from '../lock/held-lock.ts'
import { Mutex } from '../lock/mutex.ts'
import { areEqual, pauseAfterConflict, writeConditionally } from './conditional-write.ts'

/** How an atomic update handles concurrent writers. */
export interface AtomicOptions {
  /** The number of attempts after which an update fails with Contended. Default: unlimited. */
  readonly attemptsMax?: number
  /**
   * After `after` failed attempts, an update acquires the mutex at `lockPath` and continues while
   * holding it.
   */
  readonly promote?: { readonly lockPath: string; readonly after: number }
}

/** The values before and after an update. */
export interface Changed<V> {
  readonly before: V
  readonly after: V
}

/**
 * Returns a value that several processes update atomically. Compatible with Curator's
 * DistributedAtomicValue.
 * @param initial the value that the node is created with
 */
export function atomicValue<C extends CodecChoice>(
  zk: AnyZooKeeper,
  path: string,
  {
    codec,
    initial,
    ...options
  }: { readonly codec: C; readonly initial: ValueOf<C> } & AtomicOptions,
): AtomicValue<ValueOf<C>> {
  const client = bytesClient(zk)
  const values = valueCodecOf(codec) as ValueCodec<ValueOf<C>>
  return new AtomicValue(client, path, { values, initial, ...options })
}

interface AtomicSettings<V> extends AtomicOptions {
  readonly values: ValueCodec<V>
  readonly initial: V
}

/**
 * A value that is updated by compare-and-set, with retries on conflict. Create one with {@link
 * atomicValue}.
 */
export class AtomicValue<V> {
  readonly path: string
  readonly #zk: BytesClient
  readonly #settings: AtomicSettings<V>

  constructor(zk: BytesClient, path: string, settings: AtomicSettings<V>) {
    this.path = path
    this.#zk = zk
    this.#settings = settings
  }

  /** The clock that measures this value's deadlines. */
  get clock(): Clock {
    return this.#zk.world.clock
  }

  /**
   * Reads the value from the connected server, which may lag. Call `zk.sync` first to see all
   * committed writes.
   */
  async get(options: CallOptions = {}): Promise<V> {
    using limit = this.#limit('get', options)
    return (await this.#read(limit))?.value ?? this.#settings.initial
  }

  /** Creates the node with the initial value if it does not exist. */
  async ensure(options: CallOptions = {}): Promise<void> {
    using limit = this.#limit('ensure', options)
    await this.#readOrCreate(limit)
  }

  /** Replaces the value, whatever it currently is. */
  async set(value: V, options: CallOptions = {}): Promise<void> {
    await this.update(() => value, options)
  }

  /**
   * Replaces the value with the result of `change`. `change` runs again after a concurrent write,
   * so it should have no side effects.
   * @throws ZooKeeperError InvalidValue, or an error with `applied: 'unknown'` if the connection
   *   was lost and the outcome is unknown
   * @throws RecipeError Contended after `attemptsMax` attempts
   */
  async update(change: (value: V) => V, options: CallOptions = {}): Promise<Changed<V>> {
    using limit = this.#limit('update', options)
    const { attemptsMax = Infinity, promote } = this.#settings
    const optimisticMax = Math.min(attemptsMax, promote?.after ?? Infinity)
    let changed = await this.#attempt(change, optimisticMax, limit)
    if (changed === undefined && promote !== undefined) {
      const held = await this.#promoted(promote.lockPath, limit)
      try {
        changed = await this.#attempt(change, attemptsMax - optimisticMax, limit)
      } finally {
        // Not awaited, because the release would block until the client reconnects.
        held.release().catch(() => {})
      }
    }
    if (changed !== undefined) return changed
    throw new RecipeError('Contended', {
      path: this.path,
      message: `Cannot update ${this.path}: another client changed it during each of ${attemptsMax} attempts. Retry, or raise attemptsMax.`,
    })
  }

  async #attempt(
    change: (value: V) => V,
    attemptsMax: number,
    limit: Limit,
  ): Promise<Changed<V> | undefined> {
    for (let attempt = 1; attempt <= attemptsMax; attempt++) {
      const before = await this.#readOrCreate(limit)
      const after = change(before.value)
      const stat = await this.#write(before.stat, after, limit)
      if (stat !== undefined) return { before: before.value, after }
      await pauseAfterConflict(this.#zk, attempt, limit)
    }
    return undefined
  }

  async #promoted(lockPath: string, limit: Limit): Promise<HeldLock<'bytes'>> {
    return await limit.resultOf(new Mutex(this.#zk, lockPath).acquire(limit.call))
  }

  /**
   * Sets the value if the current one equals `expected`. Values are compared by their encoded
   * bytes.
   * @returns whether the value was set
   * @throws ZooKeeperError InvalidValue for either argument, or an error with `applied: 'unknown'`
   *   if the connection was lost and the outcome is unknown
   */
  async compareAndSet(expected: V, value: V, options: CallOptions = {}): Promise<boolean> {
    using limit = this.#limit('compareAndSet', options)
    const wanted = this.#encode(expected)
    for (let attempt = 1; ; attempt++) {
      const { value: now, stat } = await this.#readOrCreate(limit)
      if (!areEqual(this.#encode(now), wanted)) return false
      if ((await this.#write(stat, value, limit)) !== undefined) return true
      await pauseAfterConflict(this.#zk, attempt, limit)
    }
  }

  #limit(op: string, options: CallOptions): Limit {
    return Limit.ofCall(this.#zk.world, options, { op, path: this.path })
  }

  #write(stat: Stat, value: V, limit: Limit): Promise<Stat | undefined> {
    const bytes = this.#encode(value)
    return writeConditionally(this.#zk, { path: this.path, bytes, version: stat.version }, limit)
  }

  /** @throws ZooKeeperError InvalidValue */
  #encode(value: V): Uint8Array | null {
    return encodeValue(this.#settings.values, this.path, value)
  }

  async #readOrCreate(limit: Limit): Promise<{ readonly value: V; readonly stat: Stat }> {
    for (;;) {
      const read = await this.#read(limit)
      if (read !== undefined) return read
      await this.#create(limit)
    }
  }

  async #read(limit: Limit): Promise<{ readonly value: V; readonly stat: Stat } | undefined> {
    const node = await limit.ifExists(this.#zk.getWithStat(this.path, limit.call))
    return node && { ...node, value: decodeValue(this.#settings.values, this.path, node.value) }
  }

  /** It does not matter which client's create succeeds, because all of them create the same node. */
  async #create(limit: Limit): Promise<void> {
    try {
      await this.#zk.create(this.path, this.#encode(this.#settings.initial), limit.call)
    } catch (error) {
      if (limit.isOver) throw limit.errorOf(error)
      if (codeOf(error) === 'NoNode') await ensureContainer(this.#zk, parentOf(this.path), limit)
      else if (codeOf(error) !== 'NodeExists' && !isTransient(error)) throw error
    }
  }
}
