/** Finds the ephemeral, container and TTL nodes of a tree. */
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { OwnerKind } from './node-owner.ts'
import type { NodeStore } from './node-store.ts'

/** The kinds of node that the leader deletes once they are unused. */
export type CleanableKind = 'container' | 'ttl'

export interface PathPage {
  /** May be empty even if there is a next page. */
  readonly paths: Uint8Array[]
  /** The cursor of the next page; undefined after the last one. */
  readonly next: Uint8Array | undefined
}

export interface OwnerIndex {
  addEphemeral(node: number, session: SessionId): void
  /** Returns whether it was the last one of the session. */
  removeEphemeral(node: number, session: SessionId): boolean
  /** All ephemerals of the session are removed next, so the index may drop them at once. */
  willRemoveAll(session: SessionId): void
  addCleanable(node: number, kind: CleanableKind): void
  removeCleanable(node: number, kind: CleanableKind): void
  /** Whether a node whose owner looks like a TTL is a TTL node and not an ephemeral. */
  isTtl(node: number): boolean
  ephemeralOwners(): Iterable<SessionId>
  ephemeralCountOf(session: SessionId): number
  /** In the order in which they were created, loaded or renumbered. */
  ephemeralsOf(session: SessionId): Iterable<number>
  ephemeralPaths(session: SessionId): Uint8Array[]
  /** See `NodeReader.lazyEphemeralPaths`. */
  lazyEphemeralPaths(session: SessionId): Iterable<Uint8Array>
  cleanableCount(kind: CleanableKind): number
  /** See `NodeReader.cleanablePage`. */
  cleanablePage(kind: CleanableKind, cursor: Uint8Array | undefined, limit: number): PathPage
  /** Every such node at once. A stored tree has to load them all. */
  allCleanable(kind: CleanableKind): ReadonlySet<number>
}

export function isCleanable(kind: OwnerKind): kind is CleanableKind {
  return kind === 'container' || kind === 'ttl'
}

/** The index of a tree that is held in memory: sets of node numbers. */
export class MemoryOwnerIndex implements OwnerIndex {
  readonly #nodes: NodeStore
  readonly #ephemerals = new Map<SessionId, Set<number>>()
  readonly #cleanable = { container: new Set<number>(), ttl: new Set<number>() }

  constructor(nodes: NodeStore) {
    this.#nodes = nodes
  }

  addEphemeral(node: number, session: SessionId): void {
    const owned = this.#ephemerals.get(session)
    if (owned === undefined) this.#ephemerals.set(session, new Set([node]))
    else owned.add(node)
  }

  removeEphemeral(node: number, session: SessionId): boolean {
    const owned = this.#ephemerals.get(session)
    owned?.delete(node)
    return owned?.size === 0 && this.#ephemerals.delete(session)
  }

  willRemoveAll(session: SessionId): void {
    this.#ephemerals.get(session)?.clear()
  }

  addCleanable(node: number, kind: CleanableKind): void {
    this.#cleanable[kind].add(node)
  }

  removeCleanable(node: number, kind: CleanableKind): void {
    this.#cleanable[kind].delete(node)
  }

  isTtl(node: number): boolean {
    return this.#cleanable.ttl.has(node)
  }

  ephemeralOwners(): Iterable<SessionId> {
    return this.#ephemerals.keys()
  }

  ephemeralCountOf(session: SessionId): number {
    return this.#ephemerals.get(session)?.size ?? 0
  }

  ephemeralsOf(session: SessionId): Iterable<number> {
    return this.#ephemerals.get(session) ?? []
  }

  ephemeralPaths(session: SessionId): Uint8Array[] {
    return Array.from(this.ephemeralsOf(session), (node) => this.#nodes.pathCopy(node))
  }

  /** The iteration follows changes to the set, so the count keeps new nodes from prolonging it. */
  *lazyEphemeralPaths(session: SessionId): Iterable<Uint8Array> {
    let left = this.ephemeralCountOf(session)
    for (const node of this.ephemeralsOf(session)) {
      if (left-- === 0) return
      yield this.#nodes.pathCopy(node)
    }
  }

  cleanableCount(kind: CleanableKind): number {
    return this.#cleanable[kind].size
  }

  /** A set has no order to resume in, so the first page holds all paths. */
  cleanablePage(kind: CleanableKind): PathPage {
    const paths = Array.from(this.#cleanable[kind], (node) => this.#nodes.pathCopy(node))
    return { paths, next: undefined }
  }

  allCleanable(kind: CleanableKind): ReadonlySet<number> {
    return this.#cleanable[kind]
  }
}
