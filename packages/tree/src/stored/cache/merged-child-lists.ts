/** Lists the children of a stored node: those in the store, without the deleted ones, and those that are not yet stored. */
import { readInt32 } from '@quorate/protocol/jute/bytes'
import type { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import {
  type ChildLists,
  childPath,
  compareBytes,
  type IndexBudget,
  LinkedChildLists,
  nameOffset,
} from '../../store/child-lists.ts'
import { absent, IntField } from '../../store/node-store.ts'
import { childRange } from '../format/keys.ts'
import { pathOfNode } from '../format/node-record.ts'
import { keyAfter } from '../ports/key-order.ts'
import type { GuardedStore } from './guarded-store.ts'
import type { NodeCache } from './node-cache.ts'
import { pathView } from './slot-records.ts'
import { SlotField } from './slot-states.ts'
import { storeCorruption } from '../../tree-error.ts'

const scanEntriesMax = 512
/** Keys are ordered by this many bytes of a name. Longer names with the same beginning follow in the order of their hashes. */
const orderedNameBytes = 255
/** The memory of a kept list besides its bytes. */
const listOverheadBytes = 256
const assumedNameBytes = 24
const gapCountMax = 1_024
/** Reading an entry of the store takes as long as indexing this many names. */
const namesPerEntry = 4

export class MergedChildLists implements ChildLists {
  /** The memory of the kept lists. */
  usedBytes = 0
  /** Lists and pages that were read from the store. */
  scans = 0
  readonly #cache: NodeCache
  readonly #store: GuardedStore
  readonly #linked: LinkedChildLists
  /** Encoded lists that were read from the store, kept until a child is added or removed. */
  readonly #vectors = new Map<number, Uint8Array>()
  readonly #vectorBytesMax: number
  readonly #oversized: number[] = []
  /** Long ranges of keys whose nodes are all deleted or replaced, which the store does not know until its next write. Scans skip them. */
  #gaps: { readonly start: Uint8Array; end: Uint8Array }[] = []
  #gapsGeneration = 0

  constructor(cache: NodeCache, store: GuardedStore, vectorBytesMax: number) {
    this.#cache = cache
    this.#store = store
    this.#linked = new LinkedChildLists(cache)
    this.#vectorBytesMax = vectorBytesMax
    cache.childrenChanged = (parent) => this.forget(parent)
  }

  /** Whether {@link write} needs no read. */
  isCached(node: number): boolean {
    return this.#cache.hasAllChildren(node) || this.#vectors.has(node)
  }

  /** @param vector the current list, as {@link write} encodes it */
  keep(node: number, vector: Uint8Array): void {
    assertInvariant(
      readInt32(vector, 0) === this.#childCount(node),
      'a kept list has all children',
      node,
    )
    this.forget(node)
    if (this.#cache.hasAllChildren(node)) return
    this.#vectors.set(node, vector)
    this.usedBytes += vector.length + listOverheadBytes
    if (vector.length > this.#vectorBytesMax) this.#oversized.push(node)
  }

  /** Drops the lists that are too long to outlast an event-loop iteration. */
  forgetOversized(): void {
    while (this.#oversized.length > 0) this.forget(this.#oversized.pop()!)
  }

  forget(node: number): void {
    const vector = this.#vectors.size === 0 ? undefined : this.#vectors.get(node)
    if (vector === undefined) return
    this.#vectors.delete(node)
    this.usedBytes -= vector.length + listOverheadBytes
  }

  write(node: number, writer: JuteWriter): void {
    if (this.#cache.hasAllChildren(node)) {
      this.#linked.write(node, writer)
      return
    }
    const kept = this.#vectors.get(node)
    if (kept !== undefined) {
      writer.writeBytes(kept)
      return
    }
    const start = writer.position
    writer.writeInt(this.#cache.int(node, IntField.childCount))
    for (const name of this.#allNames(node)) writer.writeBuffer(name)
    if (writer.position - start > this.#vectorBytesMax) return
    this.keep(node, new Uint8Array(writer.bytes.subarray(start, writer.position)))
  }

  writtenBytesMin(node: number): number {
    return this.#vectors.get(node)?.length ?? this.#linked.writtenBytesMin(node)
  }

  nameBytes(node: number): number {
    const kept = this.#vectors.get(node)
    if (kept !== undefined) return Math.ceil(kept.length / this.#childCount(node)) - 4
    return this.#linked.nameBytes(node) || assumedNameBytes
  }

  names(node: number, after: Uint8Array | undefined, limit: number): Uint8Array[] {
    if (this.#pagesFromCache(node, limit)) return this.#linked.names(node, after, limit)
    const names: Uint8Array[] = []
    const pageEntries = Math.min(limit + 1, scanEntriesMax)
    for (const name of this.#storedNames(node, after?.subarray(0, orderedNameBytes), pageEntries)) {
      if (names.length >= limit && !sharesOrderedPart(name, names.at(-1))) break
      if (after === undefined || compareBytes(name, after) > 0) names.push(new Uint8Array(name))
    }
    const last = names.toSorted(compareBytes)[limit - 1]
    const unstored = this.#linked.namesAmong(node, this.#unstoredChildren(node), after, limit, last)
    return names.concat(unstored).toSorted(compareBytes).slice(0, limit)
  }

  /** Finds the end of the gap that follows `after`, such as the consumed head of a queue. */
  index(node: number, budget: IndexBudget, after?: Uint8Array, limit: number = 1): boolean {
    if (this.#pagesFromCache(node, limit)) return true
    if (after === undefined || !this.#cache.isUnstored(node, SlotField.changedIn)) return true
    this.#storedNames(node, after.subarray(0, orderedNameBytes), 1, budget).next()
    return budget.names > 0
  }

  children(node: number): Iterable<number> {
    const cache = this.#cache
    if (cache.hasAllChildren(node)) return this.#linked.children(node)
    return Array.from(this.#allNames(node), (name) => {
      const path = childPath(pathView(cache, node), name)
      const child = cache.find(path, 0, path.length)
      if (child === absent) throw this.#corruption(node)
      return child
    })
  }

  *#allNames(node: number): IterableIterator<Uint8Array> {
    const cache = this.#cache
    const nameAt = nameOffset(cache.int(node, IntField.pathLength))
    let count = 0
    for (const name of this.#storedNames(node, undefined, scanEntriesMax)) {
      count++
      yield name
    }
    for (const child of this.#unstoredChildren(node)) {
      count++
      yield pathView(cache, child).subarray(nameAt)
    }
    if (count !== this.#childCount(node)) throw this.#corruption(node)
  }

  /** The store's children in key order, except those that were deleted or created since its last complete write. It stops when the budget is spent. */
  *#storedNames(
    node: number,
    after: Uint8Array | undefined,
    pageEntries: number,
    budget: IndexBudget = { names: Infinity },
  ): IterableIterator<Uint8Array> {
    const cache = this.#cache
    const store = this.#store
    const nameAt = nameOffset(cache.int(node, IntField.pathLength))
    const range = childRange(pathView(cache, node), after)
    this.scans++
    if (this.#gapsGeneration !== cache.storedGeneration || this.#gaps.length > gapCountMax)
      this.#gaps = []
    this.#gapsGeneration = cache.storedGeneration
    for (
      let limit = pageEntries, { start } = range;
      budget.names > 0;
      limit = Math.min(2 * limit, scanEntriesMax)
    ) {
      const gap = this.#gaps.find(
        (it) => compareBytes(it.start, start) <= 0 && compareBytes(start, it.end) <= 0,
      )
      const page = store.scan({ start: gap?.end ?? start, end: range.end }, limit)
      let replacedCount = 0
      for (const path of store.guard(() => page.map(({ key, value }) => pathOfNode(key, value)))) {
        const slot = cache.peek(path, 0, path.length)
        const isReplaced =
          slot !== absent && (cache.isMissing(slot) || cache.isUnstored(slot, SlotField.createdIn))
        if (isReplaced) replacedCount++
        else yield path.subarray(nameAt)
      }
      if (page.length < limit) return
      const end = keyAfter(page.at(-1)!.key)
      if (gap !== undefined && replacedCount === limit) gap.end = end
      else if (replacedCount === scanEntriesMax) this.#gaps.push({ start, end })
      budget.names -= namesPerEntry * replacedCount
      start = end
    }
  }

  /** Oldest first, because selecting the lowest names is slowest in descending order. */
  #unstoredChildren(node: number): number[] {
    const cache = this.#cache
    const children: number[] = []
    for (
      let child = cache.int(node, IntField.lastChild);
      child !== absent && cache.isUnstored(child, SlotField.createdIn);
      child = cache.int(child, IntField.previousSibling)
    )
      children.push(child)
    return children.toReversed()
  }

  #pagesFromCache(node: number, limit: number): boolean {
    return this.#cache.hasAllChildren(node) && this.#childCount(node) <= 16 * limit
  }

  #childCount(node: number): number {
    return this.#cache.int(node, IntField.childCount)
  }

  #corruption(node: number): Error {
    const path = JSON.stringify(this.#cache.pathText(node))
    return this.#store.fail(storeCorruption(`the children of ${path} do not match its child count`))
  }
}

function sharesOrderedPart(name: Uint8Array, other: Uint8Array | undefined): boolean {
  return (
    other !== undefined &&
    name.length > orderedNameBytes &&
    compareBytes(name.subarray(0, orderedNameBytes), other.subarray(0, orderedNameBytes)) === 0
  )
}
