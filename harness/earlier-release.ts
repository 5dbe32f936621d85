/** Runs an earlier Quorate from the source in this clone's history, with the dependencies of this checkout. */
import { mkdirSync, readdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { QuorateProgram } from './quorate-server.ts'
import { repositoryRoot } from './repository.ts'
import { runChecked, tryCommand } from './run-program.ts'
import { scratchDirectory } from './scratch.ts'

/** @throws Error if the clone does not have the commit */
export async function quorateAt(commit: string): Promise<QuorateProgram> {
  const main = join(await packagesAt(commit), 'cli/src/main.ts')
  return new QuorateProgram([process.execPath, '--conditions=source', main], `quorate ${commit}`)
}

/**
 * @returns a temporary copy of the commit's `packages` directory. A program in it imports those packages under `--conditions=source`.
 * @throws Error if the clone does not have the commit
 */
export async function packagesAt(commit: string): Promise<string> {
  const packages = await directoryAt(commit, 'packages')
  symlinkSync(join(repositoryRoot, 'node_modules'), join(packages, '../node_modules'))
  // Node finds this directory first, so the packages import each other and not those of this checkout.
  const scope = join(packages, 'node_modules/@quorate')
  const names = readdirSync(packages)
  mkdirSync(scope, { recursive: true })
  for (const name of names) symlinkSync(join(packages, name), join(scope, name))
  return packages
}

/**
 * @param otherPaths are copied too, and keep their place relative to the directory
 * @returns a temporary copy of one of the commit's directories
 */
export async function directoryAt(
  commit: string,
  path: string,
  otherPaths: readonly string[] = [],
): Promise<string> {
  const problem = tryCommand(['git', '-C', repositoryRoot, 'cat-file', '-t', commit])
  if (problem !== undefined)
    throw new Error(
      `Cannot read commit ${commit} (${problem}). In a shallow clone, run "git fetch --unshallow".`,
    )
  const root = scratchDirectory('release')
  const archive = join(root, 'source.tar')
  await runChecked([
    'git',
    '-C',
    repositoryRoot,
    'archive',
    '-o',
    archive,
    commit,
    path,
    ...otherPaths,
  ])
  await runChecked(['tar', '-xf', archive, '-C', root])
  return join(root, path)
}
