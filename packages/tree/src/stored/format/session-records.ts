/**
 * The stored sessions, and how the latest ones ended.
 *
 *     "S" · long session    →    byte flags · int timeoutMs · int ephemeralCount
 *     "E"                   →    for each end, oldest first: long session · boolean wasClosed
 *
 * A session that is not open has a record for as long as it owns ephemerals.
 */
import { readInt32, writeInt32 } from '@quorate/protocol/jute/bytes'
import {
  type SessionId,
  sessionIdHigh,
  sessionIdLow,
  sessionIdOf,
} from '@quorate/protocol/txn/zxid'
import type { SessionEnds } from '../../sessions/session-ends.ts'
import { scanAll } from '../ports/key-order.ts'
import type { KeyValueReader, WriteBatch } from '../ports/key-value-store.ts'
import { idKey, KeyKind, kindRange } from './keys.ts'
import { storeCorruption } from '../../tree-error.ts'

const openFlag = 1
const closedOwnerFlag = 2
const recordLength = 9
const endLength = 9
const endsKey = Uint8Array.of(KeyKind.sessionEnds)

export interface SessionRecord {
  /** Undefined if the session is not open. */
  readonly timeoutMs: number | undefined
  readonly ephemeralCount: number
  /** See `Tree.closedOwners`. */
  readonly isClosedOwner: boolean
}

/** @param record undefined deletes the session */
export function putSession(
  batch: WriteBatch,
  id: SessionId,
  record: SessionRecord | undefined,
): void {
  const key = idKey(KeyKind.session, sessionIdHigh(id), sessionIdLow(id))
  if (record === undefined) return batch.delete(key)
  const value = new Uint8Array(recordLength)
  value[0] =
    (record.timeoutMs === undefined ? 0 : openFlag) | (record.isClosedOwner ? closedOwnerFlag : 0)
  writeInt32(value, 1, record.timeoutMs ?? 0)
  writeInt32(value, 5, record.ephemeralCount)
  batch.put(key, value)
}

export function* readSessions(
  reader: KeyValueReader,
): Generator<readonly [SessionId, SessionRecord], void> {
  for (const { key, value } of scanAll(reader, kindRange(KeyKind.session))) {
    if (value.length !== recordLength) throw storeCorruption('a session record is invalid')
    yield [
      sessionIdOf(readInt32(key, 1), readInt32(key, 5)),
      {
        timeoutMs: (value[0]! & openFlag) === 0 ? undefined : readInt32(value, 1),
        ephemeralCount: readInt32(value, 5),
        isClosedOwner: (value[0]! & closedOwnerFlag) !== 0,
      },
    ]
  }
}

export function putSessionEnds(batch: WriteBatch, sessionEnds: SessionEnds): void {
  const ends = [...sessionEnds]
  const value = new Uint8Array(ends.length * endLength)
  for (const [index, [id, end]] of ends.entries()) {
    const at = index * endLength
    writeInt32(value, at, sessionIdHigh(id))
    writeInt32(value, at + 4, sessionIdLow(id))
    value[at + 8] = end === 'closed' ? 1 : 0
  }
  batch.put(endsKey, value)
}

export function loadSessionEnds(reader: KeyValueReader, sessionEnds: SessionEnds): void {
  const value = reader.get(endsKey) ?? new Uint8Array(0)
  if (value.length % endLength !== 0) throw storeCorruption('the list of ended sessions is invalid')
  for (let at = 0; at < value.length; at += endLength) {
    // Only a client's own closeSession has a cxid other than 0.
    const cxid = value[at + 8]!
    sessionEnds.record(sessionIdOf(readInt32(value, at), readInt32(value, at + 4)), cxid)
  }
}
