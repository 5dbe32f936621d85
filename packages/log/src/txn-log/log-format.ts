/**
 * The bytes of a log file:
 *
 *     header: int magic "ZKLG" · int version 2 · long dbid 0
 *     record: long Adler-32 of the txn · int length n · n bytes of txn · 'B'
 *     optional zeros up to the end of the file
 *
 * A length of 0 marks the end: the bytes after the last record are preallocated zeros (see preallocation.ts).
 */
import { OpCode } from '@quorate/protocol/client/op-code'
import { readInt32, readLong, readUint32, writeInt32 } from '@quorate/protocol/jute/bytes'
import { adler32 } from '@quorate/protocol/platform/adler32'
import { txnHeaderLength } from '@quorate/protocol/txn/txn-records'
import { counterOf, epochOf, type Zxid } from '@quorate/protocol/txn/zxid'

export const logHeaderLength = 16
const logMagic = 0x5a4b4c47
const logVersion = 2

/** The bytes of a record before its txn: checksum and length. */
export const frameStartLength = 12
/** The framing overhead of a record: checksum, length and end marker. */
export const frameLength = 13
export const endMarker = 0x42

/** The smallest unit that any device writes, so a crash leaves each sector either fully written or unchanged. */
export const sectorBytes = 512

/**
 * The most bytes ever written without an fsync. A crash can tear only this many bytes at the end of the data, so any earlier damage affects
 * data that was durable.
 */
export const unsyncedBytesMax: number = 8 * 1_048_576

const zxidAt = 12

/**
 * Headers and frames are encoded here, and then copied. The log's pages are another kind of array to V8, and `writeInt32` would become
 * slower for all of its callers if it met them.
 */
const header = new Uint8Array(logHeaderLength)
const frameStart = new Uint8Array(frameStartLength)

export function writeLogHeader(bytes: Uint8Array, at: number): void {
  writeInt32(header, 0, logMagic)
  writeInt32(header, 4, logVersion)
  bytes.set(header, at)
}

/** The header fields after the magic. They are informational only. */
export interface LogHeader {
  readonly version: number
  readonly dbId: number
}

export function readLogHeader(bytes: Uint8Array, at: number): LogHeader {
  return { version: readInt32(bytes, at + 4), dbId: readLong(bytes, at + 8) }
}

/** Checks only the magic, as Apache ZooKeeper's reader does. */
export function isLogHeader(bytes: Uint8Array, at: number): boolean {
  return readInt32(bytes, at) === logMagic
}

/** Writes the record of a txn at `at`. */
export function writeRecord(bytes: Uint8Array, at: number, txn: Uint8Array): void {
  const start = at + frameStartLength
  writeInt32(frameStart, 4, adler32(1, txn, 0, txn.length))
  writeInt32(frameStart, 8, txn.length)
  bytes.set(frameStart, at)
  bytes.set(txn, start)
  bytes[start + txn.length] = endMarker
}

/** Whether checksum and end marker of the record at `at` are right; all of it must be in `bytes`. */
export function isFrameValid(bytes: Uint8Array, at: number, txnLength: number): boolean {
  const start = at + frameStartLength
  const end = start + txnLength
  return (
    bytes[end] === endMarker &&
    readInt32(bytes, at) === 0 &&
    readUint32(bytes, at + 4) === adler32(1, bytes, start, end)
  )
}

/** The zxid in the TxnHeader at `start`, or −1 if it is negative or its epoch is refused (2^21 or more). */
export function txnZxid(bytes: Uint8Array, start: number, end: number): Zxid {
  if (end - start < txnHeaderLength) return -1
  const high = readInt32(bytes, start + zxidAt)
  if (high < 0 || high >= 0x20_0000) return -1
  return high * 0x1_0000_0000 + readUint32(bytes, start + zxidAt + 4)
}

/** A check is valid only inside a multi. A server that reads a top-level check stops, as Apache ZooKeeper does. */
const knownTypes: ReadonlySet<number> = new Set([
  OpCode.createSession,
  OpCode.closeSession,
  OpCode.error,
  OpCode.create,
  OpCode.create2,
  OpCode.createContainer,
  OpCode.createTTL,
  OpCode.delete,
  OpCode.deleteContainer,
  OpCode.setData,
  OpCode.setACL,
  OpCode.reconfig,
  OpCode.multi,
  OpCode.partition,
])

export function isKnownTxnType(type: number): boolean {
  return knownTypes.has(type)
}

/**
 * Whether `next` may directly follow `last` in a log: it has the next counter, or starts a later epoch. The zxids of one epoch are
 * consecutive in Apache ZooKeeper's logs too, because failed requests are logged as error transactions.
 */
export function isSuccessor(last: Zxid, next: Zxid): boolean {
  return next === last + 1 || (epochOf(next) > epochOf(last) && counterOf(next) <= 1)
}
