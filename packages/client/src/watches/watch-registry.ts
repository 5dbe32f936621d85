/**
 * The watches of one session, as this client believes them to be on the server.
 *
 * 1. A one-shot watch (data, exist, child) is removed when an event of its kind arrives. Persistent watches stay.
 * 2. An event that matches no watch is dropped, because its watch has been removed meanwhile.
 * 3. A server has one watch per type and path, however many listeners wait for it. A watch counts as wanted while a request that sets it is
 *    pending.
 * 4. Paths are server paths, including the chroot. Listeners are opaque. Those with the same identity count as one.
 *
 * A server's watches end with the connection, so {@link setWatches} registers all of them again on the next one. For one-shot watches the
 * server compares with the last zxid seen and immediately reports missed changes. For persistent watches it does not, so their owners must
 * read again after a reconnection.
 */
import type { SetWatches2Request } from '@quorate/protocol/client/client-records'
import { EventType, WatcherType } from '@quorate/protocol/client/watch-event'
import { utf8Length } from '@quorate/protocol/platform/utf8'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { ChangeType } from './change.ts'
import type { WantedWatches } from './watch-intent.ts'

export type WatchKind = 'data' | 'exist' | 'child' | 'persistent' | 'persistentRecursive'

/** The order in which watches are restored, broadest last, because on ZooKeeper 3.8 a later kind replaces an earlier one on a path. */
const kinds: readonly WatchKind[] = ['data', 'exist', 'child', 'persistent', 'persistentRecursive']

/** Stays well below the 1 MiB of jute.maxbuffer, as Apache ZooKeeper's client does. */
const setWatchesBytesMax = 128 * 1024
const setWatchesBytesFixed = 8 + kinds.length * 4

type ListenerByIdentity<L> = Map<unknown, L>
type Table<L> = Map<string, ListenerByIdentity<L>>

export class WatchRegistry<L> implements WantedWatches {
  readonly #tables: Readonly<Record<WatchKind, Table<L>>> = {
    data: new Map(),
    exist: new Map(),
    child: new Map(),
    persistent: new Map(),
    persistentRecursive: new Map(),
  }

  /** The number of pending requests that set a watch, by watch type and path. */
  readonly #expected = new Map<string, number>()

  readonly #identityOf: (listener: L) => unknown

  constructor(identityOf: (listener: L) => unknown = (listener) => listener) {
    this.#identityOf = identityOf
  }

  /** Records a pending request that sets a watch. @returns a function to call when it has been answered, or never will be */
  expect(type: WatcherType, path: string): () => void {
    const key = expectedKey(type, path)
    this.#expected.set(key, (this.#expected.get(key) ?? 0) + 1)
    return () => {
      const left = this.#expected.get(key)! - 1
      if (left > 0) this.#expected.set(key, left)
      else this.#expected.delete(key)
    }
  }

  add(kind: WatchKind, path: string, listener: L): void {
    const table = this.#tables[kind]
    let listeners = table.get(path)
    if (listeners === undefined) table.set(path, (listeners = new Map()))
    listeners.set(this.#identityOf(listener), listener)
  }

  isRegistered(type: WatcherType, path: string): boolean {
    return removalsByType[type].some(([kind]) => this.#tables[kind].has(path))
  }

  isWanted(type: WatcherType, path: string): boolean {
    return this.isRegistered(type, path) || this.isExpected(type, path)
  }

  /** Whether a pending request sets a watch of this type. */
  isExpected(type: WatcherType, path: string): boolean {
    const types = type === WatcherType.any ? Object.values(WatcherType) : [type]
    return types.some((expected) => this.#expected.has(expectedKey(expected, path)))
  }

  listeners(type: WatcherType, path: string): readonly L[] {
    return removalsByType[type].flatMap(([kind]) => [
      ...(this.#tables[kind].get(path)?.values() ?? []),
    ])
  }

  /** Yields the listeners of the persistent and recursive watches. */
  *persistentListeners(): Generator<L> {
    for (const table of [this.#tables.persistent, this.#tables.persistentRecursive])
      for (const listeners of table.values()) yield* listeners.values()
  }

  /** Removes one listener. Returns true if it was the last of its kind on the path. */
  removeListener(kind: WatchKind, path: string, listener: L): boolean {
    const listeners = this.#tables[kind].get(path)
    if (!listeners?.delete(this.#identityOf(listener)) || listeners.size > 0) return false
    this.#tables[kind].delete(path)
    return true
  }

  /** Removes the matching listeners, and yields the watches that have no listener left. */
  *removeListeners(isGone: (listener: L) => boolean): Generator<readonly [WatchKind, string]> {
    for (const kind of kinds)
      for (const [path, listeners] of this.#tables[kind])
        for (const listener of listeners.values())
          if (isGone(listener) && this.removeListener(kind, path, listener)) yield [kind, path]
  }

  /** Removes the matching listeners of the watches that `removeWatches` names, and returns them by the type of their last event. */
  remove(
    path: string,
    type: WatcherType,
    isGone: (listener: L) => boolean,
  ): ReadonlyMap<ChangeType, ReadonlySet<L>> {
    const removed = new Map<ChangeType, ListenerByIdentity<L>>()
    for (const [kind, change] of removalsByType[type]) {
      const gone = [...(this.#tables[kind].get(path) ?? [])].filter(([, it]) => isGone(it))
      if (gone.length === 0) continue
      for (const [, listener] of gone) this.removeListener(kind, path, listener)
      removed.set(change, new Map([...(removed.get(change) ?? []), ...gone]))
    }
    return new Map([...removed].map(([change, found]) => [change, new Set(found.values())]))
  }

  /** Returns the listeners for an event, and removes those of one-shot watches. */
  fire(type: number, path: string): ReadonlySet<L> {
    const found: ListenerByIdentity<L> = new Map()
    for (const kind of oneShotKinds(type)) {
      collect(this.#tables[kind].get(path), found)
      this.#tables[kind].delete(path)
    }
    collect(this.#tables.persistent.get(path), found)
    // Servers before 3.9 send nodeChildrenChanged to recursive watches as well (ZOOKEEPER-4475).
    if (type !== EventType.nodeChildrenChanged) this.#collectRecursive(path, found)
    return new Set(found.values())
  }

  /** Yields requests that register every watch on a new connection, each within the server's size limit. */
  *setWatches(relativeZxid: Zxid): Generator<SetWatches2Request> {
    let chunk = emptyChunk()
    let chunkBytes = setWatchesBytesFixed
    for (const kind of kinds) {
      for (const path of this.#tables[kind].keys()) {
        const pathBytes = 4 + utf8Length(path)
        if (chunkBytes + pathBytes > setWatchesBytesMax) {
          yield setWatchesRequest(relativeZxid, chunk)
          chunk = emptyChunk()
          chunkBytes = setWatchesBytesFixed
        }
        chunk[kind].push(path)
        chunkBytes += pathBytes
      }
    }
    if (chunkBytes > setWatchesBytesFixed) yield setWatchesRequest(relativeZxid, chunk)
  }

  #collectRecursive(path: string, found: ListenerByIdentity<L>): void {
    const table = this.#tables.persistentRecursive
    if (table.size === 0) return
    for (let end = path.length; end > 0; end = path.lastIndexOf('/', end - 1))
      collect(table.get(path.slice(0, end)), found)
    if (path !== '/') collect(table.get('/'), found)
  }
}

function expectedKey(type: WatcherType, path: string): string {
  return `${type}${path}`
}

function collect<L>(
  listeners: ListenerByIdentity<L> | undefined,
  into: ListenerByIdentity<L>,
): void {
  for (const [identity, listener] of listeners ?? []) into.set(identity, listener)
}

function oneShotKinds(type: number): readonly WatchKind[] {
  switch (type) {
    case EventType.nodeCreated:
    case EventType.nodeDataChanged:
      return ['data', 'exist']
    case EventType.nodeDeleted:
      return ['data', 'exist', 'child']
    case EventType.nodeChildrenChanged:
      return ['child']
    default:
      return []
  }
}

type Removals = readonly (readonly [WatchKind, ChangeType])[]

const childRemovals: Removals = [['child', 'childWatchRemoved']]
const dataRemovals: Removals = [
  ['data', 'dataWatchRemoved'],
  ['exist', 'dataWatchRemoved'],
]
const persistentRemovals: Removals = [['persistent', 'persistentWatchRemoved']]
const recursiveRemovals: Removals = [['persistentRecursive', 'persistentWatchRemoved']]

/** The tables that `removeWatches` clears, and the event that is emitted for each. */
const removalsByType: Readonly<Record<WatcherType, Removals>> = {
  [WatcherType.children]: childRemovals,
  [WatcherType.data]: dataRemovals,
  [WatcherType.persistent]: persistentRemovals,
  [WatcherType.persistentRecursive]: recursiveRemovals,
  [WatcherType.any]: [
    ...childRemovals,
    ...dataRemovals,
    ...persistentRemovals,
    ...recursiveRemovals,
  ],
}

function emptyChunk(): Record<WatchKind, string[]> {
  return { data: [], exist: [], child: [], persistent: [], persistentRecursive: [] }
}

function setWatchesRequest(
  relativeZxid: Zxid,
  chunk: Readonly<Record<WatchKind, readonly string[]>>,
): SetWatches2Request {
  return {
    relativeZxid,
    dataWatches: chunk.data,
    existWatches: chunk.exist,
    childWatches: chunk.child,
    persistentWatches: chunk.persistent,
    persistentRecursiveWatches: chunk.persistentRecursive,
  }
}
