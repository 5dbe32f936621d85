// Runs in a process of its own, because it sets the clock.
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { onProgress, progressed } from '../../src/event-loop/progress.ts'

it('measures each event-loop iteration from its first progress, and gives up on an endless one', async (t) => {
  let nowMs = 0
  t.mock.method(performance, 'now', () => nowMs)
  const reportsMs: number[] = []
  t.after(onProgress((blockedMs) => reportsMs.push(blockedMs)))
  for (const stepsMs of [[100, 50, 30_000], [100], [100, 60]]) {
    await nextIteration()
    for (const stepMs of stepsMs) {
      nowMs += stepMs
      progressed()
    }
  }
  assert.deepEqual(reportsMs, [0, 50, 0, 0, 60])
})
