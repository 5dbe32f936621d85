/** A version that names a release must describe that release's source. See "Versions" in CONTRIBUTING.md. */
import { runChecked } from '../../harness/run-program.ts'

export interface Checkout {
  readonly directory: string
  readonly version: string
  readonly commitsByVersion: Readonly<Record<string, string>>
}

/** What a release is built from. Documentation, tests and figures may change after it is recorded. */
const releasedPaths = [':(glob)packages/*/src/**', 'deploy']

/** Enough changed files to recognise the change. */
const namedFilesMax = 5

/** Includes changes that are not committed. @returns why the checkout cannot have its version, and what to do */
export async function versionProblem(checkout: Checkout): Promise<string | undefined> {
  const { directory, version, commitsByVersion } = checkout
  const release = version.replace(/-dev$/, '')
  const commit = commitsByVersion[release]
  if (commit === undefined) return undefined
  const [major, minor] = release.split('.')
  const remedy = `Run: npm run set-version -- ${major}.${Number(minor) + 1}.0-dev`
  if (version !== release)
    return `The version is ${version}, but ${release} is already released. ${remedy}`

  const list = (...args: readonly string[]): Promise<string> =>
    runChecked(['git', '-C', directory, ...args, '--', ...releasedPaths])
  const changed = await list('diff', '--name-only', commit)
  const added = await list('ls-files', '--others', '--exclude-standard')
  const files = (changed + added).split('\n').filter((file) => file !== '')
  if (files.length === 0) return undefined
  const named = files.slice(0, namedFilesMax).join(', ')
  return `The version is ${version}, but the source differs from that release (${commit}) in ${files.length} file(s), such as ${named}. ${remedy}`
}
