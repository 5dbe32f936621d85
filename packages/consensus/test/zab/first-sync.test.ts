import assert from 'node:assert/strict'
import { test } from 'node:test'
import { membershipOf } from '../world/memberships.ts'
import { MemoryEnsemble } from '../world/memory-ensemble.ts'
import type { MemoryServer } from '../world/memory-server.ts'

const options = { reconfigEnabled: true, syncsBeforeVoting: true }

/** Voters 1 to 3 have committed one write. */
function servingEnsemble(): MemoryEnsemble {
  const world = new MemoryEnsemble()
  world.serve(world.addAll([1, 2, 3], membershipOf({ voters: [1, 2, 3] }), options))
  world.leader!.submit('a')
  world.runUntil(() => world.servers.every(({ delivered }) => delivered.length === 1))
  return world
}

/** Replaces the server with an empty one, which observes `voters`. */
function emptied(world: MemoryEnsemble, id: number, voters: readonly number[]): MemoryServer {
  world.server(id).crash()
  return world.add(id, membershipOf({ voters, observers: [id] }), options)
}

test('two emptied voters elect neither each other nor the third, even after a restart', () => {
  const world = servingEnsemble()
  const empty = [emptied(world, 2, [1, 3]), emptied(world, 3, [1, 2])]
  for (let count = 0; count < 2; count++) {
    for (const server of empty) server.start()
    world.run(60_000)
    assert.equal(world.leader, undefined)
    for (const server of empty) server.crash()
  }
  const waiting = world.reports.filter(({ code }) => code === 'WAITING_TO_JOIN')
  assert.deepEqual(
    waiting.map(({ serverId }) => serverId).toSorted((a, b) => a - b),
    [2, 2, 3, 3],
  )
})

test('an emptied voter does not elect a voter that lacks a committed write', () => {
  const world = servingEnsemble()
  world.server(1).crash()
  const zxid = world.leader!.submit('b')
  world.runUntil(() => world.server(2).delivered.length === 2)
  world.server(3).crash()
  emptied(world, 2, [1, 3]).start()
  world.server(1).start()
  world.run(60_000)
  assert.equal(world.leader, undefined)
  world.serve()
  assert.ok(world.servers.every(({ ledger }) => ledger.lastZxid === zxid))
})

for (const known of [
  [1, 3],
  [1, 4],
])
  test(`an emptied voter that knows servers ${known.join(' and ')} gets a snapshot, and then votes`, () => {
    const world = servingEnsemble()
    const server = emptied(world, 2, known)
    world.serve()
    assert.equal(server.term!.role, 'following')
    const first = world.reports.findLast(
      ({ serverId, fields }) => serverId === 2 && fields?.['kind'] === 'SNAP',
    )
    assert.equal(first?.code, 'SYNCHRONISING')
    world.server(3).crash()
    world.runUntil(() => world.leader !== undefined && world.leader.id !== 3)
    assert.ok(!world.hasReported('WAITING_TO_JOIN'))
  })
