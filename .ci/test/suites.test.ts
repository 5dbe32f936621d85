import assert from 'node:assert/strict'
import { globSync } from 'node:fs'
import { test } from 'node:test'
import { gatesOf, gateSecondsMax, plannedSeconds, suitesNamed } from '../plan.ts'
import { Rotation } from '../rotation.ts'
import { allSuites } from '../suites.ts'

const suites = allSuites(new Rotation('test'))
const gates = gatesOf(suites)

test('every test file belongs to exactly one suite', () => {
  const files = globSync('{.ci,*}/**/*.test.{ts,tsx,js,mjs,cjs}', {
    exclude: (path) => /(?:^|\/)(?:node_modules|dist)$/.test(path),
  })
  assert.deepEqual(suites.flatMap((suite) => suite.files ?? []).toSorted(), files.toSorted())
})

test('the recorded seconds of the gate are within its budget', () => {
  assert.ok(gateSecondsMax <= 20 * 60)
  for (const gate of gates)
    assert.ok(
      plannedSeconds(gate) <= gateSecondsMax,
      `${gate.at(-1)!.name} does not fit: split it, or shorten the fixed suites`,
    )
})

test('a rotating suite is in one gate, a long one in none, and every other suite in all', () => {
  const counts: Record<string, number> = { rotating: 1, full: 0 }
  for (const suite of suites)
    assert.equal(
      gates.filter((gate) => gate.includes(suite)).length,
      counts[suite.stage] ?? gates.length,
      suite.name,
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
