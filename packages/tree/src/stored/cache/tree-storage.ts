/**
 * Controls a tree that is kept in a key-value store: when changes are written, what is loaded ahead, and what is evicted.
 *
 * Nothing here happens by itself. The owner of the tree calls {@link TreeStorage.endTurn} and {@link TreeStorage.freeze}, because only it
 * knows when no handle is in use and which transactions are committed.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import type { OutcomeTable } from '../../outcomes/outcome-table.ts'
import { absent, rootNode } from '../../store/node-store.ts'
import { TreeState } from '../../store/tree-state.ts'
import { addCount, emptyStoredCounts, StoredHead } from '../format/stored-head.ts'
import {
  type KeyValueStore,
  type KeyValueView,
  type StoreDone,
  type StoreWriteOptions,
  WriteBatch,
} from '../ports/key-value-store.ts'
import { Evictor } from './evictor.ts'
import { GuardedStore } from './guarded-store.ts'
import { MergedChildLists } from './merged-child-lists.ts'
import { NodeCache } from './node-cache.ts'
import { OverlaidView } from './overlaid-view.ts'
import { type DataAllowance, type Pin, Prefetcher } from './prefetcher.ts'
import { StoredOwnerIndex } from './stored-owner-index.ts'

export interface TreeStorageOptions {
  /** Either empty or holding a tree. The caller closes it. */
  readonly store: KeyValueStore
  /** The budget for cached nodes, including changed ones and the batch being written. The store's own memory is not part of it. */
  readonly cacheBytes: number
  /** The size of unwritten changes at which a flush is due. Default: an eighth of `cacheBytes`, at most 16 MiB. */
  readonly flushBytes?: number | undefined
}

/** The changes up to one transaction, as a single batch. */
export interface FrozenChanges {
  readonly zxid: Zxid
  readonly bytes: number
  /** Call it once `zxid` is committed and durable in the log. After an error it may be called again. */
  write(options: StoreWriteOptions, done: StoreDone): void
}

/** Totals since the tree was opened, except `cachedBytes` and `cachedCount`, which are current values. */
export interface CacheCounters {
  readonly cachedBytes: number
  /** Cached nodes, and paths known to be missing. */
  readonly cachedCount: number
  /** Lookups answered from memory. */
  readonly hits: number
  /** Lookups that blocked on the store. */
  readonly misses: number
  /** Child lists, or pages of them, that blocked on the store. */
  readonly scans: number
  /** Keys read without blocking. */
  readonly prefetchedKeys: number
  readonly discardedPrefetches: number
  readonly evictions: number
  readonly flushes: number
  readonly flushedBytes: number
}

/** Freezing encodes all changes in one event-loop iteration, so this bounds that pause. */
const flushBytesMax = 16 << 20
/** An encoded batch and the store's copy of it take about this many times the memory of its records. */
const batchMemoryFactor = 2
const allKeys = { start: Uint8Array.of(0), end: Uint8Array.of(0xff) }

export class TreeStorage {
  /** For `Tree` only. */
  readonly state: TreeState
  readonly #store: KeyValueStore
  readonly #guard: GuardedStore
  readonly #counts = emptyStoredCounts()
  readonly #cache: NodeCache
  readonly #lists: MergedChildLists
  readonly #owners: StoredOwnerIndex
  readonly #head: StoredHead
  readonly #evictor: Evictor
  readonly #prefetcher: Prefetcher
  readonly #flushBytes: number
  /** Changes that {@link openView} has encoded before the next {@link freeze}, and the memory of their records. */
  #encoded = new WriteBatch()
  #encodedRecordBytes = 0
  #frozen: WriteBatch | undefined
  /** Batches that a view or a transfer may still read after they are written. */
  readonly #shared = new WeakSet<WriteBatch>()
  #storedZxid: Zxid
  #flushes = 0
  #flushedBytes = 0

  /** @throws TreeError TREE_STORE_FAILED, TREE_STORE_CORRUPT, TREE_STORE_VERSION */
  constructor(
    { store, cacheBytes, flushBytes }: TreeStorageOptions,
    tree: { readonly extendedTypesEnabled: boolean },
    outcomes: OutcomeTable,
  ) {
    const { extendedTypesEnabled } = tree
    const counts = this.#counts
    const guard = (this.#guard = new GuardedStore(store))
    const nodes = (this.#cache = new NodeCache(guard, counts))
    const lists = (this.#lists = new MergedChildLists(nodes, guard, cacheBytes / 8))
    const owners = (this.#owners = new StoredOwnerIndex(nodes, guard, counts, extendedTypesEnabled))
    this.state = new TreeState(extendedTypesEnabled, { nodes, lists, owners })
    this.state.aclUseChanged = (aclId, change) => addCount(counts.nodesByAcl, aclId, change)
    this.#store = store
    this.#head = new StoredHead(this.state, counts, outcomes)
    this.#prefetcher = new Prefetcher(nodes, store, guard)
    this.#flushBytes = Math.max(1, flushBytes ?? Math.min(cacheBytes / 8, flushBytesMax))
    const batchBytes = batchMemoryFactor * Math.min(this.#flushBytes, cacheBytes / 8)
    this.#evictor = new Evictor(nodes, lists, cacheBytes - batchBytes)
    if (guard.scan(allKeys, 1).length > 0) {
      guard.guard(() => this.#head.load(guard))
      nodes.loadRoot()
      for (const count of counts.ephemeralsBySession.values()) this.state.ephemeralCount += count
    }
    this.#storedZxid = this.state.lastZxid
  }

  /** The last transaction that a completed write contains. */
  get storedZxid(): Zxid {
    return this.#storedZxid
  }

  /** The memory of the nodes that changed since the last freeze. */
  get dirtyBytes(): number {
    return this.#cache.dirtyBytes + this.#encodedRecordBytes
  }

  get isFlushDue(): boolean {
    return this.dirtyBytes >= this.#flushBytes
  }

  /** Whether writes should wait for a flush. Changed nodes cannot be evicted, so further writes would exceed the cache budget. */
  get isFull(): boolean {
    return this.dirtyBytes >= 2 * this.#flushBytes
  }

  /** Whether the batch from the last {@link freeze} has yet to be written. */
  get isFrozen(): boolean {
    return this.#frozen !== undefined
  }

  /** The read error that has made the tree unusable, if there was one. */
  get failure(): Error | undefined {
    return this.#guard.failure
  }

  /** The total of reads that blocked: one for each key and each scan, plus one for every 64 entries scanned. */
  get blockingReads(): number {
    return this.#guard.reads
  }

  get counters(): CacheCounters {
    return {
      cachedBytes: this.#evictor.usedBytes,
      cachedCount: this.#cache.recordCount,
      hits: this.#cache.hits,
      misses: this.#cache.misses,
      scans: this.#lists.scans,
      prefetchedKeys: this.#prefetcher.reads,
      discardedPrefetches: this.#prefetcher.discards,
      evictions: this.#evictor.evictions,
      flushes: this.#flushes,
      flushedBytes: this.#flushedBytes,
    }
  }

  /** Evicts nodes until the cache fits its budget. All node handles become invalid. */
  endTurn(): void {
    this.#lists.forgetOversized()
    this.#evictor.run()
  }

  /** Whether a lookup of the path avoids the store. That includes a path that is known to be missing. */
  isCached(bytes: Uint8Array, start: number, end: number): boolean {
    return this.#cache.settles(this.#cache.nearest(bytes, start, end), end - start)
  }

  /** The node at a path if it is cached. Otherwise absent, whether it exists or not. This is no lookup: it counts no hit or miss. */
  cachedNode(bytes: Uint8Array, start: number, end: number): number {
    const slot = end === start ? rootNode : this.#cache.peek(bytes, start, end)
    return slot === absent || this.#cache.isMissing(slot) ? absent : slot
  }

  /** Whether reading the node's data avoids the store. */
  dataIsCached(node: number): boolean {
    return !this.#cache.lacksData(node)
  }

  /** Whether `NodeReader.writeChildren` avoids the store. */
  childrenAreCached(node: number): boolean {
    return this.#lists.isCached(node)
  }

  /**
   * Caches a child list that the caller has assembled from pages, for `NodeReader.writeChildren`. It is kept at least until the event-loop
   * iteration ends or the children change.
   * @param vector the count and the names of all current children, encoded; the caller must not modify it afterwards
   */
  keepChildren(node: number, vector: Uint8Array): void {
    this.#lists.keep(node, vector)
  }

  /** Sets the single observer that receives the path of each node that is added or removed. The path is valid only during the call. */
  observeChildren(observer: ((path: Uint8Array) => void) | undefined): void {
    this.#cache.childObserver = observer
  }

  /**
   * Loads paths and their ancestors without blocking, and keeps them cached until the pin is released.
   * @param paths must not change until `done` is called
   * @param done may be called before this returns; an error is fatal to the tree
   * @param allowance is reduced by the long data that is read. Default: no limit.
   */
  prefetch(
    paths: readonly Uint8Array[],
    done: StoreDone,
    allowance: DataAllowance = { bytesLeft: Infinity },
  ): Pin {
    return this.#prefetcher.prefetch(paths, done, allowance)
  }

  /**
   * Keeps what is cached of these paths until the pin is released. It reads nothing for them, and they may change afterwards.
   * @param owner a session whose ephemerals are loaded if necessary, and kept too
   */
  pin(paths: readonly Uint8Array[], owner?: SessionId): Pin {
    return this.#prefetcher.pin(
      paths,
      owner === undefined ? undefined : this.#owners.ephemeralsOf(owner),
    )
  }

  /**
   * Collects all changes so far. Call it between two transactions, after the previous frozen changes have been written.
   * @throws TreeError if a read has failed
   */
  freeze(): FrozenChanges {
    assertInvariant(this.#frozen === undefined, 'a tree has at most one set of frozen changes')
    const { generation } = this.#cache
    const zxid = this.state.lastZxid
    const batch = (this.#frozen = this.#encodeChanges())
    this.#encoded = new WriteBatch()
    this.#encodedRecordBytes = 0
    const write = (options: StoreWriteOptions, done: StoreDone): void => {
      assertInvariant(this.#frozen === batch, 'frozen changes are stored only once')
      this.#store.write(batch, options, (error) => {
        if (error === undefined) this.#markStored(generation, zxid, batch)
        done(error)
      })
    }
    return { zxid, bytes: batch.bytes, write }
  }

  /** The store as it would be with every change so far written. Later changes and writes do not affect it. The caller closes it. */
  openView(): KeyValueView {
    const batches = this.unstoredBatches()
    // RocksDB reads a key to open a view.
    const view = this.#guard.guard(() => this.#store.openView())
    return new OverlaidView(view, batches)
  }

  /** Every change after {@link storedZxid}, oldest first. Later changes may be added to the last batch. */
  unstoredBatches(): readonly WriteBatch[] {
    const encoded = this.#encodeChanges()
    const batches = this.#frozen === undefined ? [encoded] : [this.#frozen, encoded]
    for (const batch of batches) this.#shared.add(batch)
    return batches
  }

  #encodeChanges(): WriteBatch {
    this.#guard.requireHealthy()
    const batch = this.#encoded
    this.#encodedRecordBytes += this.#cache.dirtyBytes
    this.#owners.freeze(batch)
    this.#cache.freeze(batch)
    this.#head.write(batch)
    return batch
  }

  #markStored(generation: number, zxid: Zxid, batch: WriteBatch): void {
    this.#frozen = undefined
    this.#cache.storedGeneration = generation
    this.#owners.forgetStored()
    this.#storedZxid = zxid
    this.#flushes++
    this.#flushedBytes += batch.bytes
    if (this.#store.copiesBatches && !this.#shared.has(batch)) this.#encoded.reuse(batch)
  }
}
