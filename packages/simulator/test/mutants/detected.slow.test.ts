/** The simulator detects the mutants whose seed search is short, according to results.json. `npm run mutants:targeted` runs all. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { allMutants } from './all-mutants.ts'
import { backupMutants } from './definitions/backups.ts'
import { partitionMutants } from './definitions/partitions.ts'
import { removalMutants } from './definitions/removals.ts'
import { search } from './seed-search.ts'
import { readResults } from './results.ts'

/** The budget of this test: the seeds per search, the simulated time of all searches together, and their number. */
const seedsMost = 3
const simulatedSecondsMost = 400
const searchesMost = 49
const wallMsMax = 180_000
/** Mutants of Raft and Paxos, and those with a scenario. */
const unbudgetedNames = new Set(
  allMutants.filter((it) => (it.consensus ?? it.scenario) !== undefined).map(({ name }) => name),
)

/** These have a test and a budget of their own. */
const separateNames = new Set(
  [...backupMutants, ...partitionMutants, ...removalMutants].map(({ name }) => name),
)

function shortSearches(): readonly { readonly name: string; readonly seedCount: number }[] {
  const found = Object.entries(readResults())
    .filter(([name]) => !separateNames.has(name))
    .filter(([, { seed, seedCount }]) => seed !== null && seedCount <= seedsMost)
    .map(([name, { seedCount, simulatedSeconds }]) => ({ name, seedCount, simulatedSeconds }))
    .toSorted((a, b) => a.simulatedSeconds - b.simulatedSeconds)
  let simulatedSeconds = 0
  return found.filter((it, at) => {
    simulatedSeconds += it.simulatedSeconds
    const isAffordable = at < searchesMost && simulatedSeconds <= simulatedSecondsMost
    return isAffordable || unbudgetedNames.has(it.name)
  })
}

describe('the simulator finds', { concurrency: 2 }, () => {
  const results = readResults()
  const shortNames = new Set(shortSearches().map(({ name }) => name))
  for (const mutant of allMutants) {
    const { name, isAlwaysSearched = false } = mutant
    if (!isAlwaysSearched && !shortNames.has(name)) continue
    const { seedCount } = results[name]
    test(`that ${mutant.explanation.toLowerCase().replace(/\.$/, '')} (${name})`, async () => {
      // Any change of the code makes other runs of the same seeds: some more may be needed than last time.
      const { found } = await search(mutant, undefined, {
        seedCount: 3 * seedCount + 3,
        wallMsMax,
      })
      assert.ok(found !== undefined)
      assert.doesNotMatch(found.message, /is not a function/, 'the mutant does not fit the code')
    })
  }
})
