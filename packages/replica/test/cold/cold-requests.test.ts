/** A standalone server on a store whose reads are held or fail. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  createRequest,
  createTtlRequest,
  getDataResponse,
  pathVersionRequest,
  pathWatchRequest,
  setDataRequest,
  setWatchesRequest,
} from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { writeMultiHeader } from '@quorate/protocol/client/multi-records'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { type Codec, decode } from '@quorate/protocol/jute/codec'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { txnType } from '@quorate/protocol/txn/txn-records'
import { blockingReadsPerTurnMax } from '../../src/cold/cold-reads.ts'
import {
  create,
  createDefaults,
  exists,
  joined,
  noRecord,
  remove,
  type Reply,
  setData,
  takeEvents,
  type TestClient,
  TestReplica,
} from '../replica-fixture.ts'
import { coldServer, createAll, flush, numbered } from './held-store.ts'

const get = (client: TestClient, path: string): Uint8Array =>
  client.frame(OpCode.getData, pathWatchRequest, { path, watch: false })
const list = (client: TestClient, path: string): Uint8Array =>
  client.frame(OpCode.getChildren, pathWatchRequest, { path, watch: false })
const set = (client: TestClient, path: string, text: string): Uint8Array =>
  client.frame(OpCode.setData, setDataRequest, { path, data: utf8Encode(text), version: -1 })
const textOf = ({ body }: Reply): string =>
  String.fromCharCode(...decode(getDataResponse, body).data!)

/** Input whose event-loop iteration has not ended yet. */
function arrive({ replica }: TestReplica, client: TestClient, bytes: Uint8Array): void {
  replica.serveInput(client.connection, bytes, 0, bytes.length)
}

/** A multi or multiRead of one type of operation. */
function multiOf<T>(type: number, codec: Codec<T>): Codec<readonly T[]> {
  return {
    encode(out, operations) {
      for (const operation of operations) {
        writeMultiHeader(out, type, false, -1)
        codec.encode(out, operation)
      }
      writeMultiHeader(out, -1, true, -1)
    },
    decode: () => assert.fail('requests are only encoded'),
  }
}

test('while a cold read is held, other clients are served and its own replies keep their order', () => {
  const { world, store, release } = coldServer((it) => createAll(it, ['/a', '/a/b', '/c']))
  const slow = world.connectedClient()
  const other = world.connectedClient()
  slow.sendRaw(
    joined(get(slow, '/a/b'), set(slow, '/a/b', 'new'), get(slow, '/a/b'), get(slow, '/c')),
  )
  slow.sendRaw(get(slow, '/missing'))
  other.send(OpCode.ping, noRecord, {})
  assert.equal(other.takeReplies()[0].xid, Xid.ping)
  assert.equal(setData(other, '/', 'root').err, ErrorCode.Ok)
  assert.equal(exists(other, '/').err, ErrorCode.Ok)
  assert.deepEqual(slow.takeReplies(), [])
  assert.ok(slow.isPaused)

  release()
  const replies = slow.takeReplies()
  assert.deepEqual(
    replies.map(({ xid, err }) => [xid, err]),
    [0, 0, 0, 0, ErrorCode.NoNode].map((err, i) => [i + 1, err]),
  )
  assert.deepEqual([replies[0], replies[2]].map(textOf), ['x', 'new'])
  assert.equal(store.blockingGetCount, 0)
  assert.ok(!slow.isPaused)
})

test('a session does not expire while its read is held', () => {
  const { world, release } = coldServer((it) => createAll(it, ['/a']))
  const client = world.connectedClient()
  client.sendRaw(get(client, '/a'))
  for (let i = 0; i < 60; i++) world.advance(1_000)
  release()
  assert.deepEqual(client.takeErrors(), [ErrorCode.Ok])
})

test('a heavy read that has been loaded waits for its congested lane, and keeps its session', () => {
  const { world, release } = coldServer((it) =>
    createAll(it, ['/a'], { data: new Uint8Array(100_000) }),
  )
  const client = world.connectedClient()
  let retry!: () => void
  const lane = {
    refusal: ErrorCode.Ok,
    isCongested: true,
    admitRead: () => ErrorCode.Ok,
    awaitRoom: (it: () => void) => (retry = it),
  }
  Object.assign(client.connection, { lane })
  client.sendRaw(get(client, '/a'))
  release()
  for (let i = 0; i < 60; i++) world.advance(1_000)
  assert.deepEqual(client.takeErrors(), [])
  lane.isCongested = false
  retry()
  world.endTurn()
  assert.deepEqual(client.takeErrors(), [ErrorCode.Ok])
})

test('pipelined cold reads share one prefetch', () => {
  const paths = numbered('/n', 50)
  const { world, store, release } = coldServer((it) => createAll(it, paths))
  const client = world.connectedClient()
  client.sendRaw(joined(...paths.map((path) => get(client, path))))
  assert.equal(store.heldCount, 1)
  store.release()
  store.isHeld = true
  world.endTurn()
  assert.equal(client.takeReplies().length, 50)
  release()
})

test('a multi, a multiRead and setWatches load all their paths ahead', () => {
  const [a, b, c] = ['/a', '/b', '/c'].map((prefix) => numbered(prefix, 300))
  const { world, store, release } = coldServer((it) => createAll(it, [...a, ...b, ...c]))
  const [writer, reader, watcher] = [a, b, c].map(() => world.connectedClient())
  const deletes = a.map((path) => ({ path, version: -1 }))
  writer.send(OpCode.multi, multiOf(OpCode.delete, pathVersionRequest), deletes)
  const reads = b.map((path) => ({ path, watch: false }))
  reader.send(OpCode.multiRead, multiOf(OpCode.getData, pathWatchRequest), reads)
  watcher.send(OpCode.setWatches, setWatchesRequest, {
    relativeZxid: world.tree.lastZxid,
    dataWatches: [...c, '/gone'],
    existWatches: [],
    childWatches: [],
  })
  assert.equal(store.heldCount, 3)
  const { count } = world.tree.znodes
  release()
  assert.deepEqual([writer.takeErrors(), reader.takeErrors()], [[0], [0]])
  assert.deepEqual(takeEvents(watcher), ['2 /gone'])
  assert.equal(world.tree.znodes.count, count - 300)
  assert.equal(world.tree.watches.watchCount, 300)
  assert.equal(store.blockingGetCount, 0)
})

test('nodes stay cached until their write is applied and their read is answered, and no longer', () => {
  const { world, store, release } = coldServer((it) => createAll(it, ['/a', '/b', '/c']))
  const storage = world.tree.storage!
  const client = world.connectedClient()
  const leaving = world.connectedClient()
  world.isDiskImmediate = false
  client.sendRaw(joined(set(client, '/a', 'new'), get(client, '/b')))
  leaving.sendRaw(get(leaving, '/c'))
  leaving.close()
  world.endTurn()
  release()
  storage.endTurn()
  world.completeSync()
  assert.deepEqual(client.takeErrors(), [0, 0])
  assert.equal(store.blockingGetCount, 0)
  world.replica.turnEnded()
  flush(world.tree)
  storage.endTurn()
  assert.equal(storage.counters.cachedCount, 1)
})

test('a long child list is read in pages, and includes the changes made meanwhile', () => {
  const paths = numbered('/d/n', 3_000)
  const { world, release } = coldServer((it) => createAll(it, ['/d', ...paths]))
  release()
  const [lister, second, writer] = [1, 2, 3].map(() => world.connectedClient())
  // Children before and after the first page.
  const removed = [paths[5], paths[2_900]]
  const added = ['/d/a', '/d/z']
  for (const path of [...removed, ...added, paths[6]]) exists(writer, path)
  const { scans } = world.tree.storage!.counters
  arrive(world, lister, list(lister, '/d'))
  arrive(world, second, list(second, '/d'))
  world.replica.turnEnded()
  const frames = [
    ...[...removed, paths[6]].map((path) =>
      writer.frame(OpCode.delete, pathVersionRequest, { path, version: -1 }),
    ),
    ...[...added, paths[6]].map((path) =>
      writer.frame(OpCode.create, createRequest, { ...createDefaults, path }),
    ),
  ]
  assert.deepEqual(lister.takeReplies(), [])
  writer.sendRaw(joined(...frames))
  assert.deepEqual(writer.takeErrors(), [0, 0, 0, 0, 0, 0])

  const expected = [...paths.filter((path) => !removed.includes(path)), ...added].toSorted()
  for (const client of [lister, second]) {
    const reader = new JuteReader(client.takeReplies()[0].body)
    const names = Array.from({ length: reader.readInt() }, () => `/d/${reader.readString()}`)
    assert.deepEqual(names.toSorted(), expected)
  }
  assert.equal(world.tree.storage!.counters.scans - scans, 3)
})

test('blocking reads stop at the budget of an iteration, and cached reads continue', () => {
  const { world, store, release } = coldServer((it) => createAll(it, ['/q', '/q/old']))
  release()
  const producer = world.connectedClient()
  const other = world.connectedClient()
  exists(producer, '/q')
  const request = { ...createDefaults, path: '/q/n', flags: 2 }
  const frames = Array.from({ length: 300 }, () =>
    producer.frame(OpCode.create, createRequest, request),
  )
  arrive(world, producer, joined(...frames))
  assert.ok(store.blockingGetCount > 0 && store.blockingGetCount <= blockingReadsPerTurnMax)
  arrive(world, other, get(other, '/q'))
  assert.deepEqual(other.takeErrors(), [0])
  world.endTurn()
  assert.equal(producer.takeErrors().filter((err) => err === 0).length, 300)
})

test('writes wait while the dirty set is full, and reads do not', () => {
  const { world, release } = coldServer((it) => createAll(it, ['/a']), {}, 2_000)
  release()
  const writer = world.connectedClient()
  const reader = world.connectedClient()
  setData(writer, '/a', 'x'.repeat(5_000))
  writer.sendRaw(set(writer, '/a', 'next'))
  assert.deepEqual(writer.takeReplies(), [])
  assert.equal(exists(reader, '/a').err, ErrorCode.Ok)
  flush(world.tree)
  world.requestTurnEnd()
  world.endTurn()
  assert.deepEqual(writer.takeErrors(), [0])
})

for (const ending of ['expires', 'is closed'])
  test(`the ephemerals of a session that ${ending} are loaded before they are deleted`, () => {
    const { world, store, release } = coldServer(() => {})
    release()
    const owner = world.connectedClient()
    createAll(owner, numbered('/e', 600), { flags: 1 })
    flush(world.tree)
    world.tree.storage!.endTurn()
    store.isHeld = true
    store.blockingGetCount = 0
    if (ending === 'expires') for (let i = 0; i < 15; i++) world.advance(1_000)
    else owner.send(OpCode.closeSession, noRecord, {})
    assert.equal(exists(world.connectedClient(), '/').err, ErrorCode.Ok)
    assert.equal(world.tree.ephemeralCount, 600)
    release()
    assert.equal(world.tree.ephemeralCount, 0)
    assert.equal(store.blockingGetCount, 0)
  })

test('the cleaner loads containers page by page, and deletes all that are due', () => {
  const paths = numbered('/c', 600)
  const { world, store, release } = coldServer(
    (client) => {
      createAll(client, paths, { flags: 4 })
      for (const path of paths.slice(100)) {
        create(client, `${path}/x`)
        remove(client, `${path}/x`)
      }
    },
    { containerCheckIntervalMs: 500, containerMaxPerMinute: 6_000_000 },
  )
  const deleted = (): number =>
    world.txns.filter((txn) => txnType(txn) === OpCode.deleteContainer).length
  world.runTimers(500)
  assert.deepEqual([deleted(), store.heldCount], [0, 1])
  release()
  for (let i = 0; i < 100; i++) {
    world.runTimers(1)
    world.tree.storage!.endTurn()
  }
  assert.equal(deleted(), 500)
  assert.equal(store.blockingGetCount, 0)
})

test('a new leader inspects all TTL nodes for suspects without blocking', () => {
  const { world, store } = coldServer((client) => {
    for (const path of numbered('/t', 600)) {
      const request = { ...createDefaults, path, flags: 5, ttl: 65_536_001 }
      client.ask(OpCode.createTTL, createTtlRequest, request)
    }
  })
  for (let i = 0; i < 20; i++) {
    store.release()
    store.isHeld = true
    world.runTimers(1)
  }
  const reports = world.reports.filter(({ code }) => code === 'TTL_NODES_SUSPECT')
  assert.deepEqual(
    reports.map(({ fields }) => fields?.['count']),
    [600],
  )
  assert.equal(store.blockingGetCount, 0)
})

const failed = { code: 'TREE_STORE_FAILED' }

test('a failed prefetch stops the server and sends no reply', () => {
  const { world, store, release } = coldServer((it) => createAll(it, ['/a']))
  const client = world.connectedClient()
  client.sendRaw(get(client, '/a'))
  store.failing = 'prefetch'
  assert.throws(release, failed)
  world.endTurn()
  assert.deepEqual(client.takeReplies(), [])
})

const blockingRequests = {
  getChildren: ['scan', (client) => list(client, '/a')],
  multiRead: [
    'scan',
    (client) =>
      client.frame(OpCode.multiRead, multiOf(OpCode.getChildren, pathWatchRequest), [
        { path: '/a', watch: false },
      ]),
  ],
  create: [
    'get',
    (client) =>
      client.frame(OpCode.create, createRequest, { ...createDefaults, path: '/a/n', flags: 2 }),
  ],
  multi: [
    'get',
    (client) =>
      client.frame(OpCode.multi, multiOf(OpCode.create, createRequest), [
        { ...createDefaults, path: '/a/n', flags: 2 },
      ]),
  ],
} satisfies Record<string, ['get' | 'scan', (client: TestClient) => Uint8Array]>

for (const [name, [operation, frameOf]] of Object.entries(blockingRequests))
  test(`a failed blocking read in ${name} reaches the driver, with no reply or transaction`, () => {
    const { world, store, release } = coldServer((it) => createAll(it, ['/a', '/a/b']))
    release()
    const client = world.connectedClient()
    exists(client, '/a')
    const txnCount = world.txns.length
    store.failing = operation
    assert.throws(() => client.sendRaw(frameOf(client)), failed)
    client.connection.close()
    assert.deepEqual(client.takeFrames(), [])
    assert.equal(world.txns.length, txnCount)
  })

test('every truncation of a request is answered as it is in memory', () => {
  const { world, release } = coldServer((it) => createAll(it, ['/a']))
  release()
  const client = world.connectedClient()
  const operations = [{ path: '/a', version: 7 }]
  const multi = client.frame(OpCode.multi, multiOf(OpCode.delete, pathVersionRequest), operations)
  for (const frame of [get(client, '/a'), set(client, '/a', 'text'), multi])
    for (let end = 12; end < frame.length; end++) {
      client.sendFrame(frame.subarray(4, end))
      assert.deepEqual(client.takeErrors(), [ErrorCode.MarshallingError])
    }
})

test('the held request of a closed connection does not keep the server busy', (t) => {
  const { world, store } = coldServer((it) => createAll(it, ['/a']))
  const closed = world.connectedClient()
  const writer = world.connectedClient()
  closed.sendRaw(get(closed, '/a'))
  // Its socket stays open, and the write stays in flight.
  closed.connection.close()
  t.mock.method(world, 'sync', () => {})
  arrive(world, writer, set(writer, '/', 'new'))
  for (let turn = 0; turn < 5; turn++) {
    store.release()
    world.replica.turnEnded()
  }
  const requests = t.mock.method(world, 'requestTurnEnd')
  world.replica.turnEnded()
  assert.deepEqual([writer.takeReplies().length, requests.mock.callCount()], [0, 0])
})

test('a request for many large nodes loads only a few of their values ahead', () => {
  const paths = numbered('/n', 30)
  const { world, store } = coldServer((it) =>
    createAll(it, paths, { data: new Uint8Array(1_000_000) }),
  )
  const client = world.connectedClient()
  const reads = paths.map((path) => ({ path, watch: false }))
  client.send(OpCode.multiRead, multiOf(OpCode.getData, pathWatchRequest), reads)
  store.release()
  const { cachedBytes } = world.tree.storage!.counters
  assert.ok(cachedBytes > 1_000_000 && cachedBytes < 6_000_000, `${cachedBytes} bytes are cached`)
  world.endTurn()
  assert.deepEqual(client.takeErrors(), [ErrorCode.SystemError])
})

test('a write and a stat do not read the long data of their node', () => {
  const { world, store, release } = coldServer((it) =>
    createAll(it, ['/a', '/b'], { data: new Uint8Array(600) }),
  )
  const client = world.connectedClient()
  const stat = client.frame(OpCode.exists, pathWatchRequest, { path: '/b', watch: false })
  client.sendRaw(joined(stat, set(client, '/a', 'new')))
  release()
  assert.deepEqual(client.takeErrors(), [0, 0])
  assert.deepEqual([world.tree.storage!.counters.prefetchedKeys, store.blockingGetCount], [2, 0])
})

test('one large write that waits for its node does not also wait as a heavy writer', () => {
  const { world, store, release } = coldServer((it) => createAll(it, ['/a', '/b']), {}, 200_000)
  const heavy = world.connectedClient()
  const light = world.connectedClient()
  heavy.sendRaw(set(heavy, '/a', 'x'.repeat(210_000)))
  release()
  assert.ok(world.tree.storage!.isFlushDue)
  store.isHeld = true
  light.sendRaw(set(light, '/b', 'y'.repeat(100_000)))
  assert.equal(store.heldCount, 1)
  release()
  assert.deepEqual([heavy.takeErrors(), light.takeErrors()], [[0], [0]])
})

test('without a store, only heavy writers wait while disk space is short', () => {
  const world = Object.assign(new TestReplica(), { isShortOfSpace: true })
  const heavy = world.connectedClient()
  const light = world.connectedClient()
  heavy.sendRaw(joined(set(heavy, '/', 'x'.repeat(100_000)), set(heavy, '/', 'x')))
  light.sendRaw(set(light, '/', 'y'))
  assert.deepEqual([heavy.takeErrors(), light.takeErrors()], [[0], [0]])
  world.isShortOfSpace = false
  light.sendRaw(set(light, '/', 'y'))
  assert.deepEqual(heavy.takeErrors(), [0])
})

test('the value of a node that is cached without it is loaded without blocking', () => {
  const { world, store, release } = coldServer((it) =>
    createAll(it, ['/a', '/a/b'], { data: new Uint8Array(600) }),
  )
  const client = world.connectedClient()
  client.sendRaw(get(client, '/a/b'))
  release()
  client.sendRaw(joined(get(client, '/a/b'), get(client, '/a')))
  assert.deepEqual(client.takeErrors(), [0, 0, 0])
  assert.equal(store.blockingGetCount, 0)
})
