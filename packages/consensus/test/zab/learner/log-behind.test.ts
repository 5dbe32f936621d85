/** Servers whose own disk is far behind what the others have committed. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { PeerCapability } from '@quorate/protocol/peer/learner-records'
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import type { LogStore } from '../../../src/engine/engine-ports.ts'
import { transferLimitsOf } from '../../../src/engine/transfer-limits.ts'
import {
  acceptEpoch,
  follow,
  RoleFixture,
  type ScriptedPeer,
  serveLearner,
} from '../role-fixture.ts'
import { diskAt11, txnOf, z11, z20 } from '../../world/transactions.ts'

const { length } = txnOf(z20).bytes
const options = {
  learnerQueueBytesMax: 11 * length,
  transferLimits: { ...transferLimitsOf({}), unwrittenLogBytesMax: 8 * length },
}

function observer(): { readonly fixture: RoleFixture; readonly leader: ScriptedPeer } {
  const fixture = new RoleFixture({ disk: diskAt11, options })
  const leader = fixture.learn(true)
  acceptEpoch(fixture, leader, z20)
  return { fixture, leader }
}

function inform(fixture: RoleFixture, leader: ScriptedPeer, counter: number): void {
  leader.send(PacketType.inform, z20 + counter, txnOf(z20 + counter).bytes)
  fixture.endTurn()
}

test('a learner that catches up takes no more while too much waits for its disk', () => {
  const { fixture, leader } = observer()
  leader.send(PacketType.diff, z11)
  for (let counter = 1; counter <= 30; counter++) inform(fixture, leader, counter)
  assert.equal(fixture.ledger.lastZxid, z20 + 9)
  fixture.completeAll()
  assert.equal(fixture.ledger.durableZxid, z20 + 30)
  assert.equal(fixture.ledger.applied.length, 31)
})

test('an observer serves while its disk keeps up, and leaves when too much waits for it', () => {
  const { fixture, leader } = observer()
  serveLearner(fixture, leader)
  for (let counter = 1; counter <= 31; counter++) {
    inform(fixture, leader, counter)
    if (counter <= 20) fixture.completeAll()
  }
  assert.equal(fixture.isOver, false)
  inform(fixture, leader, 32)
  assert.equal(fixture.end?.code, 'LOG_BEHIND')
})

test('a serving learner takes no more than its volume has room for, and keeps serving', () => {
  const { fixture, leader } = observer()
  serveLearner(fixture, leader)
  Object.assign(fixture.ports.host, { logRoomBytes: 9 * length })
  for (let counter = 1; counter <= 30; counter++) inform(fixture, leader, counter)
  assert.equal(fixture.ledger.lastZxid, z20 + 10)
  fixture.completeAll()
  assert.deepEqual([fixture.ledger.durableZxid, fixture.isServing], [z20 + 30, true])
})

test('before it serves, a learner trusts only the commits of a Quorate leader after NEWLEADER', (t) => {
  for (const capabilities of [PeerCapability.cumulative, undefined]) {
    const fixture = new RoleFixture({ disk: diskAt11, options })
    const leader = fixture.learn(true)
    acceptEpoch(fixture, leader, z20, capabilities)
    leader.send(PacketType.diff, z11)
    const apply = t.mock.method(fixture.ledger as Pick<LogStore, 'apply'>, 'apply')
    inform(fixture, leader, 1)
    leader.send(PacketType.newLeader, z20)
    fixture.completeAll()
    inform(fixture, leader, 2)
    assert.deepEqual(
      apply.mock.calls.map((call) => call.arguments[1]),
      [false, capabilities !== undefined],
    )
  }
})

test('a leader begins no DIFF from a log that ends before its window begins', () => {
  const fixture = new RoleFixture({ disk: diskAt11, options: { commitLogCount: 1 } })
  const leader = fixture.lead()
  const followers = [2, 3].map((id) => follow(fixture, leader, { id, lastZxid: z11, epoch: 1 }))
  for (const peer of followers) peer.send(PacketType.ack, z20)
  for (let count = 0; count < 5; count++) {
    const zxid = fixture.term!.nextZxid()
    fixture.term!.submit(txnOf(zxid))
    for (const peer of followers) peer.send(PacketType.ack, zxid)
    fixture.endTurn()
  }
  assert.equal(fixture.delivered.length, 5)
  // Its sync never ends.
  fixture.operations.length = 0
  const { packets, isClosed } = follow(fixture, leader, { id: 3, lastZxid: z11, epoch: 1 })
  assert.deepEqual([packets[1], isClosed], ['SNAP 2:5', false])
})
