/**
 * The memory for paths and data: blocks of bytes inside large chunks. A million znodes cost the garbage collector nothing, and freeing
 * a block takes a few stores.
 *
 * 1. A block is identified by a ref: the index of its first 16-byte unit across all chunks. 0 means no block.
 * 2. A chunk is divided into 64 KiB pages. A page holds blocks of one size class, or is part of a run of pages that holds one large
 *    block. When its last block is freed, a page becomes available to any class.
 * 3. The free blocks of a page form a list through their first two bytes.
 * 4. The pages of a retiring chunk are in no list, so the chunk gets no new blocks.
 *
 * The first chunks are short, each twice as long as the previous one, because a process with many trees has mostly small ones. The
 * remaining page numbers of a short chunk stay unused. A block larger than a chunk gets its own chunk, which is dropped when it is freed.
 */
import { copyBytes } from '@quorate/protocol/platform/copy-bytes'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { TreeError } from '../tree-error.ts'
import type { Reclamation } from './reclaimer.ts'
import { extend } from './record-numbers.ts'
import { type ViewedBytes, viewOf } from './writer-view.ts'

const unitShift = 4
const unitsPerPageShift = 12
const unitsPerPage = 1 << unitsPerPageShift
const pagesPerChunk = 64
const pagesOfFirstChunk = 4
/** The number of doublings from the first chunk to a full-size one. */
const doublingsMax = 4
const unitsPerChunkShift = 18
/** A ref has 32 bits, which address 64 GiB. */
const addressableChunks = 2 ** (32 - unitsPerChunkShift)
const pageBytes = unitsPerPage << unitShift

/** The units of each size class: every count up to 16, then four steps per doubling, up to half a page. */
const classUnits: readonly number[] = sizeClasses()
const classByUnits: Uint8Array = classLookup()
const smallUnitsMax = unitsPerPage / 2
const noPage = -1
const noUnit = 0xffff
/** Special values in `PageTable.sizeClass`, besides the size class numbers. */
const freePage = 0xff
const largePage = 0xfe
const chunkBytes = pagesPerChunk * pageBytes
/** A compaction leaves this much unused, for partly filled pages. */
const slackBytes = chunkBytes / 4
/** A longer span is copied faster by `set`, although that needs a new view. */
const wordCopyBytesMax = 256
const noFailure = { usedBytes: 0, spareBytes: 0 }

export class ByteSlab {
  /** Dropped chunks are undefined; their numbers are used again. */
  readonly #chunks: (Uint8Array | undefined)[] = []
  /** The same chunks, viewed as 32-bit numbers. */
  readonly #words: (Int32Array | undefined)[] = []
  readonly #views: (DataView | undefined)[] = []
  readonly #pages = new PageTable()
  /** For each class the first page that has a free block. */
  readonly #pageWithRoomByClass = new Int32Array(classUnits.length).fill(noPage)
  #firstFreePage = noPage
  /** For each run length, no chunk before this one has such a run of free pages. */
  readonly #firstChunkWithRun = new Int32Array(pagesPerChunk + 1)
  #usedBytes = 0
  /** The chunks that {@link compact} is emptying. */
  readonly #retiring = new Set<number>()
  /** The last compaction that freed nothing, because the blocks fit no more tightly. It is repeated only after the slab has changed much. */
  #failed = noFailure
  readonly #chunksMax: number

  constructor(chunksMax: number = addressableChunks) {
    this.#chunksMax = chunksMax
  }

  /** Bytes in blocks, rounding included. */
  get usedBytes(): number {
    return this.#usedBytes
  }

  /** Bytes taken from the platform. */
  get reservedBytes(): number {
    return this.#chunks.reduce((sum, chunk) => sum + (chunk?.length ?? 0), 0)
  }

  /** The chunk that a block is in; its bytes start at {@link offsetOf}. */
  chunkOf(ref: number): Uint8Array {
    return this.#chunks[ref >>> unitsPerChunkShift]!
  }

  /** The block's chunk as 32-bit numbers, in native byte order. */
  wordsOf(ref: number): Int32Array {
    return this.#words[ref >>> unitsPerChunkShift]!
  }

  offsetOf(ref: number): number {
    return (ref & ((1 << unitsPerChunkShift) - 1)) << unitShift
  }

  /** Copies `length` bytes of a block, after its first `skipped`, to `target` at `at`. */
  copy(ref: number, skipped: number, length: number, target: ViewedBytes, at: number): void {
    const start = this.offsetOf(ref) + skipped
    if (length < 4 || length > wordCopyBytesMax)
      return copyBytes(this.chunkOf(ref), start, start + length, target.bytes, at)
    const source = this.#views[ref >>> unitsPerChunkShift]!
    const { view } = target
    // The last word may overlap the one before it.
    const last = length - 4
    for (let i = 0; i < last; i += 4) view.setInt32(at + i, source.getInt32(start + i, true), true)
    view.setInt32(at + last, source.getInt32(start + last, true), true)
  }

  /**
   * A block of at least `length` bytes; 0 for a length of 0.
   * @throws TreeError TREE_TOO_LARGE if no address is left
   */
  allocate(length: number): number {
    if (length === 0) return 0
    const units = (length + 15) >>> unitShift
    if (units > smallUnitsMax) return this.#allocateLarge(length)
    const sizeClass = classByUnits[units]!
    let page = this.#pageWithRoomByClass[sizeClass]!
    if (page === noPage) page = this.#openPage(sizeClass)
    this.#usedBytes += classUnits[sizeClass]! << unitShift
    return this.#takeBlock(page, sizeClass)
  }

  /** @param length the length that was passed to `allocate` */
  free(ref: number, length: number): void {
    if (ref === 0) return
    const page = ref >>> unitsPerPageShift
    const sizeClass = this.#pages.sizeClass[page]!
    assertInvariant(sizeClass !== freePage, 'a block that is freed is on a page in use', ref)
    if (sizeClass === largePage) {
      this.#freeLarge(page, length)
      return
    }
    this.#usedBytes -= classUnits[sizeClass]! << unitShift
    this.#giveBlock(ref, page, sizeClass)
  }

  /**
   * Moves the blocks of the emptiest chunks into the gaps of the others, if at least an eighth of the slab is unused.
   * @param evacuation calls {@link move} for every block that {@link mustMove}
   */
  *compact(evacuation: Reclamation): Reclamation {
    const { reservedBytes, usedBytes } = this
    const spareBytes = reservedBytes - usedBytes
    if (usedBytes < (7 / 8) * this.#failed.usedBytes) this.#failed = noFailure
    const chunks = this.#sparseChunks(spareBytes - this.#failed.spareBytes)
    if (chunks.length === 0) return
    for (const chunk of chunks) this.#retire(chunk)
    for (const chunk of chunks) if (this.#usedBytesOf(chunk) === 0) yield this.#drop(chunk)
    if (this.#retiring.size > 0) yield* evacuation
    for (const chunk of this.#retiring) yield this.#drop(chunk)
    // Blocks that were added meanwhile do not make the pass a failure.
    const addedBytes = Math.max(0, this.#usedBytes - usedBytes)
    if (reservedBytes + addedBytes - this.reservedBytes < chunkBytes)
      this.#failed = { usedBytes, spareBytes }
  }

  mustMove(ref: number): boolean {
    return this.#retiring.size > 0 && this.#retiring.has(ref >>> unitsPerChunkShift)
  }

  /** Returns the block's new ref. */
  move(from: number, length: number): number {
    const to = this.allocate(length)
    const at = this.offsetOf(from)
    this.chunkOf(to).set(this.chunkOf(from).subarray(at, at + length), this.offsetOf(to))
    this.free(from, length)
    return to
  }

  #sparseChunks(spareBytes: number): number[] {
    const { reservedBytes } = this
    if (spareBytes < Math.max(chunkBytes + slackBytes, reservedBytes / 8)) return []
    // Moved blocks may need new chunks before their old ones are dropped, so one pass moves only a part of a large slab.
    const openCount = this.#chunksMax - this.#chunks.filter((it) => it !== undefined).length
    let movableBytes = Math.min(2 * chunkBytes + reservedBytes / 32, (openCount >>> 3) * chunkBytes)
    const sparse: { readonly chunk: number; readonly usedBytes: number }[] = []
    // Chunk 0 stays, because it has the ref 0.
    for (let chunk = this.#chunks.length - 1; chunk > 0; chunk--) {
      if (this.#chunks[chunk]?.length !== chunkBytes) continue
      const usedBytes = this.#usedBytesOf(chunk)
      if (usedBytes < (7 / 8) * chunkBytes) sparse.push({ chunk, usedBytes })
    }
    return sparse
      .toSorted((a, b) => a.usedBytes - b.usedBytes)
      .slice(0, Math.floor((spareBytes - slackBytes) / chunkBytes))
      .filter(({ usedBytes }) => (movableBytes -= usedBytes) >= 0)
      .map(({ chunk }) => chunk)
  }

  #usedBytesOf(chunk: number): number {
    let bytes = 0
    for (let page = chunk * pagesPerChunk; page < (chunk + 1) * pagesPerChunk; page++) {
      const sizeClass = this.#pages.sizeClass[page]!
      if (sizeClass === largePage) bytes += pageBytes
      else if (sizeClass !== freePage)
        bytes += this.#pages.usedBlocks[page]! * (classUnits[sizeClass]! << unitShift)
    }
    return bytes
  }

  #retire(chunk: number): void {
    for (let page = chunk * pagesPerChunk; page < (chunk + 1) * pagesPerChunk; page++) {
      const sizeClass = this.#pages.sizeClass[page]!
      if (sizeClass === freePage) this.#removeFreePage(page)
      else if (sizeClass !== largePage && !this.#isFull(page, sizeClass))
        this.#unlink(page, sizeClass)
    }
    this.#retiring.add(chunk)
  }

  #drop(chunk: number): Uint8Array {
    assertInvariant(this.#usedBytesOf(chunk) === 0, 'a chunk that is dropped has no blocks', chunk)
    const bytes = this.#chunks[chunk]!
    this.#chunks[chunk] = undefined
    this.#words[chunk] = undefined
    this.#views[chunk] = undefined
    this.#pages.sizeClass.fill(largePage, chunk * pagesPerChunk, (chunk + 1) * pagesPerChunk)
    this.#retiring.delete(chunk)
    return bytes
  }

  #isFull(page: number, sizeClass: number): boolean {
    const { freeUnit, untouchedUnit } = this.#pages
    return freeUnit[page] === noUnit && untouchedUnit[page]! + classUnits[sizeClass]! > unitsPerPage
  }

  #takeBlock(page: number, sizeClass: number): number {
    const pages = this.#pages
    const units = classUnits[sizeClass]!
    let unit = pages.freeUnit[page]!
    if (unit === noUnit) {
      unit = pages.untouchedUnit[page]!
      pages.untouchedUnit[page] = unit + units
    } else {
      const chunk = this.#chunks[page >>> 6]!
      const at = ((page & 63) << 16) + (unit << unitShift)
      pages.freeUnit[page] = chunk[at]! | (chunk[at + 1]! << 8)
    }
    pages.usedBlocks[page]!++
    if (this.#isFull(page, sizeClass)) this.#unlink(page, sizeClass)
    return page * unitsPerPage + unit
  }

  #giveBlock(ref: number, page: number, sizeClass: number): void {
    const pages = this.#pages
    const wasFull = this.#isFull(page, sizeClass)
    const chunk = this.chunkOf(ref)
    const at = this.offsetOf(ref)
    const next = pages.freeUnit[page]!
    chunk[at] = next
    chunk[at + 1] = next >>> 8
    pages.freeUnit[page] = ref & (unitsPerPage - 1)
    pages.usedBlocks[page]!--
    if (this.mustMove(ref)) return
    if (pages.usedBlocks[page] === 0) {
      if (!wasFull) this.#unlink(page, sizeClass)
      this.#putFreePage(page)
    } else if (wasFull) this.#link(page, sizeClass)
  }

  #openPage(sizeClass: number): number {
    if (this.#firstFreePage === noPage) this.#addChunk()
    const page = this.#firstFreePage
    this.#removeFreePage(page)
    const pages = this.#pages
    pages.sizeClass[page] = sizeClass
    pages.freeUnit[page] = noUnit
    // Unit 0 of the first page stays unused, so that no block has the ref 0.
    pages.untouchedUnit[page] = page === 0 ? classUnits[sizeClass]! : 0
    pages.usedBlocks[page] = 0
    this.#link(page, sizeClass)
    return page
  }

  #allocateLarge(length: number): number {
    const pageCount = Math.ceil(length / pageBytes)
    const first = pageCount > pagesPerChunk ? this.#addOwnChunk(length) : this.#findRun(pageCount)
    const own = Math.min(pageCount, pagesPerChunk)
    for (let page = first; page < first + own; page++) {
      if (pageCount <= pagesPerChunk) this.#removeFreePage(page)
      this.#pages.sizeClass[page] = largePage
    }
    this.#usedBytes += pageCount * pageBytes
    return first * unitsPerPage
  }

  #freeLarge(first: number, length: number): void {
    const pageCount = Math.ceil(length / pageBytes)
    this.#usedBytes -= pageCount * pageBytes
    if (pageCount > pagesPerChunk) {
      this.#chunks[first >>> 6] = undefined
      this.#words[first >>> 6] = undefined
      this.#views[first >>> 6] = undefined
      return
    }
    if (this.#retiring.has(first >>> 6))
      this.#pages.sizeClass.fill(freePage, first, first + pageCount)
    else for (let page = first; page < first + pageCount; page++) this.#putFreePage(page)
  }

  /** The first run of free pages inside one chunk. It never includes page 0, because ref 0 means no block. */
  #findRun(pageCount: number): number {
    const { sizeClass } = this.#pages
    for (let chunk = this.#firstChunkWithRun[pageCount]!; chunk < this.#chunks.length; chunk++) {
      this.#firstChunkWithRun[pageCount] = chunk
      if (this.#retiring.has(chunk)) continue
      let run = 0
      for (let page = chunk * pagesPerChunk; page < (chunk + 1) * pagesPerChunk; page++) {
        run = page > 0 && sizeClass[page] === freePage ? run + 1 : 0
        if (run === pageCount) return page - pageCount + 1
      }
    }
    // The first chunk may be one page short, because page 0 is excluded. The recursive call then adds another chunk.
    this.#addChunk(pageCount)
    return this.#findRun(pageCount)
  }

  /** @param pageCountMin the minimum number of pages in the new chunk */
  #addChunk(pageCountMin = 1): void {
    const doubled = pagesOfFirstChunk * 2 ** Math.min(this.#chunks.length, doublingsMax)
    const pageCount = Math.max(pageCountMin, doubled)
    const first = this.#chunkNumber(new Uint8Array(pageCount * pageBytes)) * pagesPerChunk
    for (let page = first + pageCount - 1; page >= first; page--) this.#putFreePage(page)
  }

  #addOwnChunk(length: number): number {
    if (this.#chunks.length === 0) this.#addChunk()
    return this.#chunkNumber(new Uint8Array(length)) * pagesPerChunk
  }

  #chunkNumber(bytes: Uint8Array): number {
    const hole = this.#chunks.indexOf(undefined)
    const chunk = hole === -1 ? this.#chunks.length : hole
    if (chunk >= this.#chunksMax) {
      throw new TreeError(
        'TREE_TOO_LARGE',
        'the paths and data of the tree exceed 64 GiB, the limit of in-memory storage. Set quorate.storage=rocksdb and restart the server',
      )
    }
    this.#chunks[chunk] = bytes
    this.#words[chunk] = new Int32Array(bytes.buffer, 0, bytes.length >>> 2)
    this.#views[chunk] = viewOf(bytes)
    this.#pages.growTo((chunk + 1) * pagesPerChunk)
    return chunk
  }

  #putFreePage(page: number): void {
    const chunk = page >>> 6
    const firsts = this.#firstChunkWithRun
    for (let length = 1; length < firsts.length; length++)
      if (firsts[length]! > chunk) firsts[length] = chunk
    this.#pages.sizeClass[page] = freePage
    this.#pages.linkBefore(page, this.#firstFreePage)
    this.#firstFreePage = page
  }

  #removeFreePage(page: number): void {
    if (this.#firstFreePage === page) this.#firstFreePage = this.#pages.next[page]!
    this.#pages.unlink(page)
  }

  #link(page: number, sizeClass: number): void {
    this.#pages.linkBefore(page, this.#pageWithRoomByClass[sizeClass]!)
    this.#pageWithRoomByClass[sizeClass] = page
  }

  #unlink(page: number, sizeClass: number): void {
    if (this.#pageWithRoomByClass[sizeClass] === page)
      this.#pageWithRoomByClass[sizeClass] = this.#pages.next[page]!
    this.#pages.unlink(page)
  }
}

/** Page metadata, in columns. A page is in at most one list: the free pages, or the pages of its class that have a free block. */
class PageTable {
  sizeClass = new Uint8Array(0)
  freeUnit = new Uint16Array(0)
  untouchedUnit = new Uint16Array(0)
  usedBlocks = new Uint16Array(0)
  next = new Int32Array(0)
  previous = new Int32Array(0)

  growTo(count: number): void {
    if (count <= this.sizeClass.length) return
    const capacity = Math.max(count, 2 * this.sizeClass.length)
    this.sizeClass = extend(new Uint8Array(capacity).fill(largePage), this.sizeClass)
    this.freeUnit = extend(new Uint16Array(capacity), this.freeUnit)
    this.untouchedUnit = extend(new Uint16Array(capacity), this.untouchedUnit)
    this.usedBlocks = extend(new Uint16Array(capacity), this.usedBlocks)
    this.next = extend(new Int32Array(capacity), this.next)
    this.previous = extend(new Int32Array(capacity), this.previous)
  }

  linkBefore(page: number, head: number): void {
    this.next[page] = head
    this.previous[page] = noPage
    if (head !== noPage) this.previous[head] = page
  }

  unlink(page: number): void {
    const next = this.next[page]!
    const previous = this.previous[page]!
    if (next !== noPage) this.previous[next] = previous
    if (previous !== noPage) this.next[previous] = next
  }
}

function sizeClasses(): number[] {
  const units = Array.from({ length: 16 }, (_, i) => i + 1)
  for (let step = 4; units.at(-1)! < unitsPerPage / 2; step *= 2) {
    for (let i = 1; i <= 4; i++) units.push(step * 4 + i * step)
  }
  return units
}

function classLookup(): Uint8Array {
  const lookup = new Uint8Array(unitsPerPage / 2 + 1)
  let sizeClass = 0
  for (let units = 1; units < lookup.length; units++) {
    if (units > classUnits[sizeClass]!) sizeClass++
    lookup[units] = sizeClass
  }
  return lookup
}
