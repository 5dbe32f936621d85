/** One ACK for many proposals, one COMMIT for many transactions: only between Quorate servers. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { PeerCapability } from '@quorate/protocol/peer/learner-records'
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import { makeZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { follow, RoleFixture, servingLearner } from './role-fixture.ts'
import { diskAt11, txnOf, z11, z20, z21, z22, z23 } from '../world/transactions.ts'

/** One that has three proposals on its disk. */
function proposed(capabilities: number | undefined) {
  const { fixture, leader } = servingLearner(capabilities)
  for (const zxid of [z21, z22, z23]) leader.propose(zxid)
  fixture.completeAll()
  return { fixture, leader }
}

function commitAtOnce(capabilities: number | undefined, zxid: Zxid): RoleFixture {
  const { fixture, leader } = proposed(capabilities)
  leader.send(PacketType.commit, zxid)
  return fixture
}

test('a follower sends one ACK for what became durable together', () => {
  assert.deepEqual(proposed(PeerCapability.cumulative).leader.packets, ['ACK 2:3'])
})

test('a leader that does not announce cumulative ACKs gets one for each proposal', () => {
  for (const capabilities of [undefined, PeerCapability.confirmedSync])
    assert.deepEqual(proposed(capabilities).leader.packets, ['ACK 2:1', 'ACK 2:2', 'ACK 2:3'])
})

test('what the others have committed long before it is durable here is acknowledged all the same', () => {
  // It had left the window by then. Leaders gave followers up whose disks were a window behind, which is a few ms under load.
  for (const [capabilities, acks] of [
    [PeerCapability.cumulative, ['ACK 2:2', 'ACK 2:3']],
    [undefined, ['ACK 2:1', 'ACK 2:2', 'ACK 2:3']],
  ] as const) {
    const { fixture, leader } = servingLearner(capabilities, { commitLogCount: 1 })
    for (const zxid of [z21, z22]) leader.sendCommitted(zxid)
    fixture.endTurn()
    leader.sendCommitted(z23)
    fixture.completeAll()
    assert.deepEqual(leader.packets, acks)
  }
})

test('a COMMIT delivers what was proposed before it as well', () => {
  const fixture = commitAtOnce(PeerCapability.cumulative, z22)
  assert.equal(fixture.isOver, false)
  assert.deepEqual(fixture.delivered, [z21, z22])
})

test('a COMMIT beyond what was proposed ends the term', () => {
  const fixture = commitAtOnce(PeerCapability.cumulative, makeZxid(2, 4))
  assert.equal(fixture.end?.code, 'COMMIT_OUT_OF_ORDER')
})

test('a COMMIT of a leader that sends one for each may leave none out', () => {
  const fixture = commitAtOnce(undefined, z22)
  assert.equal(fixture.end?.code, 'COMMIT_OUT_OF_ORDER')
  assert.deepEqual(fixture.delivered, [])
})

test('a leader sends one COMMIT for what it commits together, and each by itself to a learner that needs that', () => {
  const fixture = new RoleFixture({ disk: diskAt11 })
  const leader = fixture.lead()
  const quorate = follow(fixture, leader, {
    id: 2,
    lastZxid: z11,
    epoch: 1,
    capabilities: PeerCapability.cumulative,
  })
  const apache = follow(fixture, leader, { id: 3, lastZxid: z11, epoch: 1 })
  for (const peer of [quorate, apache]) peer.send(PacketType.ack, z20)
  fixture.completeAll()
  for (const zxid of [z21, z22]) fixture.term!.submit(txnOf(zxid))
  fixture.endTurn()
  quorate.packets.length = 0
  apache.packets.length = 0
  quorate.send(PacketType.ack, z22)
  fixture.completeAll()
  assert.deepEqual(quorate.packets, ['COMMIT 2:2'])
  assert.deepEqual(apache.packets, ['COMMIT 2:1', 'COMMIT 2:2'])
})
