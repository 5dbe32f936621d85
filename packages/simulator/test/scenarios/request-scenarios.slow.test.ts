import assert from 'node:assert/strict'
import { test } from 'node:test'
import { reportRun } from '../../src/report.ts'
import { consensusNames } from '@quorate/consensus/engine/engine'
import { playRequestScenario, type RequestScenario, requestScenarios } from './request-scenarios.ts'

for (const consensus of consensusNames)
  for (const name of Object.keys(requestScenarios) as RequestScenario[])
    test(`${consensus} answers correctly in the scenario ${name}`, () => {
      const result = playRequestScenario(name, { seed: 1, consensus })
      assert.equal(result.violation, undefined, reportRun(result))
      assert.ok(result.isComplete)
    })
