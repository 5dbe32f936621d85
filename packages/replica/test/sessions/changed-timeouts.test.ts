import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type SessionId, sessionPassword } from '@quorate/protocol/txn/zxid'
import { ping } from '../replica-fixture.ts'
import { EnginelessEnsemble, type TestServer } from '../roles/engineless-ensemble.ts'

function comeBack(server: TestServer, sessionId: SessionId, timeOut: number) {
  const client = server.client()
  client.connect({ sessionId, passwd: sessionPassword(sessionId), timeOut })
  return client
}

for (const [used, abandoned] of [
  [1, 2],
  [0, 1],
  [1, 0],
])
  test(`an abandoned handshake on server ${abandoned} leaves the timeout that server ${used} has granted`, () => {
    const world = new EnginelessEnsemble()
    const client = world.servers[used].connectedClient({ timeOut: 30_000 })
    comeBack(world.servers[abandoned], client.connection.sessionId, 4_000)
    for (let round = 0; round < 5; round++) {
      world.advance(1_000, 10)
      assert.deepEqual([client.isClosed, client.connection.sessionTimeoutMs], [false, 30_000])
      ping(client)
      world.ping()
    }
  })

for (const at of [0, 2])
  test(`a shorter timeout on server ${at} applies once the longer one has run out`, () => {
    const world = new EnginelessEnsemble()
    const { sessionId } = world.servers[1].connectedClient({ timeOut: 12_000 }).connection
    const client = comeBack(world.servers[at], sessionId, 4_000)
    for (let round = 0; round < 10; round++) {
      world.advance(1_000)
      ping(client)
      world.ping()
    }
    const isAlive = () => world.servers[0].tree.timeoutMsBySession.has(sessionId)
    world.advance(1_000, 4)
    assert.ok(isAlive())
    world.advance(1_000, 4)
    assert.ok(!isAlive())
  })

test('the log keeps the longest of two timeouts that are proposed together', () => {
  const world = new EnginelessEnsemble()
  const { sessionId } = world.servers[0].connectedClient({ timeOut: 4_000 }).connection
  world.isCommitting = false
  for (const [at, timeOut] of [
    [1, 30_000],
    [2, 10_000],
  ]) {
    world.servers[at]
      .client()
      .sendConnect({ sessionId, passwd: sessionPassword(sessionId), timeOut })
    world.settle()
  }
  world.isCommitting = true
  world.settle()
  assert.equal(world.servers[0].tree.timeoutMsBySession.get(sessionId), 30_000)
})
