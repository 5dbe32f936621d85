/** Commands and recipes give the same results as in earlier releases, except for the listed corrections. */
import assert from 'node:assert/strict'
import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { packagesAt } from '../../harness/earlier-release.ts'
import { repositoryRoot } from '../../harness/repository.ts'
import { corrections } from './corrections.ts'
import { type ComparedRelease, comparedReleases, problemsWith } from './differences.ts'
import { observe, type Results } from './observe.ts'
import { commitsByVersion } from './release-table.ts'

const recipeProgram = join(import.meta.dirname, 'recipe-program.ts')

async function observeRelease(release: ComparedRelease): Promise<[ComparedRelease, Results]> {
  const packages = await packagesAt(commitsByVersion[release])
  const copy = join(packages, 'recipe-program.mts')
  copyFileSync(recipeProgram, copy)
  return [release, await observe(packages, copy)]
}

const [current, ...earlier] = await Promise.all([
  observe(join(repositoryRoot, 'packages'), recipeProgram),
  ...comparedReleases.map(observeRelease),
])
const results = { ...(Object.fromEntries(earlier) as Record<ComparedRelease, Results>), current }

for (const release of comparedReleases)
  test(`the results differ from those of ${release} by exactly the listed corrections`, () => {
    assert.deepEqual(problemsWith(release, results, corrections), [])
  })

test('the comparison finds the faults of 0.6.0', () => {
  const faulty = { ...results, current: results['0.6.0'] }
  const problems = problemsWith('0.5.0', faulty, corrections).join('\n')
  for (const fault of [
    /Not listed: exit shell setAcl/,
    /Not listed: node .*next-1798675201/,
    /Not listed: recipe config-of-writer delete as owner/,
    /Not listed: acl \/recipes\/config-of-writer\/history /,
    /Not listed: recipe resumed persistentTtlNode as reader/,
    /No longer corrected: .*--acl/,
  ])
    assert.match(problems, fault)
})
