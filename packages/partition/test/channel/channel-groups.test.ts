import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { PeerLink, PeerLinkListener } from '@quorate/consensus/engine/peer-link'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { GroupWorld } from '../group/group-world.ts'
import { TestLane } from '../group/test-lane.ts'

const id = 7n as SessionId

/** Group 1 with a replica on server 3 only, whose link the test can reach. */
function remoteWorld(hosts: readonly number[]) {
  const world = new GroupWorld()
  const endpoint = world.start(1)
  const remote: { link?: PeerLink; listener?: PeerLinkListener } = {}
  world.records.push({ id: 1, founders: [], hosts })
  world.acceptors.clear()
  world.acceptors.set('1/3', (link) => (remote.listener = endpoint.accept((remote.link = link))))
  const isReached = () => world.wait<boolean>((done) => world.groups.barrier(1, done))
  return { world, endpoint, remote, isReached }
}

test('a channel uses another host only after the local replica has refused twice', () => {
  const { world, isReached } = remoteWorld([1, 2, 3])
  assert.ok(isReached())
  assert.deepEqual(world.dialled, ['1/1', '1/2', '1/3', '1/1', '1/2', '1/3'])
})

test('a local replica takes over new work, and the remote channel ends with its last lane', () => {
  const { world, endpoint, remote, isReached } = remoteWorld([1, 3])
  const lane = new TestLane(world, 1, { id })
  isReached()
  world.acceptors.set('1/1', (link) => endpoint.accept(link))
  world.run(5_000)
  remote.link!.pause()
  const barriers: boolean[] = []
  world.groups.barrier(1, (reached) => barriers.push(reached))
  assert.ok(world.call(1, 'status', {}).ok)
  assert.deepEqual([barriers, lane.closure], [[], undefined])
  remote.link!.resume()
  world.run()
  assert.deepEqual(barriers, [true])
  lane.lane.close()
  world.run(2_000)
  remote.link!.pause()
  const { nowMs } = world
  assert.deepEqual([isReached(), world.nowMs], [true, nowMs])
})

test('a local replica takes over although the remote channel always has a call in flight', () => {
  const { world, endpoint, remote, isReached } = remoteWorld([1, 3])
  const { lane } = new TestLane(world, 1, { id })
  isReached()
  world.acceptors.set('1/1', (link) => endpoint.accept(link))
  const answered: number[] = []
  const asked = Array.from({ length: 30 }, (_, at) => at)
  for (const at of asked) {
    remote.link!.pause()
    world.groups.call(1, 'status', {}, ({ ok }) => ok && answered.push(at))
    world.run(70)
    remote.link!.resume()
    world.run()
  }
  assert.deepEqual([lane.isDetour, answered], [true, asked])
})

test('work for an unreachable group fails, lanes first, and retries are delayed', () => {
  const { world, isReached } = remoteWorld([2])
  const lane = new TestLane(world, 1, { id })
  assert.equal(
    world.wait((done) => world.groups.barrier(1, () => done(lane.closure))),
    'unavailable',
  )
  const outcome = world.call(1, 'status', {})
  assert.equal(!outcome.ok && outcome.refusal, 'unavailable')
  for (let i = 0; i < 8; i++) assert.equal(isReached(), false)
  assert.ok(world.nowMs > 1_000)
})

test('a remote channel stays open while it is idle, and ends when it falls silent', () => {
  const { world, remote } = remoteWorld([3])
  const lane = new TestLane(world, 1, { id })
  world.run(60_000)
  assert.equal(lane.closure, undefined)
  remote.link!.pause()
  world.run(4_000)
  assert.deepEqual([lane.closure, world.groups.position(1)], ['unavailable', 0])
})

test('a replica that stops closes its lanes as unavailable', () => {
  const { world, endpoint, isReached } = remoteWorld([3])
  const lane = new TestLane(world, 1, { id })
  isReached()
  endpoint.stop()
  world.run()
  assert.deepEqual([lane.closure, isReached()], ['unavailable', false])
  assert.deepEqual([lane.loss?.reason, lane.loss?.wasIdle], ['replica', true])
})

test('malformed input closes the channel at either end, and is logged', () => {
  const junk = Uint8Array.of(0, 0, 0, 5, 99, 0, 0, 0, 0)
  for (const end of ['gateway', 'group']) {
    const { world, remote, isReached } = remoteWorld([3])
    const lane = new TestLane(world, 1, { id })
    isReached()
    if (end === 'gateway') remote.link!.write(junk, 0, junk.length)
    else remote.listener!.received(junk, 0, junk.length)
    world.run()
    assert.deepEqual(
      [lane.closure, world.reports.at(-1)?.code],
      ['unavailable', 'PARTITION_CHANNEL_FAILED'],
    )
    assert.ok(isReached())
  }
})

test('a replica rejects a channel that is meant for another group', () => {
  const { world, endpoint } = remoteWorld([3])
  world.acceptors.set('0/1', (link) => endpoint.accept(link))
  assert.equal(world.call(0, 'status', {}).ok, false)
  assert.match(world.reports.at(-1)!.message, /belongs to group 1/)
})
