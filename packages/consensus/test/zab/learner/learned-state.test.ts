/** A snapshot that arrives faster than the learner's disk takes it. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import { acceptEpoch, RoleFixture, snapshotOf } from '../role-fixture.ts'
import { txnOf, z11, z20 } from '../../world/transactions.ts'

test('a learner reads no more of a SNAP while megabytes wait for its disk, and then continues', () => {
  const fixture = new RoleFixture()
  const leader = fixture.learn()
  acceptEpoch(fixture, leader, z20)
  leader.send(PacketType.snap, z11)
  const receiver = fixture.ledger.receiver!
  const stream = snapshotOf([z11])

  receiver.queuedBytes = 4 * 1_048_576
  leader.sendRaw(stream.subarray(0, 8))
  assert.equal(leader.isPaused, false)
  receiver.queuedBytes++
  leader.sendRaw(stream.subarray(8, 16))
  assert.equal(leader.isPaused, true)

  // What was read from the socket already has to wait too.
  leader.sendRaw(stream.subarray(16, 24))
  receiver.queuedBytes = 0
  receiver.onDrained!()
  assert.equal(leader.isPaused, false)

  receiver.queuedBytes = 5 * 1_048_576
  leader.sendRaw(stream.subarray(24, 32))
  leader.sendRaw(stream.subarray(32))
  fixture.endTurn()
  assert.deepEqual([leader.isPaused, fixture.completeAll()], [true, []])
  receiver.queuedBytes = 0
  receiver.onDrained!()
  assert.deepEqual(fixture.completeAll(), ['installs the state at 1:1'])
  assert.deepEqual(fixture.ledger.applied, [txnOf(z11)])

  leader.send(PacketType.newLeader, z20)
  fixture.completeAll()
  leader.send(PacketType.upToDate, -1)
  fixture.endTurn()
  assert.deepEqual([fixture.isServing, leader.isPaused], [true, false])
})
