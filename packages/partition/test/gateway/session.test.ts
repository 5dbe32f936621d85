/** One session across groups and their elections. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { Capability, moveNotice } from '@quorate/protocol/client/connect-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { LaneError } from '../../src/model/commands.ts'
import { GatewayBed, sessionId, timeoutMs } from './gateway-bed.ts'

test('a reconnect and the requests after it wait until all groups of the session have its new generation', () => {
  const bed = new GatewayBed()
  const client = bed.open()
  bed.groups.outcomes.resumeSession = [
    { ok: true, value: { generation: 4, groups: [1, 2], ticket: 9 } },
  ]
  bed.withhold(2)
  bed.greet(client, { sessionId })
  client.set('/t')
  bed.accept()
  assert.deepEqual([client.frames, bed.lane(0).types], [[], []])
  bed.release(2)
  assert.deepEqual(bed.groups.calls, ['resumeSession 0', 'attach 1', 'attach 2'])
  assert.deepEqual([client.frames.length, bed.lane(0).types], [1, ['setData']])
  assert.equal(bed.lane(0).session?.generation, 4)
})

test('the first write to a group attaches the session, with a new ticket if the first is stale', () => {
  const bed = new GatewayBed()
  const client = bed.connect()
  bed.groups.outcomes.attach = [{ ok: false, refusal: 'stale', message: '' }]
  client.set('/t/a')
  client.set('/t/a')
  assert.deepEqual(bed.lane(1).types, [])
  bed.pass(10)
  assert.deepEqual(bed.groups.calls, [
    'recordAttachment 0',
    'attach 1',
    'recordAttachment 0',
    'attach 1',
  ])
  assert.deepEqual(bed.lane(1).types, ['setData', 'setData'])
})

test('reads are sent again when their group has become unavailable', () => {
  const bed = new GatewayBed()
  const client = bed.connect()
  client.read('/t/a')
  bed.lane(1).end('unavailable')
  bed.pass(10)
  bed.lane(1).reply()
  assert.deepEqual([client.take(), client.isClosed], [['Ok'], false])
})

for (const action of ['watch', 'set'] as const)
  test(`an unavailable group disconnects a client that has ${action === 'watch' ? 'watches' : 'an unanswered write'} there`, () => {
    const bed = new GatewayBed()
    const client = bed.connect()
    client[action]('/t/a')
    if (action === 'watch') bed.lane(1).reply()
    bed.lane(1).end('unavailable', { position: 0, reason: 'history' })
    assert.deepEqual([client.isClosed, bed.codes], [true, ['GROUP_UNAVAILABLE']])
    assert.deepEqual([...bed.gateway.traffic.releasedCountByReason], [['history', 1]])
  })

for (const isReplyHeld of [false, true])
  test(`a write on a lane that was idle when it was lost ${isReplyHeld ? 'is not sent again if its reply is held' : 'is sent again'}`, () => {
    const bed = new GatewayBed()
    const client = bed.connectWatching('/t/b', 2)
    client.set('/t/a')
    const lost = bed.lane(1)
    bed.withhold(2)
    if (isReplyHeld) lost.reply()
    lost.end('unavailable', { position: 5, reason: 'timeout', wasIdle: true })
    bed.pass(10)
    assert.deepEqual(
      [client.isClosed, bed.lane(1).types],
      isReplyHeld ? [true, []] : [false, ['setData']],
    )
  })

test('requests and pings wait while the root group is held, also if it is held again before its barrier arrives', () => {
  const bed = new GatewayBed()
  const client = bed.connectWatching('/t', 0)
  bed.withhold(0)
  bed.gateway.rootHeld(bed.nowMs)
  client.send(OpCode.ping)
  client.read('/t/a')
  bed.pass(500)
  bed.gateway.rootHeld(bed.nowMs)
  bed.release(0)
  assert.deepEqual([client.take(), bed.groups.lanes.length], [[], 1])
  bed.pass(10)
  bed.lane(1).reply()
  bed.pass(timeoutMs / 2)
  assert.deepEqual(
    [client.take(), client.isClosed, bed.groups.lanes.length],
    [['Ok', 'Ok'], false, 2],
  )
})

test('the wait for a held root group counts from its last contact with a leader, even if the lane is lost meanwhile', () => {
  const bed = new GatewayBed()
  const client = bed.connect()
  bed.pass(1_000)
  bed.withhold(0)
  bed.gateway.rootHeld(bed.nowMs - 1_000)
  bed.pass(timeoutMs / 3 - 1_010)
  bed.lane(0).end('unavailable', { position: 5, reason: 'history' })
  assert.equal(client.isClosed, false)
  bed.pass(10)
  assert.deepEqual(
    [client.isClosed, [...bed.gateway.traffic.releasedCountByReason]],
    [true, [['timeout', 1]]],
  )
})

test('a hold of the root group ends a handshake in progress, but not a connection that has sent nothing', () => {
  const bed = new GatewayBed()
  const greeting = bed.open()
  const silent = bed.open()
  bed.greet(greeting)
  bed.gateway.rootHeld(bed.nowMs)
  assert.deepEqual([greeting.isClosed, silent.isClosed], [true, false])
})

test('requests and pings wait while the root group is unavailable', () => {
  const bed = new GatewayBed()
  const client = bed.connectWatching('/t/a', 1)
  bed.withhold(0)
  bed.lane(0).end('unavailable')
  client.send(OpCode.ping)
  client.read('/t/a')
  bed.pass(1_000)
  assert.deepEqual([client.take(), bed.lane(1).types], [[], []])
  bed.release(0)
  bed.lane(0).reply()
  bed.lane(1).reply()
  bed.pass(timeoutMs / 2)
  assert.deepEqual([client.take(), client.isClosed], [['Ok', 'Ok'], false])
})

test('a client is disconnected when the root group has been unavailable for a third of the session timeout', () => {
  const bed = new GatewayBed()
  const client = bed.connect()
  bed.withhold(0)
  bed.lane(0).end('unavailable')
  bed.pass(timeoutMs / 3)
  assert.deepEqual([client.isClosed, bed.codes], [true, ['GROUP_UNAVAILABLE']])
})

test('a connection that its session has left does not reopen its root lane', () => {
  const bed = new GatewayBed()
  bed.connect()
  bed.lane(0).end('unavailable')
  bed.placement.record = { generation: 1, groups: [] }
  bed.pass(10)
  assert.deepEqual([bed.groups.lanes.length, bed.codes], [1, ['SESSION_MOVED']])
})

test('a client whose session is expiring is disconnected', () => {
  const bed = new GatewayBed()
  const client = bed.connect()
  bed.placement.record = { generation: 0, groups: [1], closingAt: 5 }
  bed.pass(500)
  assert.ok(client.isClosed)
})

test('a late ping is answered only until the root group decides to expire the session', () => {
  for (const hasExpired of [false, true]) {
    const bed = new GatewayBed()
    const client = bed.connect()
    bed.pass(timeoutMs)
    bed.hasExpired = hasExpired
    client.send(OpCode.ping)
    bed.pass(100)
    bed.lane(0).end('dropped')
    bed.pass(100)
    assert.deepEqual([client.take(), client.isClosed], [hasExpired ? [] : ['Ok'], true])
  }
})

test('requests to a data group keep the session alive in the root group', () => {
  const bed = new GatewayBed()
  const client = bed.connect()
  bed.pass(500)
  bed.lane(0).touchCount = 0
  client.read('/t/a')
  bed.lane(1).reply()
  bed.pass(2_000)
  assert.equal(bed.lane(0).touchCount, 1)
})

test('requests since the last tick keep the session alive even if the connection closes', () => {
  const bed = new GatewayBed()
  const client = bed.connect()
  bed.pass(500)
  const root = bed.lane(0)
  root.touchCount = 0
  client.read('/t/a')
  bed.lane(1).reply()
  bed.lane(1).end('dropped')
  assert.deepEqual([client.isClosed, root.touchCount], [true, 1])
})

test('a failed authentication is answered before the connection closes, and nothing after it is sent', () => {
  const bed = new GatewayBed()
  const client = bed.connect()
  client.send(OpCode.auth)
  client.set('/t/a')
  bed.lane(0).reply(ErrorCode.AuthFailed)
  bed.lane(0).end('dropped')
  assert.deepEqual([client.take(), client.isClosed], [['AuthFailed'], true])
  assert.deepEqual(
    bed.groups.lanes.flatMap(({ types }) => types),
    [],
  )
})

test('a close in steps is answered although it ends the root lane', async () => {
  const bed = new GatewayBed()
  const client = bed.connect()
  bed.groups.outcomes.beginClose = [{ ok: true, value: { groups: [], closingAt: 1 } }]
  client.send(OpCode.closeSession)
  bed.lane(0).reply(LaneError.mustCloseInSteps)
  bed.lane(0).end('dropped')
  for (let step = 0; step < 10; step++) await nextIteration(bed.settle())
  assert.deepEqual([client.take(), bed.groups.calls], [['Ok'], ['beginClose 0', 'finishClose 0']])
})

test('a session is closed although its client has not waited for the earlier replies', () => {
  const bed = new GatewayBed()
  const client = bed.connect()
  client.set('/t/a')
  client.send(OpCode.closeSession)
  bed.gateway.disconnected(client.connection)
  bed.lane(1).reply()
  assert.deepEqual(bed.lane(0).types, ['closeSession'])
  bed.lane(0).reply()
  assert.deepEqual([client.take(), [...bed.gateway.connections()]], [[], []])
})

test('a move notice overtakes the requests in flight, and the connection is idle once they are answered', () => {
  const bed = new GatewayBed()
  const client = bed.connect({ capabilities: Capability.moves })
  const { connection } = client
  client.read('/')
  assert.deepEqual([connection.canMove, connection.isIdle], [true, false])
  connection.askToMove({ isFinal: true })
  const notice = { xid: Xid.move, zxid: -1, err: 0, body: { isFinal: true } }
  assert.deepEqual(client.takeReply(moveNotice), notice)
  bed.lane(0).reply()
  assert.deepEqual([client.take(), connection.isIdle], [['Ok'], true])
})
