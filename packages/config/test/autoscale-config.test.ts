import assert from 'node:assert/strict'
import { it } from 'node:test'
import { resolveLines } from './config-fixture.ts'

it('autoscaling is off unless a range is set', () => {
  assert.equal(resolveLines('quorate.autoscale.cooldownMs=5').config.autoscale, undefined)
  assert.deepEqual(resolveLines('quorate.autoscale.observers=1..4 # reads').config.autoscale, {
    minObservers: 1,
    maxObservers: 4,
    targetUtilization: 0.6,
    connectionsPerServer: 5_000,
    sustainMs: 30_000,
    cooldownMs: 300_000,
    rebalances: true,
  })
})

it('an invalid range of observers is refused with its key', () => {
  for (const range of ['4', '4..1', '-1..2', '0..201', '1-3', '1...3', 'true'])
    assert.throws(() => resolveLines(`quorate.autoscale.observers=${range}`), {
      code: 'CONFIG_VALUE_INVALID',
      message: /quorate\.autoscale\.observers.*MIN\.\.MAX/,
    })
})
