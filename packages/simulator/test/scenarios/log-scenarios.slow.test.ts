import assert from 'node:assert/strict'
import { test } from 'node:test'
import { consensusNames, reportRun } from '@quorate/simulator'
import { type LogScenario, logScenarios, playLogScenario } from './log-scenarios.ts'

for (const consensus of consensusNames)
  for (const name of Object.keys(logScenarios) as LogScenario[])
    test(`${consensus} loses nothing in the scenario ${name}`, () => {
      const result = playLogScenario(name, { seed: 1, consensus })
      assert.equal(result.violation, undefined, reportRun(result))
      assert.ok(result.isComplete)
    })
