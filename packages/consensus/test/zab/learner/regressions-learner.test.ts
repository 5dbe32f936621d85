/** What went wrong in learners of Apache ZooKeeper, by the number of the issue, and why it can't here. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { JuteError } from '@quorate/protocol/jute/jute-error'
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { makeZxid } from '@quorate/protocol/txn/zxid'
import { acceptEpoch, RoleFixture, servingLearner, snapshotOf } from '../role-fixture.ts'
import {
  diskAt11,
  inEpoch1,
  txnOf,
  z11,
  z12,
  z13,
  z14,
  z20,
  z21,
  z22,
} from '../../world/transactions.ts'

/** A learner that has 1:1, and has accepted epoch 2. */
function learnerOf(zxids: readonly number[] = [z11], isObserver = false) {
  const fixture = new RoleFixture({ disk: { ...inEpoch1, log: zxids.map(txnOf) } })
  const leader = fixture.learn(isObserver)
  acceptEpoch(fixture, leader, z20)
  leader.packets.length = 0
  return { fixture, leader }
}

test('ZOOKEEPER-335, 1081: an epoch is on disk as accepted before the leader hears of it', () => {
  // Two leaders used one epoch, as a follower had forgotten that it had accepted it.
  const fixture = new RoleFixture({ disk: diskAt11 })
  const leader = fixture.learn()
  leader.send(PacketType.leaderInfo, z20, Uint8Array.of(0, 1, 0, 0))
  fixture.endTurn()
  assert.deepEqual(leader.packets, ['FOLLOWERINFO 1:0 version 0:0'])
  assert.equal(fixture.complete(), 'writes acceptedEpoch 2')
  assert.equal(leader.packets[1], 'ACKEPOCH 1:1 epoch 1')
  fixture.ledger.crash()
  assert.equal(fixture.ledger.acceptedEpoch, 2)
})

test('ZOOKEEPER-335: a leader of an epoch before the accepted one is left', () => {
  const fixture = new RoleFixture({ disk: { currentEpoch: 1, acceptedEpoch: 3 } })
  const leader = fixture.learn()
  leader.send(PacketType.leaderInfo, z20, Uint8Array.of(0, 1, 0, 0))
  assert.equal(fixture.end?.code, 'EPOCH_STALE')
})

test('an observer that has accepted a later epoch observes all the same, and keeps what it accepted', () => {
  // It was a voter then, or its file has been damaged. Without a vote it breaks no promise, and no other server will start an election.
  const fixture = new RoleFixture({
    disk: { currentEpoch: 1, acceptedEpoch: 3, log: [txnOf(z11)] },
  })
  const leader = fixture.learn(true)
  leader.send(PacketType.leaderInfo, z20, Uint8Array.of(0, 1, 0, 0))
  fixture.endTurn()
  assert.deepEqual(leader.packets, ['OBSERVERINFO 3:0 version 0:0', 'ACKEPOCH 1:1 epoch -1'])
  assert.equal(fixture.end, undefined)
  assert.equal(fixture.ledger.acceptedEpoch, 3)
})

test('ZOOKEEPER-2307: an epoch counts in memory when it is on disk, not before', () => {
  // The write failed, and memory had the new epoch all the same. Here memory follows the disk, and a disk that fails is the end.
  const fixture = new RoleFixture({ disk: inEpoch1 })
  const leader = fixture.learn()
  leader.send(PacketType.leaderInfo, z20, Uint8Array.of(0, 1, 0, 0))
  assert.equal(fixture.ledger.acceptedEpoch, 1)
  fixture.complete()
  assert.equal(fixture.ledger.acceptedEpoch, 2)
})

test('ZOOKEEPER-1551: an observer keeps what it receives between its snapshot and UPTODATE', () => {
  // INFORM was ignored until the observer served, and its state lacked those transactions for ever.
  const { fixture, leader } = learnerOf([z11], true)
  leader.send(PacketType.snap, z12)
  leader.sendRaw(snapshotOf([z11, z12]))
  fixture.completeAll()
  leader.send(PacketType.inform, z13, txnOf(z13).bytes)
  leader.send(PacketType.newLeader, z20)
  fixture.completeAll()
  leader.send(PacketType.inform, z21, txnOf(z21).bytes)
  leader.send(PacketType.upToDate, -1)
  fixture.endTurn()
  assert.ok(fixture.isServing)
  assert.deepEqual(fixture.ledger.appliedZxids, [z11, z12, z13, z21])
})

test('ZOOKEEPER-3104: a learner that got a snapshot has the later transactions on disk before it acknowledges', () => {
  // NEWLEADER came before the queued transactions, which were not on the follower's disk when it acknowledged.
  const { fixture, leader } = learnerOf()
  leader.send(PacketType.snap, z12)
  leader.sendRaw(snapshotOf([z11, z12]))
  fixture.completeAll()
  leader.sendCommitted(z13)
  leader.send(PacketType.newLeader, z20)
  assert.deepEqual(fixture.completeAll(), ['syncs the log to 1:3', 'writes currentEpoch 2'])
  assert.deepEqual(leader.packets, ['ACK 2:0'])
  fixture.ledger.crash()
  assert.equal(fixture.ledger.lastZxid, z13)
})

test('ZOOKEEPER-3023, 3911, 4643, 4646, 4785: history, then currentEpoch, then the ACK of NEWLEADER', () => {
  // The ACK, or the epoch, came before the ledger was durable. After a crash of all the leader's committed transactions were lost,
  // or a server with a late epoch and a short ledger had them truncated everywhere.
  const { fixture, leader } = learnerOf()
  leader.send(PacketType.diff, z13)
  for (const zxid of [z12, z13]) leader.sendCommitted(zxid)
  leader.send(PacketType.newLeader, z20)
  fixture.endTurn()
  assert.equal(fixture.complete(), 'syncs the log to 1:3')
  assert.equal(fixture.ledger.durableZxid, z13)
  assert.equal(fixture.ledger.currentEpoch, 1)
  assert.deepEqual(leader.packets, [])
  assert.equal(fixture.complete(), 'writes currentEpoch 2')
  assert.deepEqual(leader.packets, ['ACK 2:0'])
})

test('ZOOKEEPER-4685: no proposal is acknowledged before NEWLEADER is', () => {
  // The log's thread overtook the other one, and the leader closed the connection at an ACK that it did not expect.
  const { fixture, leader } = learnerOf()
  leader.send(PacketType.diff, z11)
  leader.propose(z21)
  fixture.completeAll()
  assert.equal(fixture.ledger.durableZxid, z21)
  assert.deepEqual(leader.packets, [])
  leader.send(PacketType.newLeader, z20)
  fixture.completeAll()
  assert.deepEqual(leader.packets, ['ACK 2:0', 'ACK 2:1'])
})

test('ZOOKEEPER-4394: a COMMIT between the ACK of NEWLEADER and UPTODATE finds its proposal', () => {
  // Its proposal had left the queue: a null pointer, and the synchronisation restarted for ever.
  const { fixture, leader } = learnerOf()
  leader.send(PacketType.diff, z11)
  leader.propose(z21)
  leader.send(PacketType.newLeader, z20)
  fixture.completeAll()
  leader.send(PacketType.commit, z21)
  leader.sendCommitted(z22)
  leader.send(PacketType.upToDate, -1)
  fixture.endTurn()
  assert.equal(fixture.end, undefined)
  assert.ok(fixture.isServing)
  assert.equal(fixture.ledger.applied.at(-1)?.zxid, z22)
})

test('ZOOKEEPER-4925: a proposal that leaves out another ends the connection, and the next time the role', () => {
  // It was accepted, and the gap was handed on to others by DIFF.
  const gaps: readonly (readonly [number, number])[] = [
    [z11, z13],
    [z12, makeZxid(2, 2)],
    [z12, makeZxid(3, 0)],
  ]
  for (const [last, zxid] of gaps) {
    const { fixture, leader } = learnerOf([last])
    leader.send(PacketType.diff, last)
    leader.propose(zxid)
    assert.ok(leader.isClosed)
    assert.equal(fixture.ledger.lastZxid, last)
    const again = fixture.peers.at(-1)!
    acceptEpoch(fixture, again, z20)
    assert.equal(again.packets.at(-1), 'ACKEPOCH epoch -1')
    again.send(PacketType.diff, last)
    again.propose(zxid)
    assert.equal(fixture.end?.code, 'PROPOSAL_GAP')
    assert.equal(fixture.ledger.lastZxid, last)
  }
})

test('ZOOKEEPER-4925: what was applied during the synchronisation is in the window that others are served from', () => {
  const { fixture, leader } = learnerOf()
  leader.send(PacketType.diff, z13)
  for (const zxid of [z12, z13]) leader.sendCommitted(zxid)
  assert.deepEqual(
    fixture.window.deliveredAfter(z11).map(({ zxid }) => zxid),
    [z12, z13],
  )
})

test('a COMMIT of what was not proposed next ends the connection', () => {
  for (const zxid of [z13, makeZxid(2, 9)]) {
    const { fixture, leader } = learnerOf()
    leader.send(PacketType.diff, z13)
    leader.propose(z12)
    leader.send(PacketType.commit, zxid)
    assert.equal(fixture.end?.code, 'COMMIT_OUT_OF_ORDER')
    assert.deepEqual(fixture.ledger.appliedZxids, [z11])
  }
})

test('ZOOKEEPER-1549: a learner that cannot truncate asks for a snapshot', () => {
  // The snapshot had transactions that were never committed, and no truncation of the log could undo them.
  const snapshot = [z11, z12, z13].map(txnOf)
  const fixture = new RoleFixture({ disk: { ...inEpoch1, snapshot, snapshotZxid: z13 } })
  const first = fixture.learn()
  acceptEpoch(fixture, first, z20)
  first.send(PacketType.trunc, z12)
  first.send(PacketType.newLeader, z20)
  fixture.endTurn()
  assert.equal(fixture.complete(), "can't cut the log behind 1:2")
  assert.ok(first.isClosed)
  const second = fixture.peers[1]
  acceptEpoch(fixture, second, z20)
  assert.equal(second.packets.at(-1), 'ACKEPOCH epoch -1')
  second.send(PacketType.snap, z12)
  second.sendRaw(snapshotOf([z11, z12]))
  fixture.completeAll()
  second.send(PacketType.newLeader, z20)
  fixture.completeAll()
  assert.equal(second.packets.at(-1), 'ACK 2:0')
  assert.deepEqual(fixture.ledger.appliedZxids, [z11, z12])
})

test('ZOOKEEPER-3642: a snapshot that breaks off changes nothing', () => {
  // The half of a tree stayed in memory, and the next synchronisation was a DIFF on top of it.
  const { fixture, leader } = learnerOf([z11, z12])
  leader.send(PacketType.snap, z14)
  const state = snapshotOf([z13, z14])
  leader.sendRaw(state.subarray(0, state.length - 3))
  leader.hangUp()
  assert.equal(fixture.end?.code, 'LEADER_LOST')
  assert.deepEqual(fixture.operations, [])
  assert.equal(fixture.ledger.lastZxid, z12)
  assert.equal(fixture.window.lastZxid, z12)
  assert.deepEqual(fixture.ledger.appliedZxids, [z11, z12])
})

test('ZOOKEEPER-5094: after an interrupted truncation, memory and log hold the same transactions', () => {
  // Memory had transactions after the truncation point that neither log nor snapshot had; the next synchronisation skipped them.
  const { fixture, leader } = learnerOf([z11, z12, z13])
  leader.send(PacketType.trunc, z11)
  leader.sendCommitted(z21)
  fixture.endTurn()
  assert.equal(fixture.ledger.lastZxid, z13)
  assert.equal(fixture.complete(), 'cuts the log behind 1:1')
  leader.hangUp()
  assert.equal(fixture.window.lastZxid, fixture.ledger.lastZxid)
  assert.equal(fixture.ledger.applied.at(-1)?.zxid, fixture.window.lastDelivered)
  fixture.ledger.crash()
  assert.equal(fixture.ledger.lastZxid, z11)
})

test('ZOOKEEPER-5094: a truncation that completes after the connection was lost is applied to memory too', () => {
  const { fixture, leader } = learnerOf([z11, z12, z13])
  leader.send(PacketType.trunc, z11)
  leader.hangUp()
  fixture.completeAll()
  assert.equal(fixture.ledger.lastZxid, z11)
  assert.equal(fixture.window.lastZxid, z11)
  assert.equal(fixture.logSync.durable, z11)
})

test('ZOOKEEPER-1465, 2678: a DIFF is logged, and no snapshot is written', () => {
  // Learners wrote a snapshot at every synchronisation, which took longer than initLimit on large data.
  const { fixture, leader } = learnerOf()
  leader.send(PacketType.diff, z12)
  leader.sendCommitted(z12)
  leader.send(PacketType.newLeader, z20)
  assert.deepEqual(fixture.completeAll(), ['syncs the log to 1:2', 'writes currentEpoch 2'])
})

test('ZOOKEEPER-2355: a leader that breaks off amid a proposal leaves nothing of it behind', () => {
  // The follower had the session's end in its queue and not in its log, and the ephemeral stayed for ever.
  const { fixture, leader } = learnerOf()
  leader.send(PacketType.diff, z11)
  leader.sendRaw(new Uint8Array([0, 0, 0, 2, 0, 0, 0, 2, 0, 0, 0, 1, 0, 0, 0, 9, 1, 2, 3]))
  leader.hangUp()
  assert.equal(fixture.end?.code, 'LEADER_LOST')
  assert.equal(fixture.ledger.lastZxid, z11)
  assert.equal(fixture.window.outstandingCount, 0)
})

test('ZOOKEEPER-3575, 4074: a learner continues and then leaves a leader that reads nothing', () => {
  // Followers waited in a write to a leader that had stopped reading, and noticed nothing any more.
  const { fixture, leader } = learnerOf()
  leader.queuedBytes = 10_000_000
  leader.send(PacketType.diff, z12)
  leader.propose(z12)
  leader.send(PacketType.newLeader, z20)
  assert.deepEqual(fixture.completeAll(), ['syncs the log to 1:2', 'writes currentEpoch 2'])
  fixture.run(10_000)
  assert.equal(fixture.end?.code, 'LEADER_SILENT')
})

test('a leader that is silent is left, but not while this server’s own disk works', () => {
  const { fixture, leader } = learnerOf()
  leader.send(PacketType.diff, z12)
  leader.propose(z12)
  leader.send(PacketType.newLeader, z20)
  fixture.endTurn()
  fixture.run(10_000)
  assert.ok(!fixture.isOver)
  fixture.completeAll()
  fixture.run(10_000)
  assert.equal(fixture.end?.code, 'LEADER_SILENT')
})

test('a committed transaction that can’t be applied ends the server, and is not taken for a broken connection', () => {
  const { fixture, leader } = learnerOf()
  leader.send(PacketType.diff, z11)
  leader.propose(z12)
  fixture.ledger.apply = () => {
    throw new JuteError('JUTE_UNKNOWN_TYPE', 'a transaction of a later version')
  }
  assert.throws(
    () => leader.send(PacketType.commit, z12),
    /cannot apply committed transaction 0x100000002/,
  )
})

test('a proposal whose transaction has another zxid than its packet, or is none, is not logged', () => {
  // It would be replayed under the zxid of its header, into another ledger than the leader's.
  for (const bytes of [txnOf(z14).bytes, txnOf(z13).bytes.subarray(0, 20), new Uint8Array(0)]) {
    for (const type of [PacketType.proposal, PacketType.inform]) {
      const { fixture, leader } = learnerOf([z11, z12], type === PacketType.inform)
      leader.send(PacketType.diff, z12)
      leader.send(type, z13, bytes)
      assert.equal(fixture.end?.code, 'PROPOSAL_MISLABELLED')
      assert.equal(fixture.ledger.lastZxid, z12)
    }
  }
})

for (const name of ['proposal', 'inform', 'informAndActivate'] as const) {
  const prefix = new Uint8Array(name === 'informAndActivate' ? 8 : 0)
  const truncated = Uint8Array.of(...prefix, ...txnOf(z21).bytes.subarray(0, -1))

  test(`a malformed ${name} is not logged, and ends the term`, () => {
    const { fixture, leader } = servingLearner(undefined, {}, name !== 'proposal')
    leader.send(PacketType[name], z21, truncated)
    assert.equal(fixture.end?.code, 'LEADER_BROKEN')
    assert.deepEqual([fixture.ledger.lastZxid, fixture.delivered], [z11, []])
  })

  test(`a malformed ${name} in a DIFF is not logged, and the learner asks for a snapshot`, () => {
    const { fixture, leader } = learnerOf([z11], name !== 'proposal')
    leader.send(PacketType.diff, z21)
    leader.send(PacketType[name], z21, truncated)
    acceptEpoch(fixture, fixture.peers[1], z20)
    assert.equal(fixture.peers[1].packets.at(-1), 'ACKEPOCH epoch -1')
    assert.ok(leader.isClosed && fixture.reports.includes('LEADER_BROKEN'))
    assert.equal(fixture.ledger.lastZxid, z11)
  })
}

test('a leader that sends NEWLEADER without a membership is one of before 3.5', () => {
  for (const [data, isBefore35] of [
    [undefined, true],
    [utf8Encode('server.1=a:1:2:participant\nversion=0'), false],
  ] as const) {
    const { fixture, leader } = learnerOf([z11])
    leader.send(PacketType.diff, z11)
    leader.send(PacketType.newLeader, z20, data)
    fixture.completeAll()
    leader.send(PacketType.upToDate, -1)
    fixture.endTurn()
    assert.equal(fixture.learnerTerm?.isLeaderBefore35, isBefore35)
  }
})
