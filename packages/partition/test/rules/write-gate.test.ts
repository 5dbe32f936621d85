import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { LaneError } from '../../src/model/commands.ts'
import { MovingUnit, unit } from './moving-unit.ts'

const set = { kind: 'setData', path: unit } as const
const outside = { kind: 'create', path: '/other' } as const

test('a freeze refuses writes and the cleaner as soon as it is proposed', () => {
  const world = new MovingUnit()
  const own = world.begin(1)
  assert.equal(world.root.admit(set), ErrorCode.Ok)
  world.root.propose('freeze', own)
  assert.equal(world.root.admit(set), LaneError.retry)
  assert.equal(world.root.admit([outside, set]), LaneError.retry)
  assert.equal(world.root.rules.mayClean(utf8Encode(`${unit}/container`)), false)
  assert.equal(world.root.rules.mayClean(utf8Encode('/other')), true)
})

test('after a retry, the lane is refused until its token changes', () => {
  const world = new MovingUnit()
  world.move(1)
  assert.equal(world.root.admit(set, { token: 'a' }), LaneError.retry)
  assert.equal(world.root.admit(outside, { token: 'a' }), LaneError.retry)
  assert.equal(world.root.admit({ kind: 'delete', path: '/' }, { token: 'a' }), ErrorCode.Ok)
  assert.equal(world.root.admit(outside, { token: 'b' }), ErrorCode.Ok)
})

test('a data group admits only the attached generation', () => {
  const world = new MovingUnit()
  world.move(1)
  assert.equal(world.groups[1].admit(set), ErrorCode.SessionExpired)
  const group = world.attach(1, 1)
  assert.equal(group.admit(set), ErrorCode.Ok)
  assert.equal(group.admit(outside), ErrorCode.BadArguments)
  const { generation, ticket } = world.root.must('resumeSession', { session: '0x1' })
  group.must('attach', { session: '0x1', generation, ticket })
  assert.equal(world.root.admit(outside), ErrorCode.SessionMoved)
  assert.equal(group.admit(set), ErrorCode.SessionMoved)
  assert.equal(group.admit(set, { generation }), ErrorCode.Ok)
  assert.equal(group.refusal('attach', { session: '0x1', generation: 0, ticket }), 'moved')
})

test('only a delete of the top node that would succeed must return to the root group', () => {
  const world = new MovingUnit()
  world.root.create(`${unit}/child`)
  world.move(1)
  const group = world.attach(1, 1)
  const top = { kind: 'delete', path: unit } as const
  assert.equal(group.admit(top), ErrorCode.Ok)
  assert.equal(group.admit([{ kind: 'delete', path: `${unit}/child` }, top]), LaneError.mustReturn)
  group.write({ kind: 'delete', path: `${unit}/child` })
  assert.equal(group.admit(top), LaneError.mustReturn)
})

test('the root group answers the creates of top nodes, wherever the unit is', () => {
  const world = new MovingUnit()
  world.move(1)
  const create = { kind: 'create', path: unit } as const
  const sequential = { ...create, flags: CreateMode.persistentSequential }
  assert.equal(world.root.admit(create), ErrorCode.Ok)
  assert.equal(world.root.write(create), ErrorCode.NodeExists)
  assert.equal(world.root.admit([create, set]), ErrorCode.Ok)
  assert.equal(world.root.admit([set, create]), LaneError.retry)
  assert.equal(world.root.admit(sequential), ErrorCode.Ok)
  assert.equal(world.root.admit({ ...sequential, path: `${unit}/` }), LaneError.retry)
})

test('a quota above units is refused', () => {
  const { root } = new MovingUnit()
  const errorOf = (path: string): number =>
    root.admit({ kind: 'create', path: `/zookeeper/quota${path}/zookeeper_limits` })
  assert.deepEqual(['/t', unit, '/other'].map(errorOf), [ErrorCode.BadArguments, 0, 0])
})

test('a pause holds writes, commands and expiry until it is resumed or runs out', () => {
  const { root } = new MovingUnit()
  const paused = root.must('pauseWrites', { id: 'a', durationMs: 100 })
  assert.equal(root.admit(set), LaneError.retry)
  assert.equal(root.refusal('resumeSession', { session: '0x1' }), 'busy')
  assert.equal(root.refusal('pauseWrites', { id: 'b', durationMs: 100 }), 'busy')
  root.expire(2)
  assert.equal(root.tree.timeoutMsBySession.size, 2)
  assert.deepEqual(root.must('resumeWrites', { id: 'a' }), paused)
  assert.deepEqual(root.must('resumeWrites', { id: 'a' }), paused)
  assert.equal(root.refusal('pauseWrites', { id: 'a', durationMs: 100 }), 'stale')
  root.must('pauseWrites', { id: 'b', durationMs: 100 })
  root.nowMs += 100
  assert.equal(root.admit(set), ErrorCode.Ok)
  assert.equal(root.refusal('resumeWrites', { id: 'b' }), 'stale')
})
