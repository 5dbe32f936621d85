/** A scratch project that finds the built packages as a user's program does: in a clone, after `npm install`, or from the client's tarball. */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { repositoryRoot } from '../../../harness/repository.ts'
import { runChecked, runProgram } from '../../../harness/run-program.ts'
import { scratchDirectory } from '../../../harness/scratch.ts'
import { packTarballs } from '../../../scripts/package-tarballs.ts'
import type { NamesByGroup } from './surface.ts'

/** @returns the project's directory. Each of its folders has a `load.mjs` that imports from there. */
export async function createUserProject(): Promise<string> {
  const project = scratchDirectory('user')
  for (const folder of ['clone', 'installed', 'packed']) {
    mkdirSync(join(project, folder))
    writeFileSync(join(project, folder, 'load.mjs'), 'export const load = (name) => import(name)\n')
  }
  // In a clone, `quorate` is packages/cli. After an installation, it is the root package.
  symlinkSync(join(repositoryRoot, 'node_modules'), join(project, 'node_modules'))
  mkdirSync(join(project, 'installed/node_modules'))
  symlinkSync(repositoryRoot, join(project, 'installed/node_modules/quorate'))

  // The manual gives two names under which the tarball can be installed.
  const client = join(project, 'packed/node_modules/@quorate/client')
  mkdirSync(client, { recursive: true })
  const [tarball] = await packTarballs(['client'], project)
  await runChecked(['tar', '-xzf', tarball!.path, '--strip-components=1', '-C', client])
  symlinkSync(client, join(project, 'packed/node_modules/quorate'))
  return project
}

/** Compiles an import of each type. @returns the compiler's errors */
export async function typeErrors(project: string, typesByEntry: NamesByGroup): Promise<string> {
  const files = Object.entries(typesByEntry).map(([entry, names], index) => {
    const [specifier, folder = 'clone'] = entry.split(':').toReversed()
    const file = `${folder}/types-${index}.mts`
    writeFileSync(join(project, file), `export type { ${names.join(', ')} } from '${specifier}'\n`)
    return file
  })
  const compilerOptions = { module: 'nodenext', noEmit: true, skipLibCheck: true, types: [] }
  writeFileSync(join(project, 'tsconfig.json'), JSON.stringify({ files, compilerOptions }))
  const { status, output, errors } = await runProgram({
    command: join(repositoryRoot, 'node_modules/.bin/tsc'),
    args: ['-p', project, '--pretty', 'false'],
    timeoutMs: 180_000,
  })
  return status === 0 ? '' : `tsc exited with ${status}:\n${output}${errors}`
}
