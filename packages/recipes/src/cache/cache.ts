/**
 * A local copy of a node, its children or its subtree.
 *
 * 1. The copy includes every change up to {@link Cache.zxid}. Individual nodes may be newer.
 * 2. While {@link Cache.isExact} is true, no node is newer: the copy equals the tree at that transaction.
 * 3. Each node passes through its versions in order and ends at the latest. Versions that are quickly replaced may be skipped.
 * 4. What changed during a connection loss is reported afterwards. No change is reported twice.
 * 5. The cache outlasts every outage and, once loaded, every error that can pass. It keeps its copy, shows a {@link Cache.problem}, and
 *    loads again.
 * 6. If an error ends the cache, reading the copy throws that error.
 *
 * A {@link StreamSource} keeps the copy current if the server has a change stream, and a {@link WatchSource} otherwise.
 */
import {
  type CallOptions,
  type CodecChoice,
  type ValueCodec,
  type ValueOf,
  ZooKeeperError,
  type Zxid,
} from '@quorate/client/core'
import { valueCodecOf } from '@quorate/client/codecs/value-codec'
import { callerOf } from '@quorate/client/calls/caller'
import { type AbortSource, abortSource } from '../foundation/abort-source.ts'
import { type AnyZooKeeper, type BytesClient, bytesClient } from '../foundation/bytes-client.ts'
import { Condition } from '../foundation/condition.ts'
import { Limit } from '../foundation/limit.ts'
import { RecipeError } from '../foundation/recipe-error.ts'
import { mayResume, pause, Setbacks, throwIfFailed } from '../foundation/outcome.ts'
import type { CacheChange, CacheChanges, CachedNode } from './cache-change.ts'
import { ChangeFeed } from './change-feed.ts'
import { LocalCopy } from './local-copy.ts'
import type { Source, SourceOwner } from './source.ts'
import { mayStream, StreamSource } from './stream-source.ts'
import { WatchSource } from './watch-source.ts'

/** Options of {@link cache}. */
export interface CacheOptions<C extends CodecChoice> {
  /**
   * What to cache: only the node, the node and its children, or the whole subtree. Default 'tree'.
   */
  readonly scope?: 'node' | 'children' | 'tree'
  /** The codec of the values. Default 'utf8'. */
  readonly codec?: C
  /** The cache fails with CacheTooLarge if it exceeds this number of nodes. Default 10 million. */
  readonly nodesMax?: number
}

const nodesMaxDefault = 10_000_000

/** Starts caching the node at `path`, which need not exist. Await `ready()` before reading. */
export function cache<C extends CodecChoice = 'utf8'>(
  zk: AnyZooKeeper,
  path: string,
  options: CacheOptions<C> = {},
): Cache<ValueOf<C>> {
  const client = bytesClient(zk)
  const codec = valueCodecOf(options.codec ?? 'utf8')
  return new Cache(client, path, {
    codec: codec as ValueCodec<ValueOf<C>>,
    scope: options.scope ?? 'tree',
    nodesMax: options.nodesMax ?? nodesMaxDefault,
  })
}

interface CacheSettings<V> {
  readonly codec: ValueCodec<V>
  readonly scope: 'node' | 'children' | 'tree'
  readonly nodesMax: number
}

/**
 * A local copy of a node, its children or its subtree, kept current by the server's change stream or
 * by one persistent watch. Create one with {@link cache}.
 */
export class Cache<V> implements AsyncIterable<CacheChange<V>>, AsyncDisposable {
  readonly path: string
  readonly #zk: BytesClient
  readonly #copy: LocalCopy<V>
  readonly #feeds = new Set<ChangeFeed<V>>()
  readonly #condition: Condition
  #source: Source
  readonly #setbacks: Setbacks
  readonly #ending: AbortSource = abortSource()
  readonly #stopListening: () => void
  #problem: unknown
  /** The error that ended the cache, unless it was closed. */
  #error: unknown
  /** How often a client without a session has failed to reach a server for this cache. */
  #unreachedCount = 0

  constructor(zk: BytesClient, path: string, { codec, scope, nodesMax }: CacheSettings<V>) {
    this.path = path
    this.#zk = zk
    this.#condition = new Condition(zk.world, path)
    this.#setbacks = new Setbacks(zk.world, `The cache of ${path}`)
    this.#copy = new LocalCopy(codec, {
      stored: () => this.#checkSize(nodesMax),
      changed: (change, wasThere) => {
        for (const feed of this.#feeds) feed.push(change, wasThere)
      },
    })
    // The sources wait for the next session, which may take long if the login is refused.
    this.#stopListening = zk.on('state', ({ state, cause }) => {
      const message = `The cache of ${path} is not updated until the client has a new session.`
      if (state === 'expired')
        this.#problem = new ZooKeeperError('SessionExpired', { path, message, cause })
      else if (state === 'closed' && cause !== undefined)
        void this.#end(new ZooKeeperError('Closed', { path, cause }))
    })
    const owner: SourceOwner = {
      zk,
      path,
      scope,
      copy: this.#copy,
      progressed: () => {
        if (!this.#copy.isLoading && zk.state === 'connected') this.#problem = undefined
        this.#condition.check()
      },
      replace: (next) => {
        void this.#source.close()
        this.#source = next === 'stream' ? new StreamSource(owner) : new WatchSource(owner)
        this.#condition.check()
      },
      ended: (error) => {
        if (mayResume(zk, error, this.#copy.isReady)) void this.#resume(owner, error)
        else void this.#end(error)
      },
    }
    this.#source = mayStream(zk) ? new StreamSource(owner) : new WatchSource(owner)
  }

  /**
   * The cache includes every change up to this zxid. It is 0 until the first load completes. On a partitioned ensemble it names a
   * checkpoint, which cannot be compared with the zxids in Stats: use {@link sync} or {@link caughtUp} to wait for a change.
   */
  get zxid(): Zxid {
    return this.#copy.zxid
  }

  /** Whether the cache equals the tree at {@link zxid}, with no newer changes in it. */
  get isExact(): boolean {
    return this.#copy.isExact
  }

  /** The error that keeps the copy from being updated, if any. After a refusal, the cache keeps trying and then clears it. */
  get problem(): unknown {
    return this.#error ?? this.#problem
  }

  /** The number of nodes, including those without a valid value. */
  get size(): number {
    return this.#table.size
  }

  /** For use by other recipes: a number that increases whenever the cached nodes change. */
  get revision(): number {
    return this.#table.revision
  }

  /**
   * Resolves when the first load completes.
   * @throws ZooKeeperError if the nodes cannot be watched or read, or `ConnectionLoss` if a new client reaches no server. In that case
   *   the cache keeps trying, and this method may be called again.
   */
  ready(options: CallOptions = {}): Promise<void> {
    const unreachedCount = this.#unreachedCount
    const isReady = (): boolean => {
      if (!this.#copy.isReady && this.#unreachedCount > unreachedCount) throw this.#problem
      return this.#copy.isReady
    }
    return this.#condition.until(isReady, 'ready', options)
  }

  /**
   * Waits until the cache includes everything that the ensemble committed before this call.
   * @returns the new {@link zxid}
   */
  async sync(options: CallOptions = {}): Promise<Zxid> {
    using limit = Limit.ofCall(this.#zk.world, options, { op: 'sync', path: this.path })
    await limit.resultOf(this.#zk.sync(this.path, limit.call))
    return await this.#reach(limit)
  }

  /**
   * Waits until the cache includes everything that this client has seen, including its own writes.
   * Unlike {@link sync}, it sends no sync request.
   * @returns the new {@link zxid}
   */
  async caughtUp(options: CallOptions = {}): Promise<Zxid> {
    using limit = Limit.ofCall(this.#zk.world, options, { op: 'caughtUp', path: this.path })
    return await this.#reach(limit)
  }

  /** Returns a node's value, or undefined if the node is missing or has no valid value. */
  get(path: string): V | undefined {
    return this.node(path)?.value
  }

  /** Like {@link get}, but returns the node's version, zxids and owner too. */
  node(path: string): CachedNode<V> | undefined {
    const node = this.#table.get(path)
    return node?.isValid ? node : undefined
  }

  /** Returns the names of a node's cached children, in no particular order. */
  children(path: string = this.path): readonly string[] {
    const start = path === '/' ? 1 : path.length + 1
    return Array.from(this.#table.childrenOf(path), (child) => child.slice(start))
  }

  /** Yields all nodes that have a valid value, in no particular order. */
  *nodes(): IterableIterator<CachedNode<V>> {
    for (const node of this.#table.all()) if (node.isValid) yield node
  }

  /**
   * Yields changes from now on. With `initial`, the current nodes come first as `added` events. For
   * a slow reader, the pending changes of each node are merged into one. Leaving the loop ends the
   * stream; use `await using` if you might never start the loop.
   */
  changes(options: { readonly initial?: boolean } = {}): CacheChanges<V> {
    const feed = new ChangeFeed<V>((left) => this.#feeds.delete(left))
    if (options.initial && this.#error === undefined)
      for (const node of this.nodes()) feed.push({ type: 'added', path: node.path, node }, false)
    if (this.#isEnded) feed.finish(this.#error)
    else this.#feeds.add(feed)
    return feed
  }

  [Symbol.asyncIterator](): CacheChanges<V> {
    return this.changes()
  }

  /** Stops watching. The cached data remains readable. */
  async close(): Promise<void> {
    await this.#end(undefined)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }

  get #table(): LocalCopy<V>['table'] {
    throwIfFailed(this.#error)
    return this.#copy.table
  }

  get #isEnded(): boolean {
    return this.#ending.signal.aborted
  }

  /** Starts a new source after a pause. Callers that wait for the copy to catch up get the error meanwhile. */
  async #resume(owner: SourceOwner, error: unknown): Promise<void> {
    void this.#source.close()
    this.#source = {
      catchUp: () => {
        throw error
      },
      close: () => Promise.resolve(),
    }
    this.#problem = error
    if (!callerOf(this.#zk).shared.hasSession) this.#unreachedCount++
    this.#copy.markInexact()
    this.#condition.check()
    await pause(this.#zk, this.#setbacks.failed(error), this.#ending.signal)
    if (this.#isEnded || this.#zk.state === 'closed') await this.#end(undefined)
    else owner.replace(mayStream(this.#zk) ? 'stream' : 'watch')
  }

  #checkSize(nodesMax: number): void {
    if (this.#isEnded || this.size <= nodesMax) return
    const message = `The cache of ${this.path} has more than ${nodesMax} nodes. Raise nodesMax or cache a smaller subtree.`
    void this.#end(new RecipeError('CacheTooLarge', { path: this.path, message }))
  }

  async #reach(limit: Limit): Promise<Zxid> {
    for (;;) {
      const source = this.#source
      const isCaughtUp = source.catchUp()
      await this.#condition.within(limit, () => source !== this.#source || isCaughtUp())
      if (source === this.#source) return this.zxid
    }
  }

  /** Closes the source after an error too. A caller that has received the error need not close the cache. */
  async #end(error: unknown): Promise<void> {
    if (this.#isEnded) return
    this.#ending.abort()
    this.#stopListening()
    if (this.#copy.isReady) this.#setbacks.gaveUp(error)
    this.#error = error
    this.#copy.markInexact()
    this.#condition.fail(error ?? new ZooKeeperError('Closed', { path: this.path }))
    for (const feed of this.#feeds) feed.finish(error)
    this.#feeds.clear()
    await this.#source.close()
  }
}
