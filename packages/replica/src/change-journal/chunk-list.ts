/**
 * The chunks of the change journal in zxid order, and the cache of their contents.
 *
 * 1. Chunks do not overlap. Two neighbours are joined if the first ends at the position where the second begins. Otherwise there is a gap.
 * 2. The live chunks are those after the last gap. Only they are served to clients.
 * 3. A chunk that cannot be read, or that leaves memory without being on disk, is removed, which leaves a gap.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { firstIndex } from '@quorate/protocol/platform/binary-search'
import {
  type Chunk,
  type ChunkContent,
  EntryField,
  type EntryMoment,
  hasEntries,
  hasSameDigest,
  isSamePosition,
  type JournalPosition,
  lastEntryAt,
  lastPositionIn,
  readChunkContent,
  truncateChunk,
} from './chunk.ts'
import type { LogLoans } from './log-loans.ts'
import type { SegmentFiles } from './segment-files.ts'

export interface ChunkListParts {
  readonly files: SegmentFiles | undefined
  readonly loans: LogLoans | undefined
  readonly cacheBytes: number
  /** How far the chunks that wait for the disk, except the largest, may exceed the cache. */
  readonly unwrittenBytesMax: number
  /** A read of the open chunk's values would never end if it kept borrowing more. */
  stopBorrowing(): void
  /** A chunk has been removed, because it is damaged or because the disk is too slow. */
  lost(chunk: Chunk, reason: string): void
}

const readAheadChunks = 4
const nowhere: JournalPosition = { zxid: 0, digestHigh: 0, digestLow: 0 }

export class ChunkList {
  cachedBytes = 0
  readCount = 0
  readBytes = 0
  readonly #parts: ChunkListParts
  readonly #chunks: Chunk[] = []
  /** The sealed chunks that are in memory, in the order of their arrival there. */
  readonly #cached = new Set<Chunk>()
  /** Undefined if it has to be found again. */
  #firstLiveIndex: number | undefined

  constructor(parts: ChunkListParts) {
    this.#parts = parts
  }

  get all(): readonly Chunk[] {
    return this.#chunks
  }

  get firstLiveIndex(): number {
    if (this.#firstLiveIndex !== undefined) return this.#firstLiveIndex
    const index = this.#chunks.findLastIndex((_, at) => !this.#isJoined(at))
    return (this.#firstLiveIndex = Math.max(0, index))
  }

  get live(): readonly Chunk[] {
    return this.#chunks.slice(this.firstLiveIndex)
  }

  get begin(): JournalPosition {
    return this.#chunks[this.firstLiveIndex]?.from ?? nowhere
  }

  /** The last chunk that covers the zxid, if only by beginning there. */
  at(zxid: Zxid): Chunk | undefined {
    const chunk = this.#chunks[this.#countBefore(zxid + 1) - 1]
    return chunk !== undefined && zxid <= chunk.to.zxid ? chunk : undefined
  }

  /** The chunk that has the entry with this zxid, if there is such an entry. */
  leadingTo(zxid: Zxid): Chunk | undefined {
    const chunk = this.#chunks[this.#countBefore(zxid) - 1]
    return chunk !== undefined && zxid <= chunk.to.zxid ? chunk : undefined
  }

  /** The next (1) or previous (−1) chunk, unless there is a gap. */
  neighbour(chunk: Chunk, step: 1 | -1): Chunk | undefined {
    const index = this.#countBefore(chunk.from.zxid)
    const isJoined = this.#chunks[index] === chunk && this.#isJoined(Math.max(index, index + step))
    return isJoined ? this.#chunks[index + step] : undefined
  }

  /** The position of the last entry at or before the zxid, or else the start of the chunk. Undefined if the chunk is lost. */
  lastPosition(chunk: Chunk, zxid: Zxid): JournalPosition | undefined {
    if (zxid >= chunk.lastZxid) return { ...chunk.to, zxid: chunk.lastZxid }
    if (zxid === chunk.from.zxid) return chunk.from
    const content = this.contentOf(chunk)
    return content && lastPositionIn(chunk, content, zxid)
  }

  /** The last entry at or before the zxid, unless a gap lies between them. The times in a head are not always those of entries. */
  lastEntry(zxid: Zxid, known?: EntryMoment): EntryMoment | undefined {
    for (let chunk = this.at(zxid); chunk !== undefined; chunk = this.neighbour(chunk, -1)) {
      if (zxid === chunk.from.zxid || !hasEntries(chunk)) continue
      if (known?.zxid === Math.min(zxid, chunk.lastZxid)) return known
      const content = this.contentOf(chunk)
      if (content === undefined) break
      const at = lastEntryAt(chunk, content, Math.min(zxid, chunk.lastZxid))
      if (at < 0) continue
      const timeMs = content.view.getFloat64(at + EntryField.timeMs)
      return { zxid: content.view.getFloat64(at + EntryField.zxid), timeMs }
    }
    return undefined
  }

  /** Like {@link lastPosition}, if the chunk passes through the position. */
  match(chunk: Chunk | undefined, position: JournalPosition): JournalPosition | undefined {
    const last = chunk && this.lastPosition(chunk, position.zxid)
    return last !== undefined && hasSameDigest(last, position) ? last : undefined
  }

  has(position: JournalPosition): boolean {
    return this.match(this.at(position.zxid), position) !== undefined
  }

  /** Makes sure that {@link contentOf} will not miss these chunks in the present view of the files. @returns false if it would */
  prefetch(chunks: readonly Chunk[]): boolean {
    const { files } = this.#parts
    for (const { place, length } of chunks)
      if (place?.isWritten === true) files!.prefetch(place, length)
    return files?.view?.hasMissed !== true
  }

  /** If the chunk has to be fetched, so are the next few in this direction. */
  readAhead(chunk: Chunk, step: 1 | -1): void {
    if (chunk.content !== undefined || this.prefetch([chunk])) return
    const index = this.#countBefore(chunk.from.zxid)
    const start = step > 0 ? index + 1 : Math.max(0, index - readAheadChunks)
    const next = this.#chunks.slice(start, start + readAheadChunks)
    this.prefetch(next.filter(({ content }) => content === undefined))
  }

  /**
   * Undefined if the chunk is lost.
   * @param scratch supplies the buffer for a read from the disk, whose result is then not cached
   */
  contentOf(chunk: Chunk, scratch?: (length: number) => Uint8Array): ChunkContent | undefined {
    if (chunk.content !== undefined || chunk.place === undefined) return chunk.content
    const bytes = this.#parts.files!.read(chunk, scratch?.(chunk.length))
    this.readCount++
    this.readBytes += chunk.length
    const content = bytes && readChunkContent(bytes, chunk)
    if (content === undefined) this.#lose(chunk, 'a file is damaged or cannot be read')
    else if (scratch === undefined) {
      chunk.content = content
      this.cache(chunk)
      this.#evictWritten(chunk)
    }
    return content
  }

  /** The values that the chunk has borrowed. Undefined if they cannot be read. */
  valuesOf(chunk: Chunk, content: ChunkContent): Uint8Array | undefined {
    if (chunk.place === undefined) this.#parts.stopBorrowing()
    const values = this.#parts.loans!.valuesOf(chunk, content)
    // The open chunk has no place until the next tick.
    if (values === undefined && chunk.place !== undefined) this.loseValuesIn(chunk.place.segment)
    return values
  }

  /** Removes the segment's chunks that have a loan, unless the log is only closed for the moment. */
  loseValuesIn(segment: number): void {
    const lost = this.withLoanIn(segment)
    if (!this.#parts.loans!.isLogOpen || lost.length === 0) return
    this.remove(lost)
    this.#parts.lost(lost.at(-1)!, 'a file with their values is missing or unusable')
  }

  withLoanIn(segment: number): readonly Chunk[] {
    return this.#chunks.filter(
      ({ loan, place }) => loan !== undefined && place?.segment === segment,
    )
  }

  remove(chunks: readonly Chunk[]): void {
    for (const chunk of chunks) this.#remove(this.#chunks.indexOf(chunk), 1)
  }

  /**
   * Adds a chunk, which replaces the earlier chunks' entries from its start on: up to its end if it is imported, and otherwise all of them.
   * The files are not changed, because adding their chunks in the same order has the same result.
   */
  insert(chunk: Chunk): void {
    const { zxid } = chunk.from
    const before = this.leadingTo(zxid)
    const last = before && this.lastPosition(before, zxid)
    if (last !== undefined) truncateChunk(before!, zxid, last)
    const start = this.#countBefore(zxid)
    const end = chunk.isImported ? this.#countBefore(chunk.to.zxid) : this.#chunks.length
    const firstLiveIndex = start === this.#chunks.length ? this.#firstLiveIndex : undefined
    this.#remove(start, end - start)
    this.#chunks.splice(start, 0, chunk)
    this.#firstLiveIndex = this.#isJoined(start) ? firstLiveIndex : undefined
  }

  removeFirst(count: number): void {
    this.#remove(0, count)
  }

  /** Keeps the content of a sealed chunk until {@link evict} needs the memory. */
  cache(chunk: Chunk): void {
    assertInvariant(!this.#cached.has(chunk), 'a chunk is cached once', chunk.from.zxid)
    this.#cached.add(chunk)
    this.cachedBytes += chunk.content!.bytes.length
  }

  /** Frees memory. This can remove chunks, so no reader may be in use. */
  evict(): void {
    const { cacheBytes, unwrittenBytesMax, files } = this.#parts
    this.#evictWritten(undefined)
    for (const chunk of this.#cached)
      if (chunk.loan !== undefined && chunk.place === undefined)
        this.#lose(chunk, 'they could not be written')
    if (this.cachedBytes <= cacheBytes) return
    // The end of a large session is one large chunk, which is no evidence of a slow disk. It must still fit in an answer to a member.
    let largestBytes = 0
    for (const { content } of this.#cached)
      largestBytes = Math.max(largestBytes, content!.bytes.length)
    const excusedBytes = Math.min(largestBytes, 2 * unwrittenBytesMax)
    for (const chunk of this.#cached) {
      if (this.cachedBytes <= cacheBytes) return
      if (chunk.place === undefined) this.#remove(this.#chunks.indexOf(chunk), 1)
      else if (this.cachedBytes - excusedBytes > cacheBytes + unwrittenBytesMax) {
        this.#lose(chunk, 'the disk is too slow')
        files!.shed()
      }
    }
  }

  #evictWritten(kept: Chunk | undefined): void {
    for (const chunk of this.#cached) {
      if (this.cachedBytes <= this.#parts.cacheBytes) return
      if (chunk === kept || chunk.place?.isWritten !== true) continue
      chunk.content!.recycle?.()
      this.#uncache(chunk)
    }
  }

  #uncache(chunk: Chunk): void {
    if (this.#cached.delete(chunk)) this.cachedBytes -= chunk.content!.bytes.length
    chunk.content = undefined
  }

  #lose(chunk: Chunk, reason: string): void {
    this.#remove(this.#chunks.indexOf(chunk), 1)
    this.#parts.lost(chunk, reason)
  }

  #remove(start: number, count: number): void {
    assertInvariant(start >= 0, 'only chunks of the list are removed from it')
    for (const chunk of this.#chunks.splice(start, count)) {
      this.#uncache(chunk)
      chunk.place = undefined
    }
    this.#firstLiveIndex = undefined
  }

  /** Whether there is a chunk at this index that is joined to the one before it. */
  #isJoined(index: number): boolean {
    const before = this.#chunks[index - 1]
    const chunk = this.#chunks[index]
    return before !== undefined && chunk !== undefined && isSamePosition(before.to, chunk.from)
  }

  /** The number of chunks that begin before the zxid. */
  #countBefore(zxid: Zxid): number {
    return firstIndex(this.#chunks.length, (at) => this.#chunks[at]!.from.zxid >= zxid)
  }
}
