import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Series } from '@quorate/admin/v1/contract/series'
import { appendSamples, withGaps } from '../../../src/pages/overview/samples.ts'

function seriesAt(...seconds: readonly number[]): Series {
  const values = {
    readsPerSecond: 1,
    writesPerSecond: 1,
    latencyP50Ms: 1,
    latencyP99Ms: 1,
    connections: 1,
    sessions: 1,
    nodes: 1,
    watches: 1,
  }
  return {
    intervalMs: 1_000,
    samples: seconds.map((second) => ({ time: second * 1_000, ...values })),
  }
}

test('samples are appended once, and kept for five minutes', () => {
  assert.deepEqual(appendSamples(seriesAt(1, 2, 300), seriesAt(300, 301)), seriesAt(2, 300, 301))
})

test('missing samples become a gap, not a line', () => {
  assert.deepEqual(
    withGaps(seriesAt(1, 2, 60)).map(({ readsPerSecond }) => readsPerSecond),
    [1, 1, undefined, 1],
  )
})
