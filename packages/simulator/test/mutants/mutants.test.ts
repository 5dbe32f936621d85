/** The targeted mutants fit the source. detected.slow.test.ts and `npm run mutants:targeted` check that the simulator detects them. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { allMutants } from './all-mutants.ts'
import { filesOf, mutate, type Mutant } from './mutant.ts'
import { unknownNames } from './unknown-names.ts'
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

for (const mutant of allMutants) {
  test(`the mutant ${mutant.name} fits the source`, () => {
    for (const file of filesOf(mutant)) {
      const text = textOf(file)
      assert.notEqual(mutate(mutant, file, text), text)
    }
  })
}

test('mutants refer only to values that exist', () => {
  assert.deepEqual([...unknownNames(allMutants, textOf)], [])
})

test('a mutant that takes a type for a value, or names what nobody declares, is found out', () => {
  const file = 'log/src/recovery/purge.ts'
  const original = 'export function findPurgeable('
  const mutants = [
    ['type', 'new Disk()'],
    ['nobody', 'nobody()'],
  ].map(([name, call]): Mutant => {
    const edits = [{ file, original, replacement: `${call}\n${original}` }]
    return { name, explanation: '', edits }
  })
  assert.deepEqual([...unknownNames(mutants, textOf).keys()], ['type', 'nobody'])
})

test('the names of the mutants are all different', () => {
  const names = allMutants.map(({ name }) => name)
  assert.equal(new Set(names).size, names.length)
})

test('results.json lists exactly the mutants that exist', () => {
  const names = allMutants.map(({ name }) => name)
  assert.deepEqual(Object.keys(readResults()).toSorted(), names.toSorted())
})

test("every mutant that a model's rule names exists", () => {
  const names = new Set(allMutants.map(({ name }) => name))
  const missing = mutantsOfModelRules().filter((name) => !names.has(name))
  assert.deepEqual(missing, [])
})

test("a checker has at most two mutants besides those of models' rules and ZooKeeper's bugs", () => {
  const results = readResults()
  const modelMutants = mutantsOfModelRules()
  const counted = allMutants
    .filter(({ name, jira }) => jira === undefined && !modelMutants.includes(name))
    .map(({ name }) => name)
  const namesByChecker = Map.groupBy(counted, (name) => results[name]?.checker)
  const overLimit = [...namesByChecker].filter(([, names]) => names.length > mutantsPerCheckerMax)
  assert.deepEqual(overLimit, [])
})

test('a mutant whose place has changed is refused', () => {
  const file = 'log/src/recovery/purge.ts'
  const edit = { file, original: 'no such text', replacement: '' }
  const mutant = { name: 'stale', explanation: '', edits: [edit] }
  assert.throws(() => mutate(mutant, file, textOf(file)), /must be there once/)
})

test('a mutant that makes no program of a file is refused', () => {
  const file = 'log/src/recovery/purge.ts'
  const edit = {
    file,
    original: 'export function findPurgeable(',
    replacement: 'export function (findPurgeable(',
  }
  const mutant = { name: 'broken', explanation: '', edits: [edit] }
  assert.throws(() => mutate(mutant, file, textOf(file)))
})
