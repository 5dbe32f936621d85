import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { copyOf } from '../../src/rules/control-keys.ts'
import { subtreeAt } from '../transfer/group-tree.ts'
import { MovingUnit, unit } from './moving-unit.ts'

const intent = { unit, to: 1, reason: 'test', restMs: 0 }

test('a unit keeps its nodes, and its zxids keep rising, on its way out and back', () => {
  const world = new MovingUnit()
  world.root.create(`${unit}/x`, `${unit}/x/y`)
  const nodes = subtreeAt(world.root.tree, unit)
  for (const to of [1, 2, 0]) {
    const before = world.groups[world.record?.group ?? 0].tree.position
    world.move(to)
    assert.deepEqual(subtreeAt(world.groups[to].tree, unit), nodes)
    assert.ok(world.groups[to].tree.position > before)
  }
  for (const id of [1, 2]) assert.equal(copyOf(world.groups[id].tree, unit), undefined)
})

test('a replaced attempt can neither freeze nor commit', () => {
  const world = new MovingUnit()
  world.move(1)
  const old = world.copy(world.begin(2))
  world.source.must('thaw', world.renew())
  assert.equal(world.source.refusal('freeze', old), 'stale')
  for (const name of ['commitMove', 'renewMove', 'abortMove'] as const)
    assert.equal(world.root.refusal(name, old), 'stale')
})

test('a late thaw does not undo the freeze of its own attempt', () => {
  const world = new MovingUnit()
  const own = world.copy(world.begin(1))
  world.source.must('thaw', own)
  assert.equal(copyOf(world.source.tree, unit)?.state, 'frozen')
})

test('a group that a unit has left refuses the late commands of its arrival', () => {
  const world = new MovingUnit()
  const old = world.move(1)
  world.move(2)
  const left = world.groups[1]
  assert.equal(left.refusal('stage', old), 'stale')
  assert.equal(left.refusal('activate', { ...old, from: 0, releasedAt: 1 }), 'stale')
  assert.equal(world.groups[2].refusal('purge', old), 'stale')
})

test('a recall replaces an uncommitted move, and waits for a committed one', () => {
  const world = new MovingUnit()
  world.move(1)
  const old = world.copy(world.begin(2))
  assert.equal(world.root.refusal('beginMove', intent), 'busy')
  const recall = world.begin(0)
  assert.equal(world.root.refusal('commitMove', old), 'stale')
  world.complete(world.copy(recall))
  world.root.must('commitMove', world.copy(world.begin(1)))
  assert.equal(world.root.refusal('beginMove', { ...intent, to: 0 }), 'busy')
})

test('a move that cannot succeed is refused with the reason', () => {
  const { root } = new MovingUnit()
  root.write({ kind: 'create', path: '/t/e', flags: CreateMode.ephemeral })
  root.create('/t/q', ...['t', 't/q', 't/q/zookeeper_limits'].map((it) => `/zookeeper/quota/${it}`))
  root.must('retireGroup', { id: 2 })
  const cases = [
    [{ unit: '/t/e' }, /top node is ephemeral/],
    [{ unit: '/t/q' }, /quota/],
    [{ unit: '/t/missing' }, /does not exist/],
    [{ unit: `${unit}/x` }, /not the top node/],
    [{ to: 2 }, /retiring/],
    [{ to: 9 }, /no group 9/],
  ] as const
  for (const [change, message] of cases) {
    const outcome = root.call('beginMove', { ...intent, ...change })
    assert.ok(!outcome.ok && outcome.refusal === 'invalid')
    assert.match(outcome.message, message)
  }
})

test('a unit that is deleted during its copy is not frozen', () => {
  const world = new MovingUnit()
  const own = world.begin(1)
  assert.equal(world.root.write({ kind: 'delete', path: unit }), ErrorCode.Ok)
  assert.equal(world.root.refusal('freeze', own), 'invalid')
})

test('a group is removed only when no unit is in it or moving to it', () => {
  const world = new MovingUnit()
  world.root.propose('beginMove', intent)
  world.root.propose('retireGroup', { id: 1 })
  assert.equal(world.root.refusal('removeGroup', { id: 1 }), 'busy')
  world.move(1)
  world.move(2)
  world.root.must('removeGroup', { id: 1 })
  assert.equal(world.root.refusal('addGroup', { id: 1, founders: [1] }), 'stale')
})

test('other patterns than the stored ones are refused', () => {
  assert.equal(new MovingUnit().root.refusal('initialise', { patterns: ['/u/*'] }), 'invalid')
})

test('arbitrary arguments get an outcome and never throw', () => {
  const world = new MovingUnit()
  let state = 1
  const pick = <T>(items: readonly T[]): T =>
    items[(state = (state * 48_271) % 2_147_483_647) % items.length]
  const junk = [null, -1, 1.5, '', '/t/\0', '0x0', [], {}, [null], true, 2 ** 60]
  const valid = { unit, session: '0x1', sessions: ['0x2'], reason: '', positions: { 0: 1 } }
  const numbers = ['attempt', 'to', 'from', 'restMs', 'id', 'page', 'pageCount', 'ticket', 'group']
  const names = ['beginMove', 'stage', 'importPage', 'freeze', 'purge', 'attachOwners', 'attach']
  names.push('updateGroup', 'checkpoint', 'finishClose', 'status', 'constructor', '__proto__')
  const refusals = new Set<string | undefined>()
  for (let round = 0; round < 2_000; round++) {
    const fields = [...Object.entries(valid), ...numbers.map((name) => [name, pick([0, 1, 2])])]
    const args = Object.fromEntries(fields)
    args[pick(Object.keys(args))] = pick(junk)
    const group = pick(world.groups)
    group.propose(pick(names), pick([args, args, args, pick(junk)]), Uint8Array.of(1, 2, 3))
    refusals.add((group.apply().tree.control.lastResult as { refusal?: string }).refusal)
  }
  assert.ok(['invalid', 'stale', undefined].every((each) => refusals.has(each)))
})
