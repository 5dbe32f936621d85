/** A synchronisation may take longer than initLimit as long as something moves: neither side gives the other up. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { encodeAckEpoch, PeerCapability } from '@quorate/protocol/peer/learner-records'
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import { unrequestedPing } from '../../src/parts/liveness/touch-reports.ts'
import { acceptEpoch, follow, introduce, RoleFixture, type ScriptedPeer } from './role-fixture.ts'
import { diskAt11, inEpoch1, textTransaction, txnOf, z11, z12, z20 } from '../world/transactions.ts'

/** Of initLimit and syncLimit. */
const initMs = 2_000
const syncMs = 1_000

function pingsOf(peer: ScriptedPeer): readonly string[] {
  return peer.packets.filter((packet) => packet.startsWith('PING'))
}

function following(): { readonly fixture: RoleFixture; readonly leader: ScriptedPeer } {
  const fixture = new RoleFixture({ disk: diskAt11 })
  const leader = fixture.learn()
  acceptEpoch(fixture, leader, z20)
  return { fixture, leader }
}

/** Server 1 leads with 1:1 in its snapshot, so that an empty learner needs a snapshot. */
function leading(voters: readonly number[]): RoleFixture {
  const disk = { ...inEpoch1, snapshot: [txnOf(z11)], snapshotZxid: z11 }
  return new RoleFixture({ voters, disk })
}

describe('a leader', () => {
  const behind = { lastZxid: 0, epoch: 0 }
  const level = { lastZxid: z11, epoch: 1 }

  test('gives way when a quorum has abandoned stalled synchronisations', () => {
    const fixture = leading([1, 2, 3])
    const leader = fixture.lead()
    const peers = [2, 3].map((id) => follow(fixture, leader, { id, ...behind }))
    fixture.run(300)
    for (const peer of peers) {
      assert.equal(fixture.isOver, false)
      peer.hangUp()
      fixture.run(1)
    }
    assert.equal(fixture.end?.givesWay, true)
  })

  test('leads on without a quorum while a voter takes what it is sent, and no longer', () => {
    const fixture = leading([1, 2, 3])
    const peer = follow(fixture, fixture.lead(), { id: 2, ...behind })
    for (let ms = 0; ms < 3 * initMs; ms += 200) {
      // A little of it is taken each tick, and it never comes to nothing.
      peer.queuedBytes = 1_000_000 - ms
      fixture.run(200)
    }
    assert.equal(fixture.isOver, false)
    assert.equal(peer.isClosed, false)
    fixture.run(initMs + 400)
    assert.ok(peer.isClosed)
    assert.equal(fixture.end?.code, 'LEADER_WITHOUT_QUORUM')
  })

  test('gives a quorum initLimit from the agreed epoch on, and not more because of an observer', () => {
    const fixture = leading([1, 2, 3])
    const leader = fixture.lead()
    follow(fixture, leader, { id: 2, ...level })
    const observer = follow(fixture, leader, { id: 9, ...behind })
    for (let ms = 0; ms <= initMs; ms += 200) {
      observer.queuedBytes = 1_000_000 - ms
      fixture.run(200)
    }
    assert.equal(fixture.end?.code, 'LEADER_WITHOUT_QUORUM')
  })

  test('waits for a voter that waits for a snapshot, and pings it if it is a Quorate server', () => {
    for (const capabilities of [PeerCapability.earlyPings, undefined]) {
      const fixture = leading([1, 2, 3])
      fixture.ledger.isImageLate = true
      const leader = fixture.lead()
      const peer = fixture.connect(leader)
      introduce(fixture, peer, { id: 2, ...behind, capabilities })
      fixture.completeAll()
      peer.send(PacketType.ackEpoch, 0, encodeAckEpoch(0))
      assert.equal(fixture.complete(), 'writes currentEpoch 2')
      fixture.run(3 * initMs)
      assert.deepEqual([fixture.isOver, peer.isClosed], [false, false])
      const pings = pingsOf(peer).length
      assert.equal(pings, capabilities === undefined ? 0 : (3 * initMs) / 100)
      assert.equal(peer.packets.length, pings + 1, 'nothing but LEADERINFO and pings')
      assert.equal(fixture.complete(), 'opens a snapshot of the state')
      // Its time begins with its snapshot.
      fixture.run(initMs - 100)
      assert.equal(peer.isClosed, false)
      fixture.run(400)
      assert.ok(peer.isClosed)
    }
  })

  test('pings synchronised learners while others catch up, and expects no answers', () => {
    const fixture = leading([1, 2, 3, 4, 5])
    const leader = fixture.lead()
    const first = fixture.connect(leader)
    const second = fixture.connect(leader)
    introduce(fixture, first, { id: 2, ...level })
    introduce(fixture, second, { id: 3, ...behind })
    fixture.completeAll()
    first.send(PacketType.ackEpoch, z11, encodeAckEpoch(1))
    second.send(PacketType.ackEpoch, 0, encodeAckEpoch(0))
    fixture.completeAll()
    first.send(PacketType.ack, z20)
    const pingsBefore = pingsOf(first).length
    for (let ms = 0; ms < 3 * syncMs; ms += 200) {
      second.queuedBytes = 1_000_000 - ms
      fixture.run(200)
    }
    assert.equal(first.isClosed, false)
    assert.equal(pingsOf(first).length - pingsBefore, (3 * syncMs) / 100)
    assert.deepEqual(pingsOf(second), [])
    second.queuedBytes = 0
    second.send(PacketType.ack, z20)
    fixture.endTurn()
    assert.ok(fixture.isServing)
    // Pings before UPTODATE need no answer.
    for (let ms = 0; ms < 3 * syncMs; ms += 100) {
      fixture.run(100)
      for (const peer of [first, second]) peer.send(PacketType.ping, z11)
    }
    assert.equal(fixture.isOver, false)
  })

  test('waits for a learner that is reading the packets queued before UPTODATE', () => {
    // A learner in sync sends nothing before UPTODATE: an Apache follower acknowledges nothing, and an observer never does.
    const fixture = leading([1, 2, 3])
    const leader = fixture.lead()
    const other = follow(fixture, leader, { id: 2, ...level })
    other.send(PacketType.ack, z20)
    fixture.endTurn()
    const peer = fixture.connect(leader)
    introduce(fixture, peer, { id: 3, ...behind })
    peer.queuedBytes = 2_000_000
    peer.send(PacketType.ackEpoch, 0, encodeAckEpoch(0))
    for (const text of ['x'.repeat(1_048_576), 'y']) {
      const zxid = fixture.term!.nextZxid()
      fixture.term!.submit({ zxid, bytes: textTransaction(zxid, text) })
    }
    other.send(PacketType.ack, z20 + 2)
    fixture.endTurn()
    peer.queuedBytes = 0
    peer.listener?.drained()
    assert.equal(peer.packets.at(-1)?.slice(0, 12), 'PROPOSAL 2:1')
    peer.send(PacketType.ack, z20)
    const pass = (bytesLeft: number): void => {
      peer.queuedBytes = bytesLeft
      other.send(PacketType.ping, unrequestedPing)
      fixture.run(200)
    }
    for (let ms = 0; ms < 3 * syncMs; ms += 200) pass(2_000_000 - ms)
    assert.equal(peer.isClosed, false)
    for (let ms = 0; ms < syncMs + 400; ms += 200) pass(1_500_000)
    assert.ok(peer.isClosed)
    assert.equal(fixture.isOver, false)
  })
})

describe('a learner', () => {
  test('waits for a snapshot as long as its leader pings', () => {
    const { fixture, leader } = following()
    for (let ms = 0; ms < 3 * initMs; ms += 200) {
      fixture.run(200)
      leader.send(PacketType.ping, z11)
    }
    assert.equal(fixture.isOver, false)
    fixture.run(initMs + 100)
    assert.equal(fixture.end?.code, 'LEADER_SILENT')
  })

  test('takes a packet that needs longer than initLimit to arrive', () => {
    const { fixture, leader } = following()
    leader.send(PacketType.diff, z12)
    const writer = new JuteWriter(64)
    writer.writeInt(PacketType.proposal)
    writer.writeLong(z12)
    writer.writeInt(1_000_000)
    leader.sendRaw(writer.copy())
    for (let ms = 0; ms < 3 * initMs; ms += 200) {
      fixture.run(200)
      leader.sendRaw(new Uint8Array(100))
    }
    assert.equal(fixture.isOver, false)
    fixture.run(initMs + 200)
    assert.equal(fixture.end?.code, 'LEADER_SILENT')
  })

  test('in sync gives a leader that synchronises others initLimit, and one that serves it syncLimit', () => {
    const { fixture, leader } = following()
    leader.send(PacketType.diff, z11)
    leader.send(PacketType.newLeader, z20)
    fixture.completeAll()
    fixture.run(initMs - 100)
    assert.equal(fixture.isOver, false)
    leader.send(PacketType.upToDate, -1)
    fixture.run(syncMs - 100)
    assert.equal(fixture.isOver, false)
    fixture.run(300)
    assert.equal(fixture.end?.code, 'LEADER_SILENT')
  })
})
