/**
 * Preloaded with `--import` into a process that is to run with a fault: changes the fault's files while they are loaded. The fault's name
 * is in the environment, so that processes started from there have it too.
 *
 * Assertions are turned off there. Many would stop a mutant early, and then it would no longer show that a checker detects the bug.
 */
import { readFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { fileURLToPath } from 'node:url'
import { allPlantedFaults } from './all-planted-faults.ts'
import { faultVariable } from './fault-variable.ts'
import { filesOf, plant, withoutAssertions } from './planted-fault.ts'

const name = process.env[faultVariable]
const named = allPlantedFaults.find((it) => it.name === name)
if (named === undefined) throw new Error(`there is no fault "${name}" to plant`)
const fault = { ...named, edits: [...named.edits, withoutAssertions] }

const packages = new URL('../../../', import.meta.url)
const fileByUrl = new Map(filesOf(fault).map((file) => [new URL(file, packages).href, file]))

registerHooks({
  load(url, context, nextLoad) {
    const file = fileByUrl.get(url)
    if (file === undefined) return nextLoad(url, context)
    const source = plant(fault, file, readFileSync(fileURLToPath(url), 'utf8'))
    return { format: 'module-typescript', source, shortCircuit: true }
  },
})
