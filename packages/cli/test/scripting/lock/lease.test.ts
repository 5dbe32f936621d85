import assert from 'node:assert/strict'
import { it } from 'node:test'
import { ZooKeeper } from '@quorate/client/core'
import { FakeWorld } from '../../../../client/test/support/fake-world.ts'
import { Lease } from '../../../src/scripting/lock/lease.ts'

/** A session of 30 s, whose server answers nothing. The lease begins after `waitedMs`. */
async function leaseOf(waitedMs = 0) {
  const world = new FakeWorld()
  const zk = new ZooKeeper('a:1', { codec: 'bytes' }, world)
  await world.connect(zk)
  const startMs = world.clock.nowMs()
  await world.advance(waitedMs)
  const loss = new AbortController()
  const lease = new Lease(zk, { lost: loss.signal })
  return {
    world,
    lease,
    loss,
    endedAfterMs: lease.ending.then(() => world.clock.nowMs() - startMs),
  }
}

it('a lease without heartbeats stops and kills before the session can expire', async () => {
  const { world, lease, endedAfterMs } = await leaseOf()
  await world.advance(19_500)
  assert.deepEqual([await endedAfterMs, lease.killInMs], [16_500, 0])
})

it('the lease of a waiter counts from the last confirmation, not from its grant', async () => {
  const { world, lease, endedAfterMs } = await leaseOf(9_000)
  await world.advance(10_500)
  assert.equal(lease.killInMs, 0)
  assert.equal(await endedAfterMs, 16_500)
})

it('a lease shrinks when another server shortens the session timeout', async () => {
  const { world, endedAfterMs } = await leaseOf()
  await world.dropConnection(25)
  await world.accept({ timeOut: 6_000 })
  await world.advance(30_000)
  assert.equal(await endedAfterMs, 3_325)
})

it('a lease whose node is deleted ends at once, and leaves one second', async () => {
  const { world, lease, loss, endedAfterMs } = await leaseOf()
  await world.advance(3_000)
  loss.abort()
  assert.deepEqual([await endedAfterMs, lease.killInMs], [3_000, 1_000])
})

it('a lease has ended after a pause, before any timer fires', async () => {
  const { world, lease } = await leaseOf()
  world.stall(25_000)
  assert.match(lease.problem!, /no server has confirmed it/)
  assert.ok(lease.killInMs < 0)
})
