import assert from 'node:assert/strict'
import { test } from 'node:test'
import { rethrow } from '../../src/disk/steps.ts'
import {
  loadAtOnce,
  loadInSlices,
  LoadProgressReporter,
  type SlicedLoad,
} from '../../src/recovery/sliced-load.ts'
import { flushingPacing } from '../../src/recovery/stored/flushing-pacing.ts'
import { readAll } from '../../src/recovery/stored/store-check.ts'
import { range } from '../log-builder.ts'

const progress = { file: 'a', doneBytes: 1, totalBytes: 100 }

test('progress is reported every two seconds, from the start of each load', () => {
  let count = 0
  const reporter = new LoadProgressReporter(() => count++)
  const counts = [0, 1_999, 2_000, 3_999, 13_999, 24_000, 26_000].map((nowMs) => {
    reporter.sliceLoaded(progress, nowMs)
    return count
  })
  assert.deepEqual(counts, [0, 0, 1, 1, 2, 2, 3])
})

test('a load into a store does not deepen the stack with each slice', () => {
  let count = 0
  function* load(): SlicedLoad<void> {
    while (++count < 20_000) yield progress
  }
  loadInSlices(
    load(),
    flushingPacing({}, (done) => done(), rethrow),
    rethrow,
  )
  assert.equal(count, 20_000)
})

test('the check of a store reads every entry in slices, unless the store verifies itself', () => {
  const entries = range(1, 130).map((key) => ({
    key: Uint8Array.of(key),
    value: new Uint8Array(0),
  }))
  const reader: Parameters<typeof readAll>[0] = {
    get: () => undefined,
    scan: ({ start }, limit) => entries.filter(({ key }) => key[0] >= start[0]).slice(0, limit),
  }
  const slices: number[] = []
  for (const each of [
    reader,
    {
      ...reader,
      *verify() {
        yield 0.5
      },
    },
  ])
    loadAtOnce(readAll(each, progress, 64), ({ doneBytes }) => slices.push(doneBytes))
  assert.deepEqual(slices, [64, 128, 50])
})
