import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defaultsOf, type RunRequest } from '../../src/run-request.ts'

function steadySeedsOf(asked: Partial<RunRequest>): readonly number[] {
  const seeds = Array.from({ length: 32 }, (_, at) => at + 1)
  return seeds.filter((seed) => defaultsOf({ ...asked, seed, topology: {} }).hasBursts !== true)
}

test('one default seed in sixteen has a steady load', () => {
  assert.deepEqual(steadySeedsOf({}), [1, 17])
})

test('a run that specifies its load or its clients gets no bursts', () => {
  for (const asked of [{ loadPerSecond: 5 }, { clientCount: 2 }, { realClientCount: 9 }])
    assert.equal(steadySeedsOf(asked).length, 32)
})

test('the budget of events does not shorten a requested duration', () => {
  assert.equal(defaultsOf({ seed: 1, topology: {}, durationMs: 60_000 }).stepsMax, Infinity)
})
