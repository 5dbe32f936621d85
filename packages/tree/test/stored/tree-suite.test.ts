/**
 * Runs the tree's own tests again on a stored tree with a cache of a few nodes. `npm run test:stored` adds the slow ones.
 * The remaining files test parts that are the same in both modes, or the internals of the in-memory mode.
 */
// Runs in a process of its own, because it imports other test files.
import { env } from 'node:process'

env['TREE_STORAGE'] = 'stored'

await import('../apache-fixtures.test.ts')
await import('../apply/fuzzy-replay.test.ts')
await import('../prepare/create2-in-multi.test.ts')
await import('../prepare/pending-changes.test.ts')
await import('../prepare/reserved-paths.test.ts')
