import type { Proposal } from '@quorate/consensus/engine/terms'
import { isSuccessor } from '@quorate/log/txn-log/log-format'
import type { Zxid } from '@quorate/protocol/txn/zxid'

/** The same amount that a leader keeps for learners that reconnect. */
const recentBytesDefault = 33_554_432
const ringBytesMin = 4_096
const ringGrowthFactor = 8

interface Entry {
  readonly zxid: Zxid
  /** The offset in the ring, plus the ring's length for each earlier lap. */
  readonly position: number
  readonly length: number
}

/**
 * The newest transactions of a log that is read from old to new, without a gap. They are copied into a ring buffer, because separate
 * copies would turn the whole log into garbage faster than it is collected.
 */
export class RecentProposals {
  readonly #countMax: number
  readonly #bytesMax: number
  #ring = new Uint8Array(0)
  #entries: Entry[] = []
  /** The entries before this index have been evicted. */
  #first = 0

  constructor(limits: {
    readonly recentCountMax: number
    readonly recentBytesMax?: number | undefined
  }) {
    this.#countMax = limits.recentCountMax
    this.#bytesMax = Math.floor(limits.recentBytesMax ?? recentBytesDefault)
  }

  /** Their bytes are valid until the next {@link add}. */
  newest(): Proposal[] {
    return this.#entries.slice(this.#first).map(({ zxid, position, length }) => {
      const offset = position % this.#ring.length
      return { zxid, bytes: this.#ring.subarray(offset, offset + length) }
    })
  }

  /** Copies the transaction `bytes[start, end)`. */
  add(zxid: Zxid, bytes: Uint8Array, start: number, end: number): void {
    if (this.#countMax === 0) return
    const length = end - start
    if (length > this.#bytesMax) return this.#keepFrom(Infinity)
    const last = this.#entries.at(-1)
    if (last !== undefined && !isSuccessor(last.zxid, zxid)) this.#keepFrom(Infinity)
    if (this.#entries.length - this.#first === this.#countMax) this.#first++
    while (!this.#fits(length)) {
      if (this.#ring.length < this.#bytesMax) this.#grow()
      else this.#first++
    }
    const position = this.#positionFor(length)
    this.#ring.set(bytes.subarray(start, end), position % this.#ring.length)
    this.#entries.push({ zxid, position, length })
    // Compact only occasionally, because that copies the whole list.
    if (2 * this.#first > this.#entries.length) this.#keepFrom(this.#first)
  }

  /** A transaction that would cross the end of the ring starts the next lap. */
  #positionFor(length: number): number {
    const last = this.#entries.at(-1)
    if (last === undefined) return 0
    const end = last.position + last.length
    const restBytes = this.#ring.length - (end % this.#ring.length)
    return length <= restBytes ? end : end + restBytes
  }

  #fits(length: number): boolean {
    const oldest = this.#entries[this.#first]
    const usedBytes = oldest === undefined ? 0 : this.#positionFor(length) - oldest.position
    return usedBytes + length <= this.#ring.length
  }

  #grow(): void {
    const kept = this.newest()
    const ringBytes = Math.max(ringBytesMin, ringGrowthFactor * this.#ring.length)
    this.#ring = new Uint8Array(Math.min(ringBytes, this.#bytesMax))
    this.#keepFrom(Infinity)
    for (const { zxid, bytes } of kept) this.add(zxid, bytes, 0, bytes.length)
  }

  #keepFrom(index: number): void {
    this.#entries = this.#entries.slice(index)
    this.#first = 0
  }
}
