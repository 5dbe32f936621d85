/** The main checkers of partitioned runs each detect a mutant. `npm run mutants:targeted -- --partitions` runs all of them. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { partitionMutants } from './definitions/partitions.ts'
import { search } from './seed-search.ts'

const checkerByBug = {
  'no-barrier-after-switch': 'cross-group-order',
  'reply-before-foreign-events': 'watch-events',
  'clean-up-without-block': 'session-fencing',
  'activated-before-release': 'unit-ownership',
  'offset-not-raised': 'rising-tokens',
  'partitioned-front-by-name': 'lock-exclusion',
  'partitioned-ack-before-fsync': 'commit-quorum',
  'partitioned-raft-ack-before-fsync': 'durable-messages',
}

describe('in a partitioned run', { concurrency: 2 }, () => {
  for (const [name, checker] of Object.entries(checkerByBug))
    test(`${checker} detects ${name}`, async () => {
      const mutant = partitionMutants.find((it) => it.name === name)!
      const { found } = await search(mutant, undefined, { seedCount: 6, wallMsMax: 60_000 })
      assert.equal(found?.checker, checker)
    })
})
