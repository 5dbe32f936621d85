import assert from 'node:assert/strict'
import { it } from 'node:test'
import { bootClock } from '../../src/node/boot-clock.ts'

it('counts a suspend, but not a wall clock that is set', () => {
  const at = { monotonic: 10, wall: 1e12, uptime: 5_000 }
  let uptimeReads = 0
  const nowMs = bootClock({
    monotonicMs: () => at.monotonic,
    wallMs: () => at.wall,
    uptimeMs() {
      uptimeReads++
      return at.uptime
    },
  })
  const pass = (monotonic: number, wall: number, uptime: number) => {
    const beforeMs = nowMs()
    at.monotonic += monotonic
    at.wall += wall
    at.uptime += uptime
    return nowMs() - beforeMs
  }
  assert.deepEqual([pass(700, 700, 700), uptimeReads], [700, 1])
  assert.equal(pass(5, 60_005, 60_005), 60_005)
  assert.equal(pass(5, 3_600_000, 10), 5)
  assert.equal(pass(5, -7_200_000, 0), 5)
  assert.equal(pass(5, 9_005, 9_005), 9_005)
})
