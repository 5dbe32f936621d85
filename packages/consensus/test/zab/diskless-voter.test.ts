import assert from 'node:assert/strict'
import { test } from 'node:test'
import { disklessIdOf, serverOfLearner } from '../../src/parts/peers/diskless-id.ts'
import { membershipOf } from '../world/memberships.ts'
import { MemoryEnsemble } from '../world/memory-ensemble.ts'
import type { MemoryServer } from '../world/memory-server.ts'

/** Three voters, of which the third, which would lead, has no disk. */
function ensemble(world: MemoryEnsemble, started: readonly number[]): readonly MemoryServer[] {
  const membership = membershipOf({ voters: [1, 2, 3] })
  const servers = [1, 2, 3].map((id) => world.add(id, membership, { isDiskless: id === 3 }))
  for (const id of started) world.server(id).start()
  return servers
}

test('a voter without a disk observes the leader that the others elect, under an ID that no server has', () => {
  const world = new MemoryEnsemble()
  const servers = ensemble(world, [1, 2, 3])
  world.runUntilServing(servers)
  assert.equal(world.leader!.id, 2)
  assert.equal(world.server(3).term!.role, 'observing')
  const learners = [...world.leader!.engine!.learners()]
  const one = learners.find(({ serverId }) => serverOfLearner(serverId) === 3)
  assert.deepEqual(one, {
    serverId: disklessIdOf(3),
    isObserver: true,
    isFed: true,
    isVoter: false,
  })
  world.leader!.submit('a')
  world.runUntil(() => servers.every(({ delivered }) => delivered.length === 1))
})

test('no server leads by the vote, the epoch or the acknowledgement of a voter without a disk', () => {
  const world = new MemoryEnsemble()
  const servers = ensemble(world, [1, 3])
  world.run(30_000)
  assert.ok(servers.every(({ term }) => term === undefined))
  world.server(2).start()
  world.runUntilServing(servers)
  const leader = world.leader!
  const other = world.server(leader.id === 1 ? 2 : 1)
  other.isDiskHeld = true
  leader.submit('a')
  world.run(500)
  assert.ok(servers.every(({ delivered }) => delivered.length === 0))
})

test('a voter without a disk that joins an election late delays no other server, and finds the leader', () => {
  const world = new MemoryEnsemble()
  const servers = ensemble(world, [1, 2])
  world.runUntil(() => world.leader !== undefined)
  world.server(3).start()
  world.runUntil(() => world.server(3).term !== undefined)
  const { term } = world.leader!
  world.run(20_000)
  assert.equal(world.leader!.term, term)
  // It votes again once its disk is there.
  assert.equal(servers[2].term!.role, 'observing')
})

test('the ids of learners without a disk belong to no server, and map back to their servers', () => {
  for (const id of [0, 1, 3, 255, 1_000_000]) {
    assert.ok(disklessIdOf(id) < -1)
    assert.equal(serverOfLearner(disklessIdOf(id)), id)
    assert.equal(serverOfLearner(id), id)
  }
})
