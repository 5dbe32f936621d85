/**
 * An index of one node's children by name. The names are divided into short ranges, and a range is sorted only when a page reads it. The
 * index is built in slices, between which children may come and go. A page then costs time in proportion to its size.
 *
 * 1. The ranges are in ascending order, and the first starts at the empty name.
 * 2. Each child before `#unindexed` in the order of siblings has one entry, in the range of its name. There are no other entries.
 * 3. Two neighbouring ranges together fill more than half of one, which bounds the memory per child.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { type IndexBudget, nameOffset } from './child-lists.ts'
import { absent, IntField, type NodeStore, noBytes } from './node-store.ts'

export const rangeEntriesMax = 512
/** A full range is split at the median of this many names. */
const sampleCount = 16

interface NameRange {
  /** The range ends where the next one starts. */
  readonly start: Uint8Array
  /** The first `count` are node numbers. */
  readonly entries: Int32Array
  count: number
  isSorted: boolean
}

export class ChildOrder {
  readonly #nodes: NodeStore
  readonly #nameAt: number
  readonly #ranges: NameRange[] = [emptyRange(noBytes)]
  /** The next child to index, or absent once the index is complete. */
  #unindexed: number

  constructor(nodes: NodeStore, parent: number) {
    this.#nodes = nodes
    this.#nameAt = nameOffset(nodes.int(parent, IntField.pathLength))
    this.#unindexed = nodes.int(parent, IntField.firstChild)
  }

  /** @returns whether the index is complete */
  build(budget: IndexBudget): boolean {
    const nodes = this.#nodes
    while (this.#unindexed !== absent && budget.names > 0) {
      const child = this.#unindexed
      this.#insert(child)
      this.#unindexed = nodes.int(child, IntField.nextSibling)
      budget.names -= 1 + ((nodes.int(child, IntField.pathLength) - this.#nameAt) >>> 5)
      nodes.progressed()
    }
    return this.#unindexed === absent
  }

  /** A new child is the last sibling, so an incomplete build will reach it. */
  add(child: number): void {
    if (this.#unindexed === absent) this.#insert(child)
  }

  /** The child must still be linked. */
  remove(child: number): void {
    const index = this.#rangeOf(child)
    const range = this.#ranges[index]!
    const at = this.#positionIn(range, child)
    if (child === this.#unindexed) this.#unindexed = this.#nodes.int(child, IntField.nextSibling)
    if (at === -1) return
    range.entries.copyWithin(at, at + 1, range.count--)
    this.#mergeIfSparse(index)
    if (index > 0) this.#mergeIfSparse(index - 1)
  }

  renumbered(from: number, to: number): void {
    const range = this.#ranges[this.#rangeOf(to)]!
    const at = this.#positionIn(range, from)
    if (at !== -1) range.entries[at] = to
    if (from === this.#unindexed) this.#unindexed = to
  }

  /** Copies of the first `limit` names that sort after `after`. It completes the index first, however long that takes. */
  names(after: Uint8Array, limit: number): Uint8Array[] {
    this.build({ names: Infinity })
    const ranges = this.#ranges
    const names: Uint8Array[] = []
    let index = lastStartingBy(ranges, after, 0, after.length)
    while (index < ranges.length && names.length < limit) {
      const range = ranges[index++]!
      const children = range.entries.subarray(0, range.count)
      // Unlike a typed array, an array sorts in linear time if little has changed.
      if (!range.isSorted) children.set(this.#sorted([...children]))
      range.isSorted = true
      for (const child of children)
        if (names.length < limit && this.#compareName(child, after) > 0)
          names.push(this.#name(child))
    }
    return names
  }

  #insert(child: number): void {
    const index = this.#rangeOf(child)
    const range = this.#ranges[index]!
    range.entries[range.count++] = child
    range.isSorted = false
    if (range.count === rangeEntriesMax) this.#split(index)
  }

  #split(index: number): void {
    const lower = this.#ranges[index]!
    const { entries } = lower
    const step = rangeEntriesMax / sampleCount
    const samples = Array.from({ length: sampleCount }, (_, i) => entries[i * step]!)
    const upper = emptyRange(this.#name(this.#sorted(samples)[sampleCount / 2]!))
    lower.count = 0
    for (const child of entries) {
      const part = this.#compareName(child, upper.start) < 0 ? lower : upper
      part.entries[part.count++] = child
    }
    this.#ranges.splice(index + 1, 0, upper)
    this.#mergeIfSparse(index + 1)
    if (index > 0) this.#mergeIfSparse(index - 1)
  }

  /** Merges a range with the next. */
  #mergeIfSparse(index: number): void {
    const lower = this.#ranges[index]!
    const upper = this.#ranges[index + 1]
    if (upper === undefined || lower.count + upper.count > rangeEntriesMax / 2) return
    lower.entries.set(upper.entries.subarray(0, upper.count), lower.count)
    lower.count += upper.count
    lower.isSorted &&= upper.isSorted
    this.#ranges.splice(index + 1, 1)
  }

  /** −1 if the build has not reached the child. */
  #positionIn({ entries, count }: NameRange, child: number): number {
    const at = entries.indexOf(child)
    if (at !== -1 && at < count) return at
    assertInvariant(this.#unindexed !== absent, 'a complete index has every child', child)
    return -1
  }

  #sorted(children: readonly number[]): number[] {
    return children.toSorted((a, b) => this.#compareChildren(a, b))
  }

  #rangeOf(child: number): number {
    const nodes = this.#nodes
    const last = this.#ranges.length - 1
    // Sequential names need no search.
    if (this.#compareName(child, this.#ranges[last]!.start) >= 0) return last
    const at = nodes.pathOffset(child)
    const end = at + nodes.int(child, IntField.pathLength)
    return lastStartingBy(this.#ranges, nodes.pathChunk(child), at + this.#nameAt, end)
  }

  #name(child: number): Uint8Array {
    const nodes = this.#nodes
    const at = nodes.pathOffset(child)
    return nodes
      .pathChunk(child)
      .slice(at + this.#nameAt, at + nodes.int(child, IntField.pathLength))
  }

  #compareName(child: number, name: Uint8Array): number {
    const nodes = this.#nodes
    const at = nodes.pathOffset(child)
    const end = at + nodes.int(child, IntField.pathLength)
    return compareSpans(nodes.pathChunk(child), at + this.#nameAt, end, name, 0, name.length)
  }

  #compareChildren(a: number, b: number): number {
    const nodes = this.#nodes
    const aAt = nodes.pathOffset(a)
    const bAt = nodes.pathOffset(b)
    return compareSpans(
      nodes.pathChunk(a),
      aAt + this.#nameAt,
      aAt + nodes.int(a, IntField.pathLength),
      nodes.pathChunk(b),
      bAt + this.#nameAt,
      bAt + nodes.int(b, IntField.pathLength),
    )
  }
}

function emptyRange(start: Uint8Array): NameRange {
  return { start, entries: new Int32Array(rangeEntriesMax), count: 0, isSorted: false }
}

/** The index of the last range that starts at or before the name `bytes[start, end)`. */
function lastStartingBy(
  ranges: readonly NameRange[],
  bytes: Uint8Array,
  start: number,
  end: number,
): number {
  let low = 0
  let high = ranges.length - 1
  // What the name shares with both bounds, it shares with all starts between them.
  let lowShared = 0
  let highShared = 0
  while (low < high) {
    const middle = (low + high + 1) >>> 1
    const first = ranges[middle]!.start
    const common = Math.min(end - start, first.length)
    let i = Math.min(lowShared, highShared)
    while (i < common && bytes[start + i] === first[i]) i++
    if (i < common ? bytes[start + i]! > first[i]! : i === first.length) {
      low = middle
      lowShared = i
    } else {
      high = middle - 1
      highShared = i
    }
  }
  return low
}

function compareSpans(
  a: Uint8Array,
  aStart: number,
  aEnd: number,
  b: Uint8Array,
  bStart: number,
  bEnd: number,
): number {
  const common = Math.min(aEnd - aStart, bEnd - bStart)
  for (let i = 0; i < common; i++)
    if (a[aStart + i] !== b[bStart + i]) return a[aStart + i]! - b[bStart + i]!
  return aEnd - aStart - (bEnd - bStart)
}
