import assert from 'node:assert/strict'
import { it } from 'node:test'
import { FakeWorld } from '../../../../client/test/support/fake-world.ts'
import type { Client } from '../../../src/connection/tool-session.ts'
import { Lease } from '../../../src/scripting/lock/lease.ts'

/** A lease of 20 s. Its server answers pings throughout, and heartbeats for `answersForMs`. */
function leaseOf(answersForMs: number) {
  const world = new FakeWorld()
  const startMs = world.clock.nowMs()
  const elapsedMs = (): number => world.clock.nowMs() - startMs
  const loss = new AbortController()
  const zk = {
    world,
    timeout: 20_000,
    get confirmedAtMs() {
      return world.clock.nowMs()
    },
    exists: () => (elapsedMs() <= answersForMs ? Promise.resolve({}) : new Promise(() => {})),
  }
  const lease = new Lease(zk as unknown as Client, { path: '/lock/node', lost: loss.signal })
  return { zk, world, lease, loss, endedAfterMs: lease.ending.then(elapsedMs) }
}

it('a lease without heartbeats stops and kills before the session can expire', async () => {
  const { world, lease, endedAfterMs } = leaseOf(30_000)
  await world.advance(48_000)
  assert.deepEqual([await endedAfterMs, lease.killInMs], [46_000, 0])
})

it('a lease shrinks when another server shortens the session timeout', async () => {
  const { zk, world, endedAfterMs } = leaseOf(3_000)
  zk.timeout = 10_000
  await world.advance(30_000)
  assert.equal(await endedAfterMs, 11_000)
})

it('a lease whose node is deleted ends at once, and leaves one second', async () => {
  const { world, lease, loss, endedAfterMs } = leaseOf(Infinity)
  await world.advance(3_000)
  loss.abort()
  assert.deepEqual([await endedAfterMs, lease.killInMs], [3_000, 1_000])
})

it('a lease has ended after a pause, before any timer fires', () => {
  const { world, lease } = leaseOf(Infinity)
  world.stall(25_000)
  assert.match(lease.problem!, /no server has confirmed it/)
  assert.ok(lease.killInMs < 0)
})
