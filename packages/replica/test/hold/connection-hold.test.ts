import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ping, sendExists } from '../replica-fixture.ts'
import { TestEnsemble } from '../roles/ensemble-fixture.ts'

test('a held client may read its backlog before the new term has taken over its session', () => {
  const world = new TestEnsemble({ localSessionsEnabled: true, queuedReplyBytesMax: 50 })
  const server = world.servers[1]
  const client = server.connectedClient()
  client.isStuck = true
  sendExists(client, '/')
  server.suspend()
  world.isConfirming = false
  world.rejoin(server)
  client.queuedBytes--
  world.advance(2_000)
  world.isConfirming = true
  client.drain()
  assert.equal(client.takeReplies().length, 1)
  ping(client)
})
