import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { OpCode } from '@quorate/protocol/client/op-code'
import { noRecord, ping, sendCreate, type TestClient } from '../replica-fixture.ts'
import { EnginelessEnsemble } from '../roles/engineless-ensemble.ts'

const timeOut = 12_000

/** Pings once a second. @returns the number of replies */
function pingFor(world: EnginelessEnsemble, client: TestClient, seconds: number): number {
  for (let second = 0; second < seconds; second++) {
    world.advance(100, 10)
    if (!client.isClosed) client.send(OpCode.ping, noRecord, {})
  }
  return client.takeReplies().length
}

for (const [at, role] of ['the leader', 'a learner'].entries()) {
  describe(`a client of ${role}`, () => {
    test('gets replies for only a third of its timeout without a quorum, and is then disconnected', () => {
      const world = new EnginelessEnsemble()
      const server = world.servers[at]
      const client = server.connectedClient({ timeOut })
      world.isConfirming = false
      assert.equal(pingFor(world, client, 8), 4)
      assert.ok(client.isClosed)
      assert.ok(server.reports.some(({ code }) => code === 'SESSION_UNCONFIRMED'))
    })

    test('gets its withheld reply when a quorum answers the leader', () => {
      const world = new EnginelessEnsemble()
      const client = world.servers[at].connectedClient({ timeOut })
      world.advance(100, 40)
      world.isConfirming = false
      assert.equal(pingFor(world, client, 1), 0)
      world.isConfirming = true
      world.settle()
      assert.equal(client.takeReplies().length, 1)
      ping(client)
    })

    test('keeps its session and gets its replies while a quorum answers but commits nothing', () => {
      const world = new EnginelessEnsemble()
      const client = world.servers[at].connectedClient({ timeOut })
      const writer = world.leading.connectedClient()
      world.isCommitting = false
      sendCreate(writer, '/slow')
      assert.equal(pingFor(world, client, 30), 30)
      world.isCommitting = true
      world.settle()
      assert.ok(!client.isClosed)
    })
  })
}
