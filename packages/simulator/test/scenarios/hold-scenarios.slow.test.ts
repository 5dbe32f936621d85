import assert from 'node:assert/strict'
import { test } from 'node:test'
import { consensusNames, reportRun } from '@quorate/simulator'
import { type HoldScenario, holdScenarios, playHoldScenario } from './hold-scenarios.ts'

/** What becomes of the held connection. */
const endings: Record<HoldScenario, string> = {
  'move-in-missed-term': 'HOLD released (moved)',
  'delayed-write-after-move': 'SESSION_MOVED',
  'snapshot-during-hold': 'HOLD released (history)',
  'rejoin-before-commit': 'HOLD resumed',
  'local-session-abandoned': 'HOLD resumed',
  'pause-with-tail': 'HOLD tails truncated',
  'restart-with-tail': 'SYNCHRONISING TRUNC',
}

for (const consensus of consensusNames)
  for (const name of Object.keys(holdScenarios) as HoldScenario[])
    test(`${consensus} ends the hold safely in the scenario ${name}`, () => {
      const result = playHoldScenario(name, { seed: 1, consensus })
      assert.equal(result.violation, undefined, reportRun(result))
      assert.ok(result.isComplete && result.reports.has(endings[name]))
    })
