/** Default seeds detect the mutants of the rule for removing stored files. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { removalMutants } from './definitions/removals.ts'
import { search } from './seed-search.ts'

/** Those of the first 30 seeds that concentrate on full volumes. */
const crowdedSeeds = { firstSeed: 3, seedStep: 6, seedCount: 5 }

describe('default seeds detect', { concurrency: 2 }, () => {
  for (const mutant of removalMutants) {
    test(mutant.name, async () => {
      const { found } = await search(mutant, undefined, { ...crowdedSeeds, wallMsMax: 180_000 })
      assert.equal(found?.checker, 'file-removals')
    })
  }
})
