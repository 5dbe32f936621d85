/** Thousands of calls whose deadlines pass on a connection that is silent. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { it } from 'node:test'
import { ZooKeeper } from '../../src/index.ts'
import { ZooKeeper as NodeZooKeeper } from '../../src/node/index.ts'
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

/**
 * Due timers always run first, however late. So a call must have ended by the event-loop iteration after a
 * timer that was due 50 ms later, whether the machine is busy or idle.
 */
it('end within 50 ms of a loop that is free', async () => {
  const server = createServer((socket) => socket.on('error', () => {}))
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const zk = new NodeZooKeeper(`127.0.0.1:${(server.address() as AddressInfo).port}`)
  const late: number[] = []
  const looks = Array.from({ length: 2_000 }, (_, i) => {
    const deadlineMs = 20 + (i % 100)
    let isOver = false
    zk.get('/a', { deadlineMs }).catch(() => (isOver = true))
    return new Promise<void>((resolve) => {
      const look = (): void => {
        if (!isOver) late.push(deadlineMs)
        resolve()
      }
      setTimeout(() => setImmediate(look), deadlineMs + 50)
    })
  })
  await Promise.all(looks)
  await zk.close()
  server.close()
  assert.deepEqual(late, [])
})
