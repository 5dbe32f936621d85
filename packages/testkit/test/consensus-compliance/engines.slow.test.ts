import assert from 'node:assert/strict'
import { test } from 'node:test'
import { consensusCompliance } from './suite/consensus-compliance.ts'
import { type EngineVariant, memoryEngine } from './memory-engine.ts'

const variants: readonly EngineVariant[] = [
  { name: 'ZabEngine' },
  { name: 'raft', consensus: 'raft' },
  { name: 'paxos', consensus: 'paxos' },
  { name: 'standalone', consensus: 'standalone' },
]

for (const variant of variants) {
  const { cases, notApplicable } = consensusCompliance(memoryEngine(variant))
  for (const { name, run } of cases) test(`${variant.name}: ${name}`, run)

  if (variant.consensus !== 'standalone')
    test(`every case applies to ${variant.name}`, () => assert.deepEqual(notApplicable, []))
  else
    test('cases that need peers do not apply to the standalone engine, and the suite says so', () => {
      assert.ok(cases.length >= 8)
      assert.ok(notApplicable.length > 20)
      for (const { reason } of notApplicable)
        assert.match(reason, /^it needs [2-6] servers, and standalone supports at most 1$/)
    })
}
