/**
 * The watches of this server's client connections, and the rules for which of them a change notifies.
 *
 * Watches are local to one server and are not replicated. They are kept outside the tree, keyed by path, and a watched path need not exist.
 * There are two tables, as in Apache ZooKeeper: data watches (getData, exists) and child watches (getChildren). A persistent watch is in
 * both, and a recursive one only in the data table.
 *
 * 1. A step is one call of a trigger: one path and one event type. A watcher is notified at most once per step, however many of its watches
 *    match.
 * 2. A standard watch fires once and is removed, even if the watcher may not read the node and sends nothing. Persistent and recursive
 *    watches stay (ZOOKEEPER-1416).
 * 3. A recursive watch fires for creations, deletions and data changes at and below its path, but never for child changes (ZOOKEEPER-4475).
 * 4. When a watcher is notified, the table is already in its state after the step, so the watcher may add and remove watches. A watcher
 *    that is removed during a step may still be notified of it.
 * 5. The watchers of one path are notified in registration order, after those of its ancestors, from the root down.
 */
import { EventType, WatcherType } from '@quorate/protocol/client/watch-event'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Reclamation } from '../store/reclaimer.ts'
import { PathWatches, WatchMode } from './path-watches.ts'

/** A client connection, as the watch table sees it. */
export interface Watcher {
  /**
   * Reports an event on the path `bytes[start, end)`, which is valid only during the call.
   * @param aclId the ACL (see AclTable) that must grant the watcher read permission; otherwise the watcher drops the event
   */
  notify(
    type: EventType,
    bytes: Uint8Array,
    start: number,
    end: number,
    zxid: Zxid,
    aclId: number,
  ): void
}

/** What `wchs` shows: data watches only. */
export interface DataWatchCounts {
  readonly connectionCount: number
  readonly pathCount: number
  readonly watchCount: number
}

export type WatchKind = 'data' | 'child' | 'persistent' | 'recursive'

export class WatchTable {
  /** Is notified of every event before the watchers are, whether or not the path is watched. */
  observer: Watcher | undefined
  readonly #data = new PathWatches<Watcher>()
  readonly #children = new PathWatches<Watcher>(WatchMode.standard)

  /** Returns whether the watch is new. */
  add(kind: WatchKind, bytes: Uint8Array, start: number, end: number, watcher: Watcher): boolean {
    if (kind === 'data') return this.#data.add(bytes, start, end, watcher, WatchMode.standard)
    if (kind === 'child') return this.#children.add(bytes, start, end, watcher, WatchMode.standard)
    if (kind === 'persistent') this.#children.add(bytes, start, end, watcher, WatchMode.persistent)
    return this.#data.add(bytes, start, end, watcher, WatchMode[kind])
  }

  addData(bytes: Uint8Array, start: number, end: number, watcher: Watcher): void {
    this.#data.add(bytes, start, end, watcher, WatchMode.standard)
  }

  addChild(bytes: Uint8Array, start: number, end: number, watcher: Watcher): void {
    this.#children.add(bytes, start, end, watcher, WatchMode.standard)
  }

  addPersistent(bytes: Uint8Array, start: number, end: number, watcher: Watcher): void {
    this.add('persistent', bytes, start, end, watcher)
  }

  addPersistentRecursive(bytes: Uint8Array, start: number, end: number, watcher: Watcher): void {
    this.#data.add(bytes, start, end, watcher, WatchMode.recursive)
  }

  /** checkWatches: whether the watcher has a watch of this type on exactly this path. */
  has(bytes: Uint8Array, start: number, end: number, watcher: Watcher, type: WatcherType): boolean {
    const data = this.#data.modesOf(bytes, start, end, watcher) & dataModesByType[type]
    return (
      data !== 0 ||
      (this.#children.modesOf(bytes, start, end, watcher) & childModesByType[type]) !== 0
    )
  }

  /** removeWatches: returns whether there was one of this type. */
  remove(
    bytes: Uint8Array,
    start: number,
    end: number,
    watcher: Watcher,
    type: WatcherType,
  ): boolean {
    const isInData = this.#data.remove(bytes, start, end, watcher, dataModesByType[type])
    const isInChildren = this.#children.remove(bytes, start, end, watcher, childModesByType[type])
    return isInData || isInChildren
  }

  /** Called when the connection closes. The watches end at once, and {@link reclaim} or later additions free their memory. */
  removeAllOf(watcher: Watcher): void {
    this.#data.removeAllOf(watcher)
    this.#children.removeAllOf(watcher)
  }

  /** Frees unused memory in slices. One pass may be in progress at a time, and must be completed. */
  *reclaim(): Reclamation {
    yield* this.#data.reclaim()
    yield* this.#children.reclaim()
  }

  /** Reports that the node was created. Like all triggers, it returns the number of watchers notified. */
  nodeCreated(bytes: Uint8Array, start: number, end: number, zxid: Zxid, aclId: number): number {
    const fired = this.#data.fire(bytes, start, end, undefined)
    return this.#notify(fired, EventType.nodeCreated, bytes, start, end, zxid, aclId)
  }

  /** @param aclId the deleted node's last ACL */
  nodeDeleted(bytes: Uint8Array, start: number, end: number, zxid: Zxid, aclId: number): number {
    const inData = this.#data.fire(bytes, start, end, undefined)
    const fired = this.#children.fire(bytes, start, end, inData)
    return this.#notify(fired, EventType.nodeDeleted, bytes, start, end, zxid, aclId)
  }

  nodeDataChanged(
    bytes: Uint8Array,
    start: number,
    end: number,
    zxid: Zxid,
    aclId: number,
  ): number {
    const fired = this.#data.fire(bytes, start, end, undefined)
    return this.#notify(fired, EventType.nodeDataChanged, bytes, start, end, zxid, aclId)
  }

  /** A child of the node at this path was created or deleted. */
  childrenChanged(
    bytes: Uint8Array,
    start: number,
    end: number,
    zxid: Zxid,
    aclId: number,
  ): number {
    const fired = this.#children.fire(bytes, start, end, undefined)
    return this.#notify(fired, EventType.nodeChildrenChanged, bytes, start, end, zxid, aclId)
  }

  /** `watch_count` of mntr: pairs of a connection and a path, in both tables. */
  get watchCount(): number {
    return this.#data.watchCount + this.#children.watchCount
  }

  /** The memory that the watches and their paths occupy. Takes constant time. */
  get memoryBytes(): number {
    return this.#data.memoryBytes + this.#children.memoryBytes
  }

  /** The bytes of watched paths beyond the first 1,024 of each. A path counts once in each table that has it. */
  get longPathBytes(): number {
    return this.#data.longPathBytes + this.#children.longPathBytes
  }

  /** By how much a watch of this kind on this path would increase {@link longPathBytes}. */
  addedLongPathBytes(kind: WatchKind, bytes: Uint8Array, start: number, end: number): number {
    const isInChildren = kind === 'child' || kind === 'persistent'
    return (
      (kind === 'child' ? 0 : this.#data.addedLongPathBytes(bytes, start, end)) +
      (isInChildren ? this.#children.addedLongPathBytes(bytes, start, end) : 0)
    )
  }

  /** The watcher's share of {@link watchCount}, in which a persistent watch counts twice. */
  watchCountOf(watcher: Watcher): number {
    return this.#data.watchCountOf(watcher) + this.#children.watchCountOf(watcher)
  }

  /** The length of {@link watchesOf}, in constant time. */
  listedCountOf(watcher: Watcher): number {
    return this.#data.modeCountOf(watcher) + this.#children.modeCountOf(watcher)
  }

  *watchesOf(watcher: Watcher): IterableIterator<readonly [path: Uint8Array, kind: WatchKind]> {
    for (const [path, modes] of this.#data.watchesOf(watcher)) {
      if ((modes & WatchMode.standard) !== 0) yield [path, 'data']
      if ((modes & WatchMode.persistent) !== 0) yield [path, 'persistent']
      if ((modes & WatchMode.recursive) !== 0) yield [path, 'recursive']
    }
    for (const [path, modes] of this.#children.watchesOf(watcher))
      if ((modes & WatchMode.standard) !== 0) yield [path, 'child']
  }

  /** Frees a slice of the data watches that {@link removeAllOf} has ended. Returns whether more remain. */
  sweep(): boolean {
    return this.#data.sweep()
  }

  /** Takes constant time once {@link sweep} has returned false, and otherwise completes the sweep. */
  dataWatchCounts(): DataWatchCounts {
    return {
      connectionCount: this.#data.watcherCount,
      pathCount: this.#data.countPaths(),
      watchCount: this.#data.watchCount,
    }
  }

  /** `wchp`: every path with data watches. */
  dataWatchersByPath(): IterableIterator<
    readonly [path: Uint8Array, watchers: readonly Watcher[]]
  > {
    return this.#data.watchersByPath()
  }

  dataWatchers(): readonly Watcher[] {
    return this.#data.watchers()
  }

  dataCountOf(watcher: Watcher): number {
    return this.#data.watchCountOf(watcher)
  }

  /** The table may change during the iteration. */
  *dataPathsOf(watcher: Watcher): IterableIterator<Uint8Array> {
    for (const [path] of this.#data.watchesOf(watcher)) yield path
  }

  #notify(
    fired: ReadonlySet<Watcher> | undefined,
    type: EventType,
    bytes: Uint8Array,
    start: number,
    end: number,
    zxid: Zxid,
    aclId: number,
  ): number {
    this.observer?.notify(type, bytes, start, end, zxid, aclId)
    if (fired === undefined) return 0
    for (const watcher of fired) watcher.notify(type, bytes, start, end, zxid, aclId)
    return fired.size
  }
}

/** The modes that a type of checkWatches and removeWatches means in the data table. */
const dataModesByType: Readonly<Record<WatcherType, number>> = {
  [WatcherType.children]: 0,
  [WatcherType.data]: WatchMode.standard,
  [WatcherType.any]: WatchMode.any,
  [WatcherType.persistent]: WatchMode.persistent,
  [WatcherType.persistentRecursive]: WatchMode.recursive,
}

/** The modes that a type of checkWatches and removeWatches means in the child table. */
const childModesByType: Readonly<Record<WatcherType, number>> = {
  [WatcherType.children]: WatchMode.standard,
  [WatcherType.data]: 0,
  [WatcherType.any]: WatchMode.any,
  [WatcherType.persistent]: WatchMode.persistent,
  [WatcherType.persistentRecursive]: 0,
}
