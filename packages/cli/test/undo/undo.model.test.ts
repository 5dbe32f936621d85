/** Compares the undo with a model over random histories. Set `PROPERTY_SEED` for other ones. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { playHistory } from './history-player.ts'
import { randomHistory } from './random-history.ts'

const seed = Number(process.env['PROPERTY_SEED'] ?? 1)
/** Enough to find a wrong rule for versions within a few seconds. */
const numRuns = 40
/** Each attempt to shrink a history starts a server. This limit lets a failure be reported before the test times out after 300 s. */
const timeLimit = { interruptAfterTimeLimit: 240_000, markInterruptAsFailure: true }

test('an undo leaves the nodes, values, ACLs and versions that the model predicts', async () => {
  const counts = { toPoint: 0, deleted: 0 }
  await fc.assert(
    fc.asyncProperty(randomHistory, (steps) => playHistory(steps, counts)),
    { seed, numRuns, ...timeLimit },
  )
  assert.ok(counts.toPoint > 0 && counts.deleted > 0, 'both kinds of undo must have had work')
})
