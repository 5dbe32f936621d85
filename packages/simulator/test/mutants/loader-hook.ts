/**
 * Preloaded with `--import` into a process that is to run with a mutant: changes the mutant's files while they are loaded. The mutant's name
 * is in the environment, so that processes started from there have it too.
 *
 * Assertions are turned off there. Many would stop a mutant early, and then it would no longer show that a checker detects the bug.
 */
import { readFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { fileURLToPath } from 'node:url'
import { allMutants } from './all-mutants.ts'
import { mutantVariable } from './mutant-variable.ts'
import { filesOf, mutate, withoutAssertions } from './mutant.ts'

const name = process.env[mutantVariable]
const named = allMutants.find((it) => it.name === name)
if (named === undefined) throw new Error(`there is no mutant "${name}"`)
const mutant = { ...named, edits: [...named.edits, withoutAssertions] }

const packages = new URL('../../../', import.meta.url)
const fileByUrl = new Map(filesOf(mutant).map((file) => [new URL(file, packages).href, file]))

registerHooks({
  load(url, context, nextLoad) {
    const file = fileByUrl.get(url)
    if (file === undefined) return nextLoad(url, context)
    const source = mutate(mutant, file, readFileSync(fileURLToPath(url), 'utf8'))
    return { format: 'module-typescript', source, shortCircuit: true }
  },
})
