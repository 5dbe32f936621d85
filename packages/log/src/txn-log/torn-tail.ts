/**
 * What stands behind the last whole record of a log file: nothing, zeros, the remains of a write that a crash interrupted,
 * or damage.
 *
 * The rule has to tell the last two apart, since a record that was acknowledged may not be dropped:
 *
 * 1. A crash leaves of what was not synced a prefix, or any of its sectors, the others being zero as they were before. All of
 *    that lies in the last {@link unsyncedBytesMax} bytes of the data, because no more is ever written without a sync.
 * 2. So a broken record with no whole record behind it is torn: it is the end of the log. What its own data hold is none.
 * 3. A broken record with whole ones behind it is torn only if rule 1 explains it: it lies near the end, and a whole sector
 *    between it and the next whole record is zero. Several records share one write, and its sectors reach the disk in any order.
 *    A record may hold such zeros itself: what one flipped bit explains is none of a crash.
 * 4. Everything else is damage, and refused. A synced sector that became all zeros would be taken for torn; disks that do that
 *    are outside of what a log without a copy can withstand.
 */
import { type Platform, readInt32, readUint32, txnHeaderLength, txnType } from '@quorate/protocol'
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

/** What {@link looksLikeRecord} looks at. */
const headLength = frameStartLength + txnHeaderLength

export interface LogTail {
  readonly file: string
  /** Where the whole records end. */
  readonly offset: number
  /**
   * `clean`: the file ends there. `padding`: only zeros follow. `torn`: the remains of a write follow that was never
   * acknowledged. `damaged`: records that were durable are lost.
   */
  readonly kind: 'clean' | 'padding' | 'torn' | 'damaged'
  /** What was found, as a sentence. */
  readonly reason: string
  /** Bytes between `offset` and the last one that is not zero. */
  readonly discardedBytes: number
  /** Rule 1 does not explain the torn record: there is too much of it, or it is whole but for one bit. */
  readonly isUnexplained?: boolean
}

export interface TailPlace {
  readonly file: DiskFile
  readonly path: string
  readonly platform: Platform
  /** Where the first record that is not whole starts. */
  readonly offset: number
  readonly reason: string
  /** The zxid of the last whole record; −1 when there is none. */
  readonly lastZxid: number
}

/** Judges what stands at `place.offset`. */
export function judgeTail(place: TailPlace): LogTail {
  const { path, offset, reason } = place
  const size = place.file.size()
  const dataEnd = findDataEnd(place.file, offset, size)
  const tail = { file: path, offset, discardedBytes: dataEnd - offset }
  if (dataEnd === offset) {
    return offset === size
      ? { ...tail, kind: 'clean', reason: 'the file ends after a complete record' }
      : { ...tail, kind: 'padding', reason: 'only zeros follow' }
  }
  const next = findRecord(place, { from: behindBroken(place, dataEnd), dataEnd })
  const isUnexplained =
    dataEnd - offset > unsyncedBytesMax || isBitFlipped(place, next < 0 ? dataEnd : next)
  if (next < 0) return { ...tail, kind: 'torn', reason, isUnexplained }
  const follows = `${reason}, and a complete record follows at byte ${next}`
  return !isUnexplained && hasLostSector(place, next)
    ? { ...tail, kind: 'torn', reason: `${follows}; sectors of the last write are missing` }
    : { ...tail, kind: 'damaged', reason: follows }
}

/**
 * Cuts a torn tail and zeros off, so that nothing of them is judged again; a file without a record is removed. Also
 * makes durable what the file holds: records that a killed process wrote but never synced were read from the page cache, and
 * may not vanish after others have seen them. They are written again before the sync: after a sync that failed, the cache
 * takes pages for clean that never reached the disk, and the next sync passes them over and succeeds.
 */
export function settleTail(disk: Disk, directory: string, tail: LogTail, done: Done): void {
  inSteps([(next) => settleFile(disk, tail, next), (next) => disk.syncNames(directory, next)], done)
}

function settleFile(disk: Disk, tail: LogTail, done: Done): void {
  if (tail.offset <= logHeaderLength) {
    disk.remove(tail.file)
    return done()
  }
  const file = disk.openForWrite(tail.file, { truncate: false })
  handOver(
    (handed) => {
      if (tail.kind !== 'clean') file.truncate(tail.offset)
      rewrite(file, tail.offset, handed)
    },
    closing(file, done),
  )
}

/** Writes what may never have reached the disk again, which lies in the last bytes before `end`, and syncs. */
function rewrite(file: DiskFile, end: number, done: Done): void {
  const start = Math.max(0, end - unsyncedBytesMax)
  const bytes = new Uint8Array(end - start)
  file.read(bytes, 0, bytes.length, start)
  file.write(bytes, 0, bytes.length, start, (error) => {
    if (error === undefined) file.sync(done)
    else done(error)
  })
}

/** The end of the last byte in `[from, size)` that is not zero; `from` when all are. */
export function findDataEnd(file: DiskFile, from: number, size: number): number {
  const chunk = new Uint8Array(Math.min(chunkBytesDefault, size - from))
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
 * Where another record may start. What stands within the broken one is its data, which a client may have made of records; but not if
 * its length is what is broken.
 */
function behindBroken(place: TailPlace, dataEnd: number): number {
  const { file, offset, lastZxid } = place
  const start = new Uint8Array(headLength)
  const isThere = file.read(start, 0, headLength, offset) === headLength
  if (!isThere || !looksLikeRecord(start, 0, lastZxid)) return offset + 1
  const end = Math.min(offset + frameLength + readInt32(start, 8), dataEnd)
  return isWholeBefore(place, { end, checksum: readUint32(start, 4) }) ? offset + 1 : end
}

/** Whether the broken record is whole with a length that ends it before `end`. */
function isWholeBefore(
  { file, offset, platform }: TailPlace,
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
      adler = platform.adler32(adler, chunk, summed, i)
      summed = i
      if (adler === checksum) return true
    }
    adler = platform.adler32(adler, chunk, summed, count)
    at += count
  }
  return false
}

/** Where the first whole record from `from` on starts, at any offset; −1 when there is none. */
function findRecord(
  place: TailPlace,
  { from, dataEnd }: { readonly from: number; readonly dataEnd: number },
): number {
  const chunk = new Uint8Array(Math.min(chunkBytesDefault, dataEnd - from) + headLength)
  for (let at = from; at < dataEnd; at += chunk.length - headLength) {
    const count = place.file.read(chunk, 0, Math.min(chunk.length, dataEnd - at), at)
    for (let i = 0; i + headLength <= count; i++) {
      if (chunk[i] !== 0 || !looksLikeRecord(chunk, i, place.lastZxid)) continue
      const length = readInt32(chunk, i + 8)
      if (at + i + frameLength + length > dataEnd) continue
      const record = new Uint8Array(frameLength + length)
      const whole = place.file.read(record, 0, record.length, at + i) === record.length
      if (whole && isFrameValid(record, 0, length, place.platform)) return at + i
    }
  }
  return -1
}

/** The cheap part of the test, which nearly every offset fails. */
function looksLikeRecord(bytes: Uint8Array, at: number, lastZxid: number): boolean {
  if (readInt32(bytes, at) !== 0 || readInt32(bytes, at + 8) < txnHeaderLength) return false
  const start = at + frameStartLength
  if (!isKnownTxnType(txnType(bytes, start))) return false
  return txnZxid(bytes, start, start + txnHeaderLength) > lastZxid
}

/**
 * Whether a sector between the broken record's start and the next whole record is all zero. Of the sector in which the broken
 * record starts only its own bytes count: 4 zeros, then its checksum, of which at least one byte has to be in the sector.
 */
function hasLostSector(place: TailPlace, nextRecord: number): boolean {
  const sector = new Uint8Array(sectorBytes)
  for (let at = place.offset; at < nextRecord;) {
    const sectorEnd = (Math.floor(at / sectorBytes) + 1) * sectorBytes
    const count = place.file.read(sector, 0, sectorEnd - at, at)
    if (count > 4 && sector.subarray(0, count).every((byte) => byte === 0)) return true
    at = sectorEnd
  }
  return false
}

/** Whether the broken record is whole up to the next one, but for one bit of it, its checksum or its frame. */
function isBitFlipped({ file, offset, platform }: TailPlace, nextRecord: number): boolean {
  const record = new Uint8Array(nextRecord - offset)
  file.read(record, 0, record.length, offset)
  const end = record.length - 1
  if (end <= frameStartLength) return false
  const told = readUint32(record, 4)
  const found = platform.adler32(1, record, frameStartLength, end)
  const flipped = (told ^ found) >>> 0
  if ((flipped & (flipped - 1)) === 0) return true
  // Adler-32 is two sums: of the bytes, and of the bytes each times its distance from the end.
  const sum = differenceOf(found & 0xffff, told & 0xffff)
  const weighted = differenceOf(found >>> 16, told >>> 16)
  for (let at = frameStartLength; at < end; at++) {
    if ((sum * (end - at)) % adlerModulus !== weighted) continue
    const byte = record[at]!
    const change = sum < 256 ? sum : sum - adlerModulus
    const before = byte - change
    const bits = before ^ byte
    if (before >= 0 && before < 256 && (bits & (bits - 1)) === 0) return true
  }
  return false
}

const adlerModulus = 65_521

function differenceOf(a: number, b: number): number {
  return (a - b + adlerModulus) % adlerModulus
}
