/**
 * The cursors of streams and of histories. Clients keep them for days and present them to any server, so the layout is a stored format.
 *
 *     head     byte version · long zxid · long stamp · int index
 *     stream   head [· int scopeHash · the last listed path, without a length]
 *     history  head · long oldestZxid
 *
 * `past-guard.ts` puts a signature before the cursor of a stream. A position carries its stamp in the fields of the digest, which is what earlier releases put there.
 */
import { ChangeStatus } from '@quorate/protocol/client/change-records'
import { isValidPath } from '@quorate/protocol/client/path'
import { readInt32, readLong, writeInt32, writeLong } from '@quorate/protocol/jute/bytes'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { JournalPosition } from '../../change-journal/chunk.ts'
import { covers, scopeHash, type StreamScope } from './stream-scope.ts'

export interface Listing {
  /** Ties the cursor to the path and scope that are being listed. */
  readonly scopeHash: number
  /** The reader has every node up to this path, in the order of a listing. Empty before the first node. */
  readonly path: Uint8Array
}

export interface Cursor extends JournalPosition {
  /** How many changes of the transaction `zxid + 1` have been passed, whatever their paths. */
  readonly index: number
  /** Without one, the cursor is valid for every path and scope. */
  readonly listing: Listing | undefined
}

/** The position is that after the newest transaction that has not been sent completely. */
export interface HistoryCursor extends JournalPosition {
  /** How many of the node's changes in that transaction have been passed, counted from the last. */
  readonly index: number
  /** The oldest change that has been sent, or 0. It may have the state from before the retained history. */
  readonly oldestZxid: Zxid
}

const version = 1
/** The first byte of the cursors of a partitioned ensemble's gateway. */
const gatewayVersion = 2
const headLength = 21

export function cursorAt(position: JournalPosition, listing?: Listing, index = 0): Cursor {
  const { zxid, digestHigh, digestLow } = position
  return { zxid, digestHigh, digestLow, index, listing }
}

/** @param path the last listed path, which need not exist. Default: nothing has been listed. */
export function listingOf(scope: StreamScope, path: Uint8Array = new Uint8Array(0)): Listing {
  return { scopeHash: scopeHash(scope), path }
}

/** Whether the cursor can continue a stream of this scope. */
export function fitsScope({ listing }: Cursor, scope: StreamScope): boolean {
  if (listing === undefined) return true
  const { path } = listing
  if (listing.scopeHash !== scopeHash(scope)) return false
  return path.length === 0 || covers(scope, path, 0, path.length)
}

/** The ChangeStatus for bytes that are not a usable cursor. */
export function refusalOfCursor(bytes: Uint8Array): number {
  return bytes[0] === gatewayVersion ? ChangeStatus.foreign : ChangeStatus.invalid
}

/** @returns undefined if the bytes are malformed. The listing's path is a view of them. */
export function readCursor(bytes: Uint8Array): Cursor | undefined {
  const head = readHead(bytes)
  if (head === undefined || bytes.length === headLength) return head
  if (bytes.length < headLength + 4) return undefined
  const path = bytes.subarray(headLength + 4)
  if (path.length > 0 && !isValidPath(path, 0, path.length)) return undefined
  return { ...head, listing: { scopeHash: readInt32(bytes, headLength), path } }
}

export function cursorLength(listing: Listing | undefined): number {
  return listing === undefined ? headLength : headLength + 4 + listing.path.length
}

/** Fills {@link cursorLength} bytes. */
export function writeCursor(
  bytes: Uint8Array,
  at: number,
  position: JournalPosition,
  index: number,
  listing: Listing | undefined,
): void {
  bytes[at] = version
  writeLong(bytes, at + 1, position.zxid)
  writeInt32(bytes, at + 9, position.digestHigh)
  writeInt32(bytes, at + 13, position.digestLow)
  writeInt32(bytes, at + 17, index)
  if (listing === undefined) return
  writeInt32(bytes, at + headLength, listing.scopeHash)
  bytes.set(listing.path, at + headLength + 4)
}

export function encodeCursor(cursor: Cursor): Uint8Array {
  const bytes = new Uint8Array(cursorLength(cursor.listing))
  writeCursor(bytes, 0, cursor, cursor.index, cursor.listing)
  return bytes
}

/** @returns undefined if the bytes are malformed */
export function readHistoryCursor(bytes: Uint8Array): HistoryCursor | undefined {
  const head = bytes.length === headLength + 8 ? readHead(bytes) : undefined
  if (head === undefined) return undefined
  const { zxid, digestHigh, digestLow, index } = head
  const oldestZxid = readLong(bytes, headLength)
  return isZxid(oldestZxid) ? { zxid, digestHigh, digestLow, index, oldestZxid } : undefined
}

export function encodeHistoryCursor(cursor: HistoryCursor): Uint8Array {
  const bytes = new Uint8Array(headLength + 8)
  writeCursor(bytes, 0, cursor, cursor.index, undefined)
  writeLong(bytes, headLength, cursor.oldestZxid)
  return bytes
}

function readHead(bytes: Uint8Array): Cursor | undefined {
  if (bytes.length < headLength || bytes[0] !== version) return undefined
  const zxid = readLong(bytes, 1)
  const index = readInt32(bytes, 17)
  if (!isZxid(zxid) || index < 0) return undefined
  const digestHigh = readInt32(bytes, 9)
  const digestLow = readInt32(bytes, 13)
  return { zxid, digestHigh, digestLow, index, listing: undefined }
}

function isZxid(value: number): boolean {
  return value >= 0 && Number.isSafeInteger(value)
}
