/**
 * The ephemeral, container and TTL nodes of a stored tree. The store's index is valid for every path whose entry has not changed since
 * the last complete write. The nodes that were indexed since then are cached, and are listed here.
 */
import {
  type SessionId,
  sessionIdHigh,
  sessionIdLow,
  sessionIdOf,
} from '@quorate/protocol/txn/zxid'
import { absent, IntField, LongField } from '../../store/node-store.ts'
import type { CleanableKind, OwnerIndex, PathPage } from '../../store/owner-index.ts'
import {
  containerRange,
  decodeOwned,
  kindOfOwned,
  ownedKey,
  type OwnedNode,
  ownerRange,
  putOwned,
  ttlRange,
} from '../format/owner-index.ts'
import { addCount, type StoredCounts } from '../format/stored-head.ts'
import { keyAfter, scanAll } from '../ports/key-order.ts'
import type { WriteBatch } from '../ports/key-value-store.ts'
import type { GuardedStore } from './guarded-store.ts'
import type { NodeCache } from './node-cache.ts'
import { pathView } from './slot-records.ts'
import { SlotField, SlotFlag } from './slot-states.ts'
import { storeCorruption } from '../../tree-error.ts'

type Group = SessionId | CleanableKind

const countNames = { container: 'containerCount', ttl: 'ttlCount' } as const
/** Checking this many cached records takes less time than reading one entry of the store's index. */
const slotsPerEntry = 64

export class StoredOwnerIndex implements OwnerIndex {
  readonly #counts: StoredCounts
  readonly #cache: NodeCache
  readonly #store: GuardedStore
  readonly #extendedTypesEnabled: boolean
  /** The nodes whose entries the store may lack. */
  readonly #unstored = new Map<Group, Set<number>>()
  /** The index changes since the last {@link freeze}. */
  readonly #added = new Set<number>()
  #removedKeys: Uint8Array[] = []

  constructor(
    cache: NodeCache,
    store: GuardedStore,
    counts: StoredCounts,
    extendedTypesEnabled: boolean,
  ) {
    this.#counts = counts
    this.#cache = cache
    this.#store = store
    this.#extendedTypesEnabled = extendedTypesEnabled
  }

  addEphemeral(node: number, session: SessionId): void {
    this.#cache.states.setFlag(node, SlotFlag.ephemeral, true)
    addCount(this.#counts.ephemeralsBySession, session, 1)
    this.#add(node, session)
  }

  removeEphemeral(node: number, session: SessionId): boolean {
    this.#remove(node, session)
    this.#cache.states.setFlag(node, SlotFlag.ephemeral, false)
    addCount(this.#counts.ephemeralsBySession, session, -1)
    return this.ephemeralCountOf(session) === 0
  }

  willRemoveAll(session: SessionId): void {
    this.#unstored.delete(session)
  }

  addCleanable(node: number, kind: CleanableKind): void {
    this.#counts[countNames[kind]]++
    this.#add(node, kind)
  }

  removeCleanable(node: number, kind: CleanableKind): void {
    this.#counts[countNames[kind]]--
    this.#remove(node, kind)
  }

  isTtl(node: number): boolean {
    return !this.#cache.states.has(node, SlotFlag.ephemeral)
  }

  ephemeralOwners(): Iterable<SessionId> {
    return this.#counts.ephemeralsBySession.keys()
  }

  ephemeralCountOf(session: SessionId): number {
    return this.#counts.ephemeralsBySession.get(session) ?? 0
  }

  ephemeralsOf(session: SessionId): number[] {
    const czxid = (node: number): number => this.#cache.long(node, LongField.czxid)
    const nodes = this.#cachedEphemerals(session) ?? this.#load(this.#indexedPaths(session))
    return nodes.toSorted((a, b) => czxid(a) - czxid(b))
  }

  ephemeralPaths(session: SessionId): Uint8Array[] {
    const cached = this.#cachedEphemerals(session)
    return cached?.map((node) => this.#cache.pathCopy(node)) ?? this.#indexedPaths(session)
  }

  /** The unstored nodes come first, so that one that is stored meanwhile is found in the index. */
  *lazyEphemeralPaths(session: SessionId): Iterable<Uint8Array> {
    const unstored = this.#unstored.get(session) ?? new Set()
    let left = unstored.size
    for (const node of unstored) {
      if (left-- === 0 || this.#unstored.get(session) !== unstored) break
      yield this.#cache.pathCopy(node)
    }
    const range = ownerRange(sessionIdHigh(session), sessionIdLow(session))
    for (const entry of scanAll(this.#store, range)) yield decodeOwned(entry).path
  }

  /** Undefined unless all of the session's ephemerals are cached, and are numerous enough to be worth a pass over the cache. */
  #cachedEphemerals(session: SessionId): number[] | undefined {
    const cache = this.#cache
    const { states } = cache
    const count = this.ephemeralCountOf(session)
    if (count * slotsPerEntry < states.end) return undefined
    this.#store.requireHealthy()
    const high = sessionIdHigh(session) | 0
    const low = sessionIdLow(session) | 0
    const nodes: number[] = []
    for (let slot = 0; slot < states.end; slot++) {
      if (slot % slotsPerEntry === 0) cache.progressed()
      if (
        states.has(slot, SlotFlag.ephemeral) &&
        cache.int(slot, IntField.ownerLow) === low &&
        cache.int(slot, IntField.ownerHigh) === high
      )
        nodes.push(slot)
    }
    return nodes.length === count ? nodes : undefined
  }

  #indexedPaths(session: SessionId): Uint8Array[] {
    const unstored = this.#unstoredPaths(session)
    if (unstored.length === this.ephemeralCountOf(session)) return unstored
    const paths: Uint8Array[] = []
    const range = ownerRange(sessionIdHigh(session), sessionIdLow(session))
    for (const entry of scanAll(this.#store, range)) {
      const owned = decodeOwned(entry)
      if (this.#isCurrent(owned, session)) paths.push(new Uint8Array(owned.path))
    }
    return paths.concat(unstored)
  }

  cleanableCount(kind: CleanableKind): number {
    return this.#counts[countNames[kind]]
  }

  /** The first page also has all nodes that are not yet stored. */
  cleanablePage(kind: CleanableKind, cursor: Uint8Array | undefined, limit: number): PathPage {
    const paths = cursor === undefined ? this.#unstoredPaths(kind) : []
    if (paths.length === this.#counts[countNames[kind]]) return { paths, next: undefined }
    const { start, end } = kind === 'container' ? containerRange : ttlRange
    const page = this.#store.scan({ start: cursor ?? start, end }, limit)
    for (const owned of page.map(decodeOwned))
      if (this.#isCurrent(owned, kind)) paths.push(new Uint8Array(owned.path))
    return { paths, next: page.length < limit ? undefined : keyAfter(page.at(-1)!.key) }
  }

  allCleanable(kind: CleanableKind): ReadonlySet<number> {
    const nodes = new Set<number>()
    let cursor: Uint8Array | undefined
    do {
      const page = this.cleanablePage(kind, cursor, 512)
      for (const node of this.#load(page.paths)) nodes.add(node)
      cursor = page.next
    } while (cursor !== undefined)
    return nodes
  }

  /** Adds the changes of the open generation to a batch. */
  freeze(batch: WriteBatch): void {
    for (const key of this.#removedKeys) {
      batch.delete(key)
      this.#cache.progressed()
    }
    for (const node of this.#added) putOwned(batch, this.#owned(node))
    this.#removedKeys = []
    this.#added.clear()
  }

  /** Call it when a generation has been stored, before anything is evicted. */
  forgetStored(): void {
    for (const [group, nodes] of this.#unstored) {
      for (const node of nodes)
        if (!this.#cache.isUnstored(node, SlotField.indexedIn)) nodes.delete(node)
      if (nodes.size === 0) this.#unstored.delete(group)
    }
  }

  #add(node: number, group: Group): void {
    this.#cache.states.set(node, SlotField.indexedIn, this.#cache.generation)
    this.#added.add(node)
    const nodes = this.#unstored.get(group)
    if (nodes === undefined) this.#unstored.set(group, new Set([node]))
    else nodes.add(node)
  }

  #remove(node: number, group: Group): void {
    this.#cache.states.set(node, SlotField.indexedIn, this.#cache.generation)
    if (!this.#added.delete(node)) this.#removedKeys.push(ownedKey(this.#owned(node)))
    const nodes = this.#unstored.get(group)
    if (nodes?.delete(node) === true && nodes.size === 0) this.#unstored.delete(group)
  }

  #owned(node: number): OwnedNode {
    const cache = this.#cache
    return {
      path: pathView(cache, node),
      ownerHigh: cache.int(node, IntField.ownerHigh),
      ownerLow: cache.int(node, IntField.ownerLow),
      isEphemeral: cache.states.has(node, SlotFlag.ephemeral),
    }
  }

  /** Whether an entry of the store belongs to the group and has not changed since. */
  #isCurrent(owned: OwnedNode, group: Group): boolean {
    const kind = kindOfOwned(owned, this.#extendedTypesEnabled)
    if (group !== (kind === 'session' ? sessionIdOf(owned.ownerHigh, owned.ownerLow) : kind))
      return false
    const slot = this.#cache.peek(owned.path, 0, owned.path.length)
    return slot === absent || !this.#cache.isUnstored(slot, SlotField.indexedIn)
  }

  #unstoredPaths(group: Group): Uint8Array[] {
    return Array.from(this.#unstored.get(group) ?? [], (node) => this.#cache.pathCopy(node))
  }

  #load(paths: readonly Uint8Array[]): number[] {
    return paths.map((path) => {
      const node = this.#cache.find(path, 0, path.length)
      if (node !== absent) return node
      throw this.#store.fail(storeCorruption('its owner index lists a node that does not exist'))
    })
  }
}
