/**
 * The node records of a stored tree, as a write-back cache over the store (docs/internals/stored-tree.md).
 *
 * 1. If a path has a record, the record is authoritative. Otherwise the store is.
 * 2. The ancestors of a cached node are cached. A record of a missing path is not linked to a parent.
 * 3. A changed record stays until its generation is stored, so the store is read only for paths that no write in flight changes.
 * 4. Loaded nodes are linked before their siblings and created nodes after them, so the children that the store lacks come last.
 * 5. Long data is read only when it is used or prefetched. Until then it is unchanged, so the store has it.
 */
import { lastSlash, slash } from '@quorate/protocol/client/path'
import { NodeDigester } from '../../store/node-digest.ts'
import { absent, IntField, NodeStore, rootNode } from '../../store/node-store.ts'
import { extendHash, finishHash, hashStart, pathHash } from '../../store/path-hash.ts'
import { dataKey, nodeKey, rootPath } from '../format/keys.ts'
import {
  checkedData,
  deleteNode,
  inlineDataMax,
  type NodeRecord,
  putNode,
  readNode,
} from '../format/node-record.ts'
import type { StoredCounts } from '../format/stored-head.ts'
import type { WriteBatch } from '../ports/key-value-store.ts'
import type { GuardedStore } from './guarded-store.ts'
import { clearFields, pathView, recordOf, setFields } from './slot-records.ts'
import { SlotField, SlotFlag, SlotStates } from './slot-states.ts'
import { storeCorruption } from '../../tree-error.ts'

/** The memory of a record without its path and data: its fields, its state and its share of the path index. */
export const slotBytes = 172

export class NodeCache extends NodeStore {
  readonly states: SlotStates = new SlotStates()
  /** The number of the open generation: the set of changes that the next write to the store will contain. */
  generation = 1
  storedGeneration = 0
  /** The latest generation that changed a record which has since been evicted. */
  evictedGeneration = 0
  /** The memory of the records that the open generation has changed. */
  dirtyBytes = 0
  /** Lookups answered from memory, and lookups that blocked on the store. */
  hits = 0
  misses = 0
  /** See `TreeStorage.observeChildren`. */
  childObserver: ((path: Uint8Array) => void) | undefined
  /** Called when a node gains or loses a child. */
  childrenChanged: (parent: number) => void = () => {}
  readonly #store: GuardedStore
  readonly #digester: NodeDigester
  #dirty: number[] = []
  readonly #counts: StoredCounts

  constructor(store: GuardedStore, counts: StoredCounts) {
    super()
    this.#counts = counts
    this.#store = store
    this.#digester = new NodeDigester()
  }

  /** Continues from a tree that the store holds. */
  loadRoot(): void {
    if (this.#read(absent, rootPath) === absent) throw storeCorruption('the root node is missing')
  }

  override get count(): number {
    return this.#counts.nodeCount
  }

  override get contentBytes(): number {
    return this.#counts.contentBytes
  }

  /** Cached nodes and missing paths. */
  get recordCount(): number {
    return super.count
  }

  override find(bytes: Uint8Array, start: number, end: number): number {
    if (end === start) return rootNode
    return this.findHashed(pathHash(bytes, start, end), bytes, start, end)
  }

  override findHashed(hash: number, bytes: Uint8Array, start: number, end: number): number {
    this.#store.requireHealthy()
    this.progressed()
    const slot = super.findHashed(hash, bytes, start, end)
    if (slot === absent) return this.#load(bytes, start, end)
    this.hits++
    this.states.setFlag(slot, SlotFlag.referenced, true)
    return this.isMissing(slot) ? absent : slot
  }

  /** The record of a path, which may be that of a missing one. It does not read the store. */
  peek(bytes: Uint8Array, start: number, end: number): number {
    this.progressed()
    return super.findHashed(pathHash(bytes, start, end), bytes, start, end)
  }

  /**
   * The record of the path itself, or else of its deepest ancestor that is cached or known to be missing. Absent for an invalid path, and
   * in an empty tree.
   */
  nearest(bytes: Uint8Array, start: number, end: number): number {
    if (this.#counts.nodeCount === 0) return absent
    if (end === start) return rootNode
    if (bytes[start] !== slash) return absent
    const own = this.peek(bytes, start, end)
    if (own !== absent) return own
    const parent = this.peek(bytes, start, lastSlash(bytes, start, end))
    if (parent !== absent) return parent
    // A binary search among the ancestors. Each probe compares a whole path, so trying them all would take quadratic time.
    let nearest = rootNode
    let hash = hashStart
    let cachedEnd = start
    let uncachedEnd = lastSlash(bytes, start, end)
    while (cachedEnd < uncachedEnd && !this.isMissing(nearest)) {
      const middle = lastSlash(bytes, cachedEnd, ((cachedEnd + uncachedEnd) >>> 1) + 1)
      const next = middle > cachedEnd ? middle : nameEnd(bytes, cachedEnd, end)
      if (next >= uncachedEnd) break
      const nextHash = extendHash(hash, bytes, cachedEnd, next)
      const slot = super.findHashed(finishHash(nextHash), bytes, start, next)
      if (slot === absent) uncachedEnd = next
      else {
        nearest = slot
        hash = nextHash
        cachedEnd = next
      }
    }
    return nearest
  }

  /** Whether a record from {@link nearest} answers the lookup of a path of this length without a read. */
  settles(slot: number, pathLength: number): boolean {
    return (
      slot === absent ||
      this.int(slot, IntField.pathLength) >= pathLength ||
      this.isMissing(slot) ||
      this.hasAllChildren(slot)
    )
  }

  /** The length of the part of a path that names the child of `slot`, which is one of its ancestors. */
  childLength(slot: number, bytes: Uint8Array, start: number, end: number): number {
    const at = slot === rootNode ? start : start + this.int(slot, IntField.pathLength)
    // "//" does not start with a child named "".
    return Math.max(2, nameEnd(bytes, at, end) - start)
  }

  isMissing(slot: number): boolean {
    return this.states.has(slot, SlotFlag.missing)
  }

  hasAllChildren(node: number): boolean {
    return this.states.get(node, SlotField.cachedChildren) === this.int(node, IntField.childCount)
  }

  /** Whether a field of {@link SlotField} names a generation that the store may lack. */
  isUnstored(slot: number, field: number): boolean {
    return this.states.get(slot, field) > this.storedGeneration
  }

  /** Whether the node has long data that has not been read from the store. */
  lacksData(node: number): boolean {
    return this.int(node, IntField.dataRef) === 0 && this.int(node, IntField.dataLength) > 0
  }

  /**
   * @param value what the store holds under the data key of a node that {@link lacksData}
   * @throws TreeError TREE_STORE_CORRUPT
   */
  insertData(node: number, value: Uint8Array | undefined): void {
    const dataLength = this.int(node, IntField.dataLength)
    this.putData(
      node,
      checkedData({ path: pathView(this, node), dataLength }, value),
      0,
      dataLength,
    )
  }

  protected override dataRef(node: number): number {
    this.#loadData(node)
    return super.dataRef(node)
  }

  /** Caches a node from the store. Its path must have no record. */
  insert(parent: number, record: NodeRecord): number {
    const hasDataEntry = record.dataLength > inlineDataMax ? SlotFlag.hasDataEntry : 0
    const ephemeral = record.isEphemeral ? SlotFlag.ephemeral : 0
    const { path } = record
    const node = this.#open(path, 0, path.length, SlotFlag.hasRecord | hasDataEntry | ephemeral)
    setFields(this, node, record, this.#digester)
    if (record.data === undefined) this.setInt(node, IntField.dataLength, record.dataLength)
    else this.putData(node, record.data, 0, record.dataLength)
    this.link(node, parent, parent === absent ? absent : this.int(parent, IntField.firstChild))
    if (parent !== absent) this.states.add(parent, SlotField.cachedChildren, 1)
    return node
  }

  /** Caches that the store has no such path. The path must have no record. */
  insertMissing(path: Uint8Array): number {
    return this.#open(path, 0, path.length, SlotFlag.missing)
  }

  /** Frees a clean record without cached children. */
  evict(slot: number): void {
    this.progressed()
    const { states } = this
    if (!this.isMissing(slot)) {
      this.unlink(slot)
      states.add(this.int(slot, IntField.parent), SlotField.cachedChildren, -1)
      this.putData(slot, rootPath, 0, -1)
    }
    this.evictedGeneration = Math.max(this.evictedGeneration, states.get(slot, SlotField.changedIn))
    states.set(slot, SlotField.flags, 0)
    this.release(slot)
  }

  override add(parent: number, bytes: Uint8Array, start: number, end: number): number {
    const { states } = this
    let node = this.peek(bytes, start, end)
    if (node === absent) node = this.#open(bytes, start, end, 0)
    else clearFields(this, node)
    states.setFlag(node, SlotFlag.missing | SlotFlag.ephemeral, false)
    states.set(node, SlotField.createdIn, this.generation)
    this.attach(node, parent)
    this.#countChange(node, 1)
    return node
  }

  /** The record stays, as that of a missing path, at least until the deletion is stored. */
  override remove(node: number): void {
    this.detach(node)
    this.states.setFlag(node, SlotFlag.missing, true)
    this.states.setFlag(node, SlotFlag.referenced, false)
    this.#countChange(node, -1)
  }

  override setData(node: number, bytes: Uint8Array, start: number, end: number): void {
    this.willChange(node)
    const growth = Math.max(0, end - start) - Math.max(0, this.int(node, IntField.dataLength))
    this.dirtyBytes += Math.max(0, end - start) - this.#cachedDataBytes(node)
    super.setData(node, bytes, start, end)
    this.states.setFlag(node, SlotFlag.dataChanged, true)
    if (growth === 0) return
    this.#counts.contentBytes += growth
    this.#markWithAncestors(node)
  }

  override willChange(node: number): void {
    if (this.states.get(node, SlotField.changedIn) === this.generation) return
    this.states.set(node, SlotField.changedIn, this.generation)
    this.#dirty.push(node)
    this.dirtyBytes += slotBytes + this.int(node, IntField.pathLength) + this.#cachedDataBytes(node)
  }

  /** Adds the changes of the open generation to a batch, and opens the next generation. */
  freeze(batch: WriteBatch): void {
    const { states } = this
    // Records with close numbers are close in memory, and often have close keys, which the store inserts faster.
    for (const slot of new Int32Array(this.#dirty).toSorted()) {
      this.progressed()
      const exists = !this.isMissing(slot)
      const hadDataEntry = states.has(slot, SlotFlag.hasDataEntry)
      const isLong = this.int(slot, IntField.dataLength) > inlineDataMax
      if (exists) {
        const hasData = !isLong || states.has(slot, SlotFlag.dataChanged)
        const record = recordOf(this, slot, states.has(slot, SlotFlag.ephemeral), hasData)
        putNode(batch, record, hadDataEntry)
      } else if (states.has(slot, SlotFlag.hasRecord))
        deleteNode(batch, pathView(this, slot), hadDataEntry)
      states.setFlag(slot, SlotFlag.hasRecord, exists)
      states.setFlag(slot, SlotFlag.hasDataEntry, isLong)
      states.setFlag(slot, SlotFlag.dataChanged, false)
    }
    this.#dirty = []
    this.dirtyBytes = 0
    this.generation++
  }

  #cachedDataBytes(node: number): number {
    return this.lacksData(node) ? 0 : Math.max(0, this.int(node, IntField.dataLength))
  }

  #loadData(node: number): void {
    if (!this.lacksData(node)) return
    const store = this.#store
    store.guard(() => this.insertData(node, store.get(dataKey(nodeKey(pathView(this, node))))))
  }

  #open(bytes: Uint8Array, start: number, end: number, flags: number): number {
    const slot = this.allocate(pathHash(bytes, start, end), bytes, start, end)
    this.states.open(slot, flags)
    return slot
  }

  #countChange(node: number, change: 1 | -1): void {
    this.#counts.nodeCount += change
    this.#counts.contentBytes += change * this.int(node, IntField.pathLength)
    this.#markWithAncestors(node)
    const parent = this.int(node, IntField.parent)
    if (parent === absent) return
    this.states.add(parent, SlotField.cachedChildren, change)
    this.childrenChanged(parent)
    this.childObserver?.(pathView(this, node))
  }

  /** Marks the ancestors as changed too, because each stores the number of nodes and bytes below it. */
  #markWithAncestors(node: number): void {
    for (let at = node; at !== absent; at = this.int(at, IntField.parent)) this.willChange(at)
  }

  /** Looks up a path that has no record, reading it and its uncached ancestors if necessary. */
  #load(bytes: Uint8Array, start: number, end: number): number {
    let slot = this.nearest(bytes, start, end)
    if (this.settles(slot, end - start)) {
      this.hits++
      return absent
    }
    this.misses++
    do {
      const length = this.childLength(slot, bytes, start, end)
      const path = bytes.subarray(start, start + length)
      const known = this.peek(path, 0, length)
      slot = known === absent ? this.#read(slot, path) : known
      if (slot === absent) slot = this.insertMissing(path)
    } while (!this.settles(slot, end - start))
    return !this.isMissing(slot) && this.int(slot, IntField.pathLength) === end - start
      ? slot
      : absent
  }

  #read(parent: number, path: Uint8Array): number {
    const store = this.#store
    return store.guard(() => {
      const record = readNode(store, path)
      return record === undefined ? absent : this.insert(parent, record)
    })
  }
}

/** The end of the name that follows the slash at `at`. */
export function nameEnd(bytes: Uint8Array, at: number, end: number): number {
  let next = at + 1
  while (next < end && bytes[next] !== slash) next++
  return next
}
