import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  addWatchRequest,
  pathWatchRequest,
  setDataRequest,
} from '@quorate/protocol/client/client-records'
import { Capability } from '@quorate/protocol/client/connect-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { multiRequest } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { Codec } from '@quorate/protocol/jute/codec'
import type { ReplicaOptions } from '../../src/replica-options.ts'
import {
  create,
  createFrame,
  joined,
  type Reply,
  setData,
  type TestClient,
  TestReplica,
} from '../replica-fixture.ts'

const large = new Uint8Array(1_000_000)

function worldWithLargeNode(options: Partial<ReplicaOptions> = {}): TestReplica {
  const world = new TestReplica(options)
  const client = world.connectedClient()
  create(client, '/l', { data: large })
  return world
}

test('a burst of large reads pauses until the client has read some replies', () => {
  const world = worldWithLargeNode()
  const client = world.connectedClient()
  const read = (): Uint8Array =>
    client.frame(OpCode.getData, pathWatchRequest, { path: '/l', watch: false })
  client.isStuck = true
  client.sendRaw(joined(...Array.from({ length: 300 }, read)))
  assert.equal(client.isClosed, false, 'a client that is merely slow is not cut off')
  assert.ok(client.queuedBytes < 8_000_000, `${client.queuedBytes} bytes wait for the peer`)
  let answered = client.takeReplies().length
  for (let turn = 0; turn < 400 && answered < 300; turn++) {
    client.queuedBytes = 0
    world.replica.drained(client.connection)
    world.endTurn()
    answered += client.takeReplies().length
  }
  assert.equal(answered, 300)
})

function readsOf(type: 4 | 8, path: string, length: number) {
  return Array.from({ length }, () => ({ type, path, watch: false }))
}

test('a multiRead whose results exceed 16 MiB is refused before any of them is written', (t) => {
  const world = worldWithLargeNode()
  const client = world.connectedClient()
  // The first and the last name, from which the length of a list is estimated, are short.
  for (const name of ['a', 'b'.repeat(1_000_000), 'c']) create(client, `/l/${name}`)
  const { znodes } = world.tree
  const writes = [t.mock.method(znodes, 'writeData'), t.mock.method(znodes, 'writeChildren')]
  for (const type of [OpCode.getData, OpCode.getChildren]) {
    const reply = client.ask(OpCode.multiRead, multiRequest, readsOf(type, '/l', 18))
    assert.deepEqual([reply.err, reply.body.length], [ErrorCode.SystemError, 0])
  }
  assert.deepEqual(
    writes.map(({ mock }) => mock.callCount()),
    [0, 0],
  )
  const { err, body } = client.ask(
    OpCode.multiRead,
    multiRequest,
    readsOf(OpCode.getData, '/l', 17),
  )
  assert.deepEqual([err, body.length], [ErrorCode.Ok, 17 * 1_000_081 + 9])
})

test('nodes that the client may not read do not count towards the limit of a multiRead', () => {
  const client = new TestReplica().connectedClient()
  create(client, '/l', { data: large, acl: [{ perms: 2, id: { scheme: 'world', id: 'anyone' } }] })
  const reply = client.ask(OpCode.multiRead, multiRequest, readsOf(OpCode.getData, '/l', 200))
  assert.equal(reply.err, ErrorCode.Ok)
})

test('while clients leave much output unread, a multiRead is limited to 4 MiB', () => {
  const world = worldWithLargeNode()
  const stuck = Array.from({ length: 5 }, () => world.connectedClient())
  for (const client of stuck) {
    client.isStuck = true
    client.send(OpCode.multiRead, multiRequest, readsOf(OpCode.getData, '/l', 15))
  }
  const client = world.connectedClient()
  const errorOf = (count: number): number =>
    client.ask(OpCode.multiRead, multiRequest, readsOf(OpCode.getData, '/l', count)).err
  assert.deepEqual([errorOf(5), errorOf(6)], [ErrorCode.Ok, ErrorCode.SystemError])
  stuck[0].drain()
  assert.equal(errorOf(15), ErrorCode.Ok)
})

test('a burst of large multiReads is answered over several event-loop iterations', () => {
  const world = worldWithLargeNode()
  const client = world.connectedClient()
  for (let at = 0; at < 200; at++) create(client, `/l/${at}`.padEnd(1_000, 'x'))
  const reads = readsOf(OpCode.getChildren, '/l', 200)
  const burst = joined(
    ...Array.from({ length: 5 }, () => client.frame(OpCode.multiRead, multiRequest, reads)),
  )
  world.replica.serveInput(client.connection, burst, 0, burst.length)
  for (let turn = 0; turn < 5; turn++) {
    assert.deepEqual(client.takeErrors(), [ErrorCode.SystemError])
    world.replica.turnEnded()
  }
})

test('a write after large replies is logged as soon as the client has read them', () => {
  const world = worldWithLargeNode()
  const client = world.connectedClient()
  const write = (path: string): Uint8Array => createFrame(client, path)
  const reads = Array.from({ length: 8 }, () =>
    client.frame(OpCode.getData, pathWatchRequest, { path: '/l', watch: false }),
  )
  client.isStuck = true
  world.isDiskImmediate = false
  client.sendRaw(joined(write('/a'), ...reads, write('/b')))
  world.completeSync()
  assert.equal(world.isSyncing, false)
  client.drain()
  assert.equal(world.isSyncing, true)
})

/** The limits are scaled down: a list of 100 children has some 1.1 MB. */
const smallLimits = {
  queuedReplyBytesMax: 50_000,
  queuedBytesMax: 800_000,
  queuedBytesTotalMax: 2_500_000,
}
const listRequest = { path: '/pile', watch: false }

function worldWithLongList(options: Partial<ReplicaOptions> = {}): TestReplica {
  const world = new TestReplica({ ...smallLimits, ...options })
  const client = world.connectedClient()
  create(client, '/pile')
  for (let i = 0; i < 100; i++) create(client, `/pile/${i}`.padEnd(11_006, 'x'))
  return world
}

function askForList(world: TestReplica): TestClient {
  const client = world.connectedClient()
  client.isStuck = true
  client.send(OpCode.getChildren, pathWatchRequest, listRequest)
  return client
}

const linearizableList: Codec<typeof listRequest> = {
  encode(writer, request) {
    writer.writeInt(OpCode.getChildren)
    pathWatchRequest.encode(writer, request)
  },
  decode: () => assert.fail('requests are not decoded here'),
}
const listFrame = (client: TestClient): Uint8Array =>
  client.frame(OpCode.getChildren, pathWatchRequest, listRequest)
const writeFrame = (client: TestClient): Uint8Array =>
  client.frame(OpCode.setData, setDataRequest, { path: '/', data: null, version: -1 })
const linearizableFrame = (client: TestClient): Uint8Array =>
  client.frame(OpCode.linearizableRead, linearizableList, listRequest)

for (const [name, round] of [
  ['reads', [listFrame]],
  ['reads between writes', [writeFrame, listFrame]],
  ['linearizable reads between writes', [writeFrame, linearizableFrame, linearizableFrame]],
] as const)
  test(`pipelined ${name} with replies above the output limit are sent one at a time`, () => {
    const world = worldWithLongList()
    const client = world.client()
    client.connect({ capabilities: Capability.linearizableReads })
    world.isDiskImmediate = false
    client.isStuck = true
    const frames = Array.from({ length: 5 }, () => round.map((frame) => frame(client))).flat()
    client.sendRaw(joined(...frames))
    const replies: Reply[] = []
    for (let turn = 0; turn < 100 && replies.length < frames.length; turn++) {
      if (world.isSyncing) world.completeSync()
      assert.equal(client.isClosed, false)
      assert.ok(client.queuedBytes < 1_200_000, `${client.queuedBytes} bytes are queued`)
      replies.push(...client.takeReplies())
      client.queuedBytes = 0
      world.drained(client)
    }
    assert.deepEqual(
      replies.map(({ xid, err }) => [xid, err]),
      frames.map((_, i) => [i + 1, ErrorCode.Ok]),
    )
  })

test('a slow reader keeps its session while it reads, and a stalled one expires', () => {
  const world = worldWithLongList()
  const slow = askForList(world)
  const stalled = askForList(world)
  for (let second = 0; second < 60; second++) {
    slow.queuedBytes -= 1_000
    world.advance(1_000)
  }
  assert.deepEqual([slow.isClosed, stalled.isClosed], [false, true])
})

test('at the total limit, a stalled client is disconnected before one that reads', () => {
  const world = worldWithLongList()
  const stalled = askForList(world)
  const reading = askForList(world)
  stalled.queuedBytes -= 20_000
  world.advance(1_000)
  reading.queuedBytes -= 1_000
  world.advance(1_000)
  const late = askForList(world)
  assert.deepEqual([stalled.isClosed, reading.isClosed, late.isClosed], [true, false, false])
})

test('the total limit follows the memory budget', () => {
  const memory = { isFull: false, fullCount: 0, watchReserveBytes: 0, outputBytes: 0, refused() {} }
  const world = worldWithLongList({ memory })
  const openCounts = [5_000_000, 1_000_000].map((bytes) => {
    memory.outputBytes = bytes
    world.replica.ticked()
    return [1, 2, 3, 4].map(() => askForList(world)).filter(({ isClosed }) => !isClosed).length
  })
  assert.equal(openCounts[0], 4)
  assert.ok(openCounts[1] <= 1)
})

test('one reply may exceed the total limit, but only one', () => {
  const world = worldWithLongList({ queuedBytesTotalMax: 1_000_000 })
  const first = askForList(world)
  assert.equal(first.isClosed, false)
  const second = askForList(world)
  assert.equal([first, second].filter(({ isClosed }) => isClosed).length, 1)
})

test('events for a client that does not read its large reply are still bounded', () => {
  const world = worldWithLongList()
  const client = world.connectedClient()
  const writer = world.connectedClient()
  client.ask(OpCode.addWatch, addWatchRequest, { path: '/pile', mode: 1 })
  client.isStuck = true
  client.sendRaw(listFrame(client))
  assert.equal(client.isClosed, false)
  for (let i = 0; i < 100; i++) setData(writer, '/pile/0'.padEnd(11_006, 'x'), 'changed')
  assert.equal(client.isClosed, true)
  assert.ok(client.queuedBytes < 1_920_000, `${client.queuedBytes} bytes are queued`)
})

test('a multiRead may answer with more than 64 MiB if its limits allow it', () => {
  const client = worldWithLargeNode({
    juteMaxBuffer: 80_000_000,
    multiReadBytesMax: 0,
  }).connectedClient()
  const read = { type: OpCode.getData, path: '/l', watch: false }
  const reads = Array.from({ length: 70 }, () => read)
  const { err, body } = client.ask(OpCode.multiRead, multiRequest, reads)
  assert.deepEqual([err, body.length > 70_000_000], [ErrorCode.Ok, true])
})
