/** A second process resumes a session, and uses the xid of a request that the first has sent to a follower. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { pathVersionRequest } from '@quorate/protocol/client/client-records'
import { Capability } from '@quorate/protocol/client/connect-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { multiRequest } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { sessionPassword } from '@quorate/protocol/txn/zxid'
import type { AuditEvent } from '../../src/audit/audit-event.ts'
import { checkNotExists } from '../keeper/keeper-fixture.ts'
import { MemberWorld } from '../member/member-world.ts'
import {
  create,
  noRecord,
  sendClose,
  sendCreate,
  sendOutcomesQuery,
  sendSetData,
  type TestClient,
} from '../replica-fixture.ts'
import { EnginelessEnsemble, type TestServer } from '../roles/engineless-ensemble.ts'

type Send = (client: TestClient) => unknown

const createA: Send = (client) => sendCreate(client, '/a')
const createB: Send = (client) => sendCreate(client, '/b')
const setRoot: Send = (client) => sendSetData(client, '/', 'value')
const failingCreate: Send = (client) => sendCreate(client, '/missing/child')
const malformedMulti: Send = (client) => client.send(OpCode.multi, noRecord, {})

function takeOver(server: TestServer, previous: TestClient, capabilities?: number): TestClient {
  const next = server.reconnect(previous, { ...(capabilities !== undefined && { capabilities }) })
  next.takeFrames()
  return next
}

function hear(server: TestServer): void {
  server.isHeard = true
  server.world.settle()
}

const pairs: [name: string, first: Send, second: Send][] = [
  ['another create', createA, createB],
  ['the same create', createA, createA],
  ['the same setData', setRoot, setRoot],
  ['a write that fails', createA, failingCreate],
  ['a multi that cannot be decoded', createA, malformedMulti],
  ['a write, to a closeSession', sendClose, createB],
  ['the same outcome query', (it) => sendOutcomesQuery(it), (it) => sendOutcomesQuery(it)],
]

for (const [name, first, second] of pairs)
  test(`the first process is not sent the result of ${name}`, () => {
    for (const isLeaderApache of [false, true])
      for (const capabilities of name.includes('query')
        ? [Capability.outcomes]
        : [undefined, Capability.outcomes])
        for (const at of [0, 2]) {
          const world = new EnginelessEnsemble({ isLeaderApache })
          const slow = world.servers[1]
          const previous = slow.connectedClient(capabilities === undefined ? {} : { capabilities })
          slow.isHeard = false
          first(previous)
          const next = takeOver(world.servers[at], previous, capabilities)
          second(next)
          hear(slow)
          assert.deepEqual([previous.takeErrors(), previous.isClosed], [[], true])
          assert.deepEqual([next.takeErrors().length, next.isClosed], [1, false])
          assert.equal(slow.service.authority.inFlightCount, 0)
        }
  })

test('nor if it writes only after its server has seen the takeover', () => {
  const world = new EnginelessEnsemble()
  const [leader, slow] = world.servers
  const previous = slow.connectedClient()
  create(previous, '/first')
  const next = takeOver(leader, previous)
  create(next, '/second')
  slow.isHeard = false
  createA(previous)
  createB(next)
  hear(slow)
  assert.deepEqual([previous.takeErrors(), next.takeErrors()], [[], [ErrorCode.Ok]])
})

test('a write that the leader has accepted before the takeover is still answered', () => {
  const world = new EnginelessEnsemble()
  const previous = world.servers[1].connectedClient()
  world.isCommitting = false
  createA(previous)
  const next = takeOver(world.leading, previous)
  createA(next)
  world.commitOnce()
  assert.deepEqual(previous.takeErrors(), [ErrorCode.Ok])
  assert.deepEqual(next.takeErrors(), [ErrorCode.NodeExists])
})

test('a session that returns to a follower is served there again', () => {
  const world = new EnginelessEnsemble()
  const first = world.servers[1].connectedClient()
  const second = takeOver(world.leading, first)
  world.isCommitting = false
  createA(second)
  const third = takeOver(world.servers[1], first)
  createB(third)
  world.commitOnce()
  assert.deepEqual([third.takeErrors(), third.isClosed], [[ErrorCode.Ok], false])
})

test('the second process is not sent an error that the leader finds in the first one’s request', () => {
  const world = new EnginelessEnsemble()
  const near = world.servers[1]
  const previous = world.leading.connectedClient()
  create(previous, '/first')
  const next = takeOver(near, previous)
  create(next, '/second')
  near.isHeard = false
  createB(next)
  // With `quorate.keeperApi` off, the leader refuses this operation before it checks the session.
  previous.send(OpCode.multi, multiRequest, [checkNotExists('/a')])
  hear(near)
  assert.deepEqual(next.takeErrors(), [])
})

test('the first process is not sent an error that the leader finds in the second one’s request', () => {
  const world = new EnginelessEnsemble()
  const slow = world.servers[1]
  const previous = slow.connectedClient()
  slow.isHeard = false
  createA(previous)
  const next = takeOver(world.leading, previous)
  next.send(OpCode.multi, multiRequest, [checkNotExists('/a')])
  assert.deepEqual([previous.takeErrors(), next.takeErrors()], [[], [ErrorCode.MarshallingError]])
})

for (const isGone of [false, true])
  test(`the refused write of a ${isGone ? 'closed' : 'connected'} client is audited as a failure`, () => {
    const audited: AuditEvent[] = []
    const world = new EnginelessEnsemble({ audit: (events) => audited.push(...events) })
    const slow = world.servers[1]
    const previous = slow.connectedClient()
    slow.isHeard = false
    createA(previous)
    if (isGone) slow.service.disconnected(previous.connection)
    createB(takeOver(world.leading, previous))
    hear(slow)
    assert.deepEqual(
      audited.map(({ znode, result }) => `${znode} ${result}`),
      ['/b success', '/a failure'],
    )
  })

test('under an Apache leader, a takeover without a fence gives no answer to the first process', () => {
  const world = new EnginelessEnsemble({ isLeaderApache: true })
  const slow = world.servers[1]
  const previous = slow.connectedClient()
  slow.isHeard = false
  createA(previous)
  const next = takeOver(world.leading, previous)
  next.connection.session!.needsTakeoverFence = false
  createA(next)
  hear(slow)
  assert.deepEqual([previous.takeErrors(), next.takeErrors()], [[], [ErrorCode.Ok]])
})

test('under a Quorate leader, a transaction has the xid of its request', () => {
  const world = new EnginelessEnsemble()
  const { xid } = create(world.servers[1].connectedClient(), '/a')
  assert.equal(readInt32(world.committed.at(-1)!, 8), xid)
})

test('a held connection of an observer is not sent what may be its master’s refusal of another write', () => {
  for (const role of ['observing', 'following'] as const) {
    const world = new EnginelessEnsemble()
    const server = world.servers[1]
    server.suspend()
    world.rejoin(server, { role })
    const client = server.connectedClient()
    world.isCommitting = false
    client.send(OpCode.delete, pathVersionRequest, { path: '/', version: -1 })
    world.suspend()
    world.settle()
    world.elect(world.leading)
    assert.deepEqual(client.takeErrors(), role === 'observing' ? [] : [ErrorCode.BadArguments])
  }
})

for (const consensus of ['zab', 'raft', 'paxos'] as const)
  for (const role of ['a follower', 'an observer'])
    test(`with ${consensus}, ${role} does not answer the first process with the second one’s result`, () => {
      const world = new MemberWorld(4, { consensus, observerIds: [4] })
      const leader = world.establish()
      const others = world.machines.filter((it) => it !== leader)
      const slow = others.at(role === 'a follower' ? 0 : -1)!
      const previous = slow.connectedClient()
      const { sessionId } = previous.connection
      const unblock = world.block(slow, leader)
      createA(previous)
      const next = leader.connectedClient({ sessionId, passwd: sessionPassword(sessionId) })
      createA(next)
      unblock()
      world.runUntil(() => previous.isClosed)
      assert.deepEqual([previous.takeErrors(), next.takeErrors()], [[], [ErrorCode.Ok]])
    })
