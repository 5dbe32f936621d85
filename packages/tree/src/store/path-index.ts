/**
 * Finds nodes by the hash of their path, with an extendible hash table. It grows by at most one 128 KiB segment at a time, so no create
 * waits for millions of entries to be rehashed.
 *
 * 1. The upper bits of a hash select the segment through the directory. The lower bits select the slot in it.
 * 2. A slot is two numbers: node + 1, or 0 if the slot is empty, and the node's hash. There is no empty slot between a node and its
 *    home slot.
 *
 * With the hash in the slot, probing and splitting read no node records. In a large tree, each such read misses the CPU's caches.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Reclamation } from './reclaimer.ts'

const firstSegmentSlots = 1_024
/** A segment doubles up to this size, and then splits. Large segments are few, so their objects stay in the CPU's caches. */
const segmentSlotsDefault = 16_384
/** The directory does not double beyond this depth. A full segment then grows instead of splitting. */
const depthMax = 20
/** A slot has 8 bytes, and a segment that grows is between 3/8 and 3/4 full. */
const meanEntryBytes = 16

/** The nodes behind an index: it stores only their numbers and hashes. */
export interface IndexedNodes {
  hasPath(node: number, bytes: Uint8Array, start: number, end: number): boolean
}

class Segment {
  slots: Int32Array
  readonly depth: number
  count = 0
  constructor(depth: number, slotCount: number) {
    this.depth = depth
    this.slots = new Int32Array(2 * slotCount)
  }

  get slotCount(): number {
    return this.slots.length >>> 1
  }
}

/** The table itself. A node is any 32-bit number but −1, and the caller tells nodes with the same hash apart. */
export class HashIndex {
  readonly #segmentSlots: number
  #directory: Segment[] = [new Segment(0, firstSegmentSlots)]
  #depth = 0
  #size = 0

  constructor(segmentSlots: number = segmentSlotsDefault) {
    this.#segmentSlots = segmentSlots
  }

  get size(): number {
    return this.#size
  }

  get usedBytes(): number {
    return this.#size * meanEntryBytes
  }

  /** The node with this hash that follows `rank` others, or −1. */
  withHash(hash: number, rank: number): number {
    const { slots } = this.#segment(hash)
    const mask = slots.length - 1
    for (let at = homeOf(hash, mask); ; at = (at + 2) & mask) {
      const node = (slots[at]! - 1) | 0
      if (node === -1 || (slots[at + 1] === (hash | 0) && rank-- === 0)) return node
    }
  }

  /**
   * The nodes, in groups of one hash. The table may change between groups: a hash that stays in it appears exactly once.
   * @param rankOf orders the nodes of a table that has one segment
   */
  *groups(rankOf?: (node: number) => number): IterableIterator<readonly number[]> {
    for (const { slots, depth } of this.#segments()) {
      const used: number[] = []
      for (let at = 0; at < slots.length; at += 2) if (slots[at] !== 0) used.push(at)
      if (depth === 0 && rankOf) used.sort((a, b) => rankOf(slots[a]! - 1) - rankOf(slots[b]! - 1))
      for (const hash of new Set(used.map((at) => slots[at + 1]!))) {
        const nodes: number[] = []
        for (let node; (node = this.withHash(hash, nodes.length)) !== -1;) nodes.push(node)
        yield nodes
      }
    }
  }

  /** Replaces the segments that are less than an eighth full with smaller ones. */
  *shrink(): Reclamation {
    if (this.#depth === 0) return
    for (const segment of this.#segments()) {
      let { slotCount } = segment
      while (slotCount > firstSegmentSlots && 8 * segment.count < slotCount) slotCount /= 2
      if (slotCount < segment.slotCount) yield resize(segment, slotCount)
    }
  }

  replace(hash: number, from: number, to: number): void {
    this.remove(hash, from)
    this.add(hash, to)
  }

  /** Reads the slot of a hash into the CPU's cache. The caller must keep the result, or the compiler drops the read. */
  prefetch(hash: number): number {
    const { slots } = this.#segment(hash)
    return slots[homeOf(hash, slots.length - 1)]!
  }

  add(hash: number, node: number): void {
    let segment = this.#segment(hash)
    while (segment.count >= segment.slotCount * 0.75) {
      if (segment.slotCount >= this.#segmentSlots && segment.depth < depthMax)
        this.#split(hash, segment)
      else resize(segment, 2 * segment.slotCount)
      segment = this.#segment(hash)
    }
    insert(segment, hash, node)
    this.#size++
  }

  remove(hash: number, node: number): void {
    const segment = this.#segment(hash)
    const { slots } = segment
    const mask = slots.length - 1
    let hole = homeOf(hash, mask)
    while (slots[hole] !== node + 1) {
      assertInvariant(slots[hole] !== 0, 'a node that is removed is in the path index', node)
      hole = (hole + 2) & mask
    }
    // Shift back the entries that probed past the freed slot, so that lookups still find them without tombstones.
    for (let at = (hole + 2) & mask; slots[at] !== 0; at = (at + 2) & mask) {
      const home = homeOf(slots[at + 1]!, mask)
      if (((at - home) & mask) >= ((at - hole) & mask)) {
        slots[hole] = slots[at]!
        slots[hole + 1] = slots[at + 1]!
        hole = at
      }
    }
    slots[hole] = 0
    segment.count--
    this.#size--
  }

  /** Segments never merge, so the end of one remains the start of another when the table changes. */
  *#segments(): IterableIterator<Segment> {
    for (let hash = 0; hash < 2 ** 32;) {
      const segment = this.#segment(hash | 0)
      hash += 2 ** (32 - segment.depth)
      yield segment
    }
  }

  #segment(hash: number): Segment {
    // A shift by 32 is a shift by 0 in JavaScript, and the directory of depth 0 has one segment.
    return this.#directory[this.#depth === 0 ? 0 : hash >>> (32 - this.#depth)]!
  }

  #split(hash: number, full: Segment): void {
    if (full.depth === this.#depth) {
      this.#directory = this.#directory.flatMap((segment) => [segment, segment])
      this.#depth++
    }
    const depth = full.depth + 1
    const halves = [new Segment(depth, full.slotCount), new Segment(depth, full.slotCount)] as const
    const { slots } = full
    for (let at = 0; at < slots.length; at += 2) {
      if (slots[at] === 0) continue
      const nodeHash = slots[at + 1]!
      insert(halves[((nodeHash >>> (32 - depth)) & 1) as 0 | 1], nodeHash, slots[at]! - 1)
    }
    const span = 1 << (this.#depth - full.depth)
    const first = (hash >>> (32 - this.#depth)) & ~(span - 1)
    for (let i = 0; i < span; i++) this.#directory[first + i] = halves[i < span / 2 ? 0 : 1]
  }
}

export class PathIndex extends HashIndex {
  readonly #nodes: IndexedNodes

  constructor(nodes: IndexedNodes, segmentSlots?: number) {
    super(segmentSlots)
    this.#nodes = nodes
  }

  /** The node with the path `bytes[start, end)`, or −1. */
  find(hash: number, bytes: Uint8Array, start: number, end: number): number {
    for (let rank = 0; ; rank++) {
      const node = this.withHash(hash, rank)
      if (node === -1 || this.#nodes.hasPath(node, bytes, start, end)) return node
    }
  }
}

/** Returns the previous slots. */
function resize(segment: Segment, slotCount: number): Int32Array {
  const resized = new Segment(segment.depth, slotCount)
  const { slots } = segment
  for (let at = 0; at < slots.length; at += 2)
    if (slots[at] !== 0) insert(resized, slots[at + 1]!, slots[at]! - 1)
  segment.slots = resized.slots
  return slots
}

/** The array index at which the search for a hash starts. */
function homeOf(hash: number, mask: number): number {
  return (hash << 1) & mask
}

function insert(segment: Segment, hash: number, node: number): void {
  const { slots } = segment
  const mask = slots.length - 1
  let at = homeOf(hash, mask)
  while (slots[at] !== 0) at = (at + 2) & mask
  slots[at] = node + 1
  slots[at + 1] = hash
  segment.count++
}
