/** The next request of a connection with requests in flight waits while the server has too many, or too large ones. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Perms } from '@quorate/protocol/client/acl'
import { createRequest, pathWatchRequest } from '@quorate/protocol/client/client-records'
import { Capability, connectRequest } from '@quorate/protocol/client/connect-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { outcomesRequest } from '@quorate/protocol/client/outcome-records'
import { encode } from '@quorate/protocol/jute/codec'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { type SessionId, sessionPassword } from '@quorate/protocol/txn/zxid'
import {
  authenticate,
  create,
  createDefaults,
  createFrame,
  exists,
  joined,
  noRecord,
  sendCreate,
  type TestClient,
  TestReplica,
} from '../replica-fixture.ts'

function readFrame(client: TestClient, path: string): Uint8Array {
  return client.frame(OpCode.exists, pathWatchRequest, { path, watch: false })
}

function createFrames(client: TestClient, prefix: string, count: number): Uint8Array {
  return joined(...Array.from({ length: count }, (_, i) => createFrame(client, `${prefix}${i}`)))
}

/** Completes fsyncs until nothing is in flight, and returns their number. */
function completeSyncs(world: TestReplica): number {
  for (let count = 0; ; count++) {
    if (world.replica.inspection.view().outstandingCount === 0) return count
    world.completeSync()
  }
}

test('no more requests of one packet are accepted than may be in flight', () => {
  const world = new TestReplica({ requestThrottleMaxRequests: 3 })
  const client = world.connectedClient()
  const txnsBefore = world.txns.length
  world.isDiskImmediate = false
  client.sendRaw(createFrames(client, '/n', 10))
  assert.equal(world.txns.length - txnsBefore, 3)
  assert.equal(world.replica.inspection.view().outstandingCount, 3)
  assert.equal(client.isPaused, true)
  completeSyncs(world)
  assert.deepEqual(client.takeXids(), [1, 2, 3, 4, 5, 6, 7, 8, 9, 10], 'all are answered, in order')
  assert.equal(client.isPaused, false)
  assert.equal(world.replica.inspection.counters()['request_throttle_wait_count'], 3)
})

test('requests that wait for a write count as well', () => {
  const world = new TestReplica({ requestThrottleMaxRequests: 3 })
  const client = world.connectedClient()
  world.isDiskImmediate = false
  const reads = Array.from({ length: 6 }, () => readFrame(client, '/a'))
  client.sendRaw(joined(createFrame(client, '/a'), ...reads))
  assert.equal(world.replica.inspection.view().outstandingCount, 3)
  completeSyncs(world)
  assert.equal(client.takeXids().length, 7)
})

test('outcome queries count as well', () => {
  const world = new TestReplica({ requestThrottleMaxRequests: 3 })
  const client = world.client()
  client.connect({ capabilities: Capability.outcomes })
  const gone = { id: 0x0123n as SessionId, passwd: sessionPassword(0x0123n as SessionId) }
  const questions = [{ xid: 1, after: 0 }]
  for (const request of [{ questions }, { questions, ended: gone }]) {
    world.isDiskImmediate = false
    const txnsBefore = world.txns.length
    const frames = Array.from({ length: 10 }, () =>
      client.frame(OpCode.outcomes, outcomesRequest, request),
    )
    client.sendRaw(joined(...frames))
    assert.equal(world.txns.length - txnsBefore, 3)
    completeSyncs(world)
    assert.deepEqual([client.takeXids().length, client.isPaused], [10, false])
  }
})

test('a connection with nothing in flight is read, whatever the others do', () => {
  const world = new TestReplica({ requestThrottleMaxRequests: 2 })
  const busy = world.connectedClient()
  const reader = world.connectedClient()
  const writer = world.connectedClient()
  world.isDiskImmediate = false
  busy.sendRaw(createFrames(busy, '/n', 5))
  assert.equal(exists(reader, '/').err, ErrorCode.Ok)
  assert.equal(reader.isPaused, false)
  writer.sendRaw(createFrames(writer, '/w', 2))
  assert.deepEqual([writer.connection.outstandingCount, writer.isPaused], [1, true])
  completeSyncs(world)
  assert.equal(busy.takeXids().length, 5)
  assert.equal(writer.takeXids().length, 2)
  assert.deepEqual([busy.isPaused, writer.isPaused], [false, false])
})

test('connections that wait take turns', () => {
  const world = new TestReplica({ requestThrottleMaxRequests: 1 })
  const clients = [world.connectedClient(), world.connectedClient(), world.connectedClient()]
  world.isDiskImmediate = false
  clients.forEach((client, i) => client.sendRaw(createFrames(client, `/c${i}-`, 4)))
  let turnCount = 0
  for (; world.replica.inspection.view().outstandingCount > 0; turnCount++) {
    world.completeSync()
    const answered = clients.map((client) => client.connection.requests.answeredCount)
    assert.ok(
      Math.max(...answered) - Math.min(...answered) <= 1,
      `after ${turnCount} syncs the clients have ${answered.join(', ')} answers`,
    )
  }
  assert.deepEqual(
    clients.map((client) => client.takeXids()),
    Array.from({ length: 3 }, () => [1, 2, 3, 4]),
  )
})

test('a quiet connection gets room before the busy ones that were waiting', () => {
  const world = new TestReplica({ globalOutstandingLimit: 100 })
  const quiet = world.connectedClient()
  const busy = Array.from({ length: 4 }, () => world.connectedClient())
  world.isDiskImmediate = false
  busy.forEach((client, i) => client.sendRaw(createFrames(client, `/c${i}-`, 1_000)))
  for (let i = 0; i < 16; i++) world.completeSync()
  world.advance(250)
  quiet.sendRaw(createFrames(quiet, '/quiet', 10))
  for (let i = 0; i < 3; i++) world.completeSync()
  assert.equal(quiet.takeXids().length, 10)
  assert.ok(busy.every((client) => client.isPaused))
})

test('a connection that closes while paused drops its waiting requests', () => {
  const world = new TestReplica({ requestThrottleMaxRequests: 2 })
  const gone = world.connectedClient()
  const other = world.connectedClient()
  world.isDiskImmediate = false
  gone.sendRaw(createFrames(gone, '/gone', 10))
  gone.close()
  world.endTurn()
  completeSyncs(world)
  world.completeSync()
  world.isDiskImmediate = true
  assert.equal(exists(other, '/gone1').err, ErrorCode.Ok)
  assert.equal(exists(other, '/gone2').err, ErrorCode.NoNode)
  assert.equal(create(other, '/more').err, ErrorCode.Ok)
  assert.equal(other.isPaused, false)
})

test('globalOutstandingLimit still counts where it is the lower one', () => {
  const world = new TestReplica({ requestThrottleMaxRequests: 100, globalOutstandingLimit: 2 })
  const client = world.connectedClient()
  world.isDiskImmediate = false
  client.sendRaw(createFrames(client, '/n', 5))
  assert.equal(world.replica.inspection.view().outstandingCount, 3)
  completeSyncs(world)
  assert.equal(client.takeXids().length, 5)
})

test('a few large writes also reach the limit, until they are applied', () => {
  const world = new TestReplica({ outstandingBytesMax: 10_000 })
  const client = world.connectedClient()
  const other = world.connectedClient()
  world.isDiskImmediate = false
  const data = new Uint8Array(6_000)
  const sendLarge = (path: string): number => sendCreate(client, path, { data })
  sendLarge('/a')
  sendLarge('/b')
  assert.equal(client.isPaused, false)
  sendLarge('/c')
  assert.equal(client.isPaused, true)
  assert.equal(exists(other, '/').err, ErrorCode.Ok)
  completeSyncs(world)
  assert.deepEqual([client.takeXids().length, client.isPaused], [3, false])
})

test('the rest of a packet waits once its writes exceed the size limit', () => {
  const world = new TestReplica({ outstandingBytesMax: 10_000 })
  const client = world.connectedClient()
  authenticate(client, `${'long'.repeat(1_000)}:secret`)
  world.isDiskImmediate = false
  const txnsBefore = world.txns.length
  const acl = [{ perms: Perms.all, id: { scheme: 'auth', id: '' } }]
  const frames = Array.from({ length: 10 }, (_, number) => {
    const request = { path: `/n${number}`, ...createDefaults, acl }
    return client.frame(OpCode.create, createRequest, request)
  })
  client.sendRaw(joined(...frames))
  assert.deepEqual([world.txns.length - txnsBefore, client.isPaused], [3, true])
  completeSyncs(world)
  assert.deepEqual([client.takeXids().length, client.isPaused], [10, false])
})

test('requests that wait for a write count by their size, until their connection closes', () => {
  const world = new TestReplica({ outstandingBytesMax: 10_000 })
  const gone = world.connectedClient()
  const other = world.connectedClient()
  world.isDiskImmediate = false
  const path = `/${'long'.repeat(1_000)}`
  gone.sendRaw(joined(createFrame(gone, '/a'), ...[1, 2, 3, 4].map(() => readFrame(gone, path))))
  other.sendRaw(createFrames(other, '/b', 2))
  assert.deepEqual([gone.isPaused, other.isPaused], [true, true])
  gone.close()
  world.endTurn()
  assert.equal(other.isPaused, false)
})

test('requests that wait only for their client to read do not pause other connections', () => {
  // Otherwise every writer would stay paused until that client's session expired.
  const world = new TestReplica({ globalOutstandingLimit: 10, queuedReplyBytesMax: 10_000 })
  const slow = world.connectedClient()
  const other = world.connectedClient()
  create(slow, '/large', { data: new Uint8Array(500_000) })
  slow.isStuck = true
  slow.takeFrames()
  world.isDiskImmediate = false
  const request = { path: '/large', watch: false }
  const reads = Array.from({ length: 30 }, () =>
    slow.frame(OpCode.getData, pathWatchRequest, request),
  )
  slow.sendRaw(joined(createFrame(slow, '/a'), ...reads))
  world.completeSync()
  assert.ok(slow.connection.requests.deferred.length > 5)
  other.sendRaw(createFrames(other, '/b', 8))
  assert.equal(other.isPaused, false)
  while (world.isSyncing) world.completeSync()
  assert.equal(other.takeXids().length, 8)
  while (slow.isPaused) {
    slow.drain()
    world.endTurn()
  }
  assert.deepEqual([slow.takeXids().length, slow.isPaused], [31, false])
})

test('long requests that wait only for their client to read do not pause others either', () => {
  const world = new TestReplica({ outstandingBytesMax: 20_000, queuedReplyBytesMax: 10_000 })
  const slow = world.connectedClient()
  const other = world.connectedClient()
  create(slow, '/large', { data: new Uint8Array(600_000) })
  slow.isStuck = true
  slow.takeFrames()
  world.isDiskImmediate = false
  const large = [1, 2].map(() =>
    slow.frame(OpCode.getData, pathWatchRequest, { path: '/large', watch: false }),
  )
  const long = Array.from({ length: 10 }, () => readFrame(slow, `/${'long'.repeat(1_000)}`))
  slow.sendRaw(joined(createFrame(slow, '/a'), ...large, ...long))
  world.completeSync()
  assert.ok(slow.connection.requests.deferred.length > 4)
  other.sendRaw(createFrames(other, '/b', 2))
  assert.equal(other.isPaused, false)
})

test('a client that the session throttle refuses is disconnected without a reply', () => {
  const attempts: string[] = []
  let isAdmitted = true
  const world = new TestReplica({
    admitSession: (attempt) => {
      attempts.push(attempt)
      return isAdmitted
    },
  })
  const session = world.client().connect()
  assert.notEqual(session.sessionId, 0n)
  isAdmitted = false
  for (const sessionId of [0n as SessionId, session.sessionId]) {
    const refused = world.client()
    const body = encode(connectRequest, {
      protocolVersion: 0,
      lastZxidSeen: 0,
      timeOut: 10_000,
      sessionId,
      passwd: session.passwd,
      readOnly: false,
    })
    const writer = new JuteWriter()
    writer.writeBuffer(body)
    refused.sendRaw(writer.copy())
    assert.deepEqual(refused.takeFrames(), [])
    assert.equal(refused.isClosed, true)
  }
  isAdmitted = true
  const { sessionId } = session
  const passwd = sessionPassword(sessionId)
  assert.equal(world.client().connect({ sessionId, passwd }).sessionId, sessionId)
  assert.deepEqual(attempts, ['create', 'create', 'reattach', 'reattach'])
})

test('a session does not expire because the server does not read its pings', () => {
  const world = new TestReplica({ requestThrottleMaxRequests: 1 })
  const client = world.client()
  client.connect({ timeOut: 4_000 })
  world.isDiskImmediate = false
  client.sendRaw(joined(createFrame(client, '/slow'), readFrame(client, '/slow')))
  assert.equal(client.isPaused, true)
  for (let i = 0; i < 5; i++) world.advance(3_000)
  assert.equal(world.replica.inspection.view().sessionCount, 1)
  world.completeSync()
  assert.deepEqual([client.isPaused, client.isClosed], [false, false])
  world.isDiskImmediate = true
  world.advance(3_999)
  assert.equal(client.isClosed, false, 'it has its full time from when it is read again')
  world.advance(2_001)
  assert.equal(client.isClosed, true)
})

test('a session stays alive while its client reads a long reply, however slowly, and no longer', () => {
  const world = new TestReplica({ queuedReplyBytesMax: 10_000 })
  const client = world.client()
  client.connect({ timeOut: 4_000 })
  create(client, '/large', { data: new Uint8Array(100_000) })
  client.isStuck = true
  client.send(OpCode.getData, pathWatchRequest, { path: '/large', watch: false })
  assert.equal(client.isPaused, true, 'its pings are not read')
  for (let second = 0; second < 20; second++) {
    client.queuedBytes -= 1_000
    world.advance(1_000)
  }
  assert.equal(client.isClosed, false)
  for (let second = 0; second < 6; second++) world.advance(1_000)
  assert.equal(client.isClosed, true)
})

test('a paused connection resumes as soon as another one closes and drops its requests', () => {
  const world = new TestReplica({ globalOutstandingLimit: 5 })
  const gone = world.connectedClient()
  const other = world.connectedClient()
  world.isDiskImmediate = false
  const reads = Array.from({ length: 10 }, () => readFrame(gone, '/'))
  gone.sendRaw(joined(createFrame(gone, '/gone'), ...reads))
  other.sendRaw(createFrames(other, '/other', 2))
  assert.equal(other.isPaused, true)
  gone.close()
  world.endTurn()
  assert.equal(other.isPaused, false, 'without waiting for the disk')
})

test('what waits on a connection that is closing does not count', () => {
  const world = new TestReplica({ globalOutstandingLimit: 5 })
  const closing = world.connectedClient()
  const other = world.connectedClient()
  // Its client reads nothing, so the close does not complete.
  closing.close = () => undefined
  world.isDiskImmediate = false
  const reads = Array.from({ length: 10 }, () => readFrame(closing, '/'))
  closing.sendRaw(joined(closing.frame(OpCode.closeSession, noRecord, {}), ...reads))
  other.sendRaw(createFrames(other, '/other', 2))
  assert.equal(other.isPaused, true)
  world.completeSync()
  assert.equal(other.isPaused, false)
})

test('a long burst that is admitted one request at a time does not recurse deeply', () => {
  const world = new TestReplica({ requestThrottleMaxRequests: 1 })
  const client = world.connectedClient()
  client.sendRaw(createFrames(client, '/n', 5_000))
  assert.deepEqual(
    client.takeXids(),
    Array.from({ length: 5_000 }, (_, i) => i + 1),
  )
})
