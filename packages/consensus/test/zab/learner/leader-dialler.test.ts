/** How long a learner waits for a leader that does not lead. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { makeZxid } from '@quorate/protocol/txn/zxid'
import { LeaderDialler } from '../../../src/zab/learner/leader-dialler.ts'
import { MasterRotation } from '../../../src/zab/learner/master-rotation.ts'
import { RoleLife } from '../../../src/parts/role-life.ts'
import { membershipOf, MemoryMemberships } from '../../world/memberships.ts'
import { acceptEpoch, RoleFixture, servingLearner } from '../role-fixture.ts'
import { inEpoch1 } from '../../world/transactions.ts'
import { VirtualTime } from '../../world/virtual-time.ts'

/** A learner whose leader closes each connection after so long, without a word. */
function reject(keptMs: number): { fixture: RoleFixture; endedAtMs: number } {
  const fixture = new RoleFixture({ disk: inEpoch1, options: { tickTimeMs: 2_000 } })
  fixture.learn()
  for (let i = 0; !fixture.isOver && i < 100; i++) {
    fixture.run(keptMs)
    fixture.peers.at(-1)!.hangUp()
    // Until it comes again, if it does.
    if (!fixture.isOver) fixture.run(100)
  }
  return { fixture, endedAtMs: fixture.nowMs }
}

test('a learner that is rejected at once retries for about a second', () => {
  const { fixture, endedAtMs } = reject(0)
  assert.equal(fixture.end?.code, 'LEADER_UNREACHABLE')
  assert.equal(fixture.peers.length, 15)
  assert.ok(endedAtMs >= 1_000 && endedAtMs <= 2_000, `${endedAtMs} ms`)
})

test('a learner that is kept waiting before it is rejected looks for a leader again after five seconds', () => {
  // It came again fifteen times, each kept for five seconds by a server that looked for a leader and needed its vote.
  const { fixture, endedAtMs } = reject(5_000)
  assert.equal(fixture.end?.code, 'LEADER_UNREACHABLE')
  assert.equal(endedAtMs, 5_000)
  assert.equal(reject(900).fixture.peers.length, 6)
})

test('a learner that waits for its leader looks for one again when the leader does', () => {
  const fixture = new RoleFixture({ disk: inEpoch1 })
  fixture.learn()
  fixture.leaderLeft()
  assert.equal(fixture.end?.code, 'LEADER_LEFT')
})

test('a learner that awaits its synchronisation does so too, because its connection may have stalled', () => {
  const fixture = new RoleFixture({ disk: inEpoch1 })
  const leader = fixture.learn()
  acceptEpoch(fixture, leader, makeZxid(2, 0))
  fixture.leaderLeft()
  assert.equal(fixture.end?.code, 'LEADER_LEFT')
})

test('a serving learner detects the loss of its leader by the connection alone', () => {
  const { fixture } = servingLearner(undefined)
  fixture.leaderLeft()
  assert.equal(fixture.isOver, false)
})

test('an observer whose masters can’t be reached soon dials its leader', () => {
  // Something drops what is sent to their port for observers, so that each attempt takes as long as it may.
  const clock = new VirtualTime()
  const memberships = new MemoryMemberships(membershipOf({ voters: [1, 2, 3] }))
  let isLeaderDialled = false
  const dialler = new LeaderDialler(
    {
      ports: {
        clock,
        dial: () => {
          isLeaderDialled = true
          return { cancel() {} }
        },
        dialMaster: (_id, owner) => clock.after(5_000, () => owner.failed('nobody answers')),
      },
      life: new RoleLife(clock),
      leaderId: 3,
      masters: new MasterRotation(4, memberships),
      leaderDelayMs: 0,
      tickTimeMs: 2_000,
    },
    { opened: () => assert.fail('nobody is there'), failed: () => assert.fail('it gives up') },
  )
  dialler.dial()
  clock.runUntil(() => isLeaderDialled, 6_000)
})
