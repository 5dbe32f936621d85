import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  CreateMode,
  ErrorCode,
  OpCode,
  pathVersionRequest,
  type SessionId,
  sessionPassword,
} from '@quorate/protocol'
import type { ReplicaOptions } from '@quorate/replica'
import {
  closeSession,
  create,
  exists,
  noRecord,
  sendCreate,
  takeEvents,
  type TestClient,
  TestReplica,
} from '../replica-fixture.ts'
import type { GroupLeader } from '../../src/group/leader-rules.ts'
import { testGroupMode } from '../group/test-group-mode.ts'
import { TestEnsemble, type TestServer } from '../roles/ensemble-fixture.ts'

const paths = ['/f', '/b', '/e', '/a', '/d', '/c']
const ephemeral = { flags: CreateMode.ephemeral }

/** Nothing commits until `step`, which returns how many ephemerals the owner then has. */
function largeSession(at: number, options: Partial<ReplicaOptions> = {}) {
  const world = new TestEnsemble({ atomicEphemeralsMax: 4, ...options })
  const owner = world.servers[at].connectedClient()
  const other = world.servers[at].connectedClient()
  const id = owner.connection.sessionId
  for (const path of paths) create(owner, path, ephemeral)
  world.isCommitting = false
  const step = (): number => {
    world.commitOnce()
    return world.servers[at].tree.znodes.ephemeralCountOf(id)
  }
  const close = (): number => owner.send(OpCode.closeSession, noRecord, {})
  const finish = (): void => {
    world.isCommitting = true
    world.settle()
    for (const { tree } of world.servers) assert.ok(!tree.timeoutMsBySession.has(id))
  }
  return { world, owner, other, id, step, close, finish }
}

function comeBack(server: TestServer, sessionId: SessionId): TestClient {
  const client = server.client()
  client.sendConnect({ sessionId, passwd: sessionPassword(sessionId) })
  return client
}

for (const [at, role] of ['leader', 'follower'].entries()) {
  test(`a ${role} serves others between slices, and answers the close after the last`, () => {
    const { owner, other, step, close, finish } = largeSession(at)
    const xid = close()
    sendCreate(owner, '/late')
    sendCreate(other, '/other')
    assert.equal(step(), 6)
    assert.deepEqual(other.takeErrors(), [ErrorCode.Ok])
    for (const path of paths) exists(other, path, true)
    assert.deepEqual([step(), step(), step()], [4, 2, 0])
    assert.deepEqual(owner.takeReplies(), [])
    assert.ok(!owner.connection.isSuperseded, 'a slice is not a write of another connection')
    finish()
    assert.deepEqual(owner.takeXidsAndErrors(), [[xid, ErrorCode.Ok]])
    assert.ok(owner.isClosed)
    assert.deepEqual(
      takeEvents(other).map((event) => event.slice(-2)),
      paths,
    )
    assert.equal(exists(other, '/late').err, ErrorCode.NoNode)
  })

  test(`a ${role} disconnects an expired owner before the first slice`, () => {
    const { world, owner, id, step, finish } = largeSession(at)
    world.leading.leader!.endSession(id)
    world.advance(1)
    assert.equal(step(), 6)
    assert.ok(owner.isClosed)
    finish()
    assert.equal(world.servers[at].tree.endOf(id), 'expired')
  })

  test(`a close through a ${role} that races with the expiry leaves the slices alone`, () => {
    const { world, owner, id, step, close, finish } = largeSession(at)
    world.leading.leader!.endSession(id)
    world.advance(1)
    close()
    assert.deepEqual([step(), step(), step(), step()], [6, 4, 2, 0])
    assert.ok(owner.isClosed)
    assert.deepEqual(owner.takeReplies(), [])
    finish()
  })

  test(`a ${role} does not grant the timeout of the mark`, () => {
    const server = new TestEnsemble({ minSessionTimeoutMs: 0 }).servers[at]
    const { sessionId, timeOut } = server.client().connect({ timeOut: 0 })
    assert.deepEqual([timeOut, server.tree.timeoutMsBySession.get(sessionId)], [1, 1])
  })

  test(`after an election, a ${role} neither resumes nor refuses a session between its slices`, () => {
    const { world, id, step, close, finish } = largeSession(at, { atomicEphemeralsMax: 3 })
    close()
    assert.deepEqual([step(), step()], [6, 4])
    world.elect(world.servers[2])
    const early = comeBack(world.servers[2 - at], id)
    assert.equal(step(), 2)
    assert.ok(early.isClosed)
    assert.deepEqual(early.takeFrames(), [])
    finish()
    assert.equal(world.servers[at].tree.endOf(id), 'closed')
    const late = world.servers[2 - at].client()
    assert.equal(late.connect({ sessionId: id, passwd: sessionPassword(id) }).timeOut, 0)
  })

  test(`a second close through a ${role} leaves the slices alone, and the first is answered`, () => {
    const { owner, step, close, finish } = largeSession(at)
    const xid = close()
    step()
    close()
    assert.deepEqual([step(), step(), step()], [4, 2, 0])
    finish()
    assert.deepEqual(owner.takeXidsAndErrors(), [[xid, ErrorCode.Ok]])
  })
}

test('a slice spares a node that another session has created at the same path', () => {
  const { other, step, close, finish } = largeSession(0)
  close()
  step()
  other.send(OpCode.delete, pathVersionRequest, { path: '/e', version: -1 })
  sendCreate(other, '/e', ephemeral)
  finish()
  assert.deepEqual(other.takeErrors(), [ErrorCode.Ok, ErrorCode.Ok])
  assert.equal(exists(other, '/e').err, ErrorCode.Ok)
})

test('a session at the limit ends in one transaction', () => {
  const { step, close } = largeSession(1, { atomicEphemeralsMax: 6 })
  close()
  assert.equal(step(), 0)
})

test('a large session ends in one transaction if a member may not know the mark', () => {
  const { world, step, close } = largeSession(1)
  world.allowsSlicedEnds = false
  close()
  assert.equal(step(), 0)
})

test('the slices of long paths fit in jute.maxbuffer, and are audited', () => {
  const operations: string[] = []
  const server = new TestReplica({
    atomicEphemeralsMax: 20,
    juteMaxBuffer: 1_000,
    audit: (events) => void operations.push(...events.map(({ operation }) => operation)),
  })
  const owner = server.connectedClient()
  for (let i = 0; i < 30; i++) create(owner, `/${i}`.padEnd(200, 'x'), ephemeral)
  assert.equal(closeSession(owner).err, ErrorCode.Ok)
  assert.equal(server.tree.ephemeralCount, 0)
  assert.ok(server.txns.every(({ length }) => length < 1_000))
  assert.equal(operations.filter((it) => it.startsWith('ephemeralZNodeDeletion')).length, 30)
})

test('a forwarded session with the timeout 0 is not logged as a mark', () => {
  const world = new TestEnsemble()
  const session = 7n as SessionId
  const request = { session, cxid: 0, type: OpCode.createSession, body: new Uint8Array(4) }
  world.leading.leader!.requestForwarded(world.servers[1], { ...request, identities: [] })
  world.settle()
  assert.equal(world.leading.tree.timeoutMsBySession.get(session), 1)
})

test('a server whose disk is full refuses a session between its slices', () => {
  const { world, id, step, close } = largeSession(0)
  close()
  step()
  const client = new TestReplica({}, world.leading.tree, { isDiskless: true }).client()
  assert.equal(client.connect({ sessionId: id, passwd: sessionPassword(id) }).timeOut, 0)
})

test('a group slices past the nodes that it may not clean, and gives up only while they stay so', () => {
  const before = new TestReplica()
  const owner = before.connectedClient()
  for (const path of [...paths, '/active1', '/active2']) create(owner, path, ephemeral)
  const mode = testGroupMode()
  let leader: GroupLeader
  let isActive = false
  const leadingStarted: typeof mode.leadingStarted = (started) => {
    leader = started
    return { ...mode.leadingStarted(started), mayClean: (path) => isActive || path.length > 2 }
  }
  const group = { ...mode, leadingStarted }
  const server = new TestReplica({ atomicEphemeralsMax: 4, group }, before.tree)
  const pass = (): number | false => {
    if (!leader.deleteInSlices!(owner.connection.sessionId)) return false
    server.endTurn()
    return server.tree.ephemeralCount
  }
  assert.deepEqual([pass(), pass(), pass(), pass()], [6, 6, false, 6])
  isActive = true
  assert.deepEqual([pass(), pass()], [0, false])
})
