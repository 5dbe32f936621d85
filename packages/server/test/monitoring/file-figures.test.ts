import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sharedMeasurement } from '../../src/monitoring/file-figures.ts'

test('callers share a stalled measurement, and get the previous result after two seconds', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  let count = 0
  const measure = sharedMeasurement(
    async () => (++count === 1 ? 7 : new Promise<number>(() => {})),
    0,
  )
  assert.equal(await measure(), 7)
  const waiting = measure()
  t.mock.timers.tick(2_000)
  assert.deepEqual([await waiting, await measure(), count], [7, 7, 2])
})
