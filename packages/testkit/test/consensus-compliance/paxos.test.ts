import assert from 'node:assert/strict'
import { test } from 'node:test'
import { consensusCompliance } from '@quorate/testkit'
import { zabEngine as engineUnderTest } from './zab-subject.ts'

const { cases, notApplicable } = consensusCompliance(
  engineUnderTest({ name: 'paxos', consensus: 'paxos' }),
)

for (const { name, run } of cases) test(`paxos: ${name}`, run)

test('every case applies to paxos', () => {
  assert.deepEqual(notApplicable, [])
})
