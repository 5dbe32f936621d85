/** A snapshot that arrives faster than the learner's disk takes it. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { JuteWriter, makeZxid, PacketType } from '@quorate/protocol'
import { acceptEpoch, RoleFixture } from '../role-fixture.ts'
import { txnOf } from '../../world/transactions.ts'

const txn = txnOf(makeZxid(1, 1))
const epochZxid = makeZxid(2, 0)

function snapshotStream(): Uint8Array {
  const writer = new JuteWriter(64)
  writer.writeInt(1)
  writer.writeLong(txn.zxid)
  writer.writeBuffer(txn.bytes)
  writer.writeString('BenWasHere')
  return writer.copy()
}

test('a learner reads no more of a SNAP while megabytes wait for its disk, and then continues', () => {
  const fixture = new RoleFixture()
  const leader = fixture.learn()
  acceptEpoch(fixture, leader, epochZxid)
  leader.send(PacketType.snap, txn.zxid)
  const receiver = fixture.history.receiver!
  const stream = snapshotStream()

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
  assert.deepEqual(fixture.history.applied, [txn])

  leader.send(PacketType.newLeader, epochZxid)
  fixture.endTurn()
  fixture.completeAll()
  leader.send(PacketType.upToDate, -1)
  fixture.endTurn()
  assert.deepEqual([fixture.isServing, leader.isPaused], [true, false])
})
