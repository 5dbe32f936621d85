import assert from 'node:assert/strict'
import { test } from 'node:test'
import { membershipOf } from '../world/memberships.ts'
import { textOf } from '../world/transactions.ts'
import { MemoryEnsemble } from '../world/memory-ensemble.ts'
import type { MemoryServer } from '../world/memory-server.ts'

function ensemble(world: MemoryEnsemble, ids: readonly number[]): MemoryServer[] {
  const membership = membershipOf({ voters: ids })
  const servers = world.addAll(ids, membership)
  for (const server of servers) server.start()
  return servers
}

function textsOf(server: MemoryServer): string[] {
  return server.ledger.applied.map(({ bytes }) => textOf(bytes))
}

test('three servers elect a leader, and all of them deliver what it proposes', () => {
  const world = new MemoryEnsemble()
  const servers = ensemble(world, [1, 2, 3])
  world.runUntilServing(servers)
  const { leader } = world
  assert.equal(leader?.id, 3)
  assert.equal(leader.term?.epoch, 1)
  leader.submit('a')
  leader.submit('b')
  world.runUntil(() => servers.every((it) => it.delivered.length === 2))
  for (const server of servers) assert.deepEqual(textsOf(server), ['a', 'b'])
})

test('a leader that crashes is followed by one that has all that was delivered', () => {
  const world = new MemoryEnsemble()
  const servers = ensemble(world, [1, 2, 3])
  world.runUntilServing(servers)
  world.leader!.submit('a')
  world.runUntil(() => servers.some((it) => it.delivered.length === 1))
  world.server(3).crash()
  world.runUntil(() => world.leader !== undefined && world.leader.id !== 3)
  assert.equal(world.leader!.term?.epoch, 2)
  assert.deepEqual(textsOf(world.leader!), ['a'])
  world.leader!.submit('b')
  world.server(3).start()
  world.runUntil(() => servers.every((it) => textsOf(it).length === 2))
})

test('one voter leads itself', () => {
  const world = new MemoryEnsemble()
  const [server] = ensemble(world, [1])
  world.runUntil(() => server.term !== undefined)
  server.submit('a')
  world.runUntil(() => server.delivered.length === 1)
})
