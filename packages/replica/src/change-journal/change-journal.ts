/**
 * The changes of a replica's tree, with the Stats, ACLs and earlier values that the log lacks. It is derived data: it is recorded while
 * transactions are applied, and no failure of it affects the replica (docs/internals/changes.md).
 *
 * 1. While it records, it has one entry for each transaction after {@link ChangeJournal.begin} that changed a node or the digest.
 * 2. After a load, it records only once the tree is exact. Its entries stay as far as the tree has passed through them.
 * 3. Like the tree, it may hold uncommitted transactions between terms.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { TxnMoment } from '@quorate/tree/apply/txn-applier'
import type { ControlChange } from '@quorate/tree/partition/control-table'
import type { Tree, TxnRecorder } from '@quorate/tree/tree'
import { withValues } from './borrowed-values.ts'
import {
  type Chunk,
  chunkHeadLength,
  chunkOf,
  ChunkVersion,
  hasEntries,
  type JournalPosition,
  sizeOf,
} from './chunk.ts'
import { ChunkManager, type ChunkManagerParts } from './chunk-manager.ts'
import type { ChunkList } from './chunk-list.ts'
import { ChunkWriter } from './chunk-writer.ts'
import type { DeleteRun } from './delete-runs.ts'
import type { JournalHooks } from './journal-hooks.ts'
import { JournalQueries } from './journal-queries.ts'
import { type JournalSettings, journalSettingsOf } from './journal-settings.ts'
import type { LendingLog } from './log-loans.ts'
import { ReplayCheck } from './replay-check.ts'

export interface ChangeJournalParts extends ChunkManagerParts {
  readonly group?: JournalHooks | undefined
}

export interface JournalStatus {
  readonly memoryBytes: number
  readonly diskBytes: number
  /** The time of the oldest retained change, if there is one. */
  readonly oldestMs: number | undefined
  /** The earliest time to which this replica can undo any change. */
  readonly undoFromMs?: number
  /** Totals since the start. */
  readonly readChunkCount: number
  readonly removedSegmentCount: number
}

/** A chunk's borrowed values are read at once, so they are limited to this multiple of its size. */
const chunksPerLoan = 6

export class ChangeJournal extends JournalQueries {
  /** For the options of every tree that the replica loads. */
  readonly recorder: TxnRecorder
  /** Changes whenever a new chunk is opened. */
  chunkNumber = 0
  protected readonly parts: ChangeJournalParts
  protected readonly manager: ChunkManager
  protected readonly chunks: ChunkList
  readonly #writer: ChunkWriter
  #chunkBytes: number
  #tree: Tree | undefined
  #replay: ReplayCheck | undefined
  #isTreeExact = false
  /** Whether the open chunk has entries or notes that have not been written. */
  #isDirty = false
  #sealedZxid: Zxid = 0
  #flushedMs = -Infinity
  #loanBytesMax = 0
  #segmentBytes = 0
  /** The time of the segment's first entry. */
  #segmentMs = Infinity

  constructor(parts: ChangeJournalParts) {
    super()
    const { group } = parts
    this.parts = parts
    this.manager = new ChunkManager(
      parts,
      () => this.#writeOpenChunk(),
      () => this.stopBorrowing(),
    )
    this.chunks = this.manager.chunks
    this.#chunkBytes = parts.settings.chunkBytes
    this.#writer = new ChunkWriter(
      parts.settings.referredBytesMin,
      group && ((tree, bytes, start, end) => group.isRecorded(tree, bytes, start, end)),
    )
    this.#writer.deleteRuns.isGroup = group !== undefined
    this.recorder = {
      changes: this.#writer,
      txnStarting: (tree, moment, start) => this.#txnStarting(tree, moment, start),
      txnApplied: (controlChanges) => this.#txnApplied(controlChanges),
    }
  }

  /** The time of the last transaction that this process has applied, or else of the last retained change. */
  get lastTxnMs(): number {
    return this.#writer.timeMs || (this.open?.lastMs ?? 0)
  }

  /** The larger runs of deletes that this process has applied, while an undo can find them. */
  deleteRuns(): DeleteRun[] {
    const runs = this.#writer.deleteRuns.list()
    return runs.filter(({ sample }) => sample!.zxid > this.begin.zxid)
  }

  /** Keeps opaque bytes with the chunk of the transaction that has just been applied. They may change only while {@link chunkNumber} does not. */
  addNote(note: Uint8Array): void {
    if (this.open === undefined) return
    this.#writer.addNote(note)
    this.#isDirty = true
  }

  /** A copy of the chunk that leads to a position, for {@link importChunk}. Undefined if this journal has none. */
  exportChunk(until: JournalPosition): Uint8Array | undefined {
    const chunks = this.chunks
    const chunk = chunks.leadingTo(until.zxid)
    if (chunk === undefined || chunks.match(chunk, until) === undefined) return undefined
    if (chunk === this.open) this.#writer.encode(chunk)
    const content = chunks.contentOf(chunk)
    if (content === undefined || chunk.version !== ChunkVersion.borrowsValues)
      return content?.bytes.slice(0, chunk.length)
    const values = chunks.valuesOf(chunk, content)
    return values && withValues(chunk, content, values)
  }

  /** Someone reads the changes, so for a while their values are recorded too. */
  stopBorrowing(): void {
    this.manager.loans?.pause()
    this.#writer.loan = undefined
  }

  /**
   * Narrows the {@link gap}, or closes it if the chunk is beyond the retention limits.
   * @returns false if there is no gap, or if the bytes are damaged or do not lead to it
   */
  importChunk(exported: Uint8Array): boolean {
    if (this.gap === undefined || !this.manager.import(exported)) return false
    this.sealedEntry ??= this.chunks.lastEntry(this.open!.from.zxid)
    return true
  }

  /** Gives up the {@link gap}, and drops the changes before it. */
  closeGap(): void {
    if (this.open !== undefined) this.manager.closeGap()
  }

  /** The next tick removes what exceeds the new limits. */
  setRetention(limits: Pick<JournalSettings, 'bytesMax' | 'ageMsMax'>): void {
    const { chunkBytes, heavyBytesPerSecond } = journalSettingsOf(limits)
    Object.assign(this.parts.settings, limits, { chunkBytes, heavyBytesPerSecond })
    this.#chunkBytes = chunkBytes
    this.manager.measureDisk()
  }

  status(): JournalStatus {
    const { files, index } = this.manager
    const { cachedBytes, live, readCount } = this.chunks
    return {
      memoryBytes: cachedBytes + index.bytes + this.#writer.content.bytes.length,
      diskBytes: files?.bytes ?? 0,
      oldestMs: live.find(hasEntries)?.firstMs,
      undoFromMs: Math.max(this.beginMs, this.archive?.fromMs ?? 0),
      readChunkCount: readCount,
      removedSegmentCount: files?.removedCount ?? 0,
    }
  }

  // Calls from the history.

  /** Reads the files. Call it before the first tree is loaded. Without a log, no term may start. */
  start(log?: LendingLog): void {
    const { loans } = this.manager
    this.manager.load()
    if (loans === undefined || log === undefined) return
    loans.log = log
    this.#removeOrphans()
  }

  /** The log's files may change until the next term starts. */
  leaveLog(): void {
    if (this.manager.loans !== undefined) this.manager.loans.isLogOpen = false
  }

  /** The changes whose values were only in the log become a part of the gap before the new tree. */
  logRemoved(): void {
    const { loans } = this.manager
    if (loans !== undefined) this.chunks.remove(this.chunks.all.filter(loans.isBorrowing))
  }

  /** The tree is about to be replaced. */
  leaveTree(): void {
    if (this.open === undefined) this.#writer.clear(this.#reusedBytesMax())
    else this.#seal()
    this.#tree = undefined
    this.#writer.leaveTree()
  }

  treeLoaded(tree: Tree): void {
    // A recovery removes the log if it completes the installation of a snapshot.
    this.#removeOrphans()
    this.#follow(tree)
    if (this.#isTreeExact || this.chunks.has(this.position)) this.termStarting(tree)
  }

  /** The tree of a term is exact, even if no digest has shown that. */
  termStarting(tree: Tree): void {
    this.#follow(tree)
    if (this.open === undefined) {
      this.#resume(this.parts.driver.wallMs)
      // After a restart, only this chunk may show that recording can resume here. That the tree is exact may be known only in memory.
      if (this.#isUnsealed()) this.#writeOpenChunk()
    }
    if (this.manager.loans !== undefined) this.manager.loans.isLogOpen = true
  }

  /**
   * Writes everything so far, because a recovery is about to be able to start here. `done` is called, possibly at once, when the end of
   * the process would no longer lose it.
   */
  flush(done: () => void = () => {}): void {
    const { driver, settings } = this.parts
    const files = this.manager.writableFiles
    if (files === undefined) return done()
    if (this.#isUnsealed()) this.#nextChunk()
    const isSynced = driver.monotonicMs - this.#flushedMs >= settings.syncIntervalMs
    this.#flushedMs = driver.monotonicMs
    files.whenWritten(() => {
      if (files.isAbandoned) return
      if (isSynced) files.sync()
      done()
    })
  }

  ticked(): void {
    const manager = this.manager
    if (this.open === undefined) return
    manager.measureDisk()
    const isOld = this.parts.driver.wallMs - this.#segmentMs >= manager.segmentMs
    const isFull =
      this.#writer.length >= this.#chunkBytes || this.#segmentBytes >= manager.segmentBytes
    if (this.open.loan?.valuesLength === 0) this.open.loan = this.#writer.loan = undefined
    if (isOld || isFull || this.open.loan !== undefined) this.#nextChunk(isOld)
    else if (this.#isDirty) this.#writeOpenChunk()
    manager.retain()
    if (this.chunks.firstLiveIndex > 0 && this.gap === undefined) manager.closeGap()
    manager.loans?.freeMemory()
    const due = manager.writableFiles && manager.loans!.dueSegmentOf(this.chunks.all)
    if (due === undefined) return
    if (due === manager.files!.current('own')?.number) this.#nextChunk(true)
    else manager.loans!.copyValues(this.chunks.withLoanIn(due), () => this.chunks.loseValuesIn(due))
  }

  /** Starts the last write. It need not complete, because the next start replays what the files lack. */
  close(): void {
    if (this.#isUnsealed()) this.#nextChunk()
    this.abandon()
  }

  /** Nothing more is written or called. */
  abandon(): void {
    this.leaveLog()
    this.manager.abandon()
  }

  #removeOrphans(): void {
    const { loans } = this.manager
    if (loans?.log !== undefined) this.chunks.remove(loans.orphansAmong(this.chunks.all))
  }

  /** Whether the open chunk has entries, or has passed transactions that changed nothing. */
  #isUnsealed(): boolean {
    const open = this.open
    return open !== undefined && this.#sealedZxid < open.to.zxid
  }

  #follow(tree: Tree): void {
    if (tree === this.#tree) return
    this.leaveTree()
    this.#tree = tree
    this.#replay = new ReplayCheck(this.chunks)
    this.#takePosition(tree)
    // A snapshot at zxid 0 has no digest, but was taken before any transaction.
    this.#isTreeExact = tree.isExact || tree.position === 0
    this.#writer.segmentZxid = tree.position
  }

  #takePosition({ position, digest }: Tree): void {
    this.position.zxid = position
    this.position.digestHigh = digest.high
    this.position.digestLow = digest.low
  }

  #txnStarting(tree: Tree, moment: TxnMoment, start: number): void {
    this.#follow(tree)
    const { length, sharedBytes, loan } = this.#writer
    const isFull =
      length - sharedBytes >= this.#chunkBytes ||
      (loan !== undefined && loan.valuesLength > this.#loanBytesMax)
    if (isFull && this.open !== undefined) this.#nextChunk()
    this.#writer.beginEntry(tree, moment, start)
  }

  #txnApplied(controlChanges: readonly ControlChange[] | undefined): void {
    const tree = this.#tree!
    const writer = this.#writer
    const position = this.position
    const marker = controlChanges && this.parts.group?.markerOf(tree, controlChanges)
    if (marker !== undefined) writer.addMarker(positionOf(tree), marker)
    const { high, low } = tree.digest
    const hasEntry = writer.hasChanges || high !== position.digestHigh || low !== position.digestLow
    const open = this.open ?? this.#replayed(tree, hasEntry)
    this.#takePosition(tree)
    if (open === undefined || !hasEntry) return
    assertInvariant(
      position.zxid > open.lastZxid,
      'the entries of the journal are in zxid order',
      position.zxid,
    )
    const { timeMs } = writer
    if (open.entriesEnd === chunkHeadLength) {
      open.firstMs = timeMs
      this.#segmentMs = Math.min(this.#segmentMs, timeMs)
    }
    if (writer.isEntryIndexed) {
      open.isIndexed = true
      this.manager.index.add(writer.content, { after: open.lastZxid, until: position.zxid })
    }
    open.entriesEnd = writer.endEntry(position)
    open.lastZxid = position.zxid
    open.lastMs = timeMs
    this.#isDirty = true
  }

  /** A transaction has been applied while the journal did not record. Returns the open chunk if recording resumes with it. */
  #replayed(tree: Tree, hasEntry: boolean): Chunk | undefined {
    const { timeMs, isEntryIndexed, length } = this.#writer
    const before = this.position
    const after = positionOf(tree)
    const wasExact = this.#isTreeExact
    this.#isTreeExact = tree.isExact
    // The entry with which a Raft or Paxos leader starts its term has no time.
    if (!this.#replay!.skips({ before, after, wasExact, timeMs, hasEntry }))
      this.#resume(timeMs || this.parts.driver.wallMs)
    // A few unused ACLs may stay in the trailer, because encoding them again for each transaction would slow down the replay.
    else if (isEntryIndexed || length >= this.#chunkBytes / 16)
      this.#writer.clear(this.#reusedBytesMax())
    return this.open
  }

  /** Starts to record at the tree's position. */
  #resume(nowMs: number): void {
    const position = this.position
    const before = this.chunks.at(position.zxid)
    const last = this.chunks.match(before, position)
    this.#startSegment()
    // Begin at the last entry, so that a cursor from there stays valid when that entry has expired.
    const open = this.#openChunk(last ?? this.end, last ? before!.lastMs : nowMs)
    this.#sealedZxid = last === undefined ? 0 : position.zxid
    this.#replay = undefined
    this.manager.resume(open)
    this.sealedEntry = this.chunks.lastEntry(position.zxid)
  }

  #openChunk(from: JournalPosition, fromMs: number): Chunk {
    const head = {
      version: ChunkVersion.plain,
      length: 0,
      entriesEnd: chunkHeadLength,
      bodyCrc: 0,
      isImported: false,
      isIndexed: false,
      startsSegment: this.#segmentMs === Infinity,
      from,
      to: this.position,
      lastZxid: from.zxid,
      fromMs,
      firstMs: fromMs,
      lastMs: fromMs,
    }
    this.chunkNumber++
    return (this.open = chunkOf(head, this.#writer.content))
  }

  #nextChunk(endsSegment = false): void {
    const sealed = this.#seal()
    const { to, lastZxid, lastMs } = sealed
    // A replay has no ticks.
    this.manager.measureDisk()
    if (endsSegment || this.#segmentBytes >= this.manager.segmentBytes) this.#startSegment()
    this.chunks.insert(this.#openChunk({ ...to, zxid: lastZxid }, lastMs))
    const { writableFiles, loans, segmentBytes } = this.manager
    this.open!.loan = this.#writer.loan =
      writableFiles && loans!.next(sizeOf(sealed), this.#tree!.lastZxid)
    this.#loanBytesMax = Math.min(
      chunksPerLoan * this.#chunkBytes,
      segmentBytes - this.#segmentBytes,
    )
    if (this.#segmentBytes === 0) this.manager.retain()
    else this.manager.evict()
  }

  #startSegment(): void {
    this.manager.files?.roll('own')
    this.#writer.segmentZxid = this.position.zxid
    this.#segmentBytes = 0
    this.#segmentMs = Infinity
  }

  #seal(): Chunk {
    const chunk = this.open!
    if (chunk.loan !== undefined) this.manager.loans!.updatePlace(chunk.loan)
    const bytes = this.#writer.encode(chunk)
    this.open = undefined
    this.#isDirty = false
    this.#sealedZxid = chunk.to.zxid
    if (hasEntries(chunk)) this.sealedEntry = { zxid: chunk.lastZxid, timeMs: chunk.lastMs }
    if (chunk.loan?.valuesLength === 0) chunk.loan = undefined
    this.#segmentBytes += sizeOf(chunk)
    chunk.to = this.end
    this.manager.writableFiles?.append(chunk, bytes)
    // Reusing one buffer keeps it in the CPU's cache. A reader finds the chunk in the operating system's.
    const isWritten = chunk.place?.isWritten === true
    if (isWritten) chunk.content = undefined
    else this.chunks.cache(chunk)
    if (isWritten) this.#writer.clear(this.#reusedBytesMax())
    else this.#writer.replaceBuffer(this.#chunkBytes)
    return chunk
  }

  #reusedBytesMax(): number {
    return 4 * this.#chunkBytes
  }

  #writeOpenChunk(): void {
    if (this.open === undefined) return
    this.#isDirty = false
    this.manager.writableFiles?.writeOpenChunk(this.#writer.encode(this.open).slice())
  }
}

function positionOf({ position, digest }: Tree): JournalPosition {
  return { zxid: position, digestHigh: digest.high, digestLow: digest.low }
}
