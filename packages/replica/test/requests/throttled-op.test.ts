/** throttled_op_wait_time: what waited for too long is refused with ThrottledOp and not carried out. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { authPacket } from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import {
  create,
  createFrame,
  exists,
  joined,
  noRecord,
  sendCreate,
  sendExists,
  sendSync,
  TestReplica,
} from '../replica-fixture.ts'

const { Ok, ThrottledOp } = ErrorCode

test('a read that waited too long for a write is refused, and leaves no watch', () => {
  const world = new TestReplica({ throttledOpWaitMs: 100 })
  const client = world.connectedClient()
  world.isDiskImmediate = false
  const write = sendCreate(client, '/a')
  const early = sendExists(client, '/a', true)
  world.advance(1)
  const late = sendExists(client, '/a', true)
  world.advance(100)
  world.completeSync()
  assert.deepEqual(client.takeXidsAndErrors(), [
    [write, Ok],
    [early, ThrottledOp],
    [late, Ok],
  ])
  assert.equal(world.replica.inspection.view().watchCount, 1)
  assert.equal(world.replica.inspection.counters()['throttled_ops'], 1)
})

test('pings, authentication and the end of the session are never refused', () => {
  const world = new TestReplica({ throttledOpWaitMs: 100 })
  const client = world.connectedClient()
  world.isDiskImmediate = false
  const write = sendCreate(client, '/a')
  client.sendFrame(Uint8Array.of(255, 255, 255, 254, 0, 0, 0, OpCode.ping))
  const auth = { type: 0, scheme: 'digest', auth: utf8Encode('user:password') }
  const authentication = client.send(OpCode.auth, authPacket, auth)
  const sync = sendSync(client)
  world.advance(1_000)
  world.completeSync()
  assert.deepEqual(client.takeXidsAndErrors(), [
    [write, Ok],
    [Xid.ping, Ok],
    [authentication, Ok],
    // It took effect on arrival, and only its reply waited.
    [sync, Ok],
  ])
})

test('the waiting time of a throttled write counts from its arrival', () => {
  const world = new TestReplica({ throttledOpWaitMs: 100, requestThrottleMaxRequests: 1 })
  const client = world.connectedClient()
  world.isDiskImmediate = false
  client.sendRaw(
    joined(
      createFrame(client, '/a'),
      createFrame(client, '/b'),
      client.frame(OpCode.multi, noRecord, {}),
      client.frame(OpCode.closeSession, noRecord, {}),
    ),
  )
  const txnsBefore = world.txns.length
  world.advance(101)
  world.completeSync()
  assert.equal(world.txns.length - txnsBefore, 1, 'the closeSession alone is logged')
  world.completeSync()
  assert.deepEqual(client.takeXidsAndErrors(), [
    [1, Ok],
    [2, ThrottledOp],
    [3, ThrottledOp],
    [4, Ok],
  ])
  assert.equal(client.isClosed, true)
  world.isDiskImmediate = true
  const other = world.connectedClient()
  assert.equal(exists(other, '/a').err, Ok)
  assert.equal(exists(other, '/b').err, ErrorCode.NoNode)
  assert.equal(create(other, '/b').err, Ok)
})

test('a refused write is answered after the writes before it', () => {
  const world = new TestReplica({ throttledOpWaitMs: 100, requestThrottleMaxRequests: 2 })
  const client = world.connectedClient()
  const other = world.connectedClient()
  world.isDiskImmediate = false
  client.sendRaw(joined(createFrame(client, '/a'), createFrame(client, '/b')))
  other.sendRaw(joined(createFrame(other, '/o1'), createFrame(other, '/o2')))
  world.advance(101)
  world.completeSync()
  assert.equal(other.connection.outstandingCount, 2)
  assert.deepEqual(
    other.takeXidsAndErrors(),
    [],
    'its first write is under way, and the refusal waits for it',
  )
  world.completeSync()
  assert.deepEqual(other.takeXidsAndErrors(), [
    [1, Ok],
    [2, ThrottledOp],
  ])
  assert.deepEqual(client.takeXidsAndErrors(), [
    [1, Ok],
    [2, Ok],
  ])
})

test('without a limit nothing is refused for having waited', () => {
  const world = new TestReplica()
  const client = world.connectedClient()
  world.isDiskImmediate = false
  const write = sendCreate(client, '/a')
  const read = sendExists(client, '/a', true)
  world.advance(3_000)
  world.completeSync()
  assert.deepEqual(client.takeXidsAndErrors(), [
    [write, Ok],
    [read, Ok],
  ])
})
