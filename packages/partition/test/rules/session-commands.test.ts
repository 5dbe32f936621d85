import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { absent } from '@quorate/tree/store/node-store'
import { LaneError } from '../../src/model/commands.ts'
import { TreePlacement } from '../../src/rules/tree-placement.ts'
import { findNode } from '../../src/rules/unit-pins.ts'
import { MovingUnit, unit } from './moving-unit.ts'
import { idOf } from './ruled-group.ts'

const session = '0x1'
const lock = { kind: 'create', path: `${unit}/lock`, flags: CreateMode.ephemeral } as const
const claim = { generation: 0, token: 'a' }

test('a session closes at once unless it has groups or an ephemeral in a frozen unit', () => {
  const world = new MovingUnit()
  const { root } = world
  const own = world.begin(1)
  root.write(lock)
  assert.equal(root.rules.admitClose(idOf(1), claim), ErrorCode.Ok)
  root.propose('freeze', own)
  assert.equal(root.rules.admitClose(idOf(1), claim), LaneError.mustCloseInSteps)
  assert.equal(root.rules.admitClose(idOf(2), claim), ErrorCode.Ok)
  world.attach(2, 1)
  assert.equal(root.rules.admitClose(idOf(2), claim), LaneError.mustCloseInSteps)
})

test('an old connection cannot close or attach a session that has reconnected', () => {
  const { root } = new MovingUnit()
  root.must('resumeSession', { session })
  assert.equal(root.rules.admitClose(idOf(1), claim), ErrorCode.SessionMoved)
  assert.equal(root.refusal('beginClose', { session, generation: 0 }), 'moved')
  assert.equal(root.refusal('recordAttachment', { session, generation: 0, group: 1 }), 'moved')
})

test('a closed session leaves no record, and its late attachment is refused', () => {
  const world = new MovingUnit()
  const { root } = world
  world.move(1)
  const group = world.attach(1, 1)
  group.write(lock)
  const { ticket } = root.must('recordAttachment', { session, generation: 0, group: 2 })
  const { groups, closingAt } = root.must('beginClose', { session, generation: 0 })
  assert.deepEqual(groups, [1, 2])
  assert.equal(root.refusal('resumeSession', { session }), 'closed')
  for (const step of ['block', 'cleanUp', 'block'] as const) {
    for (const id of groups) world.groups[id].must(step, { session, closingAt })
    assert.equal(group.admit(lock), ErrorCode.SessionExpired)
    assert.equal(world.groups[2].refusal('attach', { session, generation: 0, ticket }), 'stale')
  }
  root.must('finishClose', { session })
  root.must('finishClose', { session })
  assert.equal(findNode(group.tree, lock.path), absent)
  assert.equal(root.tree.timeoutMsBySession.has(idOf(1)), false)
  for (const { tree } of world.groups)
    assert.deepEqual([...tree.control.entries('session/'), ...tree.control.entries('attach')], [])
})

test('no ephemeral is deleted from a frozen or sealed copy', () => {
  const world = new MovingUnit()
  const { root } = world
  root.write(lock)
  const own = world.copy(world.begin(1))
  assert.deepEqual(root.must('attachOwners', { ...own, sessions: [session] }).closing, [])
  root.expire(1)
  const closing = { session, closingAt: root.tree.lastZxid }
  assert.equal(world.target.refusal('cleanUp', closing), 'busy')
  assert.equal(root.refusal('finishClose', { session }), 'busy')
  assert.deepEqual(root.must('attachOwners', { ...own, sessions: [session] }).closing, [session])
  world.complete(own)
  world.groups[1].must('cleanUp', closing)
  assert.equal(findNode(world.groups[1].tree, lock.path), absent)
})

test('the placement lists a session from its expiry to the end of its close', () => {
  const world = new MovingUnit()
  const { root } = world
  let { tree } = new MovingUnit().root
  const placement = new TreePlacement({ tree: () => tree })
  assert.equal(placement.closingSessions.size, 0)
  root.must('resumeSession', { session })
  root.expire(1)
  tree = root.tree
  assert.deepEqual([...placement.closingSessions], [idOf(1)])
  root.must('finishClose', { session })
  assert.equal(placement.closingSessions.size, 0)
  assert.equal(placement.session(idOf(1)), undefined)
})
