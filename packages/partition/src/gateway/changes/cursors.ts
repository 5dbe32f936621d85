/**
 * The cursors of a partitioned ensemble. Clients keep them for days and present them to any server, so the layout is a stored format.
 *
 *     head      byte 2 · byte kind · long layoutId · int subjectHash
 *     stream    head · int count · position* [· string listed]
 *     position  int group · long zxid · long stamp · int index
 *     history   head · int group · buffer before · int oldestGroup · long oldestZxid
 *
 * The replica's `past-guard.ts` puts a signature before the cursor of a stream.
 */
import { ChangeStatus } from '@quorate/protocol/client/change-records'
import { isValidPath } from '@quorate/protocol/client/path'
import { buffer, byte, type Codec, int, long, record } from '@quorate/protocol/jute/codec'
import { JuteError } from '@quorate/protocol/jute/jute-error'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { isAtOrBelow } from '@quorate/protocol/client/path-relations'
import { readHistoryCursor } from '@quorate/replica/change-streams/serving/cursor'
import type { CursorReach } from '@quorate/replica/change-streams/serving/past-guard'
import type { GroupPosition } from '../../model/change-queries.ts'
import type { GroupId, StatZxid } from '../../model/records.ts'
import type { Subject } from './subject.ts'

export interface StreamCursor {
  /** One for a subject within a unit or outside the units. Above units, a group that is missing is read from its beginning. */
  readonly positions: ReadonlyMap<GroupId, GroupPosition>
  /** The last path of the listing that has been sent, or the empty string before the first. Undefined unless a listing is in progress. */
  readonly listed: string | undefined
}

export interface HistoryCursor {
  readonly group: GroupId
  /** The group's own cursor, or null to start at the present. */
  readonly before: Uint8Array | null
  /** Where the oldest change that has been sent is. Its zxid is 0 if there is none. */
  readonly oldestGroup: GroupId
  readonly oldestZxid: StatZxid
}

/** A restored ensemble has a new layout, whose groups reuse the numbers of the old one. */
export type WithLayout<Cursor> = Cursor & { readonly layoutId: number }

const version = 2
/** The first byte of the cursors of an unpartitioned ensemble. */
const unpartitionedVersion = 1
const Kind = { changes: 0, listing: 1, history: 2 } as const

const head = record({ version: byte, kind: byte, layoutId: long, subjectHash: int })
const position: Codec<GroupPosition> = record({
  zxid: long,
  digestHigh: int,
  digestLow: int,
  index: int,
})
const history: Codec<HistoryCursor> = record({
  group: int,
  before: buffer,
  oldestGroup: int,
  oldestZxid: long,
})

/** The kind of subject comes from the request, because a client can find two subjects with the same hash. */
export function reachOf(
  { isAboveUnits }: Subject,
  { layoutId, positions }: WithLayout<Pick<StreamCursor, 'positions'>>,
): CursorReach {
  return { realm: { layoutId, isAboveUnits }, positions }
}

/** Starts a stream's cursor. Its positions follow in any order, and then the listed path if `isListing`. */
export function beginCursor(
  subject: Subject,
  { layoutId, isListing, count }: { layoutId: number; isListing: boolean; count: number },
  signedHead: Uint8Array | null,
): JuteWriter {
  const out = begin(isListing ? Kind.listing : Kind.changes, layoutId, subject, signedHead)
  out.writeInt(count)
  return out
}

export function writePosition(out: JuteWriter, group: GroupId, at: GroupPosition): void {
  out.writeInt(group)
  position.encode(out, at)
}

export function encodeStreamCursor(
  subject: Subject,
  cursor: WithLayout<StreamCursor>,
  signedHead: Uint8Array | null = null,
): Uint8Array {
  const { layoutId, positions, listed } = cursor
  const isListing = listed !== undefined
  const out = beginCursor(subject, { layoutId, isListing, count: positions.size }, signedHead)
  for (const [group, at] of positions) writePosition(out, group, at)
  if (isListing) out.writeString(listed)
  return out.written()
}

/** @returns the cursor, or the ChangeStatus with which it is refused */
export function decodeStreamCursor(
  subject: Subject,
  bytes: Uint8Array,
): WithLayout<StreamCursor> | number {
  return decodeCursor(subject, bytes, (reader, kind) => {
    const count = reader.readCount()
    const positions = new Map<GroupId, GroupPosition>()
    for (let left = count; left > 0; left--)
      positions.set(reader.readInt(), position.decode(reader))
    const listed = kind === Kind.listing ? (reader.readString() ?? '') : undefined
    const isValid =
      (kind === Kind.changes || (listed !== undefined && isListed(subject, listed))) &&
      positions.size === count &&
      (subject.isAboveUnits ? count > 0 : count === 1) &&
      [...positions].every(([group, { zxid, index }]) => [group, zxid, index].every(isCount))
    return isValid ? { positions, listed } : undefined
  })
}

export function encodeHistoryCursor(
  subject: Subject,
  cursor: WithLayout<HistoryCursor>,
): Uint8Array {
  const out = begin(Kind.history, cursor.layoutId, subject)
  history.encode(out, cursor)
  return out.written()
}

/** @returns the cursor, or the ChangeStatus with which it is refused */
export function decodeHistoryCursor(
  subject: Subject,
  bytes: Uint8Array,
): WithLayout<HistoryCursor> | number {
  return decodeCursor(subject, bytes, (reader, kind) => {
    const cursor = history.decode(reader)
    const { group, before, oldestGroup, oldestZxid } = cursor
    const isValid =
      kind === Kind.history &&
      before !== null &&
      readHistoryCursor(before) !== undefined &&
      [group, oldestGroup, oldestZxid].every(isCount)
    return isValid ? cursor : undefined
  })
}

function begin(
  kind: number,
  layoutId: number,
  subject: Subject,
  signedHead: Uint8Array | null = null,
): JuteWriter {
  const out = new JuteWriter(128)
  if (signedHead !== null) out.writeBytes(signedHead)
  head.encode(out, { version, kind, layoutId, subjectHash: hashOf(subject, kind) })
  return out
}

function decodeCursor<Cursor>(
  subject: Subject,
  bytes: Uint8Array,
  readRest: (reader: JuteReader, kind: number) => Cursor | undefined,
): WithLayout<Cursor> | number {
  if (bytes[0] !== version)
    return bytes[0] === unpartitionedVersion ? ChangeStatus.foreign : ChangeStatus.invalid
  try {
    const reader = new JuteReader(bytes)
    const { kind, layoutId, subjectHash } = head.decode(reader)
    const rest = subjectHash === hashOf(subject, kind) ? readRest(reader, kind) : undefined
    return rest !== undefined && reader.remaining === 0
      ? { ...rest, layoutId }
      : ChangeStatus.invalid
  } catch (error) {
    if (error instanceof JuteError) return ChangeStatus.invalid
    throw error
  }
}

/** Outside a listing, a cursor that needs only one group is valid for every path of its unit, or for every path outside the units. */
function hashOf({ path, scope, unit, isAboveUnits }: Subject, kind: number): number {
  const text = kind === Kind.changes && !isAboveUnits ? (unit ?? '') : `${scope}${path}`
  // FNV-1a.
  return utf8Encode(text).reduce((hash, it) => Math.imul(hash ^ it, 0x0100_0193), 0x811c_9dc5 | 0)
}

function isListed({ path }: Subject, listed: string): boolean {
  const bytes = utf8Encode(listed)
  return listed === '' || (isAtOrBelow(listed, path) && isValidPath(bytes, 0, bytes.length))
}

function isCount(value: number): boolean {
  return value >= 0 && Number.isSafeInteger(value)
}
