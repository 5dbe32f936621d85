/**
 * Default seeds detect the mutants of the rule of removal whose search is short.
 * `npm run planted -- --removals --first-seed 3 --seed-step 6 --seeds 5` tries the same seeds on all.
 */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { removalFaults } from './faults/removals.ts'
import { readResults } from './results.ts'
import { search } from './seed-search.ts'

const simulatedSecondsMax = 3
/** Those of the first 30 seeds that concentrate on full volumes. */
const crowdedSeeds = { firstSeed: 3, seedStep: 6, seedCount: 5 }

describe('default seeds detect', { concurrency: 2 }, () => {
  const results = readResults()
  for (const fault of removalFaults) {
    const { seed, simulatedSeconds } = results[fault.name]
    if (seed !== crowdedSeeds.firstSeed || simulatedSeconds > simulatedSecondsMax) continue
    test(fault.name, async () => {
      const { found } = await search(fault, undefined, { ...crowdedSeeds, wallMsMax: 180_000 })
      assert.equal(found?.checker, 'file-removals')
    })
  }
})
