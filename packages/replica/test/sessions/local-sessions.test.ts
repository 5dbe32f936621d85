import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openAcl } from '@quorate/protocol/client/acl'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { multiRequest } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { sessionPassword } from '@quorate/protocol/txn/zxid'
import { closeSession, create, exists, noRecord, ping, sendCreate } from '../replica-fixture.ts'
import { EnginelessEnsemble } from '../roles/engineless-ensemble.ts'

const ephemeral = { flags: CreateMode.ephemeral }
const local = { localSessionsEnabled: true }

test('a local session costs no transaction, writes, and is answered when it closes', () => {
  for (const at of [0, 1]) {
    const world = new EnginelessEnsemble(local)
    const { tree } = world.leading
    const client = world.servers[at].connectedClient()
    assert.equal(tree.lastZxid, 0)
    assert.equal(create(client, '/a').err, ErrorCode.Ok)
    const { lastZxid } = tree
    assert.equal(closeSession(client).err, ErrorCode.Ok)
    assert.ok(client.isClosed)
    assert.equal(tree.lastZxid, lastZxid)
  }
})

test('a local session expires on its own server, and is unknown on any other', () => {
  for (const at of [0, 1]) {
    const world = new EnginelessEnsemble(local)
    const client = world.servers[at].connectedClient({ timeOut: 6_000 })
    const { sessionId } = client.connection
    const passwd = sessionPassword(sessionId)
    assert.equal(world.servers[2].client().connect({ sessionId, passwd }).timeOut, 0)
    const back = world.servers[at].client()
    assert.equal(back.connect({ sessionId, passwd, timeOut: 6_000 }).sessionId, sessionId)
    world.advance(1_000, 9)
    assert.ok(back.isClosed)
    assert.equal(world.servers[at].client().connect({ sessionId, passwd }).timeOut, 0)
  }
})

test('a closed local session is not revived by requests sent after the close', () => {
  // Otherwise it would be reported as expired at every later tick.
  for (const at of [0, 1]) {
    const world = new EnginelessEnsemble(local)
    const server = world.servers[at]
    const client = server.connectedClient()
    world.isCommitting = false
    sendCreate(client, '/a')
    client.send(OpCode.closeSession, noRecord, {})
    world.advance(2_000)
    client.send(OpCode.ping, noRecord, {})
    world.isCommitting = true
    world.settle()
    assert.ok(client.isClosed)
    assert.equal(server.service.sessionsView().localSessionIdsByExpiryMs?.size, 0)
  }
})

test('a local session may not own a node', () => {
  for (const at of [0, 1]) {
    const world = new EnginelessEnsemble(local)
    const client = world.servers[at].connectedClient()
    assert.equal(create(client, '/mine', ephemeral).err, ErrorCode.EphemeralOnLocalSession)
    assert.equal(create(client, '/a').err, ErrorCode.Ok)
  }
})

test('a refusal after a write shows no older zxid than the reply to that write', () => {
  for (const at of [0, 1]) {
    const world = new EnginelessEnsemble(local)
    const client = world.servers[at].connectedClient()
    world.isCommitting = false
    sendCreate(client, '/a')
    sendCreate(client, '/mine', { ...ephemeral })
    world.isCommitting = true
    world.settle()
    const [created, refused] = client.takeReplies()
    assert.deepEqual([created.err, refused.err], [0, ErrorCode.EphemeralOnLocalSession])
    assert.ok(created.zxid > 0 && refused.zxid >= created.zxid)
  }
})

test('a local session that creates an ephemeral, alone or in a multi, is first upgraded to a global one', () => {
  for (const at of [0, 1]) {
    const world = new EnginelessEnsemble({ ...local, localSessionsUpgradingEnabled: true })
    const client = world.servers[at].connectedClient()
    const other = world.servers[at].connectedClient()
    assert.equal(create(client, '/mine', ephemeral).err, ErrorCode.Ok)
    const operations = [
      { type: OpCode.create, path: '/other', data: null, acl: openAcl, ...ephemeral } as const,
    ]
    assert.equal(other.ask(OpCode.multi, multiRequest, operations).err, ErrorCode.Ok)
    const { sessionId } = client.connection
    assert.deepEqual(
      [...world.servers[2].tree.timeoutMsBySession.keys()],
      [sessionId, other.connection.sessionId],
    )
    const moved = world.servers[2].client()
    moved.connect({ sessionId, passwd: sessionPassword(sessionId) })
    assert.equal(exists(moved, '/mine').err, ErrorCode.Ok)
    assert.equal(closeSession(moved).err, ErrorCode.Ok)
    assert.equal(exists(other, '/mine').err, ErrorCode.NoNode)
  }
})

test('an upgraded session is kept alive by its server’s touches', () => {
  const world = new EnginelessEnsemble({ ...local, localSessionsUpgradingEnabled: true })
  const client = world.servers[1].connectedClient({ timeOut: 6_000 })
  create(client, '/mine', ephemeral)
  for (let i = 0; i < 12; i++) {
    ping(client)
    world.ping()
    world.advance(1_000)
  }
  assert.ok(!client.isClosed)
  world.advance(1_000, 9)
  assert.ok(client.isClosed)
})

test('local sessions are listed separately from global ones, which only the leader expires', () => {
  const world = new EnginelessEnsemble(local)
  const ids = [0, 1].map((at) => world.servers[at].connectedClient().connection.sessionId)
  const [ofLeader, ofLearner] = [0, 1].map((at) => world.servers[at].service.sessionsView())
  const shown = (view: typeof ofLeader) => [...(view?.localSessionIdsByExpiryMs?.values() ?? [])]
  assert.deepEqual([shown(ofLeader), shown(ofLearner)], [[[ids[0]]], [[ids[1]]]])
  assert.deepEqual(ofLeader?.sessionIdsByExpiryMs, new Map())
  assert.equal(ofLearner?.sessionIdsByExpiryMs, undefined)
})

test('every server lists the global sessions with their timeouts', () => {
  const world = new EnginelessEnsemble()
  const { sessionId } = world.servers[1].connectedClient({ timeOut: 6_000 }).connection
  for (const at of [0, 1]) {
    const view = world.servers[at].service.sessionsView()
    assert.deepEqual([...view.timeoutMsBySessionId], [[sessionId, 6_000]])
    assert.equal(view.localSessionIdsByExpiryMs, undefined)
    assert.equal(view.sessionIdsByExpiryMs === undefined, at === 1)
  }
})

test('a client whose session has become global does not receive an earlier refusal', () => {
  // A refusal waits for a quorum's confirmation and an acceptance does not, so the acceptance could overtake the refusal.
  const world = new EnginelessEnsemble({ ...local, localSessionsUpgradingEnabled: true })
  const [, home, away] = world.servers
  const { sessionId } = home.connectedClient().connection
  const passwd = sessionPassword(sessionId)
  world.isConfirming = false
  const first = away.client()
  first.sendConnect({ sessionId, passwd })
  // The client does not wait for the answer: it goes back, and then leaves its server for good.
  const back = home.connectedClient({ sessionId, passwd })
  assert.equal(create(back, '/mine', ephemeral).err, ErrorCode.Ok)
  const second = away.client()
  second.sendConnect({ sessionId, passwd })
  world.isConfirming = true
  world.settle()
  assert.deepEqual([first.isClosed, second.isClosed], [true, false])
  assert.equal(second.connection.session?.id, sessionId)
})

test('a longer timeout from a reconnect during the upgrade to a global session survives a failover', () => {
  const world = new EnginelessEnsemble({ ...local, localSessionsUpgradingEnabled: true })
  const [, home, away] = world.servers
  const client = home.connectedClient({ timeOut: 4_000 })
  const { sessionId } = client.connection
  const session = { sessionId, passwd: sessionPassword(sessionId), timeOut: 30_000 }
  world.isCommitting = false
  sendCreate(client, '/mine', { ...ephemeral })
  away.client().sendConnect(session)
  world.isCommitting = true
  world.settle()
  world.elect(home)
  world.advance(1_000, 20)
  assert.equal(exists(away.connectedClient(session), '/mine').err, ErrorCode.Ok)
})

test('an expired session cannot write, even with local sessions enabled', () => {
  // If the leader mistook it for a local session, a client that had lost its lock could still write.
  const world = new EnginelessEnsemble({ ...local, localSessionsUpgradingEnabled: true })
  const [, home] = world.servers
  const client = home.connectedClient({ timeOut: 6_000 })
  const other = world.leading.connectedClient()
  assert.equal(create(client, '/lock', ephemeral).err, ErrorCode.Ok)
  world.isLeaderHeard = false
  for (let i = 0; i < 9; i++) {
    ping(other)
    world.advance(1_000)
  }
  assert.equal(exists(other, '/lock').err, ErrorCode.NoNode)
  sendCreate(client, '/late')
  assert.equal(exists(other, '/late').err, ErrorCode.NoNode)
})
