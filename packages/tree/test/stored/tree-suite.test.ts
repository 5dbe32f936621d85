/**
 * Runs the tree's own tests again on a stored tree with a cache of a few nodes. `npm run test:stored` adds the slow ones.
 * The remaining files test parts that are the same in both modes, or the internals of the in-memory mode.
 */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { test } from 'node:test'
import { configureGlobal } from 'fast-check'

// The storage mode is fixed when a module is first imported, so this file runs itself again in a new process.
const childFlag = '--stored-suite'

if (process.argv.includes(childFlag)) {
  configureGlobal({ seed: Number(process.env['PROPERTY_SEED'] ?? 1) })
  await import('../apache-fixtures.test.ts')
  await import('../apply/fuzzy-replay.test.ts')
  await import('../prepare/create2-in-multi.test.ts')
  await import('../prepare/pending-changes.test.ts')
  await import('../prepare/reserved-paths.test.ts')
  await import('../quota/quota-keeper.test.ts')
  await import('../tree.model.test.ts')
} else {
  test('the tests of the tree also pass on a stored tree', () => {
    const args = ['--conditions=source', import.meta.filename, childFlag]
    const env = { ...process.env, TREE_STORAGE: 'stored', NODE_TEST_CONTEXT: undefined }
    const { status, stdout, stderr } = spawnSync(process.execPath, args, { env, encoding: 'utf8' })
    assert.equal(status, 0, stdout + stderr)
  })
}
