/** The order in which requests wait for each other, and the bounds on everything that waits. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  addWatchRequest,
  getChildrenResponse,
  pathRecord,
  pathVersionRequest,
  pathWatchRequest,
  setDataRequest,
} from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { multiRequest } from '@quorate/protocol/client/multi-records'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { decode } from '@quorate/protocol/jute/codec'
import {
  create,
  createFrame,
  exists,
  joined,
  noRecord,
  type Reply,
  sendCreate,
  sendExists,
  sendSync,
  setData,
  type TestClient,
  TestReplica,
} from '../replica-fixture.ts'

const data = Uint8Array.of(1)

test('writes after a closeSession in one packet leave no ephemeral without a session', () => {
  const world = new TestReplica()
  const client = world.connectedClient()
  client.sendRaw(
    joined(
      client.frame(OpCode.closeSession, noRecord, {}),
      createFrame(client, '/e', { flags: 1 }),
    ),
  )
  assert.equal(client.isClosed, true)
  assert.equal(world.tree.ephemeralCount, 0)
  assert.deepEqual([...world.tree.znodes.ephemeralOwners()], [])
  assert.equal(exists(world.connectedClient(), '/e').err, ErrorCode.NoNode)
})

test('writes of a session that is expiring fail, and its ephemerals go', () => {
  const world = new TestReplica()
  const client = world.connectedClient()
  sendCreate(client, '/before', { flags: 1 })
  client.takeFrames()
  world.isDiskImmediate = false
  world.advance(20_000)
  const late = sendCreate(client, '/late', { flags: 1 })
  world.completeSync()
  world.isDiskImmediate = true
  world.completeSync()
  assert.equal(client.isClosed, true)
  assert.deepEqual(
    client.takeXids().filter((xid) => xid !== late),
    [],
  )
  const other = world.connectedClient()
  assert.equal(exists(other, '/before').err, ErrorCode.NoNode)
  assert.equal(exists(other, '/late').err, ErrorCode.NoNode)
  assert.equal(world.tree.ephemeralCount, 0)
})

test('a session that is expiring gets no reply to a ping', () => {
  const world = new TestReplica()
  const client = world.connectedClient()
  world.isDiskImmediate = false
  world.advance(20_000)
  client.sendFrame(Uint8Array.of(255, 255, 255, 254, 0, 0, 0, 11))
  assert.deepEqual([client.takeXids(), client.isClosed], [[], true])
})

test('answers keep the order of the requests while the disk is slow', () => {
  const world = new TestReplica()
  const client = world.connectedClient()
  world.isDiskImmediate = false
  const asked = [
    sendCreate(client, '/a'),
    sendExists(client, '/a'),
    sendCreate(client, '/a/b'),
    client.send(OpCode.getChildren, pathWatchRequest, { path: '/a', watch: false }),
    sendSync(client),
    client.send(OpCode.setData, noRecord, {}),
    client.send(OpCode.whoAmI, noRecord, {}),
    sendCreate(client, '/a/c'),
    sendExists(client, '/a/c'),
  ]
  assert.deepEqual(client.takeReplies(), [])
  world.completeSync()
  const first = client.takeReplies()
  assert.deepEqual(
    first.map(({ xid }) => xid),
    asked.slice(0, 2),
  )
  assert.equal(first[1].err, ErrorCode.Ok)
  world.completeSync()
  const second = client.takeReplies()
  assert.deepEqual(
    [...first, ...second].map(({ xid }) => xid),
    asked,
  )
  const children = decode(getChildrenResponse, second[1].body).children
  assert.deepEqual(children, ['b'], 'the read is answered before the write behind it is applied')
  assert.equal(second[3].err, ErrorCode.MarshallingError)
})

test('a ping after a write is answered after it', () => {
  const world = new TestReplica()
  const client = world.connectedClient()
  world.isDiskImmediate = false
  const write = sendCreate(client, '/a')
  client.sendFrame(Uint8Array.of(255, 255, 255, 254, 0, 0, 0, OpCode.ping))
  assert.deepEqual(client.takeReplies(), [])
  world.completeSync()
  assert.deepEqual(client.takeXids(), [write, Xid.ping])
})

test('reads of other sessions do not wait, and see nothing that is not on disk', () => {
  const world = new TestReplica()
  const writer = world.connectedClient()
  const reader = world.connectedClient()
  world.isDiskImmediate = false
  sendCreate(writer, '/a')
  assert.equal(exists(reader, '/a').err, ErrorCode.NoNode)
  const sync = sendSync(reader, '/a')
  assert.deepEqual(reader.takeReplies(), [], 'the sync waits for the write of the other')
  world.completeSync()
  const [synced] = reader.takeReplies()
  assert.deepEqual([synced?.xid, decode(pathRecord, synced.body).path], [sync, '/a'])
  assert.equal(exists(reader, '/a').err, ErrorCode.Ok)
})

test('a sync with nothing before it is answered at once, with any path', () => {
  const world = new TestReplica()
  const client = world.connectedClient()
  const before = world.txns.length
  const reply = client.ask(OpCode.sync, pathRecord, { path: 'no path at all' })
  assert.equal(decode(pathRecord, reply.body).path, 'no path at all')
  client.sendFrame(Uint8Array.of(0, 0, 0, 99, 0, 0, 0, OpCode.sync, 255, 255, 255, 255))
  const [nullPath] = client.takeReplies()
  assert.deepEqual([nullPath?.err, [...nullPath.body]], [0, [255, 255, 255, 255]])
  assert.equal(world.txns.length, before)
})

test('one fsync covers all writes that have arrived by then', () => {
  const world = new TestReplica()
  const clients = [world.connectedClient(), world.connectedClient(), world.connectedClient()]
  world.isDiskImmediate = false
  clients.forEach((client, i) => sendCreate(client, `/first${i}`))
  world.completeSync()
  assert.deepEqual(
    clients.map((client) => client.takeReplies().length),
    [1, 0, 0],
  )
  world.completeSync()
  assert.deepEqual(
    clients.map((client) => client.takeReplies().length),
    [0, 1, 1],
  )
})

test('a connection with too many writes in flight is not read until there are fewer', () => {
  const world = new TestReplica({ globalOutstandingLimit: 5 })
  const busy = world.connectedClient()
  const idle = world.connectedClient()
  world.isDiskImmediate = false
  for (let i = 0; i < 7; i++) sendCreate(busy, `/n${i}`)
  assert.equal(busy.isPaused, true)
  assert.equal(exists(idle, '/').err, ErrorCode.Ok)
  assert.equal(idle.isPaused, false, 'a client with nothing in flight may read')
  world.completeSync()
  world.completeSync()
  assert.equal(busy.isPaused, false)
})

test('reads that wait for a write are bounded as well', () => {
  const world = new TestReplica({ globalOutstandingLimit: 5 })
  const client = world.connectedClient()
  world.isDiskImmediate = false
  sendCreate(client, '/a')
  for (let i = 0; i < 6; i++) sendExists(client, '/a')
  assert.equal(client.isPaused, true)
  world.completeSync()
  assert.equal(client.takeReplies().length, 7)
  assert.equal(client.isPaused, false)
})

test('a client that does not read its replies is first paused, then disconnected', () => {
  const world = new TestReplica({ queuedReplyBytesMax: 1_000, queuedBytesMax: 20_000 })
  const slow = world.connectedClient()
  const writer = world.connectedClient()
  create(writer, '/a')
  slow.ask(OpCode.addWatch, addWatchRequest, { path: '/a', mode: 0 })
  slow.isStuck = true
  for (let i = 0; i < 40 && !slow.isPaused; i++) sendExists(slow, '/')
  assert.equal(slow.isPaused, true)
  assert.equal(slow.isClosed, false)
  assert.ok(slow.queuedBytes < 1_200, `${slow.queuedBytes} bytes are queued`)
  // Watch events are sent whether or not the client reads.
  for (let i = 0; i < 1_000 && !slow.isClosed; i++) setData(writer, '/a', `${i}`)
  assert.equal(slow.isClosed, true)
  assert.ok(slow.queuedBytes < 21_000, `${slow.queuedBytes} bytes are queued`)
  assert.ok(world.reports.some(({ code }) => code === 'PEER_DOES_NOT_READ'))
})

test('a session that repeatedly asks for its ephemerals does not starve other sessions', () => {
  const world = new TestReplica()
  const client = world.connectedClient()
  const ask = (): Uint8Array => client.frame(OpCode.getEphemerals, pathRecord, { path: '/' })
  const asks = joined(ask(), ask(), ask())
  world.replica.serveInput(client.connection, asks, 0, asks.length)
  for (let turn = 0; turn < 3; turn++) {
    assert.deepEqual([client.takeReplies().length, client.isPaused], [0, true])
    world.replica.turnEnded()
    assert.equal(client.takeReplies().length, 1)
  }
  assert.equal(client.isPaused, false)
  client.sendRaw(
    joined(
      createFrame(client, '/e', { flags: 1 }),
      ask(),
      client.frame(OpCode.delete, pathVersionRequest, { path: '/e', version: -1 }),
      ask(),
    ),
  )
  const counts = client.takeReplies().map(({ body }) => body[3])
  assert.deepEqual([counts[1], counts[3]], [1, 0])
})

test('at the total limit of unread output, the client with the most is disconnected', () => {
  const world = new TestReplica({ queuedReplyBytesMax: 1_000, queuedBytesTotalMax: 15_000 })
  const writer = world.connectedClient()
  create(writer, '/a')
  create(writer, '/l', { data: new Uint8Array(3_000) })
  const slow = [1, 2, 3].map((reads) => {
    const client = world.connectedClient()
    client.isStuck = true
    client.ask(OpCode.addWatch, addWatchRequest, { path: '/a', mode: 0 })
    const read = { path: '/l', watch: false }
    const frames = Array.from({ length: reads }, () =>
      client.frame(OpCode.getData, pathWatchRequest, read),
    )
    client.sendRaw(joined(...frames))
    return client
  })
  assert.deepEqual(
    slow.map(({ isClosed }) => isClosed),
    [false, false, true],
  )
  // Output that the other clients have read meanwhile no longer counts.
  slow[1].queuedBytes = 1_500
  for (let i = 0; i < 20; i++) setData(writer, '/a', `${i}`)
  assert.deepEqual(
    slow.map(({ isClosed }) => isClosed),
    [false, false, true],
  )
})

test('large replies between two writes are sent as the client reads them', () => {
  const large = new Uint8Array(500_000)
  const read = { path: '/l', watch: false }
  const readOne = (client: TestClient): Uint8Array =>
    client.frame(OpCode.getData, pathWatchRequest, read)
  const readTwice = (client: TestClient): Uint8Array => {
    const reads = [1, 2].map(() => ({ type: OpCode.getData, ...read }))
    return client.frame(OpCode.multiRead, multiRequest, reads)
  }
  for (const [readLarge, endLength] of [
    [readOne, 0],
    [readTwice, 9],
  ] as const) {
    const world = new TestReplica({ queuedReplyBytesMax: 1_000_000, queuedBytesMax: 5_000_000 })
    const client = world.connectedClient()
    create(client, '/l', { data: large })
    world.isDiskImmediate = false
    const write = { path: '/l', data: large, version: -1 }
    const frames = [
      client.frame(OpCode.setData, setDataRequest, write),
      ...Array.from({ length: 20 }, () => readLarge(client)),
      client.frame(OpCode.setData, setDataRequest, write),
      readLarge(client),
    ]
    client.isStuck = true
    client.sendRaw(joined(...frames))
    const replies: Reply[] = []
    for (let turn = 0; turn < 100 && replies.length < frames.length; turn++) {
      if (world.isSyncing) world.completeSync()
      assert.equal(client.isClosed, false)
      replies.push(...client.takeReplies())
      client.queuedBytes = 0
      world.drained(client)
    }
    assert.equal(replies.length, frames.length)
    const versions = replies.slice(1, -2).map(({ body }) => body.at(-endLength - 68 + 35))
    assert.deepEqual(versions, Array<number>(20).fill(1), 'each shows what came before it')
    assert.equal(replies.at(-1)!.body.at(-endLength - 68 + 35), 2)
  }
})

test('a paused connection resumes when its client reads again', () => {
  const world = new TestReplica({ queuedReplyBytesMax: 100 })
  const client = world.connectedClient()
  client.isStuck = true
  for (let i = 0; i < 4; i++) sendExists(client, '/')
  assert.equal(client.isPaused, true)
  client.drain()
  assert.equal(client.isPaused, false)
  assert.equal(client.isClosed, false)
})

test('a connection that closes with writes in flight does not affect others', () => {
  const world = new TestReplica({ globalOutstandingLimit: 4 })
  const gone = world.connectedClient()
  const other = world.connectedClient()
  world.isDiskImmediate = false
  for (let i = 0; i < 5; i++) sendCreate(gone, `/n${i}`)
  sendExists(gone, '/n4')
  gone.close()
  world.endTurn()
  world.completeSync()
  world.completeSync()
  world.isDiskImmediate = true
  assert.equal(exists(other, '/n4').err, ErrorCode.Ok)
  assert.equal(create(other, '/more').err, ErrorCode.Ok)
  assert.equal(other.isPaused, false)
  const write = { path: '/n4', data, version: 0 }
  assert.equal(other.ask(OpCode.setData, setDataRequest, write).err, ErrorCode.Ok)
})
