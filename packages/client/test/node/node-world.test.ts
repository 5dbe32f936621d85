import assert from 'node:assert/strict'
import { test } from 'node:test'
import { nodeWorld, realTimeWorld } from '../../src/node/node-world.ts'

const { clock } = nodeWorld

test("fake timers drive the alarms of an application's client, which may defer work", async (t) => {
  t.mock.timers.enable()
  let count = 0
  await new Promise<void>((resolve) => {
    clock.wakeAfter(60_000, () => {
      assert.equal(++count, 1)
      clock.afterTurn(resolve)
    })
    t.mock.timers.tick(60_000)
  })
})

test("deferred work runs once, at Vitest's fake immediate if that comes first", async (t) => {
  const fake = t.mock.fn((_run: () => void) => {})
  t.mock.property(globalThis, 'setImmediate', Object.assign(fake, { clock: {} }) as never)
  const run = t.mock.fn()
  clock.afterTurn(run)
  fake.mock.calls[0].arguments[0]()
  assert.equal(run.mock.callCount(), 1)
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
