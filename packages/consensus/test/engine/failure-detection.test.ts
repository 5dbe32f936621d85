/** How soon each engine notices a failure, in virtual time and with the default tick. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { consensusNames } from '../../src/engine/engine.ts'
import { heartbeatTiming } from '../../src/parts/liveness/heartbeats.ts'
import { LeaderSilence } from '../../src/parts/liveness/leader-silence.ts'
import { QuorumContact } from '../../src/parts/liveness/quorum-contact.ts'
import { Ensemble } from '../replication/ensemble.ts'
import { MemoryEnsemble } from '../world/memory-ensemble.ts'
import { membershipOf } from '../world/memberships.ts'

const tickTimeMs = 2_000
const limitMs = 900

test('the limit is 900 ms at usual ticks, and scales with others', () => {
  const timings = [1, 200, 1_000, 2_000, 3_000, 9_000].map((tickMs) => {
    const timing = heartbeatTiming({ tickTimeMs: tickMs, syncLimit: 5 })
    return `${timing.leaderIntervalMs}/${timing.limitMs}`
  })
  assert.deepEqual(timings, ['1/2', '50/300', '100/900', '100/900', '100/900', '300/2700'])
})

test('part of a packet from a learner counts as contact with the quorum', () => {
  const clock = { nowMs: 0 }
  const learner = { serverId: 2, lastContactMs: 0, receivedBytes: 20, hasHeartbeats: true }
  const contact = new QuorumContact({
    serverId: 1,
    clock,
    timing: heartbeatTiming({ tickTimeMs, syncLimit: 5 }),
    contacts: () => [learner],
    isQuorum: (isIn) => isIn(1) && isIn(2),
  })
  for (clock.nowMs = 100; clock.nowMs <= 500; clock.nowMs += 100) {
    contact.beat()
    if (clock.nowMs === 200) learner.receivedBytes += 12
  }
  assert.equal(contact.update(), 200)
})

test('part of a packet counts as contact even if the term ends before the next check', () => {
  const clock = { nowMs: 0 }
  const checks: (() => void)[] = []
  let receivedBytes = 0
  const silence = new LeaderSilence({
    life: { every: (_: number, check: () => void) => checks.push(check) } as never,
    clock: clock as never,
    options: { tickTimeMs, initLimit: 10, syncLimit: 5, silentLeaderLimit: -1 },
    leader: () => 'serving',
    receivedBytes: () => receivedBytes,
    isInputPaused: () => false,
    timedOut: () => assert.fail('timed out'),
  })
  silence.start(() => {})
  clock.nowMs = 100
  checks[0]()
  clock.nowMs = 150
  assert.equal(silence.contactMs, 0)
  receivedBytes = 2
  assert.equal(silence.contactMs, 100)
})

for (const engine of consensusNames) {
  test(`${engine}: a follower that notices the silence first and has the longest log does not wait to ask again`, () => {
    const ensemble = new Ensemble(engine, { tickTimeMs }).serve()
    const { world, leader } = ensemble
    const [ahead, behind] = ensemble.followers
    world.run(300)
    world.hold(leader.id, behind.id)
    leader.submit('only on one follower')
    world.run(10)
    world.hold(leader.id, ahead.id)
    world.run(100)
    // Part of a packet counts as contact, but adds nothing to the log.
    const link = behind.newestLinkTo(leader.id)
    link.listener?.received(new Uint8Array(1), 0, 1)
    world.runUntil(() => behind.term === undefined)
    assert.equal(ahead.term, undefined)
    world.runUntil(() => ahead.term !== undefined, 150)
  })

  test(`${engine}: an isolated leader steps down, and reports when it last heard from a quorum`, () => {
    const ensemble = new Ensemble(engine, { tickTimeMs }).serve()
    const { world, leader, followers } = ensemble
    world.run(500)
    ensemble.isolate(followers[0])
    world.run(3_000)
    assert.equal(leader.term?.role, 'leading')
    ensemble.isolate(leader)
    const sinceMs = world.nowMs
    world.runUntil(() => leader.term === undefined, limitMs + 100)
    assert.ok(leader.contactMs! >= sinceMs - 200 && leader.contactMs! <= sinceMs + 1)
  })

  test(`${engine}: a follower that is cut off ends its term, deposes nobody and rejoins at once`, () => {
    const ensemble = new Ensemble(engine, { tickTimeMs }).serve()
    const { world, leader } = ensemble
    const { term } = leader
    const [follower] = ensemble.followers
    world.run(500)
    world.hold(leader.id, follower.id)
    world.runUntil(() => follower.term === undefined, limitMs + 1)
    assert.equal(world.nowMs - follower.contactMs!, limitMs)
    world.run(300)
    ensemble.reconnect(follower)
    world.runUntilServing([follower], 50)
    world.run(3 * tickTimeMs)
    assert.equal(leader.term, term)
    assert.equal(follower.leaderUnreachableCount, 0)
  })

  test(`${engine}: stalls of the whole machine and of all disks end no term`, () => {
    const { world, servers, leader } = new Ensemble(engine, { tickTimeMs }).serve()
    const terms = servers.map(({ term }) => term)
    for (const stallMs of [850, 950, 5_000, 600, 600, 600]) {
      world.run(130)
      world.stall(stallMs)
    }
    for (const server of servers) server.isDiskHeld = true
    leader.submit('write')
    world.run(3_000)
    assert.ok(servers.every(({ term }, at) => term === terms[at]))
  })

  test(`${engine}: a round trip that is longer than the limit ends no term`, () => {
    let delayMs = 1
    const world = new MemoryEnsemble({ consensus: engine, delayMs: () => delayMs })
    world.serve(world.addAll([1, 2, 3], membershipOf({ voters: [1, 2, 3] }), { tickTimeMs }))
    const terms = world.servers.map(({ term }) => term)
    delayMs = 600
    world.run(5_000)
    assert.ok(world.servers.every(({ term }, at) => term === terms[at]))
  })

  for (const who of ['leader', 'followers'] as const)
    test(`${engine}: if the ${who} set silentLeaderLimit, the limits in ticks apply on both sides`, () => {
      const ensemble = new Ensemble(engine, { tickTimeMs }).serve()
      const [configured, ...others] =
        who === 'leader' ? [ensemble.followers[0]] : ensemble.followers
      for (const server of [configured, ...others]) {
        server.crash()
        server.overrides = { silentLeaderLimit: 1.5 }
        ensemble.serve()
      }
      if (who === 'leader') {
        assert.ok(ensemble.leader.member?.transferLeadership(configured.id))
        ensemble.world.runUntil(() => configured.term?.role === 'leading')
      }
      const { world, leader, followers } = ensemble.serve()
      world.run(5_000)
      ensemble.isolate(leader)
      world.runUntil(() => followers[0].term === undefined)
      assert.equal(world.nowMs - followers[0].contactMs!, 1.5 * tickTimeMs)
      world.run(2 * tickTimeMs)
      assert.equal(leader.term?.role, 'leading')
    })

  test(`${engine}: a server that cannot reach the new leader tells its host`, () => {
    const ensemble = new Ensemble(engine, { tickTimeMs }).serve()
    const { world, leader } = ensemble
    const [next, stranded] = ensemble.followers
    world.cut(next.id, stranded.id)
    assert.ok(leader.member?.transferLeadership(next.id))
    world.runUntil(() => stranded.leaderUnreachableCount > 0, 2 * tickTimeMs)
    assert.equal(ensemble.leader, next)
    assert.equal(leader.leaderUnreachableCount, 0)
  })
}

test('an observer leaves a frozen observer master within the limit, and knows that its next master is another one', () => {
  const options = { tickTimeMs, observers: [4], hasObserverMasters: true }
  const ensemble = new Ensemble('zab', options).serve()
  const observer = ensemble.world.server(4)
  const { term } = observer
  ensemble.world.run(5_000)
  assert.ok(term?.role === 'observing' && observer.term === term)
  assert.equal(term.hasChangedMaster, false)
  ensemble.isolate(ensemble.world.server(Number(observer.member?.status().observerMasterId)))
  ensemble.world.runUntil(() => observer.term === undefined, limitMs + 1)
  const next = ensemble.serve([observer]).world.server(4).term
  assert.ok(next?.role === 'observing' && next.epoch === term.epoch && next.hasChangedMaster)
})
