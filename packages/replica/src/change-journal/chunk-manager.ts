/**
 * Decides which chunks of the change journal are kept, and where: retention, gaps, and what a disk error costs.
 *
 * 1. The oldest chunks go first, a segment at a time. The open chunk stays, so the newest position never expires.
 * 2. The open chunk is written before a segment is removed, so that the files also keep that position.
 * 3. A loss of changes that the limits would have retained is reported.
 */
import type { Disk } from '@quorate/log/disk/disk'
import { formatZxid } from '@quorate/protocol/txn/zxid'
import type { ReplicaReport } from '../driver-port.ts'
import {
  addNotes,
  type Chunk,
  ChunkVersion,
  hasEntries,
  hasSameDigest,
  type JournalPosition,
  lastPositionIn,
  readChunkContent,
  readChunkHead,
  sizeOf,
  truncateChunk,
  writeHead,
} from './chunk.ts'
import { ChunkList } from './chunk-list.ts'
import { JournalIndex } from './journal-index.ts'
import type { JournalSettings } from './journal-settings.ts'
import { LogLoans } from './log-loans.ts'
import { SegmentFiles } from './segment-files.ts'

export interface JournalDriver {
  readonly monotonicMs: number
  readonly wallMs: number
  report(report: ReplicaReport): void
}

export interface ChunkManagerParts {
  readonly settings: JournalSettings
  /** Undefined if the chunks are kept only in memory. */
  readonly disk: Disk | undefined
  readonly dataDirectory: string
  readonly driver: JournalDriver
}

/** A segment has this fraction of the size and of the age that are retained. */
const segmentCount = 16
/** Removing a file delays the journal's writes for a time that grows with its size. */
const segmentBytesMax = 16 * 1_048_576
/** One batch of large writes can add tens of megabytes before the disk gets its turn. */
const unwrittenBytesMin = 8 * 1_048_576
/** Bounds the memory that a slow disk can hold, however large the journal may grow. */
const unwrittenBytesMax = 64 * 1_048_576
const indexBytesMax = 32 * 1_048_576
/** A lack of disk space does not limit the journal to less than this. */
const limitedBytesMin = 1_048_576
const diskFullPauseMs = 60_000
const failureReportIntervalMs = 60_000

export class ChunkManager {
  readonly chunks: ChunkList
  readonly files: SegmentFiles | undefined
  readonly loans: LogLoans | undefined
  index: JournalIndex = new JournalIndex()
  /** Whether the changes before the live chunks are missing for a reason other than retention. */
  isGapOpen = false
  readonly #parts: ChunkManagerParts
  readonly #writeOpenChunk: () => void
  #bytesMax: number
  /** Whether files may hold only entries of a history that has been undone. */
  #hasReplacedEntries = false
  #isSpaceReported = false
  #pausedUntilMs = -Infinity
  #failureReportedMs = -Infinity

  constructor(parts: ChunkManagerParts, writeOpenChunk: () => void, stopBorrowing: () => void) {
    const { settings, disk, dataDirectory } = parts
    const failed = (error: Error): void => this.#diskFailed(error)
    this.#parts = parts
    this.#writeOpenChunk = writeOpenChunk
    this.#bytesMax = settings.bytesMax
    this.files = disk && new SegmentFiles({ disk, dataDirectory, failed })
    this.loans = disk && new LogLoans({ ...parts, disk, files: this.files! })
    this.chunks = new ChunkList({
      loans: this.loans,
      stopBorrowing,
      files: this.files,
      get cacheBytes() {
        return Math.min(settings.cacheBytes, settings.bytesMax)
      },
      get unwrittenBytesMax() {
        return Math.min(Math.max(settings.bytesMax / 4, unwrittenBytesMin), unwrittenBytesMax)
      },
      lost: (chunk, reason) => {
        this.isGapOpen = true
        this.#reportDropped(chunk, reason)
      },
    })
  }

  /** Undefined while nothing may be written. */
  get writableFiles(): SegmentFiles | undefined {
    return this.#parts.driver.monotonicMs >= this.#pausedUntilMs ? this.files : undefined
  }

  get segmentBytes(): number {
    return Math.min(this.#bytesMax / segmentCount, segmentBytesMax)
  }

  get segmentMs(): number {
    return this.#parts.settings.ageMsMax / segmentCount
  }

  load(): void {
    for (const chunk of this.files?.scan() ?? []) this.chunks.insert(chunk)
    this.#removeUnusedFiles()
  }

  /** Recording resumes with this chunk, which replaces all later entries. */
  resume(open: Chunk): void {
    this.files?.roll('imported')
    this.#hasReplacedEntries ||= this.chunks.all.some(
      (chunk) => hasEntries(chunk) && chunk.from.zxid >= open.from.zxid,
    )
    this.chunks.insert(open)
    this.isGapOpen = true
    this.index = new JournalIndex()
    this.index.cover(this.chunks)
  }

  /** Writes nothing more. */
  abandon(): void {
    this.#pausedUntilMs = Infinity
    this.files?.abandon()
  }

  /** Adapts the size limit to the free disk space. */
  measureDisk(): void {
    const { bytesMax, allowedBytes } = this.#parts.settings
    if (allowedBytes === undefined || this.files === undefined) return
    this.#bytesMax = Math.min(bytesMax, Math.max(allowedBytes(this.files.bytes), limitedBytesMin))
    if (this.#bytesMax === bytesMax) this.#isSpaceReported = false
  }

  /** Applies the limit of memory. */
  evict(): void {
    this.chunks.evict()
    this.index.cover(this.chunks)
  }

  /** Applies all limits. The last chunk must be the open one. */
  retain(): void {
    const { chunks } = this
    const oldestMs = this.#oldestMs
    chunks.evict()
    for (;;) {
      this.index.cover(chunks)
      if (this.#hasReplacedEntries || this.#isLarge) this.#removeUnusedFiles()
      const count = this.#oldestSegmentCount()
      if (count === 0) return
      const last = chunks.all[count - 1]!
      const isLarge = this.#isLarge
      if (!isLarge && last.lastMs >= oldestMs) {
        if (this.index.bytes <= indexBytesMax) return
        this.#reportDropped(last, 'too many nodes have been deleted after a change of their ACL')
      }
      if (isLarge && this.#bytesMax < this.#parts.settings.bytesMax && !this.#isSpaceReported) {
        this.#isSpaceReported = true
        this.#reportDropped(last, 'the disk has too little space for them')
      }
      if (count > chunks.firstLiveIndex) this.isGapOpen = false
      chunks.removeFirst(count)
      this.#removeUnusedFiles()
    }
  }

  /** Gives up the changes before the live chunks. */
  closeGap(): void {
    const count = this.chunks.firstLiveIndex
    this.isGapOpen = false
    this.files?.roll('imported')
    if (count === 0) return
    const last = this.chunks.all.slice(0, count).findLast(hasEntries)
    if (last !== undefined) this.#reportDropped(last, 'the changes after them are missing')
    this.chunks.removeFirst(count)
    this.#removeUnusedFiles()
  }

  /** Adds another server's chunk before the live ones. Returns false if it is damaged or does not lead to them. */
  import(exported: Uint8Array): boolean {
    const { chunks } = this
    const files = this.files!
    const chunk = this.#chunkLeadingTo(chunks.begin, new Uint8Array(exported))
    if (chunk === undefined) return false
    const liveBytes = chunks.live.reduce((sum, each) => sum + sizeOf(each), chunk.length)
    const isFull = liveBytes > this.#fullBytesMax || this.index.bytes > indexBytesMax
    if (isFull || chunk.lastMs < this.#oldestMs) {
      this.isGapOpen = false
      chunks.removeFirst(chunks.firstLiveIndex)
      this.#removeUnusedFiles()
      return true
    }
    const older = chunks.all.slice(0, chunks.firstLiveIndex)
    const replaced = older.filter(({ lastZxid }) => lastZxid > chunk.from.zxid)
    const mayJoin = (older.at(-1)?.to.zxid ?? -1) >= chunk.from.zxid
    if (!chunks.prefetch([...replaced, ...older.filter(({ isIndexed }) => mayJoin && isIndexed)]))
      return false
    // Only this server has the notes of the entries that the chunk replaces.
    const notes = replaced.flatMap((each) => chunks.contentOf(each)?.notes ?? [])
    if (notes.length > 0) addNotes(chunk, notes)
    const { bytes } = chunk.content!
    chunk.isImported = true
    writeHead(bytes, chunk)
    chunks.insert(chunk)
    chunks.cache(chunk)
    files.append(chunk, bytes)
    // A segment has consecutive chunks, so that it can be removed as a whole. With the other server's boundaries, it also expires on
    // time, and has the previous states of its nodes.
    const isJoined = chunks.begin.zxid < chunk.from.zxid
    const isLong = (files.current('imported')?.bytes ?? 0) >= this.segmentBytes
    if (isJoined || isLong || chunk.startsSegment) files.roll('imported')
    this.retain()
    return true
  }

  /** Whether the files leave too little space for the rest of the current segment. */
  get #isLarge(): boolean {
    const { files } = this
    if (files === undefined) return false
    const fullBytes = files.bytes - (files.current('own')?.bytes ?? 0)
    return fullBytes > this.#fullBytesMax
  }

  /** A segment ends with the chunk that takes it past its size. */
  get #fullBytesMax(): number {
    return (
      this.#bytesMax -
      this.segmentBytes -
      Math.min(this.segmentBytes, 2 * this.#parts.settings.chunkBytes)
    )
  }

  get #oldestMs(): number {
    return this.#parts.driver.wallMs - this.#parts.settings.ageMsMax
  }

  #chunkLeadingTo(end: JournalPosition, bytes: Uint8Array): Chunk | undefined {
    const chunk = readChunkHead(bytes)
    if (chunk === undefined || chunk.from.zxid >= end.zxid || chunk.to.zxid < end.zxid)
      return undefined
    if (chunk.version === ChunkVersion.borrowsValues) return undefined
    chunk.content = readChunkContent(bytes, chunk)
    const last = chunk.content && lastPositionIn(chunk, chunk.content, end.zxid)
    if (last === undefined || !hasSameDigest(last, end)) return undefined
    truncateChunk(chunk, end.zxid, last)
    return chunk
  }

  /** The number of chunks that go with the oldest segment. 0 if that segment is still being written. */
  #oldestSegmentCount(): number {
    const { all } = this.chunks
    const segment = all[0]?.place?.segment
    if (segment === undefined) return all.length > 1 ? 1 : 0
    if (segment === this.files!.current('own')?.number) return 0
    let count = 1
    while (all[count]?.place?.segment === segment) count++
    return count
  }

  #removeUnusedFiles(): void {
    const { files, chunks } = this
    this.#hasReplacedEntries = false
    if (files === undefined) return
    const imported = files.current('imported')?.number
    if (!chunks.all.some(({ place }) => place?.segment === imported)) files.roll('imported')
    const unused = files.unused(chunks.all)
    if (unused.length > 0) this.#writeOpenChunk()
    for (const number of unused) files.remove(number)
  }

  #diskFailed(error: Error): void {
    const { settings, driver } = this.#parts
    const nowMs = driver.monotonicMs
    if (nowMs - this.#failureReportedMs >= failureReportIntervalMs) {
      this.#failureReportedMs = nowMs
      const message = `Cannot use the files of the change history (${error.message}). The server keeps running, but may retain fewer changes. Check the disk.`
      driver.report({ level: 'warn', code: 'CHANGES_DISK_FAILED', message })
    }
    const isFull = settings.isDiskFull?.(error) ?? (error as { code?: unknown }).code === 'ENOSPC'
    if (isFull && nowMs >= this.#pausedUntilMs) this.#leaveDisk(nowMs)
  }

  /** Gives all disk space to the transaction log, and keeps only what is in memory. */
  #leaveDisk(nowMs: number): void {
    const { chunks } = this
    this.#pausedUntilMs = nowMs + diskFullPauseMs
    const count = chunks.all.findLastIndex(({ content }) => content === undefined) + 1
    const lastDropped = chunks.all[count - 1]
    chunks.removeFirst(count)
    for (const chunk of chunks.all) chunk.place = undefined
    this.isGapOpen = false
    this.files!.roll('own')
    this.#removeUnusedFiles()
    if (lastDropped !== undefined) this.#reportDropped(lastDropped, 'the disk is full')
  }

  #reportDropped({ to: { zxid } }: Chunk, reason: string): void {
    const message = `Dropped the retained changes up to zxid 0x${formatZxid(zxid)}, because ${reason}. No data is lost, but a change stream may be unable to resume from before that zxid.`
    const fields = { zxid }
    this.#parts.driver.report({ level: 'warn', code: 'CHANGES_DROPPED', message, fields })
  }
}
