import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OpCode } from '@quorate/protocol/client/op-code'
import { InvariantError } from '@quorate/protocol/platform/invariant'
import { OutstandingRequests } from '../../src/connection/outstanding-requests.ts'
import { ReplyAccount } from '../../src/front/reply-account.ts'

test('syncs and linearizable reads are barriers until they are answered or withdrawn', () => {
  const requests = new OutstandingRequests(new ReplyAccount())
  const types = [OpCode.linearizableRead, OpCode.create, OpCode.sync]
  assert.deepEqual(
    types.map((type) => requests.submit(type)),
    [1, 2, 3],
  )
  assert.equal(requests.barrierCount, 2)
  requests.withdraw(OpCode.sync, 3)
  requests.answered(OpCode.linearizableRead)
  assert.deepEqual([requests.barrierCount, requests.count], [0, 1])
})

test('deferred requests count as blocked only while an ordered request is in flight', () => {
  const requests = new OutstandingRequests(new ReplyAccount())
  const afterWrites = requests.submit(OpCode.create)
  requests.defer({ afterWrites, bytes: new Uint8Array(8), receivedAtMs: 0, answerBytes: 100 })
  assert.deepEqual(requests.recountBlocked(), { count: 1, bytes: 8 })
  requests.answered(OpCode.create)
  assert.deepEqual(requests.recountBlocked(), { count: 0, bytes: 0 })
  assert.deepEqual([requests.count, requests.deferredBytes, requests.answerBytes], [1, 8, 100])
  requests.removeDeferred(1)
  assert.deepEqual([requests.count, requests.deferredBytes, requests.answerBytes], [0, 0, 0])
})

test('answering, withdrawing or releasing what is not outstanding violates an invariant', () => {
  const requests = new OutstandingRequests(new ReplyAccount())
  assert.throws(() => requests.answered(OpCode.create), InvariantError)
  assert.throws(() => new ReplyAccount().release(1), InvariantError)
  requests.submit(OpCode.create)
  requests.submit(OpCode.create)
  assert.throws(() => requests.withdraw(OpCode.create, 1), InvariantError)
  assert.throws(() => requests.answered(OpCode.sync), InvariantError)
})

test('an outcome query is a barrier, because the next term may have to repeat it', () => {
  const requests = new OutstandingRequests(new ReplyAccount())
  requests.submit(OpCode.outcomes)
  assert.equal(requests.barrierCount, 1)
  requests.answered(OpCode.outcomes)
  assert.equal(requests.barrierCount, 0)
})
