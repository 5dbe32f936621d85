/** Handshakes while a follower is ahead of its leader. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sessionPassword } from '@quorate/protocol/txn/zxid'
import { EnginelessEnsemble, type TestServer } from './engineless-ensemble.ts'

/** A session was created at server `home`. Server 1 has applied the creation of another one early. */
function start({ home = 1, isInherited = false } = {}) {
  const world = new EnginelessEnsemble()
  const follower = world.servers[1]
  const { sessionId } = world.servers[home].connectedClient().connection
  if (isInherited) world.elect(world.leading)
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

for (const home of [0, 2])
  for (const at of [0, 1, 2])
    test(`a session of server ${home} moves to server ${at} without waiting for what server 1 has applied`, () => {
      const { world, sessionId, move } = start({ home })
      assert.equal(move(world.servers[at], 0).connection.sessionId, sessionId)
    })

test('a session waits for a follower that it has visited, even after a later handshake elsewhere', () => {
  const { world, follower, move } = start({ home: 0 })
  move(follower, 0)
  move(world.servers[2], 0)
  assert.equal(move(world.leading, 0).connection.session, undefined)
})

test('a session from an earlier term waits for every follower', () => {
  const { world, sessionId, move } = start({ home: 0, isInherited: true })
  const client = move(world.leading, 0)
  assert.equal(client.connection.session, undefined)
  world.commitOnce()
  assert.equal(client.connection.sessionId, sessionId)
})

test('the leader refuses a client that is still ahead of it, as after a visit to a read-only server', () => {
  const { world, follower, move } = start({ home: 0 })
  assert.ok(move(world.leading, follower.tree.lastZxid).isClosed)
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
