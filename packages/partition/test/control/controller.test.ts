import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { absent } from '@quorate/tree/store/node-store'
import { closeSession } from '../../src/control/close-session.ts'
import { isServed } from '../../src/model/records.ts'
import { copyOf, incomingCopies } from '../../src/rules/control-keys.ts'
import { findNode } from '../../src/rules/unit-pins.ts'
import { idOf } from '../rules/ruled-group.ts'
import { subtreeAt } from '../transfer/group-tree.ts'
import { UnreliableGroups } from './unreliable-groups.ts'

const unit = '/t/a'
const lock = { kind: 'create', path: `${unit}/lock`, flags: CreateMode.ephemeral } as const

function withUnits(units: readonly string[], seed = 1): UnreliableGroups {
  const world = new UnreliableGroups(seed)
  world.root.create('/t', ...units)
  return world
}

function placed(world: UnreliableGroups, units: readonly string[]): Promise<void> {
  return world.until(() => !world.isMoving && units.every((each) => world.ownerOf(each) !== 0))
}

test('units are spread evenly, and return when the number of groups is lowered to 0', async () => {
  const units = Array.from({ length: 90 }, (_, i) => `/t/${i}`)
  const world = withUnits(units.slice(0, 60))
  const controller = world.control(3)
  await placed(world, units.slice(0, 60))
  world.root.create(...units.slice(60))
  await placed(world, units)
  const counts = [1, 2, 3].map((id) => units.filter((each) => world.ownerOf(each) === id).length)
  assert.deepEqual(counts, [30, 30, 30])
  controller.stop()
  world.control(0)
  await world.until(() => world.placement.groups.length === 0)
  assert.ok(units.every((each) => copyOf(world.root.tree, each)?.state === 'active'))
})

test('a unit returns when it gets a quota, and leaves when it loses it', async () => {
  const world = withUnits([unit])
  world.control(1)
  await placed(world, [unit])
  const limits = `/zookeeper/quota${unit}/zookeeper_limits`
  world.root.create('/zookeeper/quota/t', `/zookeeper/quota${unit}`, limits)
  await world.pass(5_000)
  assert.equal(world.ownerOf(unit), 0)
  world.root.write({ kind: 'delete', path: limits })
  world.root.apply()
  await placed(world, [unit])
})

test('a recalled unit stays in the root group, and its records go after its deletion', async () => {
  const world = withUnits([unit])
  world.control(1)
  await placed(world, [unit])
  world.root.must('beginMove', { unit, to: 0, reason: 'test', restMs: 5_000 })
  await world.pass(4_000)
  assert.equal(world.ownerOf(unit), 0)
  world.root.write({ kind: 'delete', path: unit })
  world.root.apply()
  await world.until(() => world.placement.units.size === 0)
  assert.equal(copyOf(world.root.tree, unit), undefined)
})

test('a move is aborted if its target fails, and the leftover copy is swept', async () => {
  const world = withUnits([unit])
  world.control(1, (step) => step === 'compare' && world.down.add(1))
  await world.until(() => world.codes.includes('UNIT_MOVE_ABORTED'))
  assert.equal(copyOf(world.root.tree, unit)?.state, 'active')
  assert.equal(copyOf(world.group(1).tree, unit)?.state, 'sealed')
  world.root.write({ kind: 'delete', path: unit })
  world.root.apply()
  world.down.clear()
  await world.until(() => copyOf(world.group(1).tree, unit) === undefined)
  assert.equal(findNode(world.group(1).tree, unit), absent)
})

test('the copy is kept when an owner expires while the unit is frozen', async () => {
  const world = withUnits([unit])
  world.root.open(1).write(lock)
  world.root.apply()
  const steps: string[] = []
  world.control(1, (step) => {
    if (step === 'seal' && !steps.includes('seal')) world.root.expire(1)
    steps.push(step)
  })
  await placed(world, [unit])
  assert.deepEqual(
    steps.filter((step) => step === 'stage' || step === 'unseal'),
    ['stage', 'unseal'],
  )
  assert.equal(findNode(world.group(1).tree, lock.path), absent)
})

test('no ephemeral is deleted while one of the groups cannot block the session', async () => {
  const world = withUnits([unit])
  world.root.open(1).write(lock)
  world.control(2)
  await placed(world, [unit])
  world.root.must('recordAttachment', { session: '0x1', generation: 0, group: 2 })
  world.down.add(2)
  let outcome: string | undefined
  closeSession(world, { session: idOf(1), generation: 0 }, (result) => (outcome = result))
  await world.pass(10_000)
  assert.notEqual(findNode(world.group(1).tree, lock.path), absent)
  world.down.clear()
  await world.until(() => outcome === 'closed')
  assert.equal(findNode(world.group(1).tree, lock.path), absent)
})

test('a close skips no group that its placement does not know yet', async () => {
  const world = withUnits([unit])
  world.root.open(1).write(lock)
  const controller = world.control(1)
  await placed(world, [unit])
  controller.stop()
  const { groups, environment } = world
  const parts = { groups, environment, placement: new UnreliableGroups().placement }
  let outcome: string | undefined
  closeSession(parts, { session: idOf(1), generation: 0 }, (result) => (outcome = result))
  await world.until(() => outcome === 'closed')
  assert.equal(findNode(world.group(1).tree, lock.path), absent)
})

test('checkpoints stop when nothing advances, and keep the map of a silent group', async () => {
  const world = withUnits([unit])
  const { placement } = world
  world.control(2)
  await world.pass(5_000)
  const idle = placement.checkpoints.at(-1)!
  await world.pass(5_000)
  assert.equal(placement.zxid, idle.zxid)
  assert.ok(idle.mapZxid >= placement.units.get(unit)!.changedAt)
  world.down.add(2)
  world.root.create('/t/b')
  await world.pass(5_000)
  assert.ok(placement.checkpoints.at(-1)!.mapZxid < placement.units.get('/t/b')!.changedAt)
  world.down.clear()
  await world.until(
    () => placement.checkpoints.at(-1)!.mapZxid >= placement.units.get('/t/b')!.changedAt,
  )
})

test('a checkpoint has no zxids if it lacks a group that may have writes, as after a recovery', async () => {
  const world = withUnits([])
  const groupsWithZxids = async (): Promise<string[] | undefined> => {
    await world.pass(5_000)
    const { zxids } = world.placement.checkpoints.at(-1)!
    return zxids && Object.keys(zxids)
  }
  world.down.add(2)
  world.control(2)
  assert.deepEqual(await groupsWithZxids(), ['1'])
  world.root.call('markFounded', { id: 2 })
  assert.equal(await groupsWithZxids(), undefined)
  world.down.clear()
  assert.deepEqual(await groupsWithZxids(), ['1', '2'])
})

test('a unit has one owner and loses no write, with rival controllers and late commands', async () => {
  for (let seed = 1; seed <= 4; seed++) {
    const world = withUnits([unit], seed * 7_919)
    const { root } = world
    const below = (count: number): number => Math.floor(count * world.random())
    const servedBy = (): number[] =>
      [...world.groupsById]
        .filter(([id, { tree }]) =>
          isServed(copyOf(tree, unit)?.state ?? (id ? undefined : 'active')),
        )
        .map(([id]) => id)
    world.check = () => assert.ok(servedBy().length <= 1, `seed ${seed}`)
    world.faultRate = 0.1
    const controllers = [world.control(2)]
    const kept = new Set([unit])
    let lastPosition = 0
    for (let session = 1; session <= 60; session++) {
      await world.pass(1 + below(80))
      if (below(2) === 0) root.call('beginMove', { unit, to: below(3), reason: '', restMs: 0 })
      if (below(6) === 0) {
        const deposed = controllers.at(-1)!
        world.after(below(30), () => deposed.stop())
        controllers.push(world.control(2))
      }
      root.open(session)
      const [id] = servedBy()
      const group = world.group(id ?? 0)
      if (id !== undefined && id !== 0) {
        const args = { session: `0x${session.toString(16)}`, generation: 0 }
        group.must('attach', { ...args, ...root.must('recordAttachment', { ...args, group: id }) })
      }
      const flags = below(3) === 0 ? CreateMode.ephemeral : CreateMode.persistent
      const create = { kind: 'create', path: `${unit}/${session}`, flags, session } as const
      if (group.admit(create) === 0) {
        assert.equal(group.write(create), 0)
        assert.ok(group.apply().tree.position > lastPosition, `seed ${seed}`)
        lastPosition = group.tree.position
        if (flags === CreateMode.persistent) kept.add(create.path)
      }
      world.after(below(200), () => root.expire(session))
    }
    world.faultRate = 0
    await world.pass(3_000)
    await placed(world, [unit])
    await world.until(() => root.sessions.size + world.placement.closingSessions.size === 0)
    await world.until(() =>
      [0, 1, 2].every((id) => incomingCopies(world.group(id).tree).length === 0),
    )
    assert.deepEqual(servedBy(), [world.ownerOf(unit)], `seed ${seed}`)
    assert.ok(world.codes.filter((code) => code === 'UNIT_MOVED').length > 3, `seed ${seed}`)
    const paths = subtreeAt(world.group(world.ownerOf(unit)).tree, unit).keys()
    assert.deepEqual(new Set(paths), kept, `seed ${seed}`)
  }
})
