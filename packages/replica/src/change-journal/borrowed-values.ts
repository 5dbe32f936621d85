/**
 * The values that a chunk has left in the transaction log. A reader gets them as one array, which is also their stored form:
 *
 *     values   int crc · int end of the last value · the bytes of each value
 */
import { ChangeType } from '@quorate/protocol/client/change-records'
import { statLength } from '@quorate/protocol/client/stat'
import { readInt32, writeInt32 } from '@quorate/protocol/jute/bytes'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { crc32 } from '@quorate/protocol/platform/crc32'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import {
  BorrowedField,
  type Chunk,
  type ChunkContent,
  chunkHeadLength,
  ChunkVersion,
  EntryField,
  loanLength,
  previousStateTag,
  valueFieldLength,
  ValueMark,
  writeChecksums,
} from './chunk.ts'

export const valuesHeadLength = 8

/** Offsets in a chunk. The path and the value start with their lengths. */
interface ChangePlace {
  readonly pathAt: number
  readonly valueAt: number
}

export interface BorrowedValue {
  /** As in the log. */
  readonly zxid: Zxid
  readonly timeMs: number
  /** With its length. The value follows it in the transaction. */
  readonly path: Uint8Array
  readonly pathAtInTxn: number
  /** The span in the chunk's values. */
  readonly start: number
  readonly length: number
}

/** The offsets of the entries that have not been truncated. */
function* entriesOf({ entriesEnd, lastZxid }: Chunk, view: DataView): Generator<number> {
  for (let at = chunkHeadLength; at < entriesEnd; at += view.getInt32(at))
    if (view.getFloat64(at + EntryField.zxid) <= lastZxid) yield at
}

function* changesOf(entryAt: number, view: DataView): Generator<ChangePlace> {
  for (let at = entryAt + EntryField.changes; at < entryAt + view.getInt32(entryAt);) {
    if (view.getUint8(at) === previousStateTag)
      at += 1 + valueFieldLength(view.getInt32(at + 1)) + statLength
    const pathAt = at + (view.getUint8(at) === ChangeType.changed ? 5 : 9)
    const valueAt = pathAt + 4 + view.getInt32(pathAt)
    yield { pathAt, valueAt }
    at = valueAt + valueFieldLength(view.getInt32(valueAt)) + statLength
  }
}

export function borrowedValuesOf(
  chunk: Chunk,
  { bytes, view }: ChunkContent,
): readonly BorrowedValue[] {
  const borrowed: BorrowedValue[] = []
  for (const entryAt of entriesOf(chunk, view))
    for (const { pathAt, valueAt } of changesOf(entryAt, view))
      if (view.getInt32(valueAt) === ValueMark.borrowed)
        borrowed.push({
          zxid: view.getFloat64(valueAt + BorrowedField.zxid),
          timeMs: view.getFloat64(entryAt + EntryField.timeMs),
          path: bytes.subarray(pathAt, valueAt),
          pathAtInTxn: view.getInt32(valueAt + BorrowedField.pathAtInTxn),
          start: view.getInt32(valueAt + BorrowedField.start),
          length: view.getInt32(valueAt + BorrowedField.length),
        })
  return borrowed
}

function endOf(borrowed: readonly BorrowedValue[]): number {
  const last = borrowed.at(-1)
  return last === undefined ? 0 : last.start + last.length
}

export function writeValuesHead(values: Uint8Array, borrowed: readonly BorrowedValue[]): void {
  writeInt32(values, 4, endOf(borrowed))
  writeInt32(values, 0, crc32(0, values, 4, values.length))
}

export function areValuesWhole(values: Uint8Array, borrowed: readonly BorrowedValue[]): boolean {
  if (values.length < valuesHeadLength || readInt32(values, 4) < endOf(borrowed)) return false
  return readInt32(values, 0) === (crc32(0, values, 4, values.length) | 0)
}

/** Encodes the chunk with its values in place, for a server that has another log. */
export function withValues(
  chunk: Chunk,
  { bytes, view }: ChunkContent,
  values: Uint8Array,
): Uint8Array {
  const out = new JuteWriter(chunk.length + values.length)
  const newOffsetByOld = new Map<number, number>()
  let version: number = ChunkVersion.plain
  out.reserve(chunkHeadLength)
  for (const entryAt of entriesOf(chunk, view)) {
    const newEntryAt = out.position
    let from = entryAt
    for (const { valueAt } of changesOf(entryAt, view)) {
      const mark = view.getInt32(valueAt)
      out.writeBytes(bytes, from, valueAt)
      newOffsetByOld.set(valueAt, out.position)
      from = valueAt + valueFieldLength(mark)
      if (mark === ValueMark.borrowed) {
        const start = view.getInt32(valueAt + BorrowedField.start)
        out.writeSpan(values, start, start + view.getInt32(valueAt + BorrowedField.length))
      } else out.writeBytes(bytes, valueAt, from)
      if (mark !== ValueMark.shared) continue
      version = ChunkVersion.sharesValues
      writeInt32(out.bytes, out.position - 4, newOffsetByOld.get(view.getInt32(valueAt + 4))!)
    }
    out.writeBytes(bytes, from, entryAt + view.getInt32(entryAt))
    writeInt32(out.bytes, newEntryAt, out.position - newEntryAt)
  }
  const entriesEnd = out.position
  out.writeBytes(bytes, chunk.entriesEnd, chunk.length - loanLength)
  writeChecksums(out.bytes, { ...chunk, version, entriesEnd, length: out.position })
  return out.written()
}
