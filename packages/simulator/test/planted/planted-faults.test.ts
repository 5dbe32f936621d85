/** The planted faults fit the code as it is. That the simulator finds them is for found-faults.slow.test.ts and `npm run planted`. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { allPlantedFaults } from './all-planted-faults.ts'
import { filesOf, plant, type PlantedFault } from './planted-fault.ts'
import { unknownNames } from './planted-names.ts'
import { readResults } from './results.ts'

const packages = new URL('../../../', import.meta.url)
const textOf = (file: string): string => readFileSync(new URL(file, packages), 'utf8')

/** Each mutant quotes the source, so it has to be updated whenever that code is redesigned. */
const mutantsPerCheckerMax = 2

/** The names in the last column of the models' tables of rules. */
function mutantsOfModelRules(): readonly string[] {
  const rows = textOf('../docs/internals/models.md').matchAll(/^\| `[A-Z_]+` \|.*\| `(.+)` \|$/gm)
  return Array.from(rows, ([, name]) => name)
}

for (const fault of allPlantedFaults) {
  test(`the fault ${fault.name} can be planted`, () => {
    for (const file of filesOf(fault)) {
      const text = textOf(file)
      assert.notEqual(plant(fault, file, text), text)
    }
  })
}

test('what is planted names only values that are there', () => {
  assert.deepEqual([...unknownNames(allPlantedFaults, textOf)], [])
})

test('a fault that takes a type for a value, or names what nobody declares, is found out', () => {
  const file = 'log/src/recovery/purge.ts'
  const original = 'export function purge('
  const faults = [
    ['type', 'new Disk()'],
    ['nobody', 'nobody()'],
  ].map(([name, call]): PlantedFault => {
    const edits = [{ file, original, planted: `${call}\n${original}` }]
    return { name, explanation: '', edits }
  })
  assert.deepEqual([...unknownNames(faults, textOf).keys()], ['type', 'nobody'])
})

test('the names of the faults are all different', () => {
  const names = allPlantedFaults.map(({ name }) => name)
  assert.equal(new Set(names).size, names.length)
})

test('results.json lists exactly the mutants that exist', () => {
  const names = allPlantedFaults.map(({ name }) => name)
  assert.deepEqual(Object.keys(readResults()).toSorted(), names.toSorted())
})

test("every mutant that a model's rule names exists", () => {
  const names = new Set(allPlantedFaults.map(({ name }) => name))
  const missing = mutantsOfModelRules().filter((name) => !names.has(name))
  assert.deepEqual(missing, [])
})

test("a checker has at most two mutants besides those of models' rules and ZooKeeper's bugs", () => {
  const results = readResults()
  const modelMutants = mutantsOfModelRules()
  const counted = allPlantedFaults
    .filter(({ name, jira }) => jira === undefined && !modelMutants.includes(name))
    .map(({ name }) => name)
  const namesByChecker = Map.groupBy(counted, (name) => results[name]?.checker)
  const overLimit = [...namesByChecker].filter(([, names]) => names.length > mutantsPerCheckerMax)
  assert.deepEqual(overLimit, [])
})

test('a fault whose place has changed is refused', () => {
  const file = 'log/src/recovery/purge.ts'
  const edit = { file, original: 'no such text', planted: '' }
  const fault = { name: 'stale', explanation: '', edits: [edit] }
  assert.throws(() => plant(fault, file, textOf(file)), /must be there once/)
})

test('a fault that makes no program of a file is refused', () => {
  const file = 'log/src/recovery/purge.ts'
  const edit = { file, original: 'export function purge(', planted: 'export function (purge(' }
  const fault = { name: 'broken', explanation: '', edits: [edit] }
  assert.throws(() => plant(fault, file, textOf(file)))
})
