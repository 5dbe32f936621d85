/**
 * Read access to the znodes of a tree, whether it is held in memory or in a store.
 *
 * A node is identified by a handle. A handle is valid until the next transaction is applied or the event-loop iteration ends
 * (`TreeStorage.endTurn`); keep the path to refer to a node for longer. On a stored tree, any method that finds or lists nodes may read
 * the store, and throws TreeError TREE_STORE_FAILED if that fails.
 */
import type { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { nodesAfter } from '../partition/subtree-order.ts'
import { type ChildLists, descendantsOf } from './child-lists.ts'
import { IntField, LongField, type NodeStore } from './node-store.ts'
import type { CleanableKind, OwnerIndex, PathPage } from './owner-index.ts'
import type { ViewedBytes } from './writer-view.ts'

/** The parts of a tree that depend on where its nodes are kept. */
export interface NodeParts {
  readonly nodes: NodeStore
  readonly lists: ChildLists
  readonly owners: OwnerIndex
}

export class NodeReader {
  readonly #nodes: NodeStore
  readonly #lists: ChildLists
  readonly #owners: OwnerIndex

  constructor(parts: NodeParts) {
    this.#nodes = parts.nodes
    this.#lists = parts.lists
    this.#owners = parts.owners
  }

  /** The number of nodes, including the root. */
  get count(): number {
    return this.#nodes.count
  }

  /** Bytes of all paths and data. */
  get contentBytes(): number {
    return this.#nodes.contentBytes
  }

  /** The node with this path, or `absent`. The empty path is the root's. */
  find(bytes: Uint8Array, start: number, end: number): number {
    return this.#nodes.find(bytes, start, end)
  }

  czxid(node: number): number {
    return this.#nodes.long(node, LongField.czxid)
  }

  mzxid(node: number): number {
    return this.#nodes.long(node, LongField.mzxid)
  }

  pzxid(node: number): number {
    return this.#nodes.long(node, LongField.pzxid)
  }

  ctime(node: number): number {
    return this.#nodes.long(node, LongField.ctime)
  }

  mtime(node: number): number {
    return this.#nodes.long(node, LongField.mtime)
  }

  version(node: number): number {
    return this.#nodes.int(node, IntField.version)
  }

  /** The number of children ever created. The `cversion` of a Stat also counts deletions. */
  cversion(node: number): number {
    return this.#nodes.int(node, IntField.cversion)
  }

  aversion(node: number): number {
    return this.#nodes.int(node, IntField.aversion)
  }

  aclId(node: number): number {
    return this.#nodes.int(node, IntField.aclId)
  }

  ownerHigh(node: number): number {
    return this.#nodes.int(node, IntField.ownerHigh)
  }

  ownerLow(node: number): number {
    return this.#nodes.int(node, IntField.ownerLow)
  }

  childCount(node: number): number {
    return this.#nodes.int(node, IntField.childCount)
  }

  descendantCount(node: number): number {
    return this.#nodes.int(node, IntField.descendantCount)
  }

  /** Bytes of data of the node and everything below it. */
  subtreeBytes(node: number): number {
    return this.#nodes.long(node, LongField.subtreeBytes)
  }

  /** −1 for null data. */
  dataLength(node: number): number {
    return this.#nodes.int(node, IntField.dataLength)
  }

  pathLength(node: number): number {
    return this.#nodes.int(node, IntField.pathLength)
  }

  /** `absent` for the root. */
  parent(node: number): number {
    return this.#nodes.int(node, IntField.parent)
  }

  pathCopy(node: number): Uint8Array {
    return this.#nodes.pathCopy(node)
  }

  pathStartsWith(node: number, prefix: Uint8Array): boolean {
    return this.#nodes.pathStartsWith(node, prefix)
  }

  pathText(node: number): string {
    return this.#nodes.pathText(node)
  }

  dataCopy(node: number): Uint8Array | null {
    return this.#nodes.dataCopy(node)
  }

  /** Appends the data as a buffer, which may be null. */
  writeData(node: number, writer: JuteWriter): void {
    const nodes = this.#nodes
    const length = nodes.int(node, IntField.dataLength)
    const at = nodes.dataOffset(node)
    if (length < 0) writer.writeInt(-1)
    else writer.writeSpan(nodes.dataChunk(node), at, at + length)
  }

  /** Writes the data as a buffer into reserved space. It is faster than {@link writeData}. @returns where it ends */
  setDataField(node: number, target: ViewedBytes, at: number): number {
    return this.#nodes.setDataField(node, target, at)
  }

  /** Writes the path as a string into reserved space. @returns where it ends */
  setPathField(node: number, target: ViewedBytes, at: number): number {
    return this.#nodes.setPathField(node, 0, target, at)
  }

  /** Appends the names of all children as a vector of strings, in no particular order. */
  writeChildren(node: number, writer: JuteWriter): void {
    this.#lists.write(node, writer)
  }

  /** Estimates the bytes that {@link writeChildren} appends. It never reads the store. */
  childListBytes(node: number): number {
    return this.childCount(node) * (4 + this.#lists.nameBytes(node))
  }

  /** The bytes that {@link writeChildren} appends, or fewer if the list is not cached. It visits the children that are in memory. */
  childListBytesMin(node: number): number {
    return this.#lists.writtenBytesMin(node)
  }

  /** The first `limit` child names that sort after `after`, in ascending byte order. */
  childNames(node: number, after: Uint8Array | undefined, limit: number): Uint8Array[] {
    return this.#lists.names(node, after, limit)
  }

  /**
   * Builds a slice of the index that {@link childNames} would otherwise build at once. The tree may change between two slices.
   * @param budget reduced by the number of names that are indexed, of which long ones count several times
   * @param after the start of the page, without which a stored tree does nothing
   * @returns whether the index is complete or unnecessary
   */
  indexChildren(
    node: number,
    budget: { names: number },
    after?: Uint8Array,
    limit?: number,
  ): boolean {
    return this.#lists.index?.(node, budget, after, limit) ?? true
  }

  /** The children, in no particular order. A stored tree keeps them all in memory until the event-loop iteration ends. */
  children(node: number): Iterable<number> {
    return this.#lists.children(node)
  }

  /** The nodes below this one, parents first. A stored tree keeps them all in memory until the event-loop iteration ends. */
  descendants(node: number): IterableIterator<number> {
    return descendantsOf(this.#lists, node)
  }

  /**
   * The nodes of the subtree at `top` that follow the path `after`: parents first, and siblings by name. They are found as they are taken.
   * @param descends whether to visit the nodes below this path
   */
  nodesAfter(
    top: Uint8Array,
    after: Uint8Array | undefined,
    descends: (path: Uint8Array) => boolean,
  ): IterableIterator<number> {
    return nodesAfter({ nodes: this.#nodes, lists: this.#lists }, top, after, descends)
  }

  /** The sessions that own at least one ephemeral. */
  ephemeralOwners(): Iterable<SessionId> {
    return this.#owners.ephemeralOwners()
  }

  ephemeralCountOf(session: SessionId): number {
    return this.#owners.ephemeralCountOf(session)
  }

  /** In no particular order. */
  ephemeralPaths(session: SessionId): Uint8Array[] {
    return this.#owners.ephemeralPaths(session)
  }

  /** The tree may change during the iteration. A node that exists throughout appears at least once, and any other may appear. */
  lazyEphemeralPaths(session: SessionId): Iterable<Uint8Array> {
    return this.#owners.lazyEphemeralPaths(session)
  }

  cleanableCount(kind: CleanableKind): number {
    return this.#owners.cleanableCount(kind)
  }

  /** A stored tree keeps them all in memory until the event-loop iteration ends; use {@link cleanablePage} there. */
  cleanableNodes(kind: CleanableKind): Iterable<number> {
    return this.#owners.allCleanable(kind)
  }

  /**
   * A page of the paths of containers or TTL nodes. A path may appear in more than one page.
   * @param limit bounds the paths read from a store; a tree in memory returns all of them in the first page
   */
  cleanablePage(kind: CleanableKind, cursor: Uint8Array | undefined, limit: number): PathPage {
    return this.#owners.cleanablePage(kind, cursor, limit)
  }
}
