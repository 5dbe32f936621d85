import assert from 'node:assert/strict'
import { globSync } from 'node:fs'
import { test } from 'node:test'
import { gateOf, gateSecondsMax, plannedSeconds, suitesNamed } from '../plan.ts'
import { Rotation } from '../rotation.ts'
import { allSuites } from '../suites.ts'

const suites = allSuites(new Rotation('test'))
const gates = Array.from({ length: 100 }, (_, key) => gateOf(suites, new Rotation(String(key))))

test('every test file belongs to exactly one suite', () => {
  const files = globSync('{.ci,*}/**/*.test.{ts,tsx,js,mjs,cjs}', {
    exclude: (path) => /(?:^|\/)(?:node_modules|dist)$/.test(path),
  })
  assert.deepEqual(suites.flatMap((suite) => suite.files ?? []).toSorted(), files.toSorted())
})

test('the recorded seconds of the gate are within its budget', () => {
  assert.ok(gateSecondsMax <= 20 * 60)
  for (const gate of gates) assert.ok(plannedSeconds(gate) <= gateSecondsMax)
})

test('every rotating suite gets its turn in the gate', () => {
  const rare = suites
    .filter(({ stage }) => stage === 'rotating')
    .filter((suite) => gates.filter((gate) => gate.includes(suite)).length < 2)
  assert.deepEqual(
    rare.map(({ name }) => name),
    [],
  )
})

test('a name selects one suite or a group, and an unknown name is refused', () => {
  for (const suite of suites) assert.deepEqual(suitesNamed(suites, [suite.name]), [suite])
  assert.equal(suitesNamed(suites, ['released', 'released/api']).length, 2)
  assert.throws(() => suitesNamed(suites, ['release']), /No suite is named "release"/)
})

test('the plan overlaps suites as far as their loads and stages allow', () => {
  const light = { name: 'a', command: '', stage: 'always', load: 'light', seconds: 10 } as const
  const three = [{ ...light }, { ...light }, { ...light }]
  assert.equal(plannedSeconds(three), 10)
  assert.equal(plannedSeconds([...three, light]), 20)
  assert.equal(plannedSeconds([light, { ...light, stage: 'static' }]), 20)
  assert.equal(plannedSeconds([light, { ...light, load: 'alone' }]), 20)
})
