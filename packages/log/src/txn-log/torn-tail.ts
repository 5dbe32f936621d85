/**
 * Classifies what follows the last intact record of a log file: nothing, zeros, a write torn by a crash, or damage.
 *
 * Torn writes must be distinguished from damage, because an acknowledged record must never be dropped:
 *
 * 1. Of the data that was not fsynced, a crash leaves a prefix or any subset of its sectors, and the other sectors remain zero. All of this
 *    lies in the last {@link unsyncedBytesMax} bytes of the data, because no more is ever written without an fsync.
 * 2. A broken record with no intact record after it ends the log. Bytes in its own payload that look like a record do not count. If all
 *    of its sectors were written, it is corrupt, and may have been acknowledged.
 * 3. A broken record with intact records after it is torn only if rule 1 explains it: it is near the end, and a whole sector between it and
 *    the next intact record is zero. Several records share one write, whose sectors reach the disk in any order. A record may itself
 *    contain such zeros, so a mismatch that one flipped bit in another sector explains is never attributed to a crash.
 * 4. Everything else is damage, and is rejected. An fsynced sector that turned into zeros looks like a torn write here. The durable mark
 *    (durable-mark.ts) tells them apart.
 */
import { readInt32, readUint32 } from '@quorate/protocol/jute/bytes'
import { adler32 } from '@quorate/protocol/platform/adler32'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { txnHeaderLength, txnType } from '@quorate/protocol/txn/txn-records'
import { codeProbe } from '@quorate/protocol/platform/code-probes'
import { chunkBytesDefault } from '../disk/chunk-reader.ts'
import type { Disk, DiskFile, Done } from '../disk/disk.ts'
import {
  endMarker,
  frameLength,
  frameStartLength,
  isFrameValid,
  isKnownTxnType,
  logHeaderLength,
  sectorBytes,
  txnZxid,
  unsyncedBytesMax,
} from './log-format.ts'
import { closing, handOver, inSteps } from '../disk/steps.ts'

/** The number of bytes that {@link looksLikeRecord} inspects. */
const headLength = frameStartLength + txnHeaderLength

export interface LogTail {
  readonly file: string
  /** The offset at which the intact records end. */
  readonly offset: number
  /**
   * `clean`: the file ends there. `padding`: only zeros follow. `torn`: the remains of an unacknowledged write follow. `damaged`: records
   * that were durable are lost.
   */
  readonly kind: 'clean' | 'padding' | 'torn' | 'damaged'
  /** What was found, as a sentence. */
  readonly reason: string
  /** The number of bytes from `offset` through the last non-zero byte. */
  readonly discardedBytes: number
  /** Whether a crash cannot explain the torn record: too many bytes are affected, or the record is intact except for one bit. */
  readonly isUnexplained?: boolean
  /** Set if the torn record was written in full and has changed since: the zxid of the record before it, or −1. */
  readonly corruptAfter?: number
  /** The offset of the next intact record, if there is one. */
  readonly resumesAt?: number
  /** Whether earlier files hold all of this file's records, and newer ones that a reader which starts at this file would miss. */
  readonly isSuperseded?: boolean
}

export interface BrokenRecord {
  readonly file: DiskFile
  readonly path: string
  /** The offset of the first broken record. */
  readonly offset: number
  readonly reason: string
  /** The zxid of the last intact record, or −1 if there is none. */
  readonly lastZxid: number
}

/** Classifies the bytes from `broken.offset` to the end of the file. */
export function classifyTail(broken: BrokenRecord): LogTail {
  const { path, offset, reason } = broken
  const size = broken.file.size()
  const dataEnd = findDataEnd(broken.file, offset, size)
  const tail = { file: path, offset, discardedBytes: dataEnd - offset }
  if (dataEnd === offset) {
    return offset === size
      ? { ...tail, kind: 'clean', reason: 'the file ends after a complete record' }
      : { ...tail, kind: 'padding', reason: 'only zeros follow' }
  }
  const next = findRecord(broken, { from: offsetAfterBroken(broken, dataEnd), dataEnd })
  const isTooLong = dataEnd - offset > unsyncedBytesMax
  if (next < 0) {
    const isCorrupt = isWritten(broken) || (!isTooLong && isBitFlippedBefore(broken, dataEnd))
    const corruption = isCorrupt && { corruptAfter: broken.lastZxid }
    return { ...tail, kind: 'torn', reason, isUnexplained: isTooLong || isCorrupt, ...corruption }
  }
  codeProbe('log.record-follows-broken-one')
  assertInvariant(offset < next && next < dataEnd, 'the next record is within the tail', next)
  const isUnexplained = isTooLong || isWritten(broken) || isBitFlippedBefore(broken, next)
  const follows = `${reason}, and a complete record follows at byte ${next}`
  return !isUnexplained && hasLostSector(broken, next)
    ? {
        ...tail,
        resumesAt: next,
        kind: 'torn',
        reason: `${follows}; sectors of the last write are missing`,
      }
    : { ...tail, resumesAt: next, kind: 'damaged', reason: follows }
}

/**
 * Truncates a torn tail and trailing zeros, so that they are not classified again. A file without records of its own is removed.
 *
 * Also makes the file's contents durable. Records that a killed process wrote without an fsync were read from the page cache, and must not
 * disappear after others have seen them. They are rewritten before the fsync: after a failed fsync, the cache marks pages as clean although
 * they never reached the disk, so the next fsync would skip them and succeed. For the same reason, a clean file is truncated too.
 */
export function settleTail(disk: Disk, directory: string, tail: LogTail, done: Done): void {
  inSteps([(next) => settleFile(disk, tail, next), (next) => disk.syncNames(directory, next)], done)
}

function settleFile(disk: Disk, tail: LogTail, done: Done): void {
  if (tail.offset <= logHeaderLength || tail.isSuperseded === true) {
    disk.remove(tail.file)
    return done()
  }
  const file = disk.openForWrite(tail.file, { truncate: false })
  handOver(
    (handed) => {
      file.truncate(tail.offset)
      rewrite(file, tail.offset, handed)
    },
    closing(file, done),
  )
}

/** Rewrites and fsyncs the last bytes before `end`, which may never have reached the disk. */
function rewrite(file: DiskFile, end: number, done: Done): void {
  const start = Math.max(0, end - unsyncedBytesMax)
  const bytes = new Uint8Array(end - start)
  file.read(bytes, 0, bytes.length, start)
  file.write(bytes, 0, bytes.length, start, (error) => {
    if (error === undefined) file.sync(done)
    else done(error)
  })
}

/** The offset just after the last non-zero byte in `[from, size)`, or `from` if all are zero. */
export function findDataEnd(file: DiskFile, from: number, size: number): number {
  const chunk = new Uint8Array(Math.min(chunkBytesDefault, size - from))
  for (let position = from; position < size; position += chunk.length)
    file.willRead?.({ position, length: Math.min(chunk.length, size - position) })
  let end = from
  for (let at = from; at < size;) {
    const count = file.read(chunk, 0, Math.min(chunk.length, size - at), at)
    if (count === 0) break
    let last = count - 1
    while (last >= 0 && chunk[last] === 0) last--
    if (last >= 0) end = at + last + 1
    at += count
  }
  return end
}

/**
 * The offset at which to start searching for another record. The broken record's payload is skipped, because client data may look like
 * records, unless the length field itself is what is broken.
 */
function offsetAfterBroken(broken: BrokenRecord, dataEnd: number): number {
  const { file, offset, lastZxid } = broken
  const start = new Uint8Array(headLength)
  const isThere = file.read(start, 0, headLength, offset) === headLength
  if (!isThere || !looksLikeRecord(start, 0, lastZxid)) return offset + 1
  const end = Math.min(offset + frameLength + readInt32(start, 8), dataEnd)
  return isIntactIfShorter(broken, { end, checksum: readUint32(start, 4) }) ? offset + 1 : end
}

/** Whether the broken record would be intact with a shorter length, one that ends it before `end`. */
function isIntactIfShorter(
  { file, offset }: BrokenRecord,
  { end, checksum }: { readonly end: number; readonly checksum: number },
): boolean {
  const chunk = new Uint8Array(Math.min(chunkBytesDefault, end - offset))
  let adler = 1
  for (let at = offset + frameStartLength; at < end;) {
    const count = file.read(chunk, 0, Math.min(chunk.length, end - at), at)
    if (count === 0) break
    let summed = 0
    for (
      let i = chunk.indexOf(endMarker);
      i >= 0 && i < count;
      i = chunk.indexOf(endMarker, i + 1)
    ) {
      adler = adler32(adler, chunk, summed, i)
      summed = i
      if (adler === checksum) return true
    }
    adler = adler32(adler, chunk, summed, count)
    at += count
  }
  return false
}

/** The offset of the first intact record at or after `from`, trying every byte offset. −1 if there is none. */
function findRecord(
  broken: BrokenRecord,
  { from, dataEnd }: { readonly from: number; readonly dataEnd: number },
): number {
  const chunk = new Uint8Array(Math.min(chunkBytesDefault, dataEnd - from) + headLength)
  for (let at = from; at < dataEnd; at += chunk.length - headLength) {
    const count = broken.file.read(chunk, 0, Math.min(chunk.length, dataEnd - at), at)
    for (let i = 0; i + headLength <= count; i++) {
      if (chunk[i] !== 0 || !looksLikeRecord(chunk, i, broken.lastZxid)) continue
      const length = readInt32(chunk, i + 8)
      if (at + i + frameLength + length > dataEnd) continue
      const record = new Uint8Array(frameLength + length)
      const whole = broken.file.read(record, 0, record.length, at + i) === record.length
      if (whole && isFrameValid(record, 0, length)) return at + i
    }
  }
  return -1
}

/** A cheap check for a plausible record header. It rules out nearly every offset before a checksum is computed. */
function looksLikeRecord(bytes: Uint8Array, at: number, lastZxid: number): boolean {
  if (readInt32(bytes, at) !== 0 || readInt32(bytes, at + 8) < txnHeaderLength) return false
  const start = at + frameStartLength
  if (!isKnownTxnType(txnType(bytes, start))) return false
  return txnZxid(bytes, start, start + txnHeaderLength) > lastZxid
}

/**
 * Whether a sector between the start of the broken record and the next intact record is all zeros. In the sector where the broken record
 * starts, only the record's own bytes count. A record always begins with 4 zeros, so at least one byte of the checksum that follows them
 * must be in that sector.
 */
function hasLostSector(broken: BrokenRecord, nextRecord: number): boolean {
  const sector = new Uint8Array(sectorBytes)
  for (let at = broken.offset; at < nextRecord;) {
    const sectorEnd = (Math.floor(at / sectorBytes) + 1) * sectorBytes
    const count = broken.file.read(sector, 0, sectorEnd - at, at)
    if (count > 4 && sector.subarray(0, count).every((byte) => byte === 0)) return true
    at = sectorEnd
  }
  return false
}

/** Whether the broken record ends where its length says, and no sector of it is missing. */
function isWritten(broken: BrokenRecord): boolean {
  const { file, offset } = broken
  const bytes = new Uint8Array(headLength)
  file.read(bytes, 0, headLength, offset)
  const hasHead = looksLikeRecord(bytes, 0, broken.lastZxid)
  const length = readInt32(bytes, 8)
  const end = offset + frameLength + length
  if (length < txnHeaderLength || end > file.size()) return false
  file.read(bytes, 0, 1, end - 1)
  return (hasHead ? bytes[0] !== 0 : bytes[0] === endMarker) && !hasLostSector(broken, end)
}

/**
 * Whether the broken record is intact except for one bit, and ends at `limit` or earlier. It ends earlier if the remains of a torn write
 * follow it. Its checksum must then match exactly, because the lost sectors of a sparse value can change it as a flipped bit does.
 */
function isBitFlippedBefore({ file, offset }: BrokenRecord, limit: number): boolean {
  const bytes = new Uint8Array(limit - offset)
  if (bytes.length <= frameLength) return false
  file.read(bytes, 0, bytes.length, offset)
  if (isBitFlipped(bytes, offset)) return true
  const stored = readInt32(bytes, 8)
  const lengths = [stored, ...Array.from({ length: 32 }, (_, bit) => stored ^ (1 << bit))]
  return lengths.some((length) => {
    const span = frameLength + length
    // The last byte of a record is never zero, so a zero there was not written.
    if (length < txnHeaderLength || span >= bytes.length || bytes[span - 1] === 0) return false
    return adler32(1, bytes, frameStartLength, span - 1) === readUint32(bytes, 4)
  })
}

/** Whether this record, which starts at `offset` in its file, is intact except for one bit in its payload, checksum or framing. */
function isBitFlipped(record: Uint8Array, offset: number): boolean {
  const end = record.length - 1
  const stored = readUint32(record, 4)
  const found = adler32(1, record, frameStartLength, end)
  const flipped = (stored ^ found) >>> 0
  // A lost sector may have had only one bit set.
  const isInWrittenSector = (at: number): boolean => {
    const start = at - ((offset + at) % sectorBytes)
    return record.subarray(Math.max(start, 0), start + sectorBytes).some((byte) => byte !== 0)
  }
  if (flipped === 0) return true
  if (record[end] !== endMarker || readInt32(record, 8) !== end - frameStartLength) return false
  if ((flipped & (flipped - 1)) === 0) return isInWrittenSector(4 + (Math.clz32(flipped) >> 3))
  // Adler-32 consists of two sums: that of the bytes, and that of each byte times its distance from the end.
  const sum = differenceOf(found & 0xffff, stored & 0xffff)
  const weighted = differenceOf(found >>> 16, stored >>> 16)
  for (let at = frameStartLength; at < end; at++) {
    if ((sum * (end - at)) % adlerModulus !== weighted) continue
    const byte = record[at]!
    const change = sum < 256 ? sum : sum - adlerModulus
    const before = byte - change
    const bits = before ^ byte
    if (before >= 0 && before < 256 && (bits & (bits - 1)) === 0) return isInWrittenSector(at)
  }
  return false
}

const adlerModulus = 65_521

function differenceOf(a: number, b: number): number {
  return (a - b + adlerModulus) % adlerModulus
}
