import assert from 'node:assert/strict'
import { test } from 'node:test'
import { consensusCompliance } from '@quorate/testkit'
import { zabEngine as engineUnderTest } from './zab-subject.ts'

const { cases, notApplicable } = consensusCompliance(
  engineUnderTest({ name: 'raft', consensus: 'raft' }),
)

for (const { name, run } of cases) test(`raft: ${name}`, run)

test('every case applies to raft', () => {
  assert.deepEqual(notApplicable, [])
})
