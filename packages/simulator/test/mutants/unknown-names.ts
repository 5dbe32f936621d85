/**
 * Checks that mutants name only values that exist. An identifier that is not declared, or that was imported as a type, ends the mutant's
 * process with a ReferenceError, and a search would mistake that for the mutant.
 */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { stripTypeScriptTypes } from 'node:module'
import { basename, join } from 'node:path'
import { scratchDirectory } from '../../../../harness/scratch.ts'
import { rootDirectory } from '../../../../scripts/repository.ts'
import { filesOf, mutate, type Mutant } from './mutant.ts'

interface LintReport {
  readonly diagnostics: readonly { readonly filename: string; readonly message: string }[]
  readonly number_of_files: number
}

const oxlint = join(rootDirectory, 'node_modules/oxlint/bin/oxlint')

/**
 * Lints the changed files as Node runs them, without their types.
 * @param textOf a file, relative to `packages/`
 * @returns a message for each name that is not a value, by the mutant's name
 */
export function unknownNames(
  mutants: readonly Mutant[],
  textOf: (file: string) => string,
): ReadonlyMap<string, readonly string[]> {
  const cwd = scratchDirectory('mutants')
  const copies = mutants.flatMap((mutant) =>
    filesOf(mutant).map((file, index) => {
      const copy = `${mutant.name}.${index}.mjs`
      writeFileSync(join(cwd, copy), stripTypeScriptTypes(mutate(mutant, file, textOf(file))))
      return copy
    }),
  )
  const args = [oxlint, '--allow=all', '--deny=no-undef', '--format=json', ...copies]
  const { stdout } = spawnSync(process.execPath, args, { cwd, encoding: 'utf8', timeout: 60_000 })
  const report = JSON.parse(stdout) as LintReport
  assert.equal(report.number_of_files, copies.length)
  const unknown = new Map<string, readonly string[]>()
  for (const { name } of mutants) {
    const messages = report.diagnostics
      .filter(({ filename }) => basename(filename).startsWith(`${name}.`))
      .map(({ message }) => message)
    if (messages.length > 0) unknown.set(name, messages)
  }
  return unknown
}
