/**
 * Steps through the entries of the change journal in one direction, and through the changes of each. It never crosses a gap. Its fields
 * describe the current entry and change as spans of {@link JournalReader.bytes}, which are valid until the next transaction or tick.
 */
import type { Acl } from '@quorate/protocol/client/acl'
import { ChangeType } from '@quorate/protocol/client/change-records'
import { statLength } from '@quorate/protocol/client/stat'
import { readLong } from '@quorate/protocol/jute/bytes'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { readSessionId, type SessionId, type Zxid } from '@quorate/protocol/txn/zxid'
import {
  BorrowedField,
  type Chunk,
  type ChunkContent,
  chunkHeadLength,
  EntryField,
  type JournalPosition,
  lastEntryAt,
  previousStateTag,
  valueFieldLength,
  ValueMark,
} from './chunk.ts'
import type { ChunkList } from './chunk-list.ts'

export type PathTest = (bytes: Uint8Array, start: number, end: number) => boolean

const noBytes = new Uint8Array(0)

export class JournalReader {
  /** Whether {@link nextEntry} has stopped early, because a chunk is lost. */
  isBroken = false
  /** The length of all entries so far, and of the ACLs and notes that were read from the disk with them. Borrowed values count a quarter. */
  scannedBytes = 0
  bytes: Uint8Array = noBytes
  zxid: Zxid = 0
  timeMs = 0
  /** A `ChangeType`. */
  type = 0
  /** Whether path, value and Stat follow each other as in a `ChangeRecord`. */
  isContiguous = true
  pathStart = 0
  pathEnd = 0
  valueBytes: Uint8Array = noBytes
  /** A span of {@link valueBytes}. For a null value, the end is less than the start. */
  valueStart = 0
  valueEnd = -1
  statAt = 0
  /** −1 if the state before this change was not recorded. */
  previousStatAt = -1
  previousValueStart = 0
  previousValueEnd = -1
  /** Where {@link nextChange} continues. It may be set to an earlier value within the entry. */
  nextChangeAt = 0
  /** See `ChunkList.contentOf`. */
  scratch: ((length: number) => Uint8Array) | undefined
  readonly #chunks: ChunkList
  readonly #step: 1 | -1
  readonly #needsValue: PathTest | undefined
  /** The chunk's borrowed values, once they have been needed. */
  #values: Uint8Array | undefined
  /** Forwards, entries up to this zxid are skipped. Backwards, those after it are. */
  readonly #boundZxid: Zxid
  /** Undefined after the last entry. */
  #chunk: Chunk | undefined
  /** Undefined until the first entry of the chunk is read. */
  #content: ChunkContent | undefined
  /** Backwards, the offsets of the chunk's remaining entries. */
  readonly #offsets: number[] = []
  #entryAt = 0
  #entryEnd = 0
  #aclAt = 0

  /**
   * Reads the entries after the zxid with the step 1, and those at or before it with the step −1.
   * @param needsValue only the values of the paths that pass this test may be used
   */
  constructor(chunks: ChunkList, boundZxid: Zxid, step: 1 | -1, needsValue?: PathTest) {
    this.#needsValue = needsValue
    this.#chunks = chunks
    this.#step = step
    this.#boundZxid = boundZxid
    const endZxid = chunks.all.at(-1)?.to.zxid ?? 0
    this.#chunk = chunks.at(Math.min(boundZxid, endZxid))
    if (step < 0 && boundZxid <= chunks.begin.zxid) this.#chunk = undefined
    else this.isBroken = this.#chunk === undefined
  }

  get session(): SessionId {
    return readSessionId(this.bytes, this.#entryAt + EntryField.session)
  }

  get digestHigh(): number {
    return this.#content!.view.getInt32(this.#entryAt + EntryField.digest)
  }

  get digestLow(): number {
    return this.#content!.view.getInt32(this.#entryAt + EntryField.digest + 4)
  }

  /** The position after this entry. */
  get position(): JournalPosition {
    return { zxid: this.zxid, digestHigh: this.digestHigh, digestLow: this.digestLow }
  }

  /** The notes of the entry's chunk. */
  get notes(): readonly Uint8Array[] {
    return this.#content!.notes
  }

  get isLastChange(): boolean {
    return this.nextChangeAt >= this.#entryEnd
  }

  get czxid(): Zxid {
    return readLong(this.bytes, this.statAt)
  }

  /** The node's ACL after the change, or the last one of a deleted node. */
  get acl(): readonly Acl[] {
    return this.#aclFrom(this.#aclAt)
  }

  /** The parent's ACL for a creation or deletion, and otherwise the node's before the change. */
  get otherAcl(): readonly Acl[] {
    return this.#aclFrom(this.#aclAt + (this.type === ChangeType.changed ? 0 : 4))
  }

  /** Returns false after the last entry. */
  nextEntry(): boolean {
    if (this.#step > 0 ? this.#moveForwards() : this.#moveBackwards()) {
      const { view } = this.#content!
      const at = this.#entryAt
      this.#entryEnd = at + view.getInt32(at)
      this.nextChangeAt = at + EntryField.changes
      this.scannedBytes += this.#entryEnd - at
      this.zxid = view.getFloat64(at + EntryField.zxid)
      this.timeMs = view.getFloat64(at + EntryField.timeMs)
      if (this.#loadValues()) return true
    }
    this.nextChangeAt = this.#entryEnd
    return false
  }

  /** Returns false after the entry's last change. */
  nextChange(): boolean {
    let at = this.nextChangeAt
    if (at >= this.#entryEnd) return false
    const { view } = this.#content!
    this.previousStatAt = -1
    if (view.getUint8(at) === previousStateTag) {
      this.previousValueStart = at + 5
      this.previousValueEnd = at + 5 + view.getInt32(at + 1)
      this.previousStatAt = Math.max(this.previousValueStart, this.previousValueEnd)
      at = this.previousStatAt + statLength
    }
    this.type = view.getUint8(at)
    this.#aclAt = at + 1
    this.pathStart = at + (this.type === ChangeType.changed ? 9 : 13)
    this.pathEnd = this.pathStart + view.getInt32(this.pathStart - 4)
    const mark = view.getInt32(this.pathEnd)
    this.isContiguous = mark >= -1
    this.statAt = this.pathEnd + valueFieldLength(mark)
    this.nextChangeAt = this.statAt + statLength
    assertInvariant(
      this.nextChangeAt <= this.#entryEnd,
      'a change lies within its entry',
      this.zxid,
    )
    if (mark === ValueMark.borrowed) {
      this.valueBytes = this.#values ?? noBytes
      this.valueStart = view.getInt32(this.pathEnd + BorrowedField.start)
      this.valueEnd = this.valueStart + view.getInt32(this.pathEnd + BorrowedField.length)
    } else {
      this.valueBytes = this.bytes
      this.valueStart = 4 + (this.isContiguous ? this.pathEnd : view.getInt32(this.pathEnd + 4))
      this.valueEnd = this.valueStart + view.getInt32(this.valueStart - 4)
    }
    return true
  }

  /** Reads the chunk's borrowed values if this entry needs one. @returns false if they are lost */
  #loadValues(): boolean {
    const chunk = this.#chunk!
    if (chunk.loan === undefined || this.#needsValue === undefined) return true
    while (this.#values === undefined && this.nextChange()) {
      if (
        this.valueBytes !== noBytes ||
        !this.#needsValue(this.bytes, this.pathStart, this.pathEnd)
      )
        continue
      this.#values = this.#chunks.valuesOf(chunk, this.#content!) ?? this.#end(true)
      if (this.#values === undefined) return false
      this.scannedBytes += this.#values.length >> 2
    }
    this.nextChangeAt = this.#entryAt + EntryField.changes
    return true
  }

  #moveForwards(): boolean {
    const chunk = this.#chunk
    if (chunk === undefined) return false
    if (this.#content !== undefined && this.zxid < chunk.lastZxid) {
      this.#entryAt = this.#entryEnd
      return true
    }
    const content = this.#enterNext(Math.max(this.#boundZxid, this.zxid))
    if (content === undefined) return false
    const last = lastEntryAt(this.#chunk!, content, this.#boundZxid)
    this.#entryAt = last < 0 ? chunkHeadLength : last + content.view.getInt32(last)
    return true
  }

  #moveBackwards(): boolean {
    const offsets = this.#offsets
    while (offsets.length === 0) {
      const content = this.#enterNext(0)
      if (content === undefined) return false
      const chunk = this.#chunk!
      const last = lastEntryAt(chunk, content, Math.min(this.#boundZxid, chunk.lastZxid))
      for (let at = chunkHeadLength; at <= last; at += content.view.getInt32(at)) offsets.push(at)
    }
    this.#entryAt = offsets.pop()!
    return true
  }

  /** Loads the next chunk that has an entry after the zxid. */
  #enterNext(afterZxid: Zxid): ChunkContent | undefined {
    const chunks = this.#chunks
    let chunk = this.#chunk
    if (chunk === undefined) return undefined
    let isRead = this.#content !== undefined
    while (isRead || chunk.lastZxid <= Math.max(afterZxid, chunk.from.zxid)) {
      const next = chunks.neighbour(chunk, this.#step)
      if (next === undefined) return this.#end(this.#step > 0 && chunk !== chunks.all.at(-1))
      chunk = next
      isRead = false
    }
    if (chunk.content === undefined) this.scannedBytes += chunk.length - chunk.entriesEnd
    chunks.readAhead(chunk, this.#step)
    const content = chunks.contentOf(chunk, this.scratch)
    if (content === undefined) return this.#end(true)
    this.#chunk = chunk
    this.#content = content
    this.#values = undefined
    this.bytes = content.bytes
    return content
  }

  #end(isBroken: boolean): undefined {
    this.#chunk = undefined
    this.isBroken = isBroken
    return undefined
  }

  #aclFrom(at: number): readonly Acl[] {
    const { acls, view } = this.#content!
    return acls[view.getInt32(at)]!
  }
}
