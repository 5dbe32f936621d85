import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { SessionEnds } from '../../src/sessions/session-ends.ts'

const idOf = (number: number): SessionId => BigInt(number) as SessionId

test('a session that its client closes records a cxid, and an expired one does not', () => {
  const ends = new SessionEnds()
  ends.record(idOf(1), 7)
  ends.record(idOf(2), 0)
  ends.record(idOf(2), 7)
  assert.deepEqual(
    [1, 2, 3].map((number) => ends.of(idOf(number))),
    ['closed', 'expired', undefined],
  )
})

test('the latest ends are kept, and no more', () => {
  const ends = new SessionEnds()
  for (let number = 0; number < 5_000; number++) ends.record(idOf(number), 0)
  const kept = Array.from({ length: 5_000 }, (_, number) => ends.of(idOf(number)) !== undefined)
  assert.equal(kept.indexOf(true), 5_000 - 4_096)
  assert.equal(kept.lastIndexOf(false), 5_000 - 4_096 - 1)
})
