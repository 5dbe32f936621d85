import assert from 'node:assert/strict'
import { test } from 'node:test'
import { reportRun } from '../../src/report.ts'
import { consensusNames } from '@quorate/consensus/engine/engine'
import { type LeaseScenario, leaseScenarios, playLeaseScenario } from './lease-scenarios.ts'

for (const consensus of consensusNames)
  for (const name of Object.keys(leaseScenarios) as LeaseScenario[])
    test(`${consensus} expires no session that a client relies on in the scenario ${name}`, async () => {
      const result = await playLeaseScenario(name, { seed: 1, consensus })
      assert.equal(result.violation, undefined, reportRun(result))
      assert.ok(result.isComplete)
    })
