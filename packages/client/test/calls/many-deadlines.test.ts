/** Thousands of calls whose deadlines pass on a connection that is silent. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { ZooKeeper } from '../../src/index.ts'
import { FakeWorld } from '../support/fake-world.ts'

it('share their alarms, and each ends at its own deadline', async () => {
  const world = new FakeWorld()
  const zk = new ZooKeeper('a', { timeout: 30_000 }, world)
  await world.connect(zk)
  const alarmCount = world.alarmCount
  const startMs = world.clock.nowMs()
  const atMs: number[] = []
  for (let burst = 0; burst < 5; burst++) {
    for (let i = 0; i < 1_000; i++) {
      const deadlineMs = 100 + (i % 10)
      const dueAtMs = world.clock.nowMs() + deadlineMs
      zk.get('/a', { deadlineMs }).catch(() => atMs.push(world.clock.nowMs() - dueAtMs))
    }
    await world.advance(7)
  }
  assert.equal(world.alarmCount, alarmCount + 10)
  await world.advance(startMs + 200 - world.clock.nowMs())
  assert.equal(atMs.length, 5_000)
  assert.ok(atMs.every((lateMs) => lateMs >= -1 && lateMs <= 1))
  assert.equal(world.alarmCount, alarmCount)
})
