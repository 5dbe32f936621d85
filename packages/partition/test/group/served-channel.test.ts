import assert from 'node:assert/strict'
import { mock, test } from 'node:test'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { LaneTable } from '../../src/group/lane-table.ts'
import type { ServedChannel } from '../../src/group/served-channel.ts'
import { GroupWorld } from './group-world.ts'
import { TestLane } from './test-lane.ts'

/** A held channel with the lanes of a short and a long session. A standalone replica never holds, so the test makes its calls. */
function heldChannel(group: number) {
  const world = new GroupWorld()
  const accept = mock.method(world.start(group), 'accept')
  const openLane = mock.method(LaneTable.prototype, 'open')
  world.records.push({ id: group, founders: [1], hosts: [1] })
  const open = (id: bigint, timeoutMs: number) =>
    new TestLane(world, group, { id: id as SessionId, timeoutMs })
  const [, long] =
    group === 0 ? [world.connect(), world.connect()] : [open(1n, 4_000), open(2n, 40_000)]
  world.run(10)
  const channel = accept.mock.calls[0].result as ServedChannel
  const short = openLane.mock.calls[0].result!
  openLane.mock.restore()
  channel.hold()
  const timeOutShort = () => {
    short.released('timeout')
    short.drop()
    world.run()
  }
  return { world, long, open, timeOutShort }
}

test('a held channel ends when a lane that has timed out is replaced', () => {
  const { world, long, open, timeOutShort } = heldChannel(1)
  timeOutShort()
  assert.equal(long.closure, undefined)
  const replacement = open(1n, 4_000)
  world.run()
  assert.deepEqual([replacement.closure, long.loss?.wasIdle], ['unavailable', true])
})

test('a new lane waits in a held channel for about a third of its session timeout', () => {
  const { world, open } = heldChannel(1)
  const lane = open(3n, 4_000)
  world.run(1_000)
  assert.equal(lane.closure, undefined)
  world.run(1_100)
  assert.equal(lane.closure, 'unavailable')
})

test('a held channel of the root group keeps its long sessions', () => {
  const { world, long, open, timeOutShort } = heldChannel(0)
  timeOutShort()
  open(1n, 4_000)
  world.run(3_000)
  assert.equal(long.closure, undefined)
})
