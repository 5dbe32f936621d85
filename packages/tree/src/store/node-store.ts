/**
 * Stores znodes as records in typed arrays: a node is a number, its fields are at an offset, and its path and data are in a slab.
 * There is no object per znode, so garbage collection pauses do not grow with the tree.
 *
 * 1. The root is node 0, with the path "/". Every other node has a parent.
 * 2. Siblings are linked in creation order; a new node is the last child.
 * 3. A node's number and blocks move only in {@link NodeStore.reclaim}. The number of a removed node is reused.
 */
import { lastSlash } from '@quorate/protocol/client/path'
import { spanEquals, writeInt32, writeLong } from '@quorate/protocol/jute/bytes'
import { copyBytes } from '@quorate/protocol/platform/copy-bytes'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { threadHooks } from '@quorate/protocol/platform/thread-hooks'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { ByteSlab } from './byte-slab.ts'
import { keepPathHash, pathHash } from './path-hash.ts'
import { PathIndex } from './path-index.ts'
import { RecentLists } from './recent-lists.ts'
import { type Reclamation, sliceRecords } from './reclaimer.ts'
import { extend, pageMask, pageShift, RecordNumbers } from './record-numbers.ts'
import { setLong, type ViewedBytes } from './writer-view.ts'

/** Fields of 32 bits. */
export const IntField = {
  version: 0,
  /** The stored counter of creates below this node. */
  cversion: 1,
  aversion: 2,
  ownerHigh: 3,
  ownerLow: 4,
  aclId: 5,
  childCount: 6,
  /** −1: null. */
  dataLength: 7,
  dataRef: 8,
  pathLength: 9,
  pathRef: 10,
  hash: 11,
  parent: 12,
  firstChild: 13,
  lastChild: 14,
  nextSibling: 15,
  previousSibling: 16,
  /** CRC-32 of path and data. Continuing it over the stat gives the node's digest. */
  contentCrc: 17,
  /** CRC-32 over path, data and stat: the node's part of the tree's digest; 0 below /zookeeper. */
  digest: 18,
  /** The snapshot that this node was last written to (see snapshot-walk.ts). */
  writtenTo: 19,
  /** The number of nodes below this one, at any depth. It is stored because counting on request would let one client stall the server. */
  descendantCount: 20,
} as const

/** Fields that are safe integers. */
export const LongField = {
  czxid: 0,
  mzxid: 1,
  pzxid: 2,
  ctime: 3,
  mtime: 4,
  /** Bytes of data of this node and all below it. A new quota on the node starts with this usage. */
  subtreeBytes: 5,
} as const

const intCount = 21
const longCount = 6

/** No node. */
export const absent = -1
export const rootNode = 0

export class NodeStore {
  readonly slab: ByteSlab = new ByteSlab()
  readonly recentLists: RecentLists = new RecentLists()
  readonly #index: PathIndex
  #stepCount = 0
  readonly #ints: Int32Array[] = []
  readonly #longs: Float64Array[] = []
  readonly #numbers = new RecordNumbers({
    grow: (page, count) => {
      this.#ints[page] = extend(new Int32Array(count * intCount), this.#ints[page])
      this.#longs[page] = extend(new Float64Array(count * longCount), this.#longs[page])
    },
    drop: (page) => [
      ...this.#ints.splice(page, 1, new Int32Array(0)),
      ...this.#longs.splice(page, 1, new Float64Array(0)),
    ],
  })
  #contentBytes = 0
  /** The first node that {@link indexDeferred} has yet to index, or absent if nodes are indexed when they are added. */
  #firstDeferred = absent
  #prefetched = 0

  constructor() {
    keepPathHash()
    this.#index = new PathIndex({
      hasPath: (node, bytes, start, end) => this.#hasPath(node, bytes, start, end),
    })
  }

  /** How many nodes there are, the root included. */
  get count(): number {
    return this.#index.size
  }

  /** Bytes of all paths and data. */
  get contentBytes(): number {
    return this.#contentBytes
  }

  /** Whether a number that a node once had is in use now. Otherwise its fields must not be read. */
  has(node: number): boolean {
    return this.#numbers.has(node)
  }

  int(node: number, field: number): number {
    return this.#ints[node >>> pageShift]![(node & pageMask) * intCount + field]!
  }

  setInt(node: number, field: number, value: number): void {
    this.#ints[node >>> pageShift]![(node & pageMask) * intCount + field] = value
  }

  long(node: number, field: number): number {
    return this.#longs[node >>> pageShift]![(node & pageMask) * longCount + field]!
  }

  setLong(node: number, field: number, value: number): void {
    this.#longs[node >>> pageShift]![(node & pageMask) * longCount + field] = value
  }

  /** The node with this path, or −1. The empty path means the root, as it does in read requests. */
  find(bytes: Uint8Array, start: number, end: number): number {
    if (end === start) return rootNode
    return this.#index.find(pathHash(bytes, start, end), bytes, start, end)
  }

  findHashed(hash: number, bytes: Uint8Array, start: number, end: number): number {
    return this.#index.find(hash, bytes, start, end)
  }

  /** The parent of the path `bytes[start, end)`. The parent of "/a" is the root, and "a/b" has none. */
  findParent(bytes: Uint8Array, start: number, end: number): number {
    const cut = lastSlash(bytes, start, end)
    return cut === -1 ? absent : this.find(bytes, start, cut)
  }

  /** Adds a node with this path as the last child of `parent`; all other fields are 0, the data null. */
  add(parent: number, bytes: Uint8Array, start: number, end: number): number {
    const node = this.allocate(pathHash(bytes, start, end), bytes, start, end)
    this.attach(node, parent)
    return node
  }

  /** Until {@link indexDeferred} ends the deferral, added nodes cannot be found or removed, and are not counted. */
  deferIndexing(): void {
    assertInvariant(
      this.#numbers.count === this.#numbers.end,
      'deferred nodes have consecutive numbers',
    )
    this.#firstDeferred = this.#numbers.end
  }

  /**
   * Indexes the nodes that were added since {@link deferIndexing}. In a large tree, each of them misses the CPU's caches; reading their
   * slots together lets the misses overlap.
   * @returns a node whose path was already taken, or absent
   */
  indexDeferred(): number {
    const first = this.#firstDeferred
    const end = first === absent ? first : this.#numbers.end
    this.#firstDeferred = absent
    let prefetched = this.#prefetched
    for (let node = first; node < end; node++)
      prefetched ^= this.#index.prefetch(this.int(node, IntField.hash))
    this.#prefetched = prefetched
    for (let node = first; node < end; node++) {
      const hash = this.int(node, IntField.hash)
      const at = this.pathOffset(node)
      const pathEnd = at + this.int(node, IntField.pathLength)
      if (this.#index.find(hash, this.pathChunk(node), at, pathEnd) !== absent) return node
      this.#index.add(hash, node)
    }
    return absent
  }

  /** The node, or the ancestor of it, that has this path; absent if there is none. It does not use the index. */
  findAbove(node: number, bytes: Uint8Array, start: number, end: number): number {
    if (end === start) return rootNode
    let at = node
    while (at !== rootNode && this.int(at, IntField.pathLength) > end - start)
      at = this.int(at, IntField.parent)
    return this.#hasPath(at, bytes, start, end) ? at : absent
  }

  /** Removes a node without children. */
  remove(node: number): void {
    this.detach(node)
    this.release(node)
  }

  /** Copies the data `bytes[start, end)`; null when `end` is less than `start`. */
  setData(node: number, bytes: Uint8Array, start: number, end: number): void {
    const growth = this.putData(node, bytes, start, end)
    if (growth !== 0) this.#growSubtrees(node, growth)
  }

  /** Call it for each node or operation of a long computation. See `ThreadHooks.progressed`, which reads a clock. */
  progressed(): void {
    this.#stepCount = (this.#stepCount + 1) % 16
    if (this.#stepCount === 0) threadHooks.progressed()
  }

  /** Called before a field of the node changes. Only a cache needs to know. */
  willChange(_node: number): void {}

  /** The chunk that holds the node's path, at {@link pathOffset}. */
  pathChunk(node: number): Uint8Array {
    return this.slab.chunkOf(this.int(node, IntField.pathRef))
  }

  pathOffset(node: number): number {
    return this.slab.offsetOf(this.int(node, IntField.pathRef))
  }

  pathText(node: number): string {
    const at = this.pathOffset(node)
    return utf8Decode(this.pathChunk(node), at, at + this.int(node, IntField.pathLength))
  }

  pathStartsWith(node: number, prefix: Uint8Array): boolean {
    if (this.int(node, IntField.pathLength) < prefix.length) return false
    const at = this.pathOffset(node)
    return spanEquals(prefix, this.pathChunk(node), at, at + prefix.length)
  }

  pathCopy(node: number): Uint8Array {
    this.progressed()
    const at = this.pathOffset(node)
    return this.pathChunk(node).slice(at, at + this.int(node, IntField.pathLength))
  }

  /** The chunk that holds the node's data, at {@link dataOffset}. An empty array if the node has no data. */
  dataChunk(node: number): Uint8Array {
    const ref = this.dataRef(node)
    return ref === 0 ? noBytes : this.slab.chunkOf(ref)
  }

  dataOffset(node: number): number {
    return this.slab.offsetOf(this.dataRef(node))
  }

  /** A copy of the data, or null. */
  dataCopy(node: number): Uint8Array | null {
    const length = this.int(node, IntField.dataLength)
    if (length < 0) return null
    const at = this.dataOffset(node)
    return this.dataChunk(node).slice(at, at + length)
  }

  /** Writes the path, without its first `skipped` bytes, as a string. @returns where it ends */
  setPathField(node: number, skipped: number, target: ViewedBytes, at: number): number {
    const length = this.int(node, IntField.pathLength) - skipped
    target.view.setInt32(at, length)
    this.slab.copy(this.int(node, IntField.pathRef), skipped, length, target, at + 4)
    return at + 4 + length
  }

  /** Writes the data as a buffer, which may be null. @returns where it ends */
  setDataField(node: number, target: ViewedBytes, at: number): number {
    const length = this.int(node, IntField.dataLength)
    target.view.setInt32(at, length)
    if (length <= 0) return at + 4
    this.slab.copy(this.dataRef(node), 0, length, target, at + 4)
    return at + 4 + length
  }

  /** Writes the 60 bytes of a StatPersisted. */
  setPersistedStat(node: number, view: DataView, at: number): void {
    const ints = this.#ints[node >>> pageShift]!
    const longs = this.#longs[node >>> pageShift]!
    const i = (node & pageMask) * intCount
    const l = (node & pageMask) * longCount
    setLong(view, at, longs[l + LongField.czxid]!)
    setLong(view, at + 8, longs[l + LongField.mzxid]!)
    setLong(view, at + 16, longs[l + LongField.ctime]!)
    setLong(view, at + 24, longs[l + LongField.mtime]!)
    view.setInt32(at + 32, ints[i + IntField.version]!)
    view.setInt32(at + 36, ints[i + IntField.cversion]!)
    view.setInt32(at + 40, ints[i + IntField.aversion]!)
    view.setInt32(at + 44, ints[i + IntField.ownerHigh]!)
    view.setInt32(at + 48, ints[i + IntField.ownerLow]!)
    setLong(view, at + 52, longs[l + LongField.pzxid]!)
  }

  /** The nodes below this one, in pre-order. The tree may not change meanwhile. */
  *descendants(node: number): IterableIterator<number> {
    for (let at = this.next(node, node); at !== absent; at = this.next(at, node)) yield at
  }

  /** The node that comes after this one in pre-order within the subtree of `top`, or −1. */
  next(node: number, top: number): number {
    const child = this.int(node, IntField.firstChild)
    if (child !== absent) return child
    for (let at = node; at !== top; at = this.int(at, IntField.parent)) {
      const sibling = this.int(at, IntField.nextSibling)
      if (sibling !== absent) return sibling
    }
    return absent
  }

  /** Writes the 68 bytes of a Stat as clients see it. The owner is shown only if `isPlainOwner`, which means that it is a session. */
  writeStat(node: number, bytes: Uint8Array, at: number, isPlainOwner: boolean): void {
    const ints = this.#ints[node >>> pageShift]!
    const longs = this.#longs[node >>> pageShift]!
    const i = (node & pageMask) * intCount
    const l = (node & pageMask) * longCount
    const childCount = ints[i + IntField.childCount]!
    writeLong(bytes, at, longs[l + LongField.czxid]!)
    writeLong(bytes, at + 8, longs[l + LongField.mzxid]!)
    writeLong(bytes, at + 16, longs[l + LongField.ctime]!)
    writeLong(bytes, at + 24, longs[l + LongField.mtime]!)
    writeInt32(bytes, at + 32, ints[i + IntField.version]!)
    // The stored cversion counts only creates, but clients see creates plus deletes (ZOOKEEPER-1046).
    writeInt32(bytes, at + 36, 2 * ints[i + IntField.cversion]! - childCount)
    writeInt32(bytes, at + 40, ints[i + IntField.aversion]!)
    writeInt32(bytes, at + 44, isPlainOwner ? ints[i + IntField.ownerHigh]! : 0)
    writeInt32(bytes, at + 48, isPlainOwner ? ints[i + IntField.ownerLow]! : 0)
    writeInt32(bytes, at + 52, Math.max(0, ints[i + IntField.dataLength]!))
    writeInt32(bytes, at + 56, childCount)
    writeLong(bytes, at + 60, longs[l + LongField.pzxid]!)
  }

  /** Like {@link writeStat}. It is faster, for a caller that keeps a view of its buffer. */
  setStat(node: number, view: DataView, at: number, isPlainOwner: boolean): void {
    const ints = this.#ints[node >>> pageShift]!
    const longs = this.#longs[node >>> pageShift]!
    const i = (node & pageMask) * intCount
    const l = (node & pageMask) * longCount
    const childCount = ints[i + IntField.childCount]!
    setLong(view, at, longs[l + LongField.czxid]!)
    setLong(view, at + 8, longs[l + LongField.mzxid]!)
    setLong(view, at + 16, longs[l + LongField.ctime]!)
    setLong(view, at + 24, longs[l + LongField.mtime]!)
    view.setInt32(at + 32, ints[i + IntField.version]!)
    view.setInt32(at + 36, 2 * ints[i + IntField.cversion]! - childCount)
    view.setInt32(at + 40, ints[i + IntField.aversion]!)
    view.setInt32(at + 44, isPlainOwner ? ints[i + IntField.ownerHigh]! : 0)
    view.setInt32(at + 48, isPlainOwner ? ints[i + IntField.ownerLow]! : 0)
    view.setInt32(at + 52, Math.max(0, ints[i + IntField.dataLength]!))
    view.setInt32(at + 56, childCount)
    setLong(view, at + 60, longs[l + LongField.pzxid]!)
  }

  /**
   * Frees the memory that removed nodes and data have left.
   * @param move calls {@link renumber} if the node may move, and returns how many records have changed
   */
  *reclaim(move: (node: number) => number): Reclamation {
    yield* this.#numbers.compact(move)
    yield* this.slab.compact(this.#evacuate())
    yield* this.#index.shrink()
  }

  /** Gives a node other than the root the lowest free number. It visits the node's children. */
  renumber(from: number): number {
    const to = this.#numbers.take()
    for (let field = 0; field < intCount; field++) this.setInt(to, field, this.int(from, field))
    for (let field = 0; field < longCount; field++) this.setLong(to, field, this.long(from, field))
    this.link(to, this.int(from, IntField.parent), from)
    this.unlink(from)
    const first = this.int(to, IntField.firstChild)
    for (let child = first; child !== absent; child = this.int(child, IntField.nextSibling))
      this.setInt(child, IntField.parent, to)
    this.recentLists.forget(from)
    this.#index.replace(this.int(to, IntField.hash), from, to)
    this.#numbers.free(from)
    return to
  }

  /** The block of the node's data, for a caller that is about to read it. */
  protected dataRef(node: number): number {
    return this.int(node, IntField.dataRef)
  }

  /** Makes a record that can be found by its path but is not yet part of the tree. */
  protected allocate(hash: number, bytes: Uint8Array, start: number, end: number): number {
    const node = this.#takeNumber()
    this.setInt(node, IntField.pathRef, this.#store(bytes, start, end))
    this.setInt(node, IntField.pathLength, end - start)
    this.setInt(node, IntField.hash, hash)
    this.setInt(node, IntField.dataLength, -1)
    this.setInt(node, IntField.firstChild, absent)
    this.setInt(node, IntField.lastChild, absent)
    if (this.#firstDeferred === absent) this.#index.add(hash, node)
    this.#contentBytes += end - start
    return node
  }

  /** Frees a record that has no data and is not linked. */
  protected release(node: number): void {
    this.#index.remove(this.int(node, IntField.hash), node)
    const pathLength = this.int(node, IntField.pathLength)
    this.slab.free(this.int(node, IntField.pathRef), pathLength)
    this.#contentBytes -= pathLength
    this.#numbers.free(node)
  }

  /** Links a record as the last child of `parent`, and counts it. */
  protected attach(node: number, parent: number): void {
    assertInvariant(
      (parent === absent) === (node === rootNode),
      'every node but the root has a parent',
      node,
      parent,
    )
    this.link(node, parent, absent)
    if (parent !== absent) this.#countChild(parent, 1)
  }

  /** Undoes {@link attach}, and frees the data. */
  protected detach(node: number): void {
    assertInvariant(
      node !== rootNode && this.int(node, IntField.childCount) === 0,
      'only a leaf other than the root is removed',
      node,
    )
    this.unlink(node)
    this.#countChild(this.int(node, IntField.parent), -1)
    this.setData(node, noBytes, 0, -1)
  }

  /** Like {@link setData}, but leaves the subtree sizes alone. Returns by how many bytes the data grew. */
  protected putData(node: number, bytes: Uint8Array, start: number, end: number): number {
    const before = Math.max(0, this.int(node, IntField.dataLength))
    const length = end - start
    const after = Math.max(0, length)
    const oldRef = this.int(node, IntField.dataRef)
    if (before === after && oldRef !== 0) {
      copyBytes(bytes, start, end, this.slab.chunkOf(oldRef), this.slab.offsetOf(oldRef))
      return 0
    }
    this.slab.free(oldRef, before)
    this.setInt(node, IntField.dataRef, after === 0 ? 0 : this.#store(bytes, start, end))
    this.setInt(node, IntField.dataLength, length < 0 ? -1 : length)
    this.#contentBytes += after - before
    return after - before
  }

  /** Puts a record among the children of `parent`, before `next` or, if that is absent, last. No count changes. */
  protected link(node: number, parent: number, next: number): void {
    const last = parent === absent ? absent : this.int(parent, IntField.lastChild)
    const previous = next === absent ? last : this.int(next, IntField.previousSibling)
    this.setInt(node, IntField.parent, parent)
    this.setInt(node, IntField.nextSibling, next)
    this.setInt(node, IntField.previousSibling, previous)
    if (parent === absent) return
    this.recentLists.forget(parent)
    if (previous === absent) this.setInt(parent, IntField.firstChild, node)
    else this.setInt(previous, IntField.nextSibling, node)
    if (next === absent) this.setInt(parent, IntField.lastChild, node)
    else this.setInt(next, IntField.previousSibling, node)
  }

  protected unlink(node: number): void {
    const parent = this.int(node, IntField.parent)
    const next = this.int(node, IntField.nextSibling)
    const previous = this.int(node, IntField.previousSibling)
    this.recentLists.forget(parent)
    if (previous === absent) this.setInt(parent, IntField.firstChild, next)
    else this.setInt(previous, IntField.nextSibling, next)
    if (next === absent) this.setInt(parent, IntField.lastChild, previous)
    else this.setInt(next, IntField.previousSibling, previous)
  }

  #hasPath(node: number, bytes: Uint8Array, start: number, end: number): boolean {
    const length = this.int(node, IntField.pathLength)
    if (length !== end - start) return false
    const ref = this.int(node, IntField.pathRef)
    const chunk = this.slab.chunkOf(ref)
    const at = this.slab.offsetOf(ref)
    for (let i = 0; i < length; i++) if (chunk[at + i] !== bytes[start + i]) return false
    return true
  }

  #store(bytes: Uint8Array, start: number, end: number): number {
    const ref = this.slab.allocate(end - start)
    copyBytes(bytes, start, end, this.slab.chunkOf(ref), this.slab.offsetOf(ref))
    return ref
  }

  #takeNumber(): number {
    const { end } = this.#numbers
    const node = this.#numbers.take()
    if (node < end) {
      // For so few fields, loops are faster than `fill`, which is a call into the runtime.
      for (let field = 0; field < intCount; field++) this.setInt(node, field, 0)
      for (let field = 0; field < longCount; field++) this.setLong(node, field, 0)
    }
    return node
  }

  *#evacuate(): Reclamation {
    let work = 0
    for (let node = 0; node < this.#numbers.end; node++) {
      work += 1 / 16
      if (this.has(node)) {
        work += this.#moveBlock(node, IntField.pathRef, this.int(node, IntField.pathLength))
        work += this.#moveBlock(node, IntField.dataRef, this.int(node, IntField.dataLength))
      }
      if (work < sliceRecords) continue
      work = 0
      yield
    }
  }

  /** Returns the cost, in which a KiB counts as much as a record. */
  #moveBlock(node: number, refField: number, length: number): number {
    const ref = this.int(node, refField)
    if (!this.slab.mustMove(ref)) return 0
    this.setInt(node, refField, this.slab.move(ref, length))
    return 1 + (length >>> 10)
  }

  #growSubtrees(node: number, bytes: number): void {
    for (let at = node; at !== absent; at = this.int(at, IntField.parent))
      this.setLong(at, LongField.subtreeBytes, this.long(at, LongField.subtreeBytes) + bytes)
  }

  #countChild(parent: number, change: 1 | -1): void {
    this.setInt(parent, IntField.childCount, this.int(parent, IntField.childCount) + change)
    for (let at = parent; at !== absent; at = this.int(at, IntField.parent))
      this.setInt(at, IntField.descendantCount, this.int(at, IntField.descendantCount) + change)
  }
}

export const noBytes: Uint8Array = new Uint8Array(0)

/** The initial stat and ACL of a node. */
export interface InitialStat {
  readonly zxid: Zxid
  readonly timeMs: number
  readonly ownerHigh: number
  readonly ownerLow: number
  readonly aclId: number
  /** The owner is known to be a session, even if its id looks like a TTL. */
  readonly isEphemeral?: boolean
}
