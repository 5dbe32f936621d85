/**
 * A local copy of a node, its children or its subtree, kept current by one persistent watch.
 *
 * 1. The copy includes every change up to {@link Cache.zxid}. Individual nodes may be newer.
 * 2. While {@link Cache.isExact} is true, no node is newer: the copy equals the tree at that transaction.
 * 3. Each node passes through its versions in order and ends at the latest. Versions that are replaced before they can be read are skipped.
 * 4. After a connection loss everything is read again, and the differences are reported as changes. No change is reported twice.
 *
 * Watch events carry no values, so each event makes the cache read the node. {@link NodeReader} decides which reads cover an event.
 */
import {
  type CallOptions,
  childPath,
  type CodecChoice,
  type Stat,
  type ValueCodec,
  valueCodecOf,
  type ValueOf,
  type WatchedChange,
  type WatchStream,
  ZooKeeperError,
  type Zxid,
} from '@quorate/client/core'
import { type AnyZooKeeper, type BytesClient, bytesClient } from '../foundation/bytes-client.ts'
import { Condition } from '../foundation/condition.ts'
import { parentOf } from '../foundation/container.ts'
import { Limit } from '../foundation/limit.ts'
import { RecipeError } from '../foundation/recipe-error.ts'
import type { CacheChange, CacheChanges, CachedNode } from './cache-change.ts'
import { ChangeFeed } from './change-feed.ts'
import { NodeReader, type ReaderListener } from './node-reader.ts'
import { type NodeStat, NodeTable, TableNode } from './node-table.ts'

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
  const codec = valueCodecOf(options.codec ?? 'utf8', client.world.platform)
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
 * A local copy of a node, its children or its subtree, kept current by one persistent watch. Create
 * one with {@link cache}.
 */
export class Cache<V> implements AsyncIterable<CacheChange<V>>, AsyncDisposable {
  readonly path: string
  readonly #zk: BytesClient
  readonly #settings: CacheSettings<V>
  readonly #stream: WatchStream
  readonly #reader: NodeReader
  readonly #table = new NodeTable<V>()
  readonly #feeds = new Set<ChangeFeed<V>>()
  readonly #condition: Condition
  /** Counts the full loads. */
  #load = 0
  #isLoading = false
  #isReady = false
  #isExact = false
  #zxid: Zxid = 0
  /** How many runs of `#settleSoon` have begun and ended. When a run ends, all events received before it began have been handled. */
  #begunCheckCount = 0
  #endedCheckCount = 0
  #settlesAgain = false
  #isSettling = false
  #isEnded = false
  /** The error that ended the cache, unless it was closed. */
  #error: unknown

  constructor(zk: BytesClient, path: string, settings: CacheSettings<V>) {
    this.path = path
    this.#zk = zk
    this.#settings = settings
    this.#condition = new Condition(zk.world.clock, path)
    this.#reader = new NodeReader(zk, this.#readerListener())
    this.#stream = zk.watch(path, { recursive: settings.scope !== 'node' })
    void this.#follow()
    this.#reload()
  }

  /**
   * The cache includes every change up to this zxid. It is 0 until the first load completes. On a partitioned ensemble it names a
   * checkpoint, which cannot be compared with the zxids in Stats: use {@link sync} or {@link caughtUp} to wait for a change.
   */
  get zxid(): Zxid {
    return this.#zxid
  }

  /** Whether the cache equals the tree at {@link zxid}, with no newer changes in it. */
  get isExact(): boolean {
    return this.#isExact
  }

  /** The number of nodes, including those without a valid value. */
  get size(): number {
    return this.#table.size
  }

  /**
   * Resolves when the first load completes.
   * @throws ZooKeeperError if the nodes cannot be watched or read
   */
  ready(options: CallOptions = {}): Promise<void> {
    return this.#condition.until(() => this.#isReady, 'ready', options)
  }

  /**
   * Waits until the cache includes everything that the ensemble committed before this call.
   * @returns the new {@link zxid}
   */
  async sync(options: CallOptions = {}): Promise<Zxid> {
    using limit = new Limit(this.#zk.world.clock, options, { op: 'sync', path: this.path })
    try {
      await this.#zk.sync(this.path, limit.call)
    } catch (error) {
      throw limit.errorOf(error)
    }
    return await this.#reach(limit)
  }

  /**
   * Waits until the cache includes everything that this client has seen, including its own writes.
   * Unlike {@link sync}, it sends no sync request.
   * @returns the new {@link zxid}
   */
  async caughtUp(options: CallOptions = {}): Promise<Zxid> {
    using limit = new Limit(this.#zk.world.clock, options, { op: 'caughtUp', path: this.path })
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
    if (options.initial)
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
    this.#end(undefined)
    await this.#stream.return()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }

  async #follow(): Promise<void> {
    try {
      for await (const change of this.#stream) this.#onChange(change)
      this.#end(undefined)
    } catch (error) {
      this.#end(error)
    }
  }

  #onChange(change: WatchedChange): void {
    if (this.#isEnded) return
    switch (change.type) {
      case 'gap':
        this.#reload()
        return
      case 'nodeCreated':
      case 'nodeDataChanged':
        if (this.#hasInScope(change.path)) this.#touched(change.path, change.zxid)
        return
      case 'nodeDeleted':
        if (this.#hasInScope(change.path)) this.#deleted(change.path, change.zxid)
        return
      case 'persistentWatchRemoved':
        this.#end(new ZooKeeperError('NoWatcher', { path: this.path }))
        return
      default:
    }
  }

  #hasInScope(path: string): boolean {
    switch (this.#settings.scope) {
      case 'tree':
        return true
      case 'children':
        return path === this.path || (path !== '/' && parentOf(path) === this.path)
      default:
        return path === this.path
    }
  }

  #touched(path: string, zxid: Zxid | undefined): void {
    const known = this.#table.get(path)
    if (known !== undefined && zxid !== undefined && known.mzxid >= zxid) return
    this.#isExact = false
    this.#reader.changed(path, zxid, false)
    this.#settleSoon()
  }

  #deleted(path: string, zxid: Zxid | undefined): void {
    this.#isExact = false
    const known = this.#table.get(path)
    if (known !== undefined && (zxid === undefined || known.czxid < zxid)) this.#remove(known)
    this.#reader.changed(path, zxid, true)
    // The deleted node needs no read, but only a reply proves that all other events of its transaction have arrived.
    this.#reader.changed(this.path, zxid, false)
    this.#settleSoon()
  }

  #reload(): void {
    this.#load++
    this.#isLoading = true
    this.#isExact = false
    this.#reader.restart()
    this.#reader.list(this.path)
  }

  #readerListener(): ReaderListener {
    return {
      found: (path, { bytes, stat }, isListed) => {
        this.#found(path, bytes, stat)
        if (isListed && stat.numChildren > 0 && this.#listsBelow(path))
          this.#reader.listChildren(path)
      },
      missing: (path) => {
        const known = this.#table.get(path)
        if (known !== undefined) this.#remove(known)
      },
      unreadable: (path, error) => this.#unreadable(path, error),
      children: (path, names) => {
        for (const name of names) this.#reader.list(childPath(path, name))
      },
      listed: () => {
        for (const node of this.#table.all()) if (node.seenIn !== this.#load) this.#remove(node)
        this.#isLoading = false
      },
      progressed: () => this.#settleSoon(),
      failed: (error) => this.#end(error),
    }
  }

  #listsBelow(path: string): boolean {
    const { scope } = this.#settings
    return scope === 'tree' || (scope === 'children' && path === this.path)
  }

  #found(path: string, bytes: Uint8Array | null, stat: Stat): void {
    const known = this.#table.get(path)
    if (known !== undefined && known.mzxid === stat.mzxid && known.czxid === stat.czxid) {
      known.seenIn = this.#load
      return
    }
    this.#isExact = false
    const old = known?.isValid ? known : undefined
    let value: V
    try {
      value = this.#settings.codec.decode(bytes)
    } catch (cause) {
      this.#putInvalid(path, stat)
      const error = new ZooKeeperError('InvalidValue', { path, cause })
      this.#emit({ type: 'invalid', path, error, old }, known !== undefined)
      return
    }
    const node = new TableNode(path, { value, isValid: true, stat }, this.#load)
    this.#put(node)
    this.#emit(
      old === undefined ? { type: 'added', path, node } : { type: 'changed', path, node, old },
      known !== undefined,
    )
  }

  #unreadable(path: string, error: ZooKeeperError): void {
    const known = this.#table.get(path)
    this.#putInvalid(path, unreadStat)
    const wasReportedUnreadable =
      known !== undefined && !known.isValid && known.mzxid === unreadStat.mzxid
    const old = known?.isValid ? known : undefined
    if (!wasReportedUnreadable)
      this.#emit({ type: 'invalid', path, error, old }, known !== undefined)
  }

  #putInvalid(path: string, stat: NodeStat): void {
    const value = undefined as unknown as V
    this.#put(new TableNode<V>(path, { value, isValid: false, stat }, this.#load))
  }

  #put(node: TableNode<V>): void {
    this.#table.put(node)
    if (this.#table.size > this.#settings.nodesMax)
      this.#end(
        new RecipeError('CacheTooLarge', {
          path: this.path,
          message: `The cache of ${this.path} has more than ${this.#settings.nodesMax} nodes. Raise nodesMax or cache a smaller subtree.`,
        }),
      )
  }

  #remove(known: TableNode<V>): void {
    this.#isExact = false
    this.#table.remove(known.path)
    const old = known.isValid ? known : undefined
    this.#emit({ type: 'removed', path: known.path, old }, true)
  }

  #emit(change: CacheChange<V>, wasThere: boolean): void {
    for (const feed of this.#feeds) feed.push(change, wasThere)
  }

  /**
   * Updates the cache's zxid once everything received so far has been handled. The client's zxid runs ahead of the events that it has yet
   * to deliver, but only within the event-loop iteration that received them.
   */
  #settleSoon(): void {
    if (this.#isEnded) return
    if (this.#isSettling) {
      // The zxid update in progress may miss replies and events that arrive from now on, so run another one after it.
      this.#settlesAgain = true
      return
    }
    this.#isSettling = true
    const { clock } = this.#zk.world
    clock.afterTurn(() => {
      const load = this.#load
      const zxid = this.#zk.completeZxid
      this.#settlesAgain = false
      this.#begunCheckCount++
      clock.afterTurn(() => {
        this.#isSettling = false
        this.#endedCheckCount++
        if (load === this.#load) this.#settle(zxid)
        this.#condition.check()
        if (load !== this.#load || this.#settlesAgain) this.#settleSoon()
      })
    })
  }

  #settle(received: Zxid): void {
    if (this.#isLoading || this.#isEnded) return
    const { isIdle, readBelow } = this.#reader
    if (isIdle) {
      this.#zxid = Math.max(this.#zxid, received)
      // If later transactions have arrived since the check began, the copy includes them too, and the next check advances the zxid.
      this.#isExact = !this.#settlesAgain
      this.#isReady = true
    } else if (readBelow !== undefined) {
      this.#zxid = Math.max(this.#zxid, Math.min(received, readBelow - 1))
      this.#isReady = true
    }
  }

  async #reach(limit: Limit): Promise<Zxid> {
    const upTo = this.#zk.completeZxid
    const nextCheck = this.#begunCheckCount + 1
    this.#settleSoon()
    await this.#condition.within(limit, () => this.#endedCheckCount >= nextCheck)
    // Count reads instead of comparing zxids: on a partitioned ensemble, events have no zxid and many replies share one.
    const { wantedCount } = this.#reader
    await this.#condition.within(
      limit,
      () =>
        !this.#isLoading && this.#zxid >= upTo && !this.#reader.isReadingWithoutZxid(wantedCount),
    )
    return this.#zxid
  }

  #end(error: unknown): void {
    if (this.#isEnded) return
    this.#isEnded = true
    this.#error = error
    this.#isExact = false
    this.#reader.end()
    // Remove the watch now. A caller that has received the error need not close the cache, and the server would keep sending events.
    if (error !== undefined) void this.#stream.return()
    this.#condition.fail(error ?? new ZooKeeperError('Closed', { path: this.path }))
    for (const feed of this.#feeds) feed.finish(error)
    this.#feeds.clear()
  }
}

/** The placeholder Stat of a node that cannot be read. */
const unreadStat: NodeStat = { version: -1, czxid: -1, mzxid: -1, ephemeralOwner: 0n }
