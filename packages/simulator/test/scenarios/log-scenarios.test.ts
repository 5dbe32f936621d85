import assert from 'node:assert/strict'
import { test } from 'node:test'
import { consensusNames, reportRun } from '@quorate/simulator'
import { logScenarios } from './log-scenarios.ts'
import { play } from './scenario.ts'

for (const consensus of consensusNames)
  for (const [name, script] of Object.entries(logScenarios))
    test(`${consensus} loses nothing in the scenario ${name}`, () => {
      const result = play({ seed: 1, consensus, durationMs: 5_000, livenessBoundMs: 4_000 }, script)
      assert.equal(result.violation, undefined, reportRun(result))
      assert.ok(result.isComplete)
    })
