/** How soon each engine serves again after an outage or on slow disks, in virtual time and with the default tick. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { consensusNames } from '../../src/engine/engine.ts'
import { Ensemble } from '../replication/ensemble.ts'

const tickTimeMs = 2_000
const voters = [1, 2, 3, 4, 5]
/** Replacing a file takes two fsyncs of a second each. */
const writeMs = 2_000
/** The writes that follow one another in an election without a rival. */
const writeCount = 3

for (const engine of consensusNames)
  test(`${engine}: the next term does not depend on an entry that the deposed leader could not replicate`, () => {
    for (let seed = 1; seed <= 8; seed++) {
      const ensemble = new Ensemble(engine, { tickTimeMs, seed }).serve()
      const { world, leader, servers } = ensemble
      world.run(300)
      for (const a of servers) for (const b of servers) world.cut(a.id, b.id)
      const zxid = leader.submit('write')
      world.runUntil(() => leader.term === undefined)
      world.healAll()
      assert.ok(ensemble.serve().leader.ledger.applied.every((it) => it.zxid !== zxid))
    }
  })

for (const engine of consensusNames) {
  for (const tickMs of [tickTimeMs, 20_000])
    test(`${engine}: voters and observers serve soon after a cut of two minutes, and log little, with a tick of ${tickMs} ms`, () => {
      const { world, servers } = new Ensemble(engine, {
        tickTimeMs: tickMs,
        observers: [4],
      }).serve()
      for (const a of servers) for (const b of servers) world.cut(a.id, b.id)
      world.run(120_000)
      assert.ok(world.reports.length < 30 * servers.length, `${world.reports.length} log events`)
      world.healAll()
      world.runUntilServing(servers, 2_100)
    })

  for (const failure of ['crashes', 'freezes'] as const)
    test(`${engine}: slow disks cost no further epoch when the leader ${failure}`, () => {
      for (let seed = 1; seed <= 5; seed++) {
        const ensemble = new Ensemble(engine, { tickTimeMs, voters, seed }).serve()
        const { world, leader, followers } = ensemble
        const { epoch } = leader.term!
        world.run(300)
        for (const it of followers) it.slowDiskMs = writeMs - 200 * ((it.id + seed) % 5)
        if (failure === 'crashes') leader.crash()
        else ensemble.isolate(leader)
        const limitMs = 1_500 + writeCount * writeMs
        world.runUntil(() => followers.every(({ term }) => term?.epoch === epoch + 1), limitMs)
      }
    })

  test(`${engine}: a new ensemble on slow disks keeps its first leader`, () => {
    const { world, servers } = new Ensemble(engine, { tickTimeMs, voters })
    for (const server of servers) server.slowDiskMs = writeMs
    world.serve()
    world.run(5_000)
    for (const { term } of servers) assert.equal(term?.epoch, 1)
  })

  test(`${engine}: a transfer on slow disks reaches its target`, () => {
    const { world, leader, followers, servers } = new Ensemble(engine, { tickTimeMs }).serve()
    world.run(300)
    for (const server of servers) server.slowDiskMs = writeMs
    assert.equal(leader.member?.transferLeadership(followers[0].id), true)
    world.runUntil(() => followers[0].term?.role === 'leading', 500 + writeCount * writeMs)
  })

  test(`${engine}: a successor whose disk hangs is replaced`, () => {
    const { world, leader, followers } = new Ensemble(engine, { tickTimeMs }).serve()
    const [successor, other] = followers
    world.run(300)
    successor.isDiskHeld = true
    assert.equal(leader.member?.transferLeadership(successor.id), true)
    world.runUntil(() => other.term?.role === 'leading', engine === 'zab' ? 4_500 : 500)
  })

  test(`${engine}: a leader whose last follower disconnects steps down without waiting for a tick`, () => {
    const { world, leader, followers } = new Ensemble(engine, { tickTimeMs: 20_000 }).serve()
    followers[0].crash()
    world.run(500)
    assert.equal(leader.term?.role, 'leading')
    followers[1].crash()
    world.runUntil(() => leader.term === undefined, 150)
  })
}
