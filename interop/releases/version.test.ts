/** A build after a release calls itself the next version with `-dev`. Needs the Git history. */
import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { repositoryRoot } from '../../harness/repository.ts'
import { runChecked } from '../../harness/run-program.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { currentVersion } from '../../scripts/repository.ts'
import { commitsByVersion } from './release-table.ts'
import { type Checkout, versionProblem } from './version-problem.ts'

test('the version names a recorded release only if the source is that of the release', async () => {
  const checkout = { directory: repositoryRoot, version: currentVersion(), commitsByVersion }
  assert.ifError(await versionProblem(checkout))
})

test('documentation and tests may change under the version of a release', async () => {
  const checkout = await releasedCheckout()
  for (const file of ['docs/page.md', 'packages/a/test/src/a.test.ts']) write(checkout, file)
  await commitAll(checkout.directory)
  assert.equal(await versionProblem(checkout), undefined)
})

for (const file of ['packages/a/src/index.ts', 'packages/b/src/new/file.ts', 'deploy/unit'])
  test(`a change to ${file} needs the next version, also before it is committed`, async () => {
    const checkout = await releasedCheckout()
    const expected = new RegExp(`${file}\\. Run: npm run set-version -- 0\\.10\\.0-dev$`)
    write(checkout, file)
    assert.match((await versionProblem(checkout))!, expected)
    await commitAll(checkout.directory)
    assert.match((await versionProblem(checkout))!, expected)
    assert.equal(await versionProblem({ ...checkout, version: '0.10.0-dev' }), undefined)
  })

test('the development version of a recorded release is refused', async () => {
  const checkout = { ...(await releasedCheckout()), version: '0.9.0-dev' }
  assert.match((await versionProblem(checkout))!, /already released.* 0\.10\.0-dev$/)
})

/** A new repository whose only commit is the release 0.9.0. */
async function releasedCheckout(): Promise<Checkout> {
  const directory = scratchDirectory('version')
  await runChecked(['git', 'init', '--quiet', directory])
  write({ directory }, 'packages/a/src/index.ts', 'released')
  return { directory, version: '0.9.0', commitsByVersion: { '0.9.0': await commitAll(directory) } }
}

function write({ directory }: Pick<Checkout, 'directory'>, file: string, text = 'changed'): void {
  mkdirSync(dirname(join(directory, file)), { recursive: true })
  writeFileSync(join(directory, file), text)
}

/** @returns the commit */
async function commitAll(directory: string): Promise<string> {
  const git = ['git', '-C', directory, '-c', 'user.name=test', '-c', 'user.email=test@example.com']
  await runChecked([...git, 'add', '--all'])
  await runChecked([...git, 'commit', '--quiet', '--message=Test'])
  return (await runChecked([...git, 'rev-parse', 'HEAD'])).trim()
}
