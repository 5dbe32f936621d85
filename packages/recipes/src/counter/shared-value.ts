/** A value that several processes watch and update (Curator's SharedValue and SharedCount). Rapid changes may be reported as one. */
import type { CallOptions, CodecChoice, ValueCodec, ValueOf } from '@quorate/client/core'
import { valueCodecOf } from '@quorate/client/codecs/value-codec'
import { cache, type Cache } from '../cache/cache.ts'
import { type AnyZooKeeper, type BytesClient, bytesClient } from '../foundation/bytes-client.ts'
import { encodeValue } from '../foundation/coded-value.ts'
import { Limit } from '../foundation/limit.ts'
import { AtomicValue, type Changed } from './atomic-value.ts'
import { writeConditionally } from './conditional-write.ts'
import { int32Codec, withInitial } from './number-codecs.ts'

/**
 * Returns a watched 32-bit integer, stored like Curator's SharedCount and kazoo's Counter with
 * `support_curator`.
 */
export function sharedCount(
  zk: AnyZooKeeper,
  path: string,
  { initial = 0 }: { readonly initial?: number } = {},
): SharedValue<number> {
  return new SharedValue(bytesClient(zk), path, {
    values: withInitial(int32Codec, initial),
    initial,
  })
}

/**
 * Returns a watched value. Compatible with Curator's SharedValue.
 * @param initial the value that the node is created with
 */
export function sharedValue<C extends CodecChoice = 'utf8'>(
  zk: AnyZooKeeper,
  path: string,
  { codec, initial }: { readonly codec?: C; readonly initial: ValueOf<C> },
): SharedValue<ValueOf<C>> {
  const client = bytesClient(zk)
  const values = valueCodecOf(codec ?? 'utf8') as ValueCodec<ValueOf<C>>
  return new SharedValue(client, path, { values, initial })
}

/** A value with its node version, which {@link SharedValue.trySet} uses as its condition. */
export interface VersionedValue<V> {
  readonly value: V
  readonly version: number
}

interface SharedSettings<V> {
  readonly values: ValueCodec<V>
  readonly initial: V
}

/**
 * A value that several processes watch and update. Rapid changes may be reported as one. Create one
 * with {@link sharedValue} or {@link sharedCount}.
 */
export class SharedValue<V> implements AsyncIterable<V>, AsyncDisposable {
  readonly path: string
  readonly #zk: BytesClient
  readonly #settings: SharedSettings<V>
  readonly #cache: Cache<V>
  readonly #atomic: AtomicValue<V>

  constructor(zk: BytesClient, path: string, settings: SharedSettings<V>) {
    this.path = path
    this.#zk = zk
    this.#settings = settings
    this.#atomic = new AtomicValue(zk, path, settings)
    // If this fails, `ready` tries again.
    this.#atomic.ensure().catch(() => {})
    this.#cache = cache(zk, path, { scope: 'node', codec: settings.values })
  }

  /** Resolves when the value has been loaded. Creates the node if it is missing. */
  async ready(options: CallOptions = {}): Promise<void> {
    using limit = this.#limit('ready', options)
    try {
      await this.#cache.ready(limit.call)
      if (this.#cache.node(this.path) !== undefined) return
      await this.#atomic.ensure(limit.call)
      await this.#cache.sync(limit.call)
    } catch (error) {
      throw limit.errorOf(error)
    }
  }

  /**
   * The last value seen. It is the initial value before the first load, and while the node is
   * missing or invalid.
   */
  get value(): V {
    return this.versioned.value
  }

  /** The error that keeps this view from being updated, if any. See {@link Cache.problem}. */
  get problem(): unknown {
    return this.#cache.problem
  }

  /** {@link value} with its version, which is -1 if there is no valid node. */
  get versioned(): VersionedValue<V> {
    return this.#cache.node(this.path) ?? { value: this.#settings.initial, version: -1 }
  }

  /**
   * Replaces the value. When this resolves, {@link SharedValue.value} is that value or a newer one.
   */
  async set(value: V, options: CallOptions = {}): Promise<void> {
    await this.update(() => value, options)
  }

  /** Replaces the value with the result of `change`, which runs again after a concurrent write. */
  async update(change: (value: V) => V, options: CallOptions = {}): Promise<Changed<V>> {
    using limit = this.#limit('update', options)
    try {
      const changed = await this.#atomic.update(change, limit.call)
      await this.#shown(limit)
      return changed
    } catch (error) {
      throw limit.errorOfWrite(error)
    }
  }

  /**
   * Sets the value if the node still has the version of `seen`, which defaults to {@link
   * versioned}.
   * @returns false if the version has changed or no node was seen
   * @throws ZooKeeperError InvalidValue, or an error with `applied: 'unknown'` if the connection
   *   was lost and the outcome is unknown
   */
  async trySet(
    value: V,
    { seen = this.versioned, ...options }: CallOptions & { readonly seen?: VersionedValue<V> } = {},
  ): Promise<boolean> {
    using limit = this.#limit('trySet', options)
    const bytes = encodeValue(this.#settings.values, this.path, value)
    const write = { path: this.path, bytes, version: seen.version }
    if (seen.version < 0) return false
    const stat = await writeConditionally(this.#zk, write, limit)
    if (stat !== undefined) await this.#shown(limit)
    return stat !== undefined
  }

  /** Yields the current value and each later one. A slow reader gets the latest. */
  async *[Symbol.asyncIterator](): AsyncGenerator<V, undefined, undefined> {
    await this.ready()
    for await (const change of this.#cache.changes({ initial: true }))
      if (change.type === 'added' || change.type === 'changed') yield change.node.value
    return undefined
  }

  /** Stops watching the value. */
  async close(): Promise<void> {
    await this.#cache.close()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }

  /** Waits until {@link value} reflects the write. The write has already succeeded, so a timeout or abort here is not an error. */
  async #shown(limit: Limit): Promise<void> {
    await this.#cache.caughtUp(limit.call).catch(() => {})
  }

  #limit(op: string, options: CallOptions): Limit {
    return Limit.ofCall(this.#zk.world, options, { op, path: this.path })
  }
}
