/**
 * Assigns the numbers of fixed-size records, which their owner keeps in pages. The lowest free number is always taken, so that the last
 * pages empty out and can be dropped.
 *
 * 1. A bit of level 0 is set if its number is in use. A bit of a higher level is set if that word of the level below is full.
 * 2. No word of the top level before `#firstOpenWord` has a clear bit.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { type Reclamation, sliceRecords } from './reclaimer.ts'

export const pageShift = 12
export const pageRecords = 4_096
export const pageMask = 4_095
const firstPageRecordsMin = 128
/** Fewer unused records are not worth a compaction. */
const spareCountMin = 8 * pageRecords
const fullWord = -1

export interface RecordPages {
  /** Gives the page room for this many records, and keeps those that it has. */
  grow(page: number, recordCount: number): void
  /** Drops an empty page, and returns its arrays. */
  drop(page: number): readonly ArrayBufferView[]
}

export class RecordNumbers {
  readonly #pages: RecordPages
  readonly #capacityByPage: number[] = []
  #level0: Int32Array = new Int32Array(1_024)
  #level1: Int32Array = new Int32Array(32)
  #level2: Int32Array = new Int32Array(1)
  #firstOpenWord = 0
  #count = 0
  #capacity = 0
  #end = 0
  /** Records that cannot move are visited again only after this many more have been freed. */
  #awaitedFreeCount = 0

  constructor(pages: RecordPages) {
    this.#pages = pages
  }

  get count(): number {
    return this.#count
  }

  /** One more than the highest number that was ever taken. */
  get end(): number {
    return this.#end
  }

  has(record: number): boolean {
    return (this.#level0[record >>> 5]! & (1 << record)) !== 0
  }

  take(): number {
    while (this.#level2[this.#firstOpenWord] === fullWord)
      if (++this.#firstOpenWord === this.#level2.length) this.#growLevels()
    const top = this.#firstOpenWord
    const middle = firstClearBit(this.#level2, top)
    const word = firstClearBit(this.#level1, middle)
    const record = firstClearBit(this.#level0, word)
    if (setBit(this.#level0, record) && setBit(this.#level1, word)) setBit(this.#level2, middle)
    const page = record >>> pageShift
    if (page === this.#capacityByPage.length) this.#capacityByPage.push(0)
    if ((record & pageMask) === this.#capacityByPage[page]) this.#growPage(page)
    if (record === this.#end) this.#end++
    this.#count++
    return record
  }

  free(record: number): void {
    assertInvariant(this.has(record), 'a record that is freed is in use', record)
    clearBit(this.#level0, record)
    clearBit(this.#level1, record >>> 5)
    clearBit(this.#level2, record >>> 10)
    this.#firstOpenWord = Math.min(this.#firstOpenWord, record >>> 15)
    this.#count--
    if (this.#awaitedFreeCount > 0) this.#awaitedFreeCount--
  }

  /**
   * Empties and drops the last pages, if at least an eighth of all records are unused.
   * @param move gives the record a new number, if it can, and returns how many records it has changed
   */
  *compact(move: (record: number) => number): Reclamation {
    const spareCount = this.#capacity - this.#count
    if (this.#awaitedFreeCount > 0 || spareCount < Math.max(spareCountMin, this.#capacity / 8))
      return
    let work = 0
    let fixedCount = 0
    for (let page = this.#capacityByPage.length - 1; page * pageRecords > this.#count; page--) {
      if (this.#capacityByPage[page] === 0) continue
      const first = page * pageRecords
      for (let record = first; record < first + pageRecords; record++) {
        if (!this.has(record)) continue
        work += Math.max(1, move(record))
        if (this.has(record)) fixedCount++
        if (work < sliceRecords) continue
        work = 0
        yield
      }
      const words = this.#level0.subarray(first >>> 5, (first + pageRecords) >>> 5)
      if (words.some((word) => word !== 0)) yield
      else {
        this.#setCapacity(page, 0)
        yield* this.#pages.drop(page)
      }
    }
    this.#awaitedFreeCount = Math.ceil(fixedCount / 4)
  }

  /** The first page doubles until it is full-size, because a process with many tables has mostly small ones. */
  #growPage(page: number): void {
    const count =
      page > 0 ? pageRecords : Math.max(firstPageRecordsMin, 2 * this.#capacityByPage[0]!)
    this.#pages.grow(page, count)
    this.#setCapacity(page, count)
  }

  #setCapacity(page: number, count: number): void {
    this.#capacity += count - this.#capacityByPage[page]!
    this.#capacityByPage[page] = count
  }

  #growLevels(): void {
    this.#level0 = extend(new Int32Array(2 * this.#level0.length), this.#level0)
    this.#level1 = extend(new Int32Array(2 * this.#level1.length), this.#level1)
    this.#level2 = extend(new Int32Array(2 * this.#level2.length), this.#level2)
  }
}

/** Copies `smaller` to the start of `larger`. */
export function extend<T extends Uint8Array | Uint16Array | Int32Array | Float64Array>(
  larger: T,
  smaller: ArrayLike<number> = [],
): T {
  larger.set(smaller)
  return larger
}

function firstClearBit(level: Int32Array, word: number): number {
  const bits = level[word]!
  return (word << 5) + 31 - Math.clz32(~bits & (bits + 1))
}

/** Returns whether the bit's word is now full. A shift uses only the lowest five bits of its count. */
function setBit(level: Int32Array, bit: number): boolean {
  return (level[bit >>> 5]! |= 1 << bit) === fullWord
}

function clearBit(level: Int32Array, bit: number): void {
  level[bit >>> 5]! &= ~(1 << bit)
}
