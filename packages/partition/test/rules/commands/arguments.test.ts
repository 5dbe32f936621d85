import assert from 'node:assert/strict'
import { test } from 'node:test'
import { UnitPatterns } from '../../../src/model/unit-patterns.ts'
import { argumentProblem } from '../../../src/rules/commands/arguments.ts'

const patterns = new UnitPatterns(['/t/*'])
const record = { id: 1, founders: [], hosts: [1, 2] }

test('a command may omit optional arguments, and have unknown ones', () => {
  const checkpoint = { mapZxid: 0, positions: { 0: 5, 1: 7 }, later: true }
  assert.equal(argumentProblem('checkpoint', checkpoint, patterns), undefined)
  assert.equal(
    argumentProblem('updateGroup', { record: { ...record, later: 1 } }, patterns),
    undefined,
  )
})

test('an invalid argument is named with its value', () => {
  for (const positions of [[], null, { constructor: 1 }, { '01': 1 }, { 1: -1 }])
    assert.equal(
      argumentProblem('checkpoint', { mapZxid: 0, positions }, patterns),
      `The argument positions of checkpoint is invalid: ${JSON.stringify(positions)}.`,
    )
  for (const change of [{ id: 0 }, { hosts: [] }, { hosts: [1, 1] }, { change: [] }])
    assert.match(
      argumentProblem('updateGroup', { record: { ...record, ...change } }, patterns)!,
      /^The argument record of updateGroup is invalid/,
    )
})

test('a unit must be a valid path that matches a pattern', () => {
  assert.equal(argumentProblem('freeze', { unit: '/t/a', attempt: 1 }, patterns), undefined)
  for (const unit of ['/t', '/t/a/b', '/t/..', 7, undefined])
    assert.match(
      argumentProblem('freeze', { unit, attempt: 1 }, patterns)!,
      /is not the top node of a unit/,
    )
})
