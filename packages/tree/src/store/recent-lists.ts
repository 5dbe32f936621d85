/**
 * The encoded child lists that were read repeatedly, as when many clients watch one parent. Copying such a list is ten times as fast as
 * visiting its children.
 *
 * 1. A list is forgotten as soon as its node gains or loses a child, or gets another number.
 * 2. A list is kept only from its second read on, so a list that changes between reads costs no copy.
 * 3. Each node has one possible slot, and displaces the node that was there.
 */
const slotBits = 5
/** A shorter list is encoded as fast as it is copied. */
const listBytesMin = 128
/** Bounds the memory of all slots to 512 KiB. */
const listBytesMax = 16_384
const noNode = -1

export class RecentLists {
  readonly #nodeBySlot = new Int32Array(1 << slotBits).fill(noNode)
  readonly #listBySlot: (Uint8Array | undefined)[] = Array.from({ length: 1 << slotBits })

  find(node: number): Uint8Array | undefined {
    const slot = slotOf(node)
    return this.#nodeBySlot[slot] === node ? this.#listBySlot[slot] : undefined
  }

  /** The node's list has just been encoded as `bytes[start, end)`. */
  encoded(node: number, bytes: Uint8Array, start: number, end: number): void {
    if (end - start < listBytesMin || end - start > listBytesMax) return
    const slot = slotOf(node)
    const isRepeated = this.#nodeBySlot[slot] === node
    this.#nodeBySlot[slot] = node
    this.#listBySlot[slot] = isRepeated ? new Uint8Array(bytes.subarray(start, end)) : undefined
  }

  forget(node: number): void {
    const slot = slotOf(node)
    if (this.#nodeBySlot[slot] !== node) return
    this.#nodeBySlot[slot] = noNode
    this.#listBySlot[slot] = undefined
  }
}

/** Parents with equally many children have evenly spaced numbers, so the low bits alone would collide. */
function slotOf(node: number): number {
  return Math.imul(node, 0x9e3779b1) >>> (32 - slotBits)
}
