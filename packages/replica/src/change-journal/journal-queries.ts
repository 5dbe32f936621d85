/** The read side of `ChangeJournal`: what it retains, whether a position is in it, and readers of its entries. */
import { StepQueue } from '@quorate/log/disk/steps'
import { FetchedDisk } from '@quorate/log/disk/fetched-disk'
import type { Acl } from '@quorate/protocol/client/acl'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { counterOf, type Zxid } from '@quorate/protocol/txn/zxid'
import {
  type Chunk,
  type EntryMoment,
  hasEntries,
  hasSameDigest,
  type JournalMarker,
  type JournalPosition,
} from './chunk.ts'
import type { ChunkManager, ChunkManagerParts } from './chunk-manager.ts'
import type { ChunkList } from './chunk-list.ts'
import type { DeletedNode } from './journal-index.ts'
import { JournalReader, type PathTest } from './journal-reader.ts'
import type { ValueArchive } from './value-archive.ts'

/** `gap`: the changes after the position are missing, but may still be copied from another server. */
export type PositionCheck = 'ok' | 'ahead' | 'expired' | 'foreign' | 'gap'

/** A literal would share its shape with a codec's schema, and V8 would then allocate for each zxid that is stored in it. */
class TreePosition implements JournalPosition {
  zxid: Zxid = 0
  digestHigh = 0
  digestLow = 0
}

export abstract class JournalQueries {
  protected abstract readonly parts: ChunkManagerParts
  protected abstract readonly manager: ChunkManager
  protected abstract readonly chunks: ChunkList
  /** Whether someone fills or closes each {@link gap}. If not, the changes before a gap are dropped at the next tick. */
  keepsGaps = false
  /** Undefined unless the replica has real files. */
  archive: ValueArchive | undefined
  /** The tree's position. It is updated in place, and is the open chunk's `to`. */
  protected readonly position: TreePosition = new TreePosition()
  /** Undefined unless the journal records. */
  protected open: Chunk | undefined
  /** The last entry before the open chunk, so that a cursor of the present needs no read. */
  protected sealedEntry: EntryMoment | undefined
  readonly #diskReads = new StepQueue()

  /** Every change after this position can be read. */
  get begin(): JournalPosition {
    return this.chunks.begin
  }

  /** Every change after this time can be read. */
  get beginMs(): number {
    return this.chunks.all[this.chunks.firstLiveIndex]?.fromMs ?? 0
  }

  /** The position of the tree. */
  get end(): JournalPosition {
    const { zxid, digestHigh, digestLow } = this.position
    return { zxid, digestHigh, digestLow }
  }

  /** Rises with each entry. */
  get lastEntryZxid(): Zxid {
    return this.open?.lastZxid ?? 0
  }

  /** The total that has been read from the files. */
  get readBytes(): number {
    return this.chunks.readBytes + (this.manager.loans?.readBytes ?? 0)
  }

  /** The size of the journal's own files. */
  get fileBytes(): number {
    const { files } = this.manager
    return files === undefined ? 0 : files.bytes - files.borrowedBytes
  }

  /** A purge must keep the log from this transaction on. */
  get neededLogZxid(): Zxid {
    return this.#logZxidNeededBy(this.chunks.all)
  }

  /** Like {@link neededLogZxid}, but only as far back as this server has applied everything up to the zxid, so that its log has no gap. */
  neededLogZxidBefore(zxid: Zxid): Zxid {
    const { live } = this.chunks
    const own = live.slice(live.findLastIndex(({ isImported }) => isImported) + 1)
    if (own.length === 0 || own.at(-1)!.to.zxid < zxid) return Infinity
    return this.#logZxidNeededBy(own)
  }

  /** Only a loan has a zxid of the log. The journal of a partitioned group adds an offset to its other zxids. */
  #logZxidNeededBy(chunks: readonly Chunk[]): Zxid {
    const { loans } = this.manager
    return (loans && chunks.find(loans.isBorrowing))?.loan!.afterZxid ?? Infinity
  }

  /** Whether the last transaction has an entry. */
  get hasNewEntry(): boolean {
    return this.lastEntryZxid === this.position.zxid
  }

  /** Whether there are changes from before a gap. */
  get hasOlderRun(): boolean {
    return this.chunks.firstLiveIndex > 0
  }

  /** The markers after {@link begin}, oldest first. */
  get markers(): readonly JournalMarker[] {
    return this.manager.index.markers
  }

  /** {@link begin}, if the changes before it should be copied from another server. */
  get gap(): JournalPosition | undefined {
    const { isGapOpen, writableFiles } = this.manager
    if (!this.keepsGaps || !isGapOpen || this.open === undefined) return undefined
    return this.begin.zxid > 0 && writableFiles !== undefined ? this.begin : undefined
  }

  /** For {@link attempt}. It keeps the chunks that it has fetched. */
  newView(): FetchedDisk | undefined {
    const { disk } = this.parts
    return disk && new FetchedDisk(disk)
  }

  /** Runs code that reads this journal, which otherwise blocks for the chunks that are not in memory. See {@link FetchedDisk}. */
  attempt<T>(read: () => T, view: FetchedDisk | undefined = this.newView()): T | 'missed' {
    if (view === undefined) return read()
    const files = this.manager.files!
    assertInvariant(files.view === undefined, 'reads of the journal are not nested')
    files.view = view
    try {
      return view.attempt(read)
    } finally {
      files.view = undefined
    }
  }

  /** Repeats {@link attempt} until it succeeds. One such read at a time uses the disk. */
  whenRead<T>(read: () => T, done: (result: T) => void): void {
    const view = this.newView()
    let result = this.attempt(read, view)
    if (result !== 'missed') return done(result)
    const fetch = (ended: () => void): void =>
      view!.fetch(() => {
        if (this.manager.files!.isAbandoned) return
        result = this.attempt(read, view)
        if (result === 'missed') fetch(ended)
        else ended()
      })
    this.#diskReads.add(fetch, () => done(result as T))
  }

  /** The verdict on a position before {@link begin}. */
  get missing(): 'expired' | 'gap' {
    return this.gap === undefined ? 'expired' : 'gap'
  }

  /** Like {@link check}, but for the zxid alone. */
  locate(zxid: Zxid): PositionCheck {
    if (this.open === undefined) return 'gap'
    if (zxid > this.position.zxid) return 'ahead'
    return zxid < this.begin.zxid ? this.missing : 'ok'
  }

  /** Whether the changes after a position can be read. */
  check(position: JournalPosition): PositionCheck {
    const { zxid } = position
    const place = this.locate(zxid)
    // No transaction has the counter 0. A tree has such a zxid only from a snapshot, so other servers may never reach it.
    if (place === 'ahead' && counterOf(zxid) === 0 && hasSameDigest(position, this.position))
      return 'ok'
    if (place !== 'ok') return place
    const last = this.chunks.lastPosition(this.chunks.at(zxid)!, zxid)
    if (last === undefined) return this.missing
    return hasSameDigest(last, position) ? 'ok' : 'foreign'
  }

  /** The last entry after {@link begin} that is not after the zxid. */
  lastEntry(zxid: Zxid): EntryMoment | undefined {
    const open = this.open
    if (open !== undefined && hasEntries(open) && zxid >= open.lastZxid)
      return { zxid: open.lastZxid, timeMs: open.lastMs }
    return this.chunks.lastEntry(Math.min(zxid, this.position.zxid), this.sealedEntry)
  }

  /** The latest time that the heads of the chunks show up to the zxid. */
  peakMs(zxid: Zxid): number {
    let peakMs = 0
    for (const { from, firstMs, lastMs, lastZxid } of this.chunks.live)
      if (from.zxid < zxid) peakMs = Math.max(peakMs, firstMs, lastZxid <= zxid ? lastMs : 0)
    return peakMs
  }

  /** The entries after a zxid that {@link check} has accepted, oldest first. */
  readAfter(zxid: Zxid, needsValue?: PathTest): JournalReader {
    return new JournalReader(this.chunks, zxid, 1, needsValue)
  }

  /** The entries between {@link begin} and a zxid, excluding both, newest first. */
  readBefore(zxid: Zxid, needsValue?: PathTest): JournalReader {
    return new JournalReader(this.chunks, zxid - 1, -1, needsValue)
  }

  /** The last ACL of the node that was created at this path and zxid. Undefined unless it is deleted and its ACL had been changed. */
  deletedAclOf(
    bytes: Uint8Array,
    pathStart: number,
    pathEnd: number,
    czxid: Zxid,
  ): readonly Acl[] | undefined {
    return this.lastNodeAt(bytes, pathStart, pathEnd, czxid)?.acl
  }

  /** The last node at this path whose ACL differs from the one that it or its predecessor had before. */
  lastNodeAt(
    bytes: Uint8Array,
    pathStart: number,
    pathEnd: number,
    czxid = 0,
  ): DeletedNode | undefined {
    const { index } = this.manager
    if (!index.hasDeletions) return undefined
    return index.find(utf8Decode(bytes, pathStart, pathEnd), czxid)
  }

  /** The notes of the chunk that has the entry with this zxid, oldest first. */
  notesAt(zxid: Zxid): readonly Uint8Array[] {
    const chunk = this.chunks.leadingTo(zxid)
    return (chunk && this.chunks.contentOf(chunk))?.notes ?? []
  }
}
