import assert from 'node:assert/strict'
import { it } from 'node:test'
import { SessionTimer } from '../../src/session/session-timer.ts'
import { FakeWorld } from '../support/fake-world.ts'

it('a stall is remembered until a longer one, or for its time', async () => {
  const world = new FakeWorld()
  const timer = new SessionTimer(world.clock, () => {})
  const stall = async (lateMs: number) => {
    timer.set(world.clock.nowMs() + 100, 1_000)
    world.stall(100 + lateMs)
    await world.advance(0)
    timer.set(Infinity, 1_000)
    return timer.longestStallMs(1_000)
  }
  assert.deepEqual([await stall(0), await stall(400), await stall(100)], [0, 400, 400])
  world.stall(800)
  assert.equal(await stall(50), 50)
})

it('a timer that is not set measures no stall', () => {
  const world = new FakeWorld()
  const timer = new SessionTimer(world.clock, () => {})
  world.stall(400)
  timer.set(Infinity, 1_000)
  assert.equal(timer.longestStallMs(1_000), 0)
})

for (const event of ['fires', 'is cancelled'])
  it(`an overdue timer measures the stall when it ${event}`, async () => {
    const world = new FakeWorld()
    const timer = new SessionTimer(world.clock, () => {})
    timer.set(world.clock.nowMs() + 100, 1_000)
    world.stall(300)
    if (event === 'fires') await world.advance(0)
    else timer.set(Infinity, 1_000)
    assert.equal(timer.longestStallMs(1_000), 200)
  })
