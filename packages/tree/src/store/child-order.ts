/**
 * The children of one node in name order, sorted only as far as pages have needed. The names are divided into ranges. A page splits the
 * ranges that it reads until they are short, and sorts those. The first page therefore costs a few passes over the children instead of a
 * complete sort, and later pages cost time in proportion to their size, amortised.
 *
 * 1. The ranges are in ascending order, and the first starts at the empty name.
 * 2. Every child has an entry in the range of its name.
 * 3. A deleted child's entry stays until its range is read. Its node number may have been reused, so an entry counts only if the node is
 *    a child with a name in that range, and only once.
 */
import { compareBytes, nameOffset } from './child-lists.ts'
import { IntField, type NodeStore, noBytes } from './node-store.ts'

/** A longer range is split before it is sorted. */
export const sortedEntriesMax = 512
const partEntries = 128
const partsMax = 32

interface NameRange {
  /** The range ends where the next one starts. */
  readonly start: Uint8Array
  entries: number[]
}

export class ChildOrder {
  /** Includes the entries of deleted children. */
  entryCount: number
  readonly #nodes: NodeStore
  readonly #parent: number
  readonly #nameAt: number
  readonly #ranges: NameRange[]

  constructor(nodes: NodeStore, parent: number, children: number[]) {
    this.#nodes = nodes
    this.#parent = parent
    this.#nameAt = nameOffset(nodes.int(parent, IntField.pathLength))
    this.#ranges = [{ start: noBytes, entries: children }]
    this.entryCount = children.length
  }

  add(child: number): void {
    this.#rangeOf(this.#ranges, child).entries.push(child)
    this.entryCount++
  }

  /** Copies of the first `limit` names that sort after `after`. */
  names(after: Uint8Array, limit: number): Uint8Array[] {
    const ranges = this.#ranges
    const names: Uint8Array[] = []
    let index = this.#indexOf(after)
    while (index < ranges.length && names.length < limit) {
      const range = ranges[index]!
      this.#setEntries(range, this.#liveEntries(index))
      if (range.entries.length > sortedEntriesMax) {
        this.#split(index)
        index = Math.max(index, this.#indexOf(after))
      } else if (range.entries.length === 0 && index > 0) ranges.splice(index, 1)
      else {
        this.#sort(range)
        for (const child of range.entries)
          if (names.length < limit && this.#compareName(child, after) > 0)
            names.push(this.#name(child))
        index++
      }
    }
    return names
  }

  #liveEntries(index: number): number[] {
    const { start, entries } = this.#ranges[index]!
    const end = this.#ranges[index + 1]?.start
    return entries.filter(
      (child) =>
        this.#nodes.has(child) &&
        this.#nodes.int(child, IntField.parent) === this.#parent &&
        this.#compareName(child, start) >= 0 &&
        (end === undefined || this.#compareName(child, end) < 0),
    )
  }

  /** Divides a range at sampled names. Repeated entries or unlucky samples leave one part long; the range is then sorted instead. */
  #split(index: number): void {
    const range = this.#ranges[index]!
    const { entries } = range
    const count = Math.min(partsMax, Math.ceil(entries.length / partEntries))
    const starts = Array.from({ length: count - 1 }, (_, i) =>
      this.#name(entries[Math.floor(((i + 1) * entries.length) / count)]!),
    )
    const parts = [range.start, ...starts.toSorted(compareBytes)].map((start): NameRange => ({
      start,
      entries: [],
    }))
    for (const child of entries) this.#rangeOf(parts, child).entries.push(child)
    if (parts.some((part) => part.entries.length > 0.9 * entries.length)) this.#sort(range)
    else this.#ranges.splice(index, 1, ...parts)
  }

  /** Also removes repeated entries. */
  #sort(range: NameRange): void {
    const sorted = range.entries.toSorted((a, b) => this.#compareChildren(a, b))
    this.#setEntries(
      range,
      sorted.filter((child, i) => i === 0 || child !== sorted[i - 1]),
    )
  }

  #setEntries(range: NameRange, entries: number[]): void {
    this.entryCount += entries.length - range.entries.length
    range.entries = entries
  }

  #indexOf(name: Uint8Array): number {
    return lastStartingBy(this.#ranges, name, 0, name.length)
  }

  #rangeOf(ranges: readonly NameRange[], child: number): NameRange {
    const nodes = this.#nodes
    const at = nodes.pathOffset(child)
    const end = at + nodes.int(child, IntField.pathLength)
    return ranges[lastStartingBy(ranges, nodes.pathChunk(child), at + this.#nameAt, end)]!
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

/** The index of the last range that starts at or before the name `bytes[start, end)`. */
function lastStartingBy(
  ranges: readonly NameRange[],
  bytes: Uint8Array,
  start: number,
  end: number,
): number {
  let low = 0
  let high = ranges.length - 1
  while (low < high) {
    const middle = (low + high + 1) >>> 1
    const first = ranges[middle]!.start
    if (compareSpans(bytes, start, end, first, 0, first.length) >= 0) low = middle
    else high = middle - 1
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
