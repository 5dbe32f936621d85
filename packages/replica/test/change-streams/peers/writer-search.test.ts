import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { Capability } from '@quorate/protocol/client/connect-records'
import type { MemberMachine } from '../../member/member-world.ts'
import { authenticate, closeSession, create, TestClient } from '../../replica-fixture.ts'
import { PeerClient, peerWorld } from './peer-world.ts'

function connect(machine: MemberMachine, address: string, request = {}) {
  const client = new TestClient(machine, address)
  client.connection = machine.member.clientConnected(client)!
  const capabilities = Capability.changes
  const { sessionId, passwd } = client.connect({ timeOut: 20_000, capabilities, ...request })
  return Object.assign(new PeerClient(machine, client), { session: { sessionId, passwd } })
}

const creation = 'x 127.0.0.1:40000'

describe('the writers in a history', () => {
  it('are known on every member, with the identities of the moment and without hashes', () => {
    const { world, leader, followers } = peerWorld()
    const alice = connect(followers[0], '10.0.0.1')
    alice.write('1')
    authenticate(alice.client, 'alice:secret')
    alice.write('2')
    connect(leader, '::1').write('3')
    alice.write('4')
    for (const machine of world.machines)
      assert.deepEqual(new PeerClient(machine).writers(), [
        creation,
        '1 10.0.0.1:40000',
        '2 10.0.0.1:40000 digest:alice',
        '3 [::1]:40000',
        '4 10.0.0.1:40000 digest:alice',
      ])
  })

  it('follow a session that moves, and are not guessed when a member is down', () => {
    const { leader, followers } = peerWorld(3, { journal: {} })
    const first = connect(followers[0], '10.0.0.1')
    first.write('1')
    connect(followers[1], '10.0.0.2', first.session).write('2')
    connect(followers[0], '10.0.0.3', first.session).write('3')
    const reader = new PeerClient(leader)
    const expected = [creation, '1 10.0.0.1:40000', '2 10.0.0.2:40000', '3 10.0.0.3:40000']
    assert.deepEqual(reader.writers(), expected)
    followers[1].crash()
    assert.deepEqual(reader.writers(), expected.with(2, '2'))
  })

  it('include the client that deleted its ephemeral node by closing its session', () => {
    const { leader, followers } = peerWorld()
    for (const machine of [leader, followers[0]]) {
      const { client } = connect(machine, '10.0.0.1')
      const path = `/e${machine.serverId}`
      void create(client, path, { flags: 1 })
      void closeSession(client)
      const writers = new PeerClient(followers[1]).writers(path)
      assert.deepEqual(writers, ['x 10.0.0.1:40000', '- 10.0.0.1:40000'])
    }
  })

  it('survive a restart of their member, also if it then copies the same changes from another', () => {
    const { world, leader, followers } = peerWorld(3, { journal: {} })
    connect(followers[0], '10.0.0.1').write('1')
    world.run(200)
    followers[0].crash({ losesPower: false })
    connect(leader, '10.0.0.2').write('2')
    followers[0].start()
    world.establish()
    world.run(200)
    assert.deepEqual(new PeerClient(followers[1]).writers(), [
      creation,
      '1 10.0.0.1:40000',
      '2 10.0.0.2:40000',
    ])
  })

  it('are left out after a short wait for a member that does not answer', () => {
    const { world, leader, followers } = peerWorld()
    connect(followers[0], '10.0.0.1').write('1')
    connect(followers[1], '10.0.0.2').write('2')
    world.isolate(followers[0])
    const startMs = world.nowMs
    assert.deepEqual(new PeerClient(leader).writers(), [creation, '1', '2 10.0.0.2:40000'])
    assert.ok(world.nowMs - startMs < 1_600)
  })
})
