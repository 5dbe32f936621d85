import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { GroupEndpointParts } from '../../src/group/group-endpoint.ts'
import { Perms } from '@quorate/protocol/client/acl'
import type { WatchKind } from '@quorate/tree/watches/watch-table'
import * as fc from 'fast-check'
import { GroupWorld } from './group-world.ts'
import { TestLane } from './test-lane.ts'

/** The units /t/a and /t/b in the root group, a client that watches, and one that writes in group 1. */
function setUp(more: Partial<GroupEndpointParts> = {}) {
  const world = GroupWorld.started(more)
  const source = world.connect()
  const author = world.connect()
  for (const path of ['/t/a', '/t/a/x', '/t/b']) author.create(path)
  const target = new TestLane(world, 1, { id: source.id })
  return { world, source, author, target, writer: world.attach(1, author.id) }
}

test('adopted watches fire as those of a client that was in the target from the start', () => {
  const path = fc.constantFrom('/t/a', '/t/a/x', '/t/a/y', '/t/a/x/z')
  const watch = fc.tuple(
    fc.constantFrom('exists', 'children', 'persistent', 'persistentRecursive'),
    path,
  )
  const change = fc.tuple(
    fc.constantFrom('create', 'set', 'delete', 'createHidden'),
    fc.constantFrom('/t/a/x', '/t/a/y', '/t/a/x/z'),
  )
  const unreadable = [{ perms: Perms.all & ~Perms.read, id: { scheme: 'world', id: 'anyone' } }]
  fc.assert(
    fc.property(
      fc.array(watch, { maxLength: 5 }),
      fc.array(change, { minLength: 3, maxLength: 12 }),
      fc.nat(12),
      (watches, changes, adoptedAfter) => {
        const { world, source, target, writer } = setUp()
        const register = (lane: TestLane) => {
          lane.exists('/t/a/never', true)
          for (const [kind, at] of watches)
            if (kind === 'exists') lane.exists(at, true)
            else if (kind === 'children') lane.watchChildren(at)
            else lane.addWatch(at, kind)
        }
        const apply = ([kind, at]: (typeof changes)[number]) =>
          kind === 'createHidden' ? writer.create(at, { acl: unreadable }) : writer[kind](at)
        register(source)
        world.move('/t/a', 0, 1)
        const model = new TestLane(world, 1, { id: world.connect().id })
        register(model)
        changes.slice(0, adoptedAfter).forEach(apply)
        assert.equal(target.adopt(source.handovers[0]), 'adopted')
        changes.slice(adoptedAfter).forEach(apply)
        assert.deepEqual(target.notices, model.notices)
        assert.equal(world.must(0, 'status', {}).watchCount, 0)
      },
    ),
    { seed: 1, numRuns: 25 },
  )
})

test('an adoption before the activation is to be retried', () => {
  const { world, source, target } = setUp()
  source.exists('/t/a/x', true)
  const { activate } = world.release('/t/a', 0, 1)
  assert.equal(target.adopt(source.handovers[0]), 'retry')
  activate()
  assert.equal(target.adopt(source.handovers[0]), 'adopted')
})

test('watches follow a unit that has moved on again', () => {
  const { world, source, author, target, writer } = setUp()
  source.exists('/t/a/x', true)
  source.exists('/t/a/y', true)
  world.move('/t/a', 0, 1)
  writer.set('/t/a/x')
  world.move('/t/a', 1, 2)
  world.attach(2, author.id).create('/t/a/y')
  assert.equal(target.adopt(source.handovers[0]), 'adopted')
  assert.deepEqual(target.notices, ['changed /t/a/x', 'released /t/a'])
  assert.deepEqual(target.handovers[0].watches, [{ path: '/t/a/y', kind: 'data' }])
  const last = new TestLane(world, 2, { id: source.id })
  last.adopt(target.handovers[0])
  assert.deepEqual(last.notices, ['created /t/a/y'])
})

test('a recursive watch above units catches up on all of them once, and stays in the source', () => {
  const { world, source, author, target, writer } = setUp()
  source.addWatch('/t', 'persistentRecursive')
  source.exists('/t/b', true)
  world.move('/t/a', 0, 1)
  world.move('/t/b', 0, 1)
  writer.set('/t/a')
  writer.set('/t/b')
  for (const handover of source.handovers) assert.equal(target.adopt(handover), 'adopted')
  assert.deepEqual(target.notices.splice(0), ['changed /t/a', 'arrived /t/b', 'changed /t/b'])
  author.create('/t/c')
  world.move('/t/c', 0, 1)
  writer.set('/t/c')
  assert.deepEqual(source.notices.slice(2), ['created /t/c', 'released /t/c'])
  assert.deepEqual(target.notices, ['arrived /t/c', 'changed /t/c'])
})

test('a recursive watch that is set above an arrived unit hides none of its earlier events', () => {
  const { world, source, target, writer } = setUp()
  source.addWatch('/t/a', 'persistentRecursive')
  world.move('/t/a', 0, 1)
  writer.set('/t/a/x')
  target.addWatch('/', 'persistentRecursive')
  writer.set('/t/a')
  assert.equal(target.adopt(source.handovers[0]), 'adopted')
  // The gateway holds what follows the arrival until the adoption, and then sorts it by zxid.
  assert.deepEqual(target.notices, ['arrived /t/a', 'changed /t/a', 'changed /t/a/x'])
})

test('an adoption is lost once the journal has overflowed or expired', () => {
  const { world, source, target, writer } = setUp({
    journalLimits: { keptMs: 5_000, bytesMax: 1_000 },
  })
  for (const unit of ['/t/a', '/t/b']) {
    source.exists(unit, true)
    world.move(unit, 0, 1)
  }
  for (let i = 0; i < 10; i++) writer.set('/t/a')
  assert.deepEqual(
    source.handovers.map((each) => target.adopt(each)),
    ['lost', 'adopted'],
  )
  world.run(6_000)
  writer.set('/t/b')
  assert.equal(target.adopt(source.handovers[1]), 'lost')
})

type Change = (writer: TestLane) => unknown
const set: Change = (writer) => writer.set('/t/a/x')
const flicker: Change = (writer) => [writer.create('/t/a/x/y'), writer.delete('/t/a/x/y')]

test('the watches of a lost lane are adopted only if the Stats show no change that they may cover', () => {
  const cases: readonly (readonly [WatchKind, string, Change, string])[] = [
    ['data', '/t/a/x', set, 'lost'],
    ['data', '/t/a/x', flicker, 'adopted'],
    ['data', '/t/a/x', (writer) => writer.delete('/t/a/x'), 'lost'],
    ['data', '/t/a/x/y', flicker, 'lost'],
    ['data', '/t/a/x/y/z', set, 'adopted'],
    ['child', '/t/a/x', flicker, 'lost'],
    ['child', '/t/a/x', set, 'adopted'],
    ['persistent', '/t/a/x', set, 'lost'],
    ['persistent', '/t/a/x', flicker, 'lost'],
    ['persistent', '/t/a', set, 'adopted'],
    ['recursive', '/t/a', set, 'lost'],
    ['recursive', '/t/a', flicker, 'lost'],
    ['recursive', '/t/a/x', (writer) => writer.set('/t/a'), 'adopted'],
    ['recursive', '/t', () => {}, 'lost'],
  ]
  for (const [kind, path, change, expected] of cases) {
    const { world, target, writer } = setUp()
    world.move('/t/a', 0, 1)
    const releasedAt = world.groups.position(1)
    change(writer)
    const watches = [{ path, kind }]
    const outcome = target.adopt({ unit: '/t/a', to: 1, releasedAt, watches, isAfterLoss: true })
    assert.equal(outcome, expected, `${kind} ${path}`)
    assert.equal(world.must(1, 'status', {}).watchCount > 0, outcome === 'adopted')
  }
})

test('the watches of a lost lane are not adopted once their unit has left the group', () => {
  const { world, target } = setUp()
  world.move('/t/a', 0, 1)
  const releasedAt = world.groups.position(1)
  world.move('/t/a', 1, 2)
  const watches = [{ path: '/t/a', kind: 'data' }] as const
  assert.equal(
    target.adopt({ unit: '/t/a', to: 1, releasedAt, watches, isAfterLoss: true }),
    'lost',
  )
})

test('the checks of lost watches share a budget per turn, and one that can never fit is lost', () => {
  const { world, target } = setUp()
  world.move('/t/a', 0, 1)
  const releasedAt = world.groups.position(1)
  const handoverOf = (length: number) => {
    // Each costs two visits: the node and its child.
    const watches = Array.from({ length }, () => ({ path: '/t/a', kind: 'recursive' as const }))
    return { unit: '/t/a', to: 1, releasedAt, watches, isAfterLoss: true }
  }
  const outcomes: string[] = []
  for (const length of [3_000, 3_000])
    target.lane.adopt(handoverOf(length), (outcome) => outcomes.push(outcome))
  world.run(10)
  for (const length of [3_000, 5_001, 10_001]) outcomes.push(target.adopt(handoverOf(length)))
  assert.deepEqual(outcomes, ['adopted', 'retry', 'adopted', 'lost', 'lost'])
})
