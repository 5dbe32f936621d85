import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  getChildrenResponse,
  getDataResponse,
  pathWatchRequest,
  setDataRequest,
} from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { multiRequest } from '@quorate/protocol/client/multi-records'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { decode } from '@quorate/protocol/jute/codec'
import {
  authenticate,
  create,
  createFrame,
  exists,
  joined,
  remove,
  setAcl,
  setData,
  takeEvents,
  type TestClient,
  TestReplica,
} from '../replica-fixture.ts'

const request = { path: '/n', watch: false }
const list = (client: TestClient, type: number = OpCode.getChildren) =>
  client.ask(type, pathWatchRequest, request).body
const get = (client: TestClient) =>
  client.ask(OpCode.getData, pathWatchRequest, { ...request, watch: true })
const getSlowly = (client: TestClient) =>
  Object.assign(client, { isStuck: true }).send(OpCode.getData, pathWatchRequest, request)

/** Its clients record the shared buffers that they are given. Their input ends no event-loop iteration. */
function scene(clientCount: number, options = {}) {
  const world = new TestReplica(options)
  const buffers = new Set<ArrayBufferLike>()
  const [owner, ...clients] = Array.from({ length: 1 + clientCount }, () => {
    const client = world.connectedClient()
    const writeShared = (bytes: Uint8Array) => {
      buffers.add(bytes.buffer)
      client.write(bytes, 0, bytes.length)
    }
    return Object.assign(client, { writeShared })
  })
  const send = (client: TestClient, ...frames: Uint8Array[]) => {
    const bytes = joined(...frames)
    world.replica.serveInput(client.connection, bytes, 0, bytes.length)
  }
  const read = (client: TestClient, type: number) =>
    send(client, client.frame(type, pathWatchRequest, request))
  const addChildren = (count: number) => {
    for (let at = 0; at < count; at++) create(owner, `/n/${at}`.padEnd(1_000, 'x'))
  }
  const takeCount = () => clients.flatMap((it) => it.takeReplies()).length
  create(owner, '/n', { data: new Uint8Array(200_000) })
  return { world, owner, clients, buffers, send, read, addChildren, takeCount }
}

test('a herd of listings takes turns, and small reads pass it', () => {
  const { world, owner, clients, read, addChildren, takeCount } = scene(60)
  addChildren(400)
  for (const client of clients) read(client, OpCode.getChildren)
  let total = 0
  for (let turn = 0; turn < 60; turn++) {
    const count = takeCount()
    assert.ok(count <= 6, `${count} listings in iteration ${turn}`)
    total += count
    for (let at = 0; at < 20; at++) read(owner, OpCode.exists)
    assert.equal(owner.takeReplies().length, 20)
    world.replica.turnEnded()
  }
  assert.equal(total, 60)
})

test('listings that follow writes do not all run when those commit', () => {
  const { world, clients, send, addChildren } = scene(60)
  addChildren(400)
  world.isDiskImmediate = false
  for (const [at, it] of clients.entries())
    send(it, createFrame(it, `/w${at}`), it.frame(OpCode.getChildren, pathWatchRequest, request))
  world.endTurn()
  assert.ok(clients.filter((it) => it.connection.requests.deferred.length > 0).length < 10)
  world.completeSync()
  for (const client of clients) assert.deepEqual(client.takeXids(), [1, 2])
})

test('a full iteration admits not even the requests of light clients', () => {
  const { world, clients, read, takeCount } = scene(400)
  for (const client of clients) for (let at = 0; at < 20; at++) read(client, OpCode.exists)
  const count = takeCount()
  assert.ok(count < 6_000, `${count} reads in one iteration`)
  world.endTurn()
  assert.equal(count + takeCount(), 8_000)
})

test('a list is encoded once for all readers, until it changes', (t) => {
  const { world, owner, clients, buffers, addChildren } = scene(3)
  addChildren(200)
  const { mock } = t.mock.method(world.tree.znodes, 'writeChildren')
  const first = list(owner)
  for (const client of clients) assert.deepEqual(list(client), first)
  assert.deepEqual(list(owner, OpCode.getChildren2), joined(first, exists(owner, '/n').body))
  assert.deepEqual([mock.callCount(), buffers.size], [1, 1])
  remove(owner, `/n/${decode(getChildrenResponse, first).children[0]}`)
  create(owner, '/n/new')
  assert.ok(decode(getChildrenResponse, list(owner)).children.includes('new'))
})

test('a shared value is current, is watched, and is sent only to those who may read it', () => {
  const {
    owner,
    clients: [stranger],
  } = scene(1)
  for (const client of [owner, stranger]) get(client)
  setData(owner, '/n', 'a'.repeat(200_000))
  assert.deepEqual(takeEvents(stranger), ['3 /n'])
  authenticate(owner, 'alice:secret')
  setAcl(owner, '/n', [{ perms: 31, id: { scheme: 'auth', id: '' } }])
  assert.equal(decode(getDataResponse, get(owner).body).data![0], 0x61)
  const { err, body } = get(stranger)
  assert.deepEqual([err, body.length], [ErrorCode.NoAuth, 0])
})

test('slow readers of one value count for it once, and those of different values in full', () => {
  for (const isChanged of [false, true]) {
    const { owner, clients } = scene(100, { queuedBytesTotalMax: 1_100_000 })
    for (const client of clients) {
      if (isChanged) setData(owner, '/n', 'a'.repeat(200_000))
      client.isStuck = true
      client.send(OpCode.getData, pathWatchRequest, request)
    }
    assert.equal(clients.filter((it) => !it.isClosed).length, isChanged ? 5 : 100)
  }
})

test('incomplete requests count against the total', () => {
  const { world, clients } = scene(300, { queuedBytesTotalMax: 100 * 16_384 })
  for (const it of clients)
    it.sendRaw(createFrame(it, '/a', { data: new Uint8Array(20_000) }).subarray(0, 10_000))
  const { length } = clients.filter((it) => !it.isClosed)
  assert.ok(length === 100 || length === 101, `${length} clients are left`)
  assert.match(world.reports.at(-1)!.message, /10000 bytes of its input/)
})

test('the events of many watchers are written in slices, each before its next reply', (t) => {
  const { world, owner, clients, send, read, takeCount } = scene(2_000)
  for (const client of clients) exists(client, '/n', true)
  const paused = t.mock.method(world, 'endTurn', () => {})
  send(owner, owner.frame(OpCode.setData, setDataRequest, { path: '/n', data: null, version: -1 }))
  world.replica.turnEnded()
  assert.equal(owner.takeReplies().length, 1)
  const count = takeCount()
  assert.ok(count > 0 && count < 1_000, `${count} events in one iteration`)
  const waiting = clients.find((it) => it.connection.bufferedBytes > 0)!
  read(waiting, OpCode.exists)
  assert.deepEqual(waiting.takeXids(), [Xid.notification, 2])
  paused.mock.restore()
  world.endTurn()
  assert.equal(count + 1 + takeCount(), 2_000)
})

test('the traffic report charges a listing for the nodes that it visits', () => {
  const {
    owner,
    clients: [client],
  } = scene(1)
  for (let at = 0; at < 400; at++) create(owner, `/n/${at}`)
  client.ask(OpCode.getChildren, pathWatchRequest, request)
  const { path, cost } = client.connection.admitted.largeSample!
  assert.deepEqual([path, cost], ['/n', 400 / 8 + 2])
})

test('output that has been read no longer counts against the total', () => {
  const { world, owner, clients } = scene(100, { queuedBytesTotalMax: 505_000 })
  setData(owner, '/n', 'a'.repeat(4_950))
  for (const client of clients) getSlowly(client)
  world.advance(1_000)
  for (const client of clients) client.queuedBytes = 0
  for (let count = 0; count < 5; count++) getSlowly(owner)
  assert.deepEqual(world.reports, [])
})

test('a refused multiRead delays other heavy reads only briefly, even beside a flood', () => {
  const {
    world,
    owner,
    clients: [flooder, reader],
    send,
    read,
    addChildren,
  } = scene(2)
  addChildren(400)
  owner.ask(OpCode.getChildren, pathWatchRequest, request)
  const lists = Array.from({ length: 5_000 }, () => ({ type: OpCode.getChildren, ...request }))
  send(owner, owner.frame(OpCode.multiRead, multiRequest, lists))
  read(reader, OpCode.getChildren)
  send(
    flooder,
    ...Array(40_000).fill(
      flooder.frame(OpCode.exists, pathWatchRequest, { path: '/x', watch: false }),
    ),
  )
  for (let turn = 0; turn < 60; turn++) world.replica.turnEnded()
  assert.deepEqual(reader.takeErrors(), [ErrorCode.Ok])
})
