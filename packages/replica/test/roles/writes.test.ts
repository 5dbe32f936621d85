import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openAcl } from '@quorate/protocol/client/acl'
import {
  createRequest,
  getDataResponse,
  pathRecord,
  pathVersionRequest,
  reconfigRequest,
  setDataRequest,
} from '@quorate/protocol/client/client-records'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { multiRequest } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { stat } from '@quorate/protocol/client/stat'
import { decode } from '@quorate/protocol/jute/codec'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import {
  authenticate,
  create,
  createDefaults,
  exists,
  joined,
  noRecord,
  sendCreate,
  sendExists,
  sendSync,
  setData,
  takeEvents,
} from '../replica-fixture.ts'
import { EnginelessEnsemble } from './engineless-ensemble.ts'

test('a write through a learner is answered with the stat of its transaction, and is there on every server', () => {
  const world = new EnginelessEnsemble()
  const [leader, follower, observer] = world.servers
  const client = follower.connectedClient()
  assert.equal(create(client, '/a').err, ErrorCode.Ok)
  const reply = setData(client, '/a', 'new')
  assert.equal(decode(stat, reply.body).version, 1)
  assert.equal(decode(stat, reply.body).mzxid, reply.zxid)
  for (const server of [leader, observer])
    assert.equal(exists(server.connectedClient(), '/a').err, ErrorCode.Ok)
})

test('pipelined requests of one session are answered in order, reads after the writes before them', () => {
  const world = new EnginelessEnsemble()
  const client = world.servers[1].connectedClient()
  world.isCommitting = false
  const xids = [
    sendCreate(client, '/a'),
    sendExists(client, '/a'),
    client.send(OpCode.setData, setDataRequest, { path: '/a', data: null, version: 7 }),
    sendSync(client, '/a'),
    client.send(OpCode.delete, pathVersionRequest, { path: '/a', version: -1 }),
    sendExists(client, '/a'),
  ]
  assert.deepEqual(client.takeReplies(), [])
  world.isCommitting = true
  world.settle()
  const replies = client.takeReplies()
  assert.deepEqual(
    replies.map(({ xid }) => xid),
    xids,
  )
  const { Ok, BadVersion, NoNode } = ErrorCode
  assert.deepEqual(
    replies.map(({ err }) => err),
    [Ok, Ok, BadVersion, Ok, Ok, NoNode],
  )
})

test('a learner limits the bytes that it has forwarded and that are not yet committed', () => {
  const world = new EnginelessEnsemble({ outstandingBytesMax: 10_000 })
  const [, follower] = world.servers
  const client = follower.connectedClient()
  world.isCommitting = false
  const data = new Uint8Array(6_000)
  for (const path of ['/a', '/b', '/c']) {
    assert.equal(client.isPaused, false)
    sendCreate(client, path, { data })
  }
  assert.equal(client.isPaused, true)
  world.isCommitting = true
  world.settle()
  assert.deepEqual([client.takeReplies().length, client.isPaused], [3, false])
})

test('the identities that a learner forwards with each request count towards that limit', () => {
  const world = new EnginelessEnsemble({ outstandingBytesMax: 10_000 })
  const [, follower] = world.servers
  const client = follower.connectedClient()
  authenticate(client, `${'long'.repeat(1_000)}:secret`)
  world.isConfirming = false
  const frames = Array.from({ length: 10 }, () =>
    client.frame(OpCode.sync, pathRecord, { path: '/' }),
  )
  client.sendRaw(joined(...frames))
  assert.deepEqual([client.connection.outstandingCount, client.isPaused], [3, true])
  world.isConfirming = true
  world.settle()
  assert.deepEqual([client.takeReplies().length, client.isPaused], [10, false])
})

test('a write waits for the sync before it, which a leader that is not confirmed leaves unanswered', () => {
  for (const at of [0, 1]) {
    const world = new EnginelessEnsemble()
    const client = world.servers[at].connectedClient()
    world.isConfirming = false
    const synced = sendSync(client, '/here')
    const created = sendCreate(client, '/a')
    const found = sendExists(client, '/a')
    assert.deepEqual(client.takeReplies(), [], 'a leader that is not confirmed answers no sync')
    assert.equal(exists(world.servers[2].connectedClient(), '/a').err, ErrorCode.NoNode)
    world.isConfirming = true
    world.settle()
    const replies = client.takeReplies()
    assert.deepEqual(
      replies.map(({ xid, err }) => [xid, err]),
      [synced, created, found].map((xid) => [xid, ErrorCode.Ok]),
    )
    assert.equal(decode(pathRecord, replies[0].body).path, '/here')
  }
})

test('a sync through a learner is answered after everything that was submitted before it', () => {
  const world = new EnginelessEnsemble()
  const writer = world.leading.connectedClient()
  const client = world.servers[1].connectedClient()
  world.isCommitting = false
  sendCreate(writer, '/a')
  sendSync(client)
  sendExists(client, '/a')
  assert.deepEqual(client.takeReplies(), [])
  world.isCommitting = true
  world.settle()
  assert.deepEqual(client.takeErrors(), [ErrorCode.Ok, ErrorCode.Ok])
})

test('a write that a learner cannot read is answered there and forwarded nowhere', () => {
  const world = new EnginelessEnsemble()
  const client = world.servers[1].connectedClient()
  const before = world.forwarded.length
  for (const type of [OpCode.create, OpCode.multi, OpCode.reconfig, OpCode.sync]) {
    assert.equal(client.ask(type, noRecord, {}).err, ErrorCode.MarshallingError)
  }
  assert.equal(world.forwarded.length, before)
  assert.equal(create(client, '/a').err, ErrorCode.Ok)
})

test('what a learner forwards and the leader cannot read becomes a transaction all the same', () => {
  const world = new EnginelessEnsemble()
  const [leader, follower] = world.servers
  const session = follower.connectedClient().connection.sessionId
  const { lastZxid } = leader.tree
  for (const type of [OpCode.create, OpCode.multi, OpCode.check, OpCode.deleteContainer, 77]) {
    const body = new Uint8Array(2)
    leader.leader!.requestForwarded(follower, { session, cxid: 5, type, body, identities: [] })
  }
  world.settle()
  assert.equal(leader.tree.lastZxid, lastZxid + 5)
})

test('a multi through a learner has the results of all its operations', () => {
  const world = new EnginelessEnsemble()
  const client = world.servers[1].connectedClient()
  const reply = client.ask(OpCode.multi, multiRequest, [
    { type: OpCode.create, path: '/a', data: null, acl: openAcl, flags: 0 },
    { type: OpCode.setData, path: '/a', data: utf8Encode('b'), version: 0 },
  ])
  assert.equal(reply.err, ErrorCode.Ok)
  assert.equal(exists(client, '/a').err, ErrorCode.Ok)
})

test('watches on a follower report changes made elsewhere before a read shows them', () => {
  const world = new EnginelessEnsemble()
  const watcher = world.servers[1].connectedClient()
  exists(watcher, '/a', true)
  create(world.servers[2].connectedClient(), '/a')
  assert.deepEqual(takeEvents(watcher), ['1 /a'])
})

test('a reconfiguration is planned, then checked for permission, and shows the new membership', () => {
  const world = new EnginelessEnsemble({ reconfigEnabled: true, superDigest: undefined })
  const request = { joiningServers: null, leavingServers: '3', newMembers: null, curConfigId: -1 }
  const ask = (at: number): ReturnType<typeof create> =>
    world.servers[at].connectedClient().ask(OpCode.reconfig, reconfigRequest, request)
  world.plan = () => ErrorCode.NewConfigNoQuorum
  for (const at of [0, 1]) assert.equal(ask(at).err, ErrorCode.NewConfigNoQuorum)
  world.plan = ({ leaving, newVersion }) => `without ${leaving} at ${newVersion}`
  for (const at of [0, 1]) assert.equal(ask(at).err, ErrorCode.NoAuth)
  assert.deepEqual(world.memberships, [])

  const open = new EnginelessEnsemble({ reconfigEnabled: true, skipAcl: true })
  open.plan = world.plan
  for (const at of [0, 1]) {
    const client = open.servers[at].connectedClient()
    const reply = client.ask(OpCode.reconfig, reconfigRequest, request)
    const shown = decode(getDataResponse, reply.body)
    assert.deepEqual(shown.data, utf8Encode(`without 3 at ${reply.zxid}`))
    assert.deepEqual([shown.stat.version, shown.stat.mzxid], [-1, reply.zxid])
  }
  assert.equal(open.memberships.length, 2)
  const off = new EnginelessEnsemble()
  const { err } = off.servers[1].connectedClient().ask(OpCode.reconfig, reconfigRequest, request)
  assert.equal(err, ErrorCode.ReconfigDisabled)
})

test('writes that a leader before 3.5 would drop are refused in order, and the session stays alive', () => {
  const world = new EnginelessEnsemble({ isLeaderApache: true, isLeaderBefore35: true })
  const client = world.servers[1].connectedClient()
  const request = { path: '/b', ...createDefaults }
  const xids = [
    sendCreate(client, '/a'),
    client.send(OpCode.create2, createRequest, request),
    client.send(OpCode.createContainer, createRequest, { ...request, flags: CreateMode.container }),
    client.send(OpCode.create, createRequest, request),
  ]
  world.settle()
  const { Ok, Unimplemented } = ErrorCode
  assert.deepEqual(
    client.takeXidsAndErrors(),
    xids.map((xid, i) => [xid, [Ok, Unimplemented, Unimplemented, Ok][i]]),
  )
  assert.ok(world.forwarded.every(({ type }) => type <= OpCode.multi))
})
