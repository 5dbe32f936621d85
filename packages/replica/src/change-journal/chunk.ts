/**
 * The unit in which the change journal is checksummed, stored and copied. A chunk needs no other chunk to be read.
 *
 *     chunk      head · int headCrc · entry* · trailer · [loan · int loanCrc]
 *     head       int "QChg" · int version · int length · int entriesEnd · int bodyCrc · boolean isImported · boolean isIndexed ·
 *                boolean startsSegment · position from · position to · long lastZxid · long fromMs · long firstMs · long lastMs
 *     position   long zxid · long digest
 *     entry      int length · double zxid · double timeMs · long session · long digest · change*
 *     change     [byte 6 · buffer previousValue · Stat] · byte type · int acl · [int otherAcl] · buffer path · value · Stat
 *     value      buffer | int −2 · int offset of an earlier value | int −3 · int start · int length · int pathAtInTxn · double zxid
 *     trailer    vector<vector<ACL>> · vector<buffer note> · vector<position · long timeMs · string marker> ·
 *                vector<long zxid · long czxid · string path · int acl>
 *
 * An `acl` is an index into the trailer's ACLs. A change of the value has no `otherAcl`.
 */
import { acl, type Acl } from '@quorate/protocol/client/acl'
import { readInt32, writeInt32 } from '@quorate/protocol/jute/bytes'
import {
  boolean,
  buffer,
  type Codec,
  encode,
  int,
  long,
  record,
  string,
  vector,
} from '@quorate/protocol/jute/codec'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { crc32 } from '@quorate/protocol/platform/crc32'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { viewOf } from '@quorate/tree/store/writer-view'
import { unlessMalformed } from '../malformed-record.ts'

/** A state of the tree. The zxid is as Stats show it, like every zxid in the journal. */
export interface JournalPosition {
  readonly zxid: Zxid
  readonly digestHigh: number
  readonly digestLow: number
}

/** The zxid and time of an entry's transaction. */
export interface EntryMoment {
  readonly zxid: Zxid
  readonly timeMs: number
}

/** See `GroupMode.markerOf`. */
export interface JournalMarker {
  /** The position after the marker's transaction. */
  readonly position: JournalPosition
  readonly timeMs: number
  readonly text: string
}

/** The deletion of a node whose ACL had been changed. With the czxid 0, the creation of one whose predecessor had another ACL. */
export interface Deletion {
  readonly zxid: Zxid
  readonly czxid: Zxid
  readonly path: string
  readonly acl: number
}

export interface ChunkHead {
  version: number
  length: number
  entriesEnd: number
  bodyCrc: number
  /** Whether the chunk came from another server, and so was written after chunks that follow it. */
  isImported: boolean
  /** Whether the trailer has markers or deletions. */
  isIndexed: boolean
  /** Whether no entry precedes the chunk in its segment, on the server that recorded it. */
  readonly startsSegment: boolean
  /** The chunk has every entry after `from`, up to and including `to`. Any entry after `to` has been truncated. */
  readonly from: JournalPosition
  to: JournalPosition
  /** The zxid of the last entry, or that of `from` if there is none. */
  lastZxid: Zxid
  /** The times of `from` and of the first and last entry. All are equal if there is no entry. */
  readonly fromMs: number
  firstMs: number
  lastMs: number
}

/** Where to find the values that a chunk has left in the log. Its zxids are those of the log. */
export interface Loan {
  /** The span in the segment's file of values, once that exists. Only the open chunk's can be empty. */
  valuesLength: number
  readonly valuesOffset: number
  /** The last transaction before the chunk, and a record shortly before that. */
  readonly afterZxid: Zxid
  place: { readonly zxid: Zxid; readonly offset: number }
}

export interface ChunkContent {
  bytes: Uint8Array
  view: DataView
  /** The last result of {@link lastEntryAt}. Readers that keep up all continue near it. */
  foundAt: number
  /** Lets a later transaction overwrite the bytes. */
  recycle?: (() => void) | undefined
  readonly acls: readonly (readonly Acl[])[]
  readonly notes: readonly Uint8Array[]
  readonly markers: readonly JournalMarker[]
  readonly deletions: readonly Deletion[]
}

export interface Chunk extends ChunkHead {
  loan: Loan | undefined
  /** Undefined if the chunk is only in memory. */
  place: ChunkPlace | undefined
  /** Undefined if the chunk is only on disk. */
  content: ChunkContent | undefined
}

export interface ChunkPlace {
  readonly segment: number
  readonly offset: number
  isWritten: boolean
}

export const chunkHeadLength = 91
/** The offsets of an entry's fields. */
export const EntryField = { zxid: 4, timeMs: 12, session: 20, digest: 28, changes: 36 } as const
/** Precedes the state of a node from before its change. It differs from every `ChangeType`. */
export const previousStateTag = 6
/** A chunk has the lowest version that it needs, so that earlier releases can read most. */
export const ChunkVersion = { plain: 1, sharesValues: 2, borrowsValues: 3 } as const
/** These stand in place of a value's length. */
export const ValueMark = { shared: -2, borrowed: -3 } as const
/** The offsets after the mark of a borrowed value. See `BorrowedValue`. */
export const BorrowedField = { start: 4, length: 8, pathAtInTxn: 12, zxid: 16, end: 24 } as const
export const loanLength = 40

const magic = 0x5143_6867

const position: Codec<JournalPosition> = record({ zxid: long, digestHigh: int, digestLow: int })

const headFields: Codec<ChunkHead> = record({
  version: int,
  length: int,
  entriesEnd: int,
  bodyCrc: int,
  isImported: boolean,
  isIndexed: boolean,
  startsSegment: boolean,
  from: position,
  to: position,
  lastZxid: long,
  fromMs: long,
  firstMs: long,
  lastMs: long,
})

const loanFields: Codec<Loan> = record({
  valuesLength: int,
  valuesOffset: long,
  afterZxid: long,
  place: record({ zxid: long, offset: long }),
})

export const aclEntries: Codec<readonly Acl[]> = vector(acl)

/** What follows the ACLs. */
export const trailerRest: Codec<Pick<ChunkContent, 'notes' | 'markers' | 'deletions'>> = record({
  notes: vector(buffer as Codec<Uint8Array>),
  markers: vector(record({ position, timeMs: long, text: string })),
  deletions: vector(record({ zxid: long, czxid: long, path: string, acl: int })),
})

export function hasEntries({ from, lastZxid }: ChunkHead): boolean {
  return lastZxid > from.zxid
}

export function hasSameDigest(a: JournalPosition, b: JournalPosition): boolean {
  return a.digestHigh === b.digestHigh && a.digestLow === b.digestLow
}

export function isSamePosition(a: JournalPosition, b: JournalPosition): boolean {
  return a.zxid === b.zxid && hasSameDigest(a, b)
}

/** Fills in the first {@link chunkHeadLength} bytes. */
export function writeHead(bytes: Uint8Array, head: ChunkHead): void {
  const crcAt = chunkHeadLength - 4
  writeInt32(bytes, 0, magic)
  bytes.set(encode(headFields, head), 4)
  writeInt32(bytes, crcAt, crc32(0, bytes, 0, crcAt))
}

/** Like {@link writeHead}, after it has set the head's checksum of the body. */
export function writeChecksums(bytes: Uint8Array, head: ChunkHead): void {
  head.bodyCrc = crc32(0, bytes, chunkHeadLength, head.length) | 0
  writeHead(bytes, head)
}

export function writeLoan(writer: JuteWriter, loan: Loan): void {
  const start = writer.position
  loanFields.encode(writer, loan)
  writer.writeInt(crc32(0, writer.bytes, start, writer.position) | 0)
}

/** Undefined if the bytes are damaged. */
export function readLoan(bytes: Uint8Array): Loan | undefined {
  const crcAt = loanLength - 4
  if (readInt32(bytes, crcAt) !== (crc32(0, bytes, 0, crcAt) | 0)) return undefined
  return unlessMalformed(() => loanFields.decode(new JuteReader(bytes, 0, crcAt)))
}

/** The bytes that a value takes in a chunk, from its length or mark. */
export function valueFieldLength(length: number): number {
  if (length >= -1) return 4 + Math.max(0, length)
  return length === ValueMark.shared ? 8 : BorrowedField.end
}

/** What the chunk counts towards the retention. */
export function sizeOf({ length, loan }: Chunk): number {
  return length + (loan?.valuesLength ?? 0)
}

/** The chunk that starts with these bytes, without its content. Undefined if they are damaged, or have a newer version. */
export function readChunkHead(bytes: Uint8Array): Chunk | undefined {
  const crcAt = chunkHeadLength - 4
  if (bytes.length < chunkHeadLength) return undefined
  if (readInt32(bytes, 0) !== magic || readInt32(bytes, 4) > ChunkVersion.borrowsValues)
    return undefined
  if (readInt32(bytes, crcAt) !== (crc32(0, bytes, 0, crcAt) | 0)) return undefined
  const head = unlessMalformed(() => headFields.decode(new JuteReader(bytes, 4, crcAt)))
  if (head === undefined || head.entriesEnd < chunkHeadLength || head.entriesEnd > head.length)
    return undefined
  return chunkOf(head, undefined)
}

/** Where an exported chunk begins. Undefined if its head is damaged. */
export function chunkStartOf(exported: Uint8Array): JournalPosition | undefined {
  return readChunkHead(exported)?.from
}

/** All chunks are made here, so that they have one shape on the path of every write. */
export function chunkOf(head: ChunkHead, content: ChunkContent | undefined): Chunk {
  const { version, length, entriesEnd, bodyCrc, isImported, isIndexed, startsSegment } = head
  const { from, to, lastZxid, fromMs, firstMs, lastMs } = head
  // prettier-ignore
  return { version, length, entriesEnd, bodyCrc, isImported, isIndexed, startsSegment, from, to, lastZxid, fromMs, firstMs, lastMs, loan: undefined, place: undefined, content }
}

/** Undefined if the bytes are not those that the head describes. The result keeps them. */
export function readChunkContent(
  bytes: Uint8Array,
  { length, entriesEnd, bodyCrc }: ChunkHead,
): ChunkContent | undefined {
  if (bytes.length !== length) return undefined
  if ((crc32(0, bytes, chunkHeadLength, length) | 0) !== bodyCrc) return undefined
  let at = chunkHeadLength
  while (at < entriesEnd && readInt32(bytes, at) >= EntryField.changes) at += readInt32(bytes, at)
  if (at !== entriesEnd) return undefined
  const reader = new JuteReader(bytes, entriesEnd, length)
  return unlessMalformed(() => {
    const acls = vector(aclEntries).decode(reader)
    return { bytes, view: viewOf(bytes), foundAt: -1, acls, ...trailerRest.decode(reader) }
  })
}

/** Replaces the content of a sealed chunk by one that also has these notes. The caller must write the head again. */
export function addNotes(chunk: Chunk, notes: readonly Uint8Array[]): void {
  const content = chunk.content!
  const noteByText = new Map([...content.notes, ...notes].map((note) => [note.join(), note]))
  const writer = new JuteWriter(chunk.length)
  writer.writeBytes(content.bytes, 0, chunk.entriesEnd)
  vector(aclEntries).encode(writer, content.acls)
  trailerRest.encode(writer, { ...content, notes: [...noteByText.values()] })
  const bytes = writer.copy()
  chunk.length = bytes.length
  chunk.bodyCrc = crc32(0, bytes, chunkHeadLength, bytes.length) | 0
  chunk.content = readChunkContent(bytes, chunk)
}

/** The offset of the last entry at or before the zxid, or −1. */
export function lastEntryAt({ entriesEnd }: ChunkHead, content: ChunkContent, zxid: Zxid): number {
  const { view, foundAt } = content
  const isAfterFound = foundAt >= 0 && view.getFloat64(foundAt + EntryField.zxid) <= zxid
  let last = -1
  for (
    let at = isAfterFound ? foundAt : chunkHeadLength;
    at < entriesEnd;
    at += view.getInt32(at)
  ) {
    if (view.getFloat64(at + EntryField.zxid) > zxid) break
    last = at
  }
  return (content.foundAt = last)
}

/** The position of the last entry at or before the zxid, or else the start of the chunk. */
export function lastPositionIn(
  head: ChunkHead,
  content: ChunkContent,
  zxid: Zxid,
): JournalPosition {
  const at = lastEntryAt(head, content, zxid)
  if (at < 0) return head.from
  const { view } = content
  return {
    zxid: view.getFloat64(at + EntryField.zxid),
    digestHigh: view.getInt32(at + EntryField.digest),
    digestLow: view.getInt32(at + EntryField.digest + 4),
  }
}

/** Ends the chunk at the zxid. @param last the result of {@link lastPositionIn} */
export function truncateChunk(chunk: Chunk, zxid: Zxid, last: JournalPosition): void {
  chunk.to = { ...last, zxid }
  chunk.lastZxid = last.zxid
}
