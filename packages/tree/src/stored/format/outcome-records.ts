/**
 * The stored outcome table. Its state other than the entries is in the tree record.
 *
 *     "O" · long session    →    the session's entries, as an `OutcomeImage` encodes them
 */
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { type SessionId, sessionIdHigh, sessionIdLow } from '@quorate/protocol/txn/zxid'
import { decodeOutcome, type KeptOutcome, type OutcomeTable } from '../../outcomes/outcome-table.ts'
import { outcomeHeadBytes } from '../../outcomes/outcome-rings.ts'
import { scanAll } from '../ports/key-order.ts'
import type { KeyValueReader, WriteBatch } from '../ports/key-value-store.ts'
import { idKey, KeyKind, kindRange } from './keys.ts'
import { storeCorruption } from '../../tree-error.ts'

export function putOutcomes(
  batch: WriteBatch,
  outcomes: OutcomeTable,
  sessions: Iterable<SessionId>,
): void {
  const writer = new JuteWriter()
  for (const id of sessions) {
    const key = idKey(KeyKind.outcomes, sessionIdHigh(id), sessionIdLow(id))
    outcomes.writeSession(writer.clear(), id)
    if (writer.position === 0) batch.delete(key)
    else batch.put(key, new Uint8Array(writer.written()))
  }
}

/** The encoded entries of each session. */
export function* readOutcomeRecords(reader: KeyValueReader): Generator<Uint8Array, void> {
  for (const { value } of scanAll(reader, kindRange(KeyKind.outcomes))) yield value
}

export function* outcomesIn(record: Uint8Array): Generator<KeptOutcome, void> {
  for (let at = 0; at < record.length;) {
    const bodyAt = at + outcomeHeadBytes
    const end = bodyAt + Math.max(0, readInt32(record, bodyAt - 4))
    if (end > record.length) throw storeCorruption('an outcome record is incomplete')
    yield decodeOutcome(record, at)
    at = end
  }
}
