import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Outcome } from '../../src/model/commands.ts'
import { GroupWorld } from './group-world.ts'

test('a query sees the effects of the commands before it', () => {
  const world = GroupWorld.started()
  const move = { unit: '/t/a', attempt: 7 }
  world.groups.call(1, 'stage', move, () => {})
  assert.deepEqual(world.must(1, 'incomingCopies', {}), { copies: [move] })
})

test('calls with invalid arguments are refused', () => {
  const world = GroupWorld.started()
  const outcomes: Outcome<'status'>[] = [
    world.call(1, 'countBelow', { path: 1 } as never),
    world.call(1, 'ephemeralsOf', { session: 'x' }),
    world.call(1, 'exportPage', { unit: '/zookeeper', id: 1, sequence: 0 }),
    world.call(1, 'constructor' as never, {} as never),
    world.call(0, 'changeMember', { serverId: 2, role: 'voter' }),
  ] as never
  for (const outcome of outcomes) assert.equal(!outcome.ok && outcome.refusal, 'invalid')
})

test('an export is refused when its sequence is broken, or after it has been idle', () => {
  const world = GroupWorld.started()
  world.connect().create('/t/a')
  const isExported = (sequence: number) =>
    world.call(0, 'exportPage', { unit: '/t/a', id: 1, sequence }).ok
  assert.deepEqual([0, 2, 1].map(isExported), [true, false, true])
  world.run(62_000)
  assert.equal(isExported(2), false)
})

test('unit loads list the served units, busiest first', () => {
  const world = GroupWorld.started()
  const root = world.connect()
  for (const path of ['/t/a', '/t/b', '/t/b/x', '/t/c']) root.create(path)
  world.move('/t/c', 0, 1)
  const loadsOf = (group: number) =>
    world
      .must(group, 'unitLoads', { countMax: 9 })
      .units.map(({ unit, writeCount, nodeCount }) => `${unit} ${writeCount} ${nodeCount}`)
  assert.deepEqual([loadsOf(0), loadsOf(1)], [['/t/b 2 2', '/t/a 1 1'], ['/t/c 0 1']])
})

test('the position of an idle channel follows the group', () => {
  const world = GroupWorld.started()
  assert.ok(world.wait((done) => world.groups.barrier(1, done)))
  const before = world.groups.position(1)
  world.wait((done) =>
    world.groups.call(1, 'stage', { unit: '/t/a', attempt: 7 }, done, { serverId: 1 }),
  )
  world.run(100)
  assert.equal(world.groups.position(1), before + 1)
})
