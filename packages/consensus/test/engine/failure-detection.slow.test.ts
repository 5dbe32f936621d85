/** How soon each engine replaces a leader, over many schedules and with the default tick. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { consensusNames } from '../../src/engine/engine.ts'
import { Prng } from '../../../simulator/src/prng.ts'
import { Ensemble } from '../replication/ensemble.ts'
import { MemoryEnsemble } from '../world/memory-ensemble.ts'
import { membershipOf } from '../world/memberships.ts'

const tickTimeMs = 2_000
const limitMs = 900

for (const engine of consensusNames) {
  for (const voters of [
    [1, 2, 3],
    [1, 2, 3, 4, 5],
  ])
    test(`${engine}: a frozen leader of ${voters.length} voters is replaced without waiting for its vote`, () => {
      for (let seed = 1; seed <= 30; seed++) {
        const ensemble = new Ensemble(engine, { seed, tickTimeMs, voters }).serve()
        const { world, leader, followers } = ensemble
        world.run(200 + 7 * seed)
        // One follower has a longer log, and notices the silence before or after the others.
        const early = followers[seed % followers.length]
        for (const { id } of followers) if (id !== early.id) world.hold(leader.id, id)
        leader.submit('in flight')
        world.run(seed % 2 === 0 ? 2 : 150)
        ensemble.isolate(leader)
        const sinceMs = world.nowMs
        world.runUntil(() => followers.some(({ term }) => term?.role === 'leading'))
        assert.ok(world.nowMs - sinceMs < limitMs + 150, `seed ${seed}: ${world.nowMs - sinceMs}`)
        ensemble.serve(followers).write(followers)
        assert.ok(followers.every(({ leaderUnreachableCount }) => leaderUnreachableCount === 0))
      }
    })

  test(`${engine}: followers that start to search at the same time do not wait for the frozen leader either`, () => {
    for (let seed = 1; seed <= 30; seed++) {
      const prng = new Prng(`${seed}`)
      const world = new MemoryEnsemble({
        consensus: engine,
        // Both followers poll at about the same time, and their messages overtake each other.
        random: () => prng.next() / 5,
        delayMs: () => (prng.next() < 0.3 ? 20 : 1),
        diskDelayMs: () => 30,
      })
      world.serve(world.addAll([1, 2, 3], membershipOf({ voters: [1, 2, 3] }), { tickTimeMs }))
      world.run(300)
      const leader = world.leader!
      for (const { id } of world.servers) world.hold(leader.id, id)
      world.runUntil(() => (world.leader ?? leader) !== leader, limitMs + 300)
    }
  })

  test(`${engine}: a leader that is cut off while a follower rejoins steps down and is replaced in time`, () => {
    for (let delayMs = 0; delayMs < 60; delayMs++) {
      const ensemble = new Ensemble(engine, { seed: delayMs, tickTimeMs }).serve()
      const { world, leader, followers } = ensemble
      ensemble.isolate(followers[delayMs % 2])
      world.run(3_000)
      leader.submit('missed')
      ensemble.reconnect(followers[delayMs % 2])
      world.run(delayMs)
      ensemble.isolate(leader)
      const hadRejoined = followers.every(({ term }) => term !== undefined)
      world.runUntil(() => leader.term === undefined, limitMs + 200)
      // A follower that is still synchronising gives its leader more time.
      if (hadRejoined) world.runUntilServing(followers, 500)
    }
  })
}
