/** The round trips of a write through a follower, in virtual time and with the default tick. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type ConsensusName, consensusNames } from '../../src/engine/engine.ts'
import type { LeaderTerm, LearnerTerm } from '../../src/engine/terms.ts'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { txn, type TxnBody } from '@quorate/protocol/txn/txn-records'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { isCommittedEarly } from '../../src/parts/leading/commit-offers.ts'
import { LinkDistance } from '../../src/parts/leading/link-distance.ts'
import { membershipOf } from '../world/memberships.ts'
import { MemoryEnsemble } from '../world/memory-ensemble.ts'
import type { MemoryServer } from '../world/memory-server.ts'

const request = {
  session: 1n as SessionId,
  cxid: 1,
  type: OpCode.setData,
  body: new Uint8Array(),
  identities: [],
}

/** The disks take no time, and the leader proposes each request that it is sent. */
function start(consensus: ConsensusName, { roundTripMs = 100, voters = [1, 2, 3], options = {} }) {
  const link = { roundTripMs }
  const world: MemoryEnsemble = new MemoryEnsemble({
    consensus,
    delayMs: () => link.roundTripMs / 2,
    diskDelayMs: () => 0,
    observer: {
      hostCalled: (id, what) => void (what.startsWith('request') && world.server(id).submit(what)),
    },
  })
  const membership = membershipOf({ voters, observers: [9] })
  world.addAll([...voters, 9], membership, { tickTimeMs: 2_000, ...options })
  world.serve(undefined, 30_000)
  world.run(3_000)
  const leader = world.leader!
  const [follower, other] = world.servers.filter(({ term }) => term?.role === 'following')
  const roundTripsOf = (server = follower) => {
    const startMs = world.nowMs
    const count = server.delivered.length
    ;(server.term as LearnerTerm).forward(request)
    world.runUntil(() => server.delivered.length > count)
    const roundTrips = (world.nowMs - startMs) / link.roundTripMs
    world.run(2 * link.roundTripMs)
    return roundTrips
  }
  return { world, link, leader, follower, other, roundTripsOf }
}

/** The result receives the number of the leader's deliveries at the moment when it has caught up. */
function catchUp(leader: MemoryServer, learnerBits?: number) {
  const counts: number[] = []
  ;(leader.term as LeaderTerm).catchUp(() => counts.push(leader.delivered.length), learnerBits)
  return counts
}

for (const engine of consensusNames) {
  for (const roundTripMs of [10, 100])
    test(`${engine}: a write through a follower ${roundTripMs} ms away takes one round trip, and two through an observer`, () => {
      const { world, follower, other, roundTripsOf } = start(engine, { roundTripMs })
      assert.deepEqual([follower, other, world.server(9)].map(roundTripsOf), [1, 1, 2])
      assert.equal(world.reports.filter(({ code }) => code === 'EARLY_COMMITS').length, 2)
      other.crash()
      assert.equal(roundTripsOf(), 1)
    })

  test(`${engine}: a write takes two round trips with four voters`, () => {
    assert.equal(start(engine, { voters: [1, 2, 3, 4] }).roundTripsOf(), 2)
  })

  test(`${engine}: a follower on a short link waits for the leader's commit, even when load slows the link down`, () => {
    const { world, link, roundTripsOf } = start(engine, { roundTripMs: 4 })
    assert.equal(roundTripsOf(), 2)
    link.roundTripMs = 100
    world.run(60_000)
    assert.equal(roundTripsOf(), 2)
  })

  for (const role of ['leader', 'follower'] as const)
    test(`${engine}: an early commit waits for the ${role}'s fsync`, () => {
      const started = start(engine, {})
      started[role].slowDiskMs = 50
      assert.equal(started.roundTripsOf(), 1.5)
    })

  test(`${engine}: the leader confirms a read only after it has delivered what a follower committed early`, () => {
    const { world, leader, follower, other } = start(engine, {})
    world.hold(follower.id, leader.id)
    other.isDiskHeld = true
    const zxid = leader.submit('early')
    world.runUntil(() => follower.delivered.length === 1, 50)
    let readZxid
    ;(leader.term as LeaderTerm).confirmLeadership(() => (readZxid = leader.delivered[0]?.zxid))
    world.run(300)
    other.releaseDisk()
    world.run(100)
    assert.equal(readZxid, zxid)
  })

  test(`${engine}: the leader catches up in one round trip while its followers' disks stall`, () => {
    const { world, leader, follower, other } = start(engine, {})
    assert.deepEqual(catchUp(leader), [0])
    follower.isDiskHeld = other.isDiskHeld = true
    leader.submit('stalled')
    world.run(300)
    const reached = catchUp(leader)
    world.run(101)
    assert.deepEqual(reached, [0])
  })

  test(`${engine}: the leader catches up with an early commit, but waits for no later write or other follower`, () => {
    const { world, leader, follower, other } = start(engine, {})
    world.hold(follower.id, leader.id)
    other.isDiskHeld = true
    leader.submit('early')
    world.runUntil(() => follower.delivered.length === 1, 50)
    follower.isDiskHeld = true
    leader.submit('stalled')
    world.run(1)
    const reached = [-1, 1 << other.id, 0].map((bits) => catchUp(leader, bits))
    assert.deepEqual(reached, [[], [], [0]])
    world.run(200)
    assert.deepEqual(reached, [[], [0], [0]])
    world.release(follower.id, leader.id)
    world.run(100)
    assert.deepEqual(reached[0], [1])
  })

  test(`${engine}: the answer to an earlier ping does not end a catch-up`, () => {
    const { world, leader, follower } = start(engine, {})
    ;(leader.term as LeaderTerm).confirmQuorum!(() => {})
    world.run(20)
    leader.submit('early')
    world.runUntil(() => follower.delivered.length === 1, 50)
    const reached = catchUp(leader)
    world.run(100)
    assert.deepEqual(reached, [1])
  })

  test(`${engine}: the leader waits for all that it has offered to a follower that is gone`, () => {
    const { world, leader, follower, other } = start(engine, {})
    world.hold(follower.id, leader.id)
    other.isDiskHeld = true
    leader.submit('early')
    world.runUntil(() => follower.delivered.length === 1, 50)
    world.disconnect(follower.id, leader.id)
    follower.crash()
    const reached = catchUp(leader)
    world.run(300)
    other.releaseDisk()
    world.run(100)
    assert.deepEqual(reached, [1])
  })

  test(`${engine}: nothing is committed early during a reconfiguration`, () => {
    const { world, leader, follower, roundTripsOf } = start(engine, {
      options: { reconfigEnabled: true },
    })
    assert.ok(leader.reconfigure({ leaving: '9' }) > 0)
    leader.submit('after the change')
    world.run(140)
    assert.equal(follower.delivered.length, 0)
    world.run(500)
    assert.equal(roundTripsOf(), 1)
  })

  test(`${engine}: a snapshot does not erase an early commit whose acknowledgement was lost`, (t) => {
    const { world, leader, follower, other } = start(engine, {
      options: { forceSnapshotSync: true },
    })
    other.isDiskHeld = true
    world.hold(follower.id, leader.id)
    const zxid = leader.submit('early')
    world.runUntil(() => follower.delivered.length === 1, 50)
    world.disconnect(follower.id, leader.id)
    world.release(follower.id, leader.id)
    const receiveState = t.mock.method(follower.ledger, 'receiveState')
    world.run(3_000)
    assert.equal(receiveState.mock.callCount(), 0)
    other.releaseDisk()
    world.runUntilServing(undefined, 1_000)
    assert.equal(leader.delivered.at(-1)?.zxid, zxid)
  })
}

test('an observer master waits for the leader’s commit', () => {
  assert.equal(start('zab', { options: { hasObserverMasters: true } }).roundTripsOf(), 2)
})

test('a short link that is busy from the start is not mistaken for a long one', () => {
  const distance = new LinkDistance()
  const roundTripsMs = [2_000, 60, ...Array(30).fill(12), 3, ...Array(200).fill(50)]
  for (const [number, roundTripMs] of roundTripsMs.entries()) {
    distance.pinged(number, 0)
    assert.equal(distance.answered(number, roundTripMs), number < 32)
    assert.equal(distance.isLong, false)
  }
})

const remove = (path: string) => ({ type: OpCode.delete, path }) as const

function isEarly(body: TxnBody) {
  const header = { clientId: request.session, cxid: 1, zxid: 1, time: 0, type: body.type }
  return isCommittedEarly(
    { zxid: 1, bytes: encode(txn, { header, body, digest: undefined }) },
    1,
    1,
  )
}

test('a change of a quota waits for the commit message, also in a multi', () => {
  for (const [path, expected] of [
    ['/zookeeper/quota/a/zookeeper_limits', false],
    ['/zookeepers/a', true],
  ] as const) {
    assert.equal(isEarly(remove(path)), expected)
    assert.equal(isEarly({ type: OpCode.multi, txns: [remove('/a'), remove(path)] }), expected)
  }
})
