/** A client takes a session over through a follower and numbers its requests from 1, as the previous owner did. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { pathRecord, reconfigRequest } from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { decode } from '@quorate/protocol/jute/codec'
import { sessionPassword } from '@quorate/protocol/txn/zxid'
import { create, noRecord, sendCreate, type TestClient } from '../replica-fixture.ts'
import { EnginelessEnsemble, type TestServer } from '../roles/engineless-ensemble.ts'

function takeOver(server: TestServer, previous: TestClient): TestClient {
  const { sessionId } = previous.connection
  return server.connectedClient({ sessionId, passwd: sessionPassword(sessionId) })
}

function createdPaths(client: TestClient): (string | number)[] {
  return client
    .takeReplies()
    .map(({ err, body }) => (err === ErrorCode.Ok ? decode(pathRecord, body).path : err))
}

function commit(world: EnginelessEnsemble): void {
  world.isCommitting = true
  world.settle()
}

for (const isLeaderApache of [false, true]) {
  const leader = isLeaderApache ? 'a leader without extensions' : 'a Quorate leader'

  for (const [place, index] of [
    ['the leader', 0],
    ['another follower', 2],
  ] as const)
    test(`under ${leader}, writes in flight from ${place} do not answer the new owner`, () => {
      const world = new EnginelessEnsemble({ isLeaderApache })
      const previous = world.servers[index].connectedClient()
      world.isCommitting = false
      for (const path of ['/old-1', '/old-2']) sendCreate(previous, path)
      const next = takeOver(world.servers[1], previous)
      for (const path of ['/new-1', '/new-2', '/new-3']) sendCreate(next, path)
      commit(world)
      assert.deepEqual(createdPaths(next), ['/new-1', '/new-2', '/new-3'])
    })

  test(`under ${leader}, each of several owners in a row gets its own answer`, () => {
    const world = new EnginelessEnsemble({ isLeaderApache }, 4)
    let owner = world.leading.connectedClient()
    world.isCommitting = false
    const owners = [1, 2, 3].map((index) => {
      owner = takeOver(world.servers[index], owner)
      sendCreate(owner, `/${index}`)
      return owner
    })
    commit(world)
    assert.deepEqual(owners.map(createdPaths), [['/1'], ['/2'], ['/3']])
  })
}

test("the previous owner's write is not the answer to a closeSession", () => {
  const world = new EnginelessEnsemble()
  const previous = world.leading.connectedClient()
  world.isCommitting = false
  sendCreate(previous, '/missing/child')
  const next = takeOver(world.servers[1], previous)
  next.send(OpCode.closeSession, noRecord, {})
  commit(world)
  assert.deepEqual(next.takeErrors(), [ErrorCode.Ok])
})

test("the new owner never receives the error of the previous owner's late write", () => {
  const world = new EnginelessEnsemble()
  const [, near, far] = world.servers
  const previous = far.connectedClient()
  far.isHeard = false
  sendCreate(previous, '/old')
  const next = takeOver(near, previous)
  world.isCommitting = false
  far.isHeard = true
  world.settle()
  sendCreate(next, '/new')
  commit(world)
  assert.deepEqual(createdPaths(next), ['/new'])
})

test('a late write of the previous owner after the fence gives no answer to the new owner', () => {
  const world = new EnginelessEnsemble()
  const [, near, far] = world.servers
  const previous = far.connectedClient()
  far.isHeard = false
  for (const path of ['/old-1', '/old-2']) sendCreate(previous, path)
  const next = takeOver(near, previous)
  assert.equal(create(next, '/new-1').err, ErrorCode.Ok)
  near.isHeard = false
  sendCreate(next, '/new-2')
  far.isHeard = true
  world.settle()
  assert.deepEqual([createdPaths(next), next.isClosed], [[], true])
})

test('a late reconfig of the previous owner does not lend its error to the new owner', () => {
  const world = new EnginelessEnsemble()
  const [, near, far] = world.servers
  const previous = far.connectedClient()
  far.isHeard = false
  sendCreate(previous, '/old')
  const change = { joiningServers: null, leavingServers: '3', newMembers: null, curConfigId: -1 }
  previous.send(OpCode.reconfig, reconfigRequest, change)
  const next = takeOver(near, previous)
  create(next, '/new-1')
  near.isHeard = false
  sendCreate(next, '/new-2')
  far.isHeard = true
  world.settle()
  assert.deepEqual(createdPaths(next), [])
})

test('a reconnect costs one transaction, and only if the client writes', () => {
  const world = new EnginelessEnsemble()
  const next = takeOver(world.servers[1], world.leading.connectedClient())
  assert.equal(world.forwarded.length, 0)
  for (const path of ['/a', '/b']) create(next, path)
  assert.equal(world.forwarded.length, 3)
})
