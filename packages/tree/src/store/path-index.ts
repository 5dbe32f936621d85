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
import { assertInvariant } from '@quorate/protocol'

const firstSegmentSlots = 1_024
/** A segment doubles up to this size, and then splits. Large segments are few, so their objects stay in the CPU's caches. */
const segmentSlotsDefault = 16_384
/** The directory does not double beyond this depth. A full segment then grows instead of splitting. */
const depthMax = 20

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

export class PathIndex {
  readonly #nodes: IndexedNodes
  readonly #segmentSlots: number
  #directory: Segment[] = [new Segment(0, firstSegmentSlots)]
  #depth = 0
  #size = 0

  constructor(nodes: IndexedNodes, segmentSlots: number = segmentSlotsDefault) {
    this.#segmentSlots = segmentSlots
    this.#nodes = nodes
  }

  get size(): number {
    return this.#size
  }

  /** The node with the path `bytes[start, end)`, or −1. */
  find(hash: number, bytes: Uint8Array, start: number, end: number): number {
    const { slots } = this.#segment(hash)
    const mask = slots.length - 1
    for (let at = homeOf(hash, mask); ; at = (at + 2) & mask) {
      const node = slots[at]! - 1
      if (node === -1) return -1
      if (slots[at + 1] === (hash | 0) && this.#nodes.hasPath(node, bytes, start, end)) return node
    }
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
      else this.#enlarge(segment)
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

  #enlarge(full: Segment): void {
    const larger = new Segment(full.depth, 2 * full.slotCount)
    const { slots } = full
    for (let at = 0; at < slots.length; at += 2)
      if (slots[at] !== 0) insert(larger, slots[at + 1]!, slots[at]! - 1)
    full.slots = larger.slots
  }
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
