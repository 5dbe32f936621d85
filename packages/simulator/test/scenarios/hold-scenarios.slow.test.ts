import assert from 'node:assert/strict'
import { test } from 'node:test'
import { reportRun } from '../../src/report.ts'
import { consensusNames } from '@quorate/consensus/engine/engine'
import { type HoldScenario, holdScenarios, playHoldScenario } from './hold-scenarios.ts'

/** What becomes of the held connection, if there is one. */
const endings: Record<HoldScenario, string | undefined> = {
  'move-in-missed-term': 'HOLD released (moved)',
  'delayed-write-after-move': 'SESSION_MOVED',
  'move-seen-by-follower': 'HOLD released (moved)',
  'move-seen-by-leader': 'HOLD released (moved)',
  'sync-after-resume': 'HOLD released (moved)',
  'abandoned-connection-claims': 'SESSION_MOVED',
  'takeover-reuses-xid': undefined,
  'snapshot-during-hold': 'HOLD released (history)',
  'rejoin-before-commit': 'HOLD resumed',
  'local-session-abandoned': 'HOLD resumed',
  'pause-with-tail': 'HOLD tails truncated',
  'restart-with-tail': 'SYNCHRONISING TRUNC',
  'tail-applied-while-held': 'HOLD released (history)',
}

for (const consensus of consensusNames)
  for (const name of Object.keys(holdScenarios) as HoldScenario[])
    test(`${consensus} ends the hold safely in the scenario ${name}`, () => {
      const result = playHoldScenario(name, { seed: 1, consensus })
      assert.equal(result.violation, undefined, reportRun(result))
      assert.ok(result.isComplete)
      if (endings[name] !== undefined) assert.ok(result.reports.has(endings[name]))
    })
