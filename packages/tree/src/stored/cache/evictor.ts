/** Keeps the cache within its budget, with the CLOCK algorithm: a record is evicted if it was not looked up during one pass. */
import { rootNode } from '../../store/node-store.ts'
import type { MergedChildLists } from './merged-child-lists.ts'
import { type NodeCache, slotBytes } from './node-cache.ts'
import { SlotField, SlotFlag } from './slot-states.ts'

/** The records that one call may visit. This bounds the cost of an event-loop iteration in which nothing can be evicted. */
const stepsPerCall = 256
/** The extra records that one call may visit for each byte by which the cache has grown since the previous call. */
const stepsPerByte = 16 / slotBytes

export class Evictor {
  evictions = 0
  readonly #cache: NodeCache
  readonly #lists: MergedChildLists
  readonly #budgetBytes: number
  #hand = 0
  #bytesAfterRun = 0
  #storedGeneration = 0

  constructor(cache: NodeCache, lists: MergedChildLists, budgetBytes: number) {
    this.#cache = cache
    this.#lists = lists
    this.#budgetBytes = budgetBytes
  }

  /** Freed records keep their memory, so they count too, but for at most half the budget. */
  get usedBytes(): number {
    const { recordCount, states, slab } = this.#cache
    const reservedBytes = Math.min(states.end * slotBytes, this.#budgetBytes / 2)
    return Math.max(recordCount * slotBytes, reservedBytes) + slab.usedBytes + this.#lists.usedBytes
  }

  run(): void {
    const cache = this.#cache
    const { end } = cache.states
    // A completed write makes many records evictable at once.
    const hasStored = cache.storedGeneration !== this.#storedGeneration
    const earned = stepsPerCall + stepsPerByte * Math.max(0, this.usedBytes - this.#bytesAfterRun)
    this.#storedGeneration = cache.storedGeneration
    let steps = hasStored ? 3 * end : Math.min(earned, 3 * end)
    for (; steps > 0 && this.usedBytes > this.#budgetBytes; steps--) {
      this.#hand = this.#hand + 1 < end ? this.#hand + 1 : 0
      this.#visit(this.#hand)
    }
    this.#bytesAfterRun = this.usedBytes
  }

  #visit(slot: number): void {
    const cache = this.#cache
    const { states } = cache
    if (!states.has(slot, SlotFlag.used) || states.get(slot, SlotField.pins) > 0) return
    if (states.has(slot, SlotFlag.referenced)) {
      states.setFlag(slot, SlotFlag.referenced, false)
      return
    }
    this.#lists.forget(slot)
    if (slot === rootNode || states.get(slot, SlotField.cachedChildren) > 0) return
    if (cache.isUnstored(slot, SlotField.changedIn)) return
    cache.evict(slot)
    this.evictions++
  }
}
