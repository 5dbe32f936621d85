/** Handshakes while a follower is ahead of its leader. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sessionPassword } from '@quorate/protocol'
import { TestEnsemble, type TestServer } from './ensemble-fixture.ts'

/** Server 1 has a session, and has applied the creation of another one early. */
function start() {
  const world = new TestEnsemble()
  const follower = world.servers[1]
  const { sessionId } = follower.connectedClient().connection
  world.isCommitting = false
  follower.client().sendConnect({})
  world.commitEarly(follower)
  const move = (server: TestServer, lastZxidSeen: number) => {
    const client = server.client()
    client.sendConnect({ sessionId, passwd: sessionPassword(sessionId), lastZxidSeen })
    world.settle()
    return client
  }
  return { world, follower, sessionId, move }
}

for (const [at, namesZxid] of [
  [0, true],
  [0, false],
  [2, false],
] as const)
  test(`a session that moves to server ${at} ${namesZxid ? 'with' : 'without'} its last zxid waits for what it may have seen`, () => {
    const { world, follower, sessionId, move } = start()
    const client = move(world.servers[at], namesZxid ? follower.tree.lastZxid : 0)
    assert.deepEqual([client.isClosed, client.connection.session], [false, undefined])
    world.commitOnce()
    assert.equal(client.connection.sessionId, sessionId)
  })

test('the leader refuses a client that has seen more than it has offered', () => {
  const { world, follower, move } = start()
  assert.ok(move(world.leading, follower.tree.lastZxid + 1).isClosed)
})

test('a follower that has ended a session early does not resume it on the leader’s older answer', () => {
  const { world, follower, sessionId, move } = start()
  world.isConfirming = false
  const client = move(follower, 0)
  world.commitOnce()
  world.leading.leader!.endSession(sessionId)
  world.advance(1_000, 2)
  world.commitEarly(follower)
  assert.ok(!follower.tree.timeoutMsBySession.has(sessionId))
  world.isConfirming = true
  world.settle()
  assert.deepEqual([client.isClosed, client.connection.session], [true, undefined])
})
