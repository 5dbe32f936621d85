import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { PeerLink } from '@quorate/consensus/engine/peer-link'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { LaneError } from '../../src/model/commands.ts'
import { openAcl } from '@quorate/protocol/client/acl'
import {
  authPacket,
  createRequest,
  pathRecord,
  pathWatchRequest,
} from '@quorate/protocol/client/client-records'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { formatSessionId } from '@quorate/protocol/txn/zxid'
import { absent } from '@quorate/tree/store/node-store'
import { GroupWorld } from './group-world.ts'
import { noRecord, TestLane } from './test-lane.ts'

const { Ok } = ErrorCode
const { retry } = LaneError

test('a refused request makes its lane refuse all but pings until it is reset', () => {
  const world = GroupWorld.started()
  const root = world.connect()
  root.create('/t/a')
  world.move('/t/a', 0, 1)
  const create = (path: string) =>
    root.send(OpCode.create, createRequest, { path, data: null, acl: openAcl, flags: 0 })
  const exists = (path: string) =>
    root.send(OpCode.exists, pathWatchRequest, { path, watch: false })
  for (const refused of [create, exists]) {
    refused('/t/a/x')
    exists('/t')
    create('/other')
    root.send(OpCode.ping, noRecord, {})
    assert.deepEqual(root.errors(), [retry, retry, retry, Ok])
    root.lane.reset()
    assert.equal(root.exists('/other'), ErrorCode.NoNode)
  }
  assert.equal(root.create('/other'), Ok)
})

test('a data group serves its units without a handshake, and hides its placeholders', () => {
  const world = GroupWorld.started()
  const root = world.connect()
  root.create('/t/a')
  world.move('/t/a', 0, 1)
  const lane = world.attach(1, root.id)
  assert.deepEqual(
    [lane.create('/t/a/x'), lane.exists('/t/a/x'), lane.exists('/t')],
    [Ok, Ok, retry],
  )
})

test('a data group neither expires a session nor drops its silent lane', () => {
  const world = GroupWorld.started()
  const root = world.connect()
  root.create('/t/a')
  world.move('/t/a', 0, 1)
  const lane = world.attach(1, root.id)
  lane.create('/t/a/e', { flags: CreateMode.ephemeral })
  for (let i = 0; i < 40; i++) {
    world.run(1_500)
    world.endpoints.get(1)!.replica.ticked()
  }
  assert.deepEqual([lane.exists('/t/a/e'), lane.closure], [Ok, undefined])
})

test('an expired session with attachments ends only when its close is finished', () => {
  const world = GroupWorld.started()
  const root = world.connect()
  root.create('/e', { flags: CreateMode.ephemeral })
  world.attach(1, root.id)
  const { replica } = world.endpoints.get(0)!
  // One long step would count as a pause of the server, which extends all sessions.
  for (let second = 0; second < 15; second++) {
    world.run(1_000)
    replica.ticked()
  }
  const observer = world.connect()
  assert.equal(observer.exists('/e'), Ok)
  world.must(0, 'finishClose', { session: formatSessionId(root.id) })
  assert.deepEqual([observer.exists('/e'), root.closure], [ErrorCode.NoNode, 'dropped'])
})

test('a root lane is reopened with its session, unless that has reconnected or has a connection', () => {
  const world = new GroupWorld()
  const disk = new MemoryDisk()
  world.start(0, {}, disk)
  const { id } = world.connect()
  const reopen = (generation: number) => {
    const lane = new TestLane(world, 0, { id, generation })
    world.run()
    return lane
  }
  assert.equal(reopen(0).closure, 'dropped')
  world.endpoints.get(0)!.stop()
  world.start(0, {}, disk)
  world.run()
  const reopened = reopen(0)
  assert.equal(reopened.create('/x'), Ok)
  world.must(0, 'resumeSession', { session: formatSessionId(id) })
  assert.deepEqual([reopened.closure, reopen(0).closure], ['dropped', 'dropped'])
  assert.equal(reopen(1).create('/y'), Ok)
})

test('identities reach the gateway and the data groups, and whoAmI shows no internal one', () => {
  const world = GroupWorld.started()
  const root = world.connect()
  root.ask(OpCode.auth, authPacket, { type: 0, scheme: 'digest', auth: utf8Encode('ann:pw') })
  root.create('/t/a', { acl: [{ perms: 31, id: { scheme: 'auth', id: '' } }] })
  const whoAmI = new JuteReader(root.ask(OpCode.whoAmI, noRecord, {}).body)
  assert.equal(whoAmI.readCount(), 2)
  world.move('/t/a', 0, 1)
  const lane = world.attach(1, root.id)
  assert.equal(lane.set('/t/a'), ErrorCode.NoAuth)
  const { id, identities } = root
  lane.lane.identify({ id, timeoutMs: 10_000, generation: 0, capabilities: undefined, identities })
  assert.equal(lane.set('/t/a'), Ok)
})

test('a client cannot send a command', () => {
  const root = GroupWorld.started().connect()
  assert.equal(root.ask(OpCode.partition, noRecord, {}).err, ErrorCode.Unimplemented)
  assert.equal(root.closure, 'dropped')
})

test('a released copy appears in no count, list or event', () => {
  const world = GroupWorld.started()
  const owner = world.connect()
  const root = world.connect()
  owner.create('/t/a')
  owner.create('/t/a/e', { flags: CreateMode.ephemeral })
  const session = formatSessionId(owner.id)
  const { digest, activate } = world.release('/t/a', 0, 1)
  activate()
  assert.deepEqual([digest.nodeCount, digest.owners], [2, [session]])
  assert.equal(
    readInt32(root.ask(OpCode.getAllChildrenNumber, pathRecord, { path: '/t' }).body, 0),
    1,
  )
  assert.equal(readInt32(owner.ask(OpCode.getEphemerals, pathRecord, { path: '/' }).body, 0), 0)
  assert.deepEqual(world.must(1, 'countBelow', { path: '/t' }), { count: 1 })
  assert.deepEqual(world.must(1, 'ephemeralsOf', { session }), { paths: ['/t/a/e'] })
  root.addWatch('/', 'persistentRecursive')
  assert.equal(owner.ask(OpCode.closeSession, noRecord, {}).err, Ok)
  assert.deepEqual(root.notices, [])
})

test('a paused lane is no longer answered, and continues in order when it resumes', () => {
  const world = GroupWorld.started()
  const root = world.connect()
  root.set('/t', new Uint8Array(500_000))
  root.lane.pause()
  for (let i = 0; i < 40; i++) {
    root.send(OpCode.getData, pathWatchRequest, { path: '/t', watch: false })
    world.run()
  }
  root.send(OpCode.exists, pathWatchRequest, { path: '/none', watch: false })
  const early = root.errors()
  assert.ok(early.length < 16, `${early.length} replies`)
  assert.equal(world.connect().exists('/t'), Ok)
  root.lane.resume()
  assert.deepEqual([...early, ...root.errors()], [...Array<number>(40).fill(Ok), ErrorCode.NoNode])
})

test('a burst of large replies drops the lanes beyond the limit, and no other', () => {
  const world = new GroupWorld({ queuedBytesTotalMax: 250_000 })
  world.start(0)
  const bystander = world.connect()
  bystander.create('/large')
  bystander.set('/large', new Uint8Array(100_000))
  const readers = Array.from({ length: 5 }, () => world.connect())
  for (const reader of readers)
    reader.send(OpCode.getData, pathWatchRequest, { path: '/large', watch: false })
  assert.deepEqual([bystander.exists('/large'), bystander.closure], [Ok, undefined])
  assert.deepEqual(
    readers.map((reader) => reader.closure ?? reader.errors()),
    [[Ok], [Ok], [Ok], 'dropped', 'dropped'],
  )
  assert.equal(world.reports.filter(({ code }) => code === 'PEER_DOES_NOT_READ').length, 2)
})

test('heavy reads wait in order while the channel is congested, and other requests do not', (t) => {
  const world = new GroupWorld({ queuedBytesTotalMax: 3_000_000 })
  const accept = t.mock.method(world.start(0), 'accept')
  const dial = world.dial.bind(world)
  let gateway!: PeerLink
  world.dial = (group, serverId, listener) =>
    dial(group, serverId, { ...listener, opened: (link) => listener.opened((gateway = link)) })
  const [bystander, leaver, ...readers] = Array.from({ length: 14 }, () => world.connect())
  bystander.create('/large')
  bystander.set('/large', new Uint8Array(500_000))
  gateway.pause()
  for (const reader of readers.toSpliced(6, 0, leaver)) {
    reader.send(OpCode.getData, pathWatchRequest, { path: '/large', watch: false })
    reader.send(OpCode.exists, pathWatchRequest, { path: '/none', watch: false })
  }
  world.run()
  leaver.lane.close()
  bystander.send(OpCode.exists, pathWatchRequest, { path: '/large', watch: false })
  bystander.ask(OpCode.create, createRequest, {
    path: '/small',
    data: null,
    acl: openAcl,
    flags: 0,
  })
  assert.ok(world.endpoints.get(0)!.replica.tree.znodes.find(utf8Encode('/small'), 0, 6) !== absent)
  assert.ok(accept.mock.calls[0].arguments[0].queuedBytes < 2_000_000)
  gateway.resume()
  for (const it of readers)
    assert.deepEqual([it.errors(), it.closure], [[Ok, ErrorCode.NoNode], undefined])
})

test('output that only awaits its receipt does not count against the total', () => {
  const world = new GroupWorld({ queuedBytesTotalMax: 2_000_000 })
  world.start(0)
  const readers = Array.from({ length: 3 }, () => world.connect())
  readers[0].create('/large')
  readers[0].set('/large', new Uint8Array(550_000))
  for (let round = 0; round < 2; round++) {
    for (const it of readers)
      it.send(OpCode.getData, pathWatchRequest, { path: '/large', watch: false })
    for (const it of readers) assert.deepEqual([it.errors(), it.closure], [[Ok], undefined])
  }
})
