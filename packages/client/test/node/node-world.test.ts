import assert from 'node:assert/strict'
import { test } from 'node:test'
import { nodeWorld, realTimeWorld } from '../../src/node/node-world.ts'

const { clock } = nodeWorld

test("fake timers drive the alarms and deferred work of an application's client", async (t) => {
  t.mock.timers.enable()
  const run = t.mock.fn()
  clock.wakeAfter(60_000, () => clock.afterTurn(run))
  t.mock.timers.tick(60_000)
  assert.equal(run.mock.callCount(), 1)
  await new Promise<void>((resolve) => realTimeWorld.clock.wakeAfter(0, resolve))
  await new Promise<void>((resolve) => realTimeWorld.clock.afterTurn(resolve))
  assert.equal(run.mock.callCount(), 1)
})

test('deferred work runs once, without waiting for fake timers', async (t) => {
  t.mock.timers.enable()
  let count = 0
  await new Promise((resolve) => clock.afterTurn(() => resolve(count++)))
  t.mock.timers.runAll()
  assert.equal(count, 1)
})
