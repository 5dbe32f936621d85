import assert from 'node:assert/strict'
import { test } from 'node:test'
import { reportRun } from '../../src/report.ts'
import { consensusNames } from '@quorate/consensus/engine/engine'
import { type LogScenario, logScenarios, playLogScenario } from './log-scenarios.ts'
import { playReplayedTail } from './stream-scenarios.ts'

for (const consensus of consensusNames)
  for (const name of Object.keys(logScenarios) as LogScenario[])
    test(`${consensus} loses nothing in the scenario ${name}`, () => {
      const result = playLogScenario(name, { seed: 1, consensus })
      assert.equal(result.violation, undefined, reportRun(result))
      assert.ok(result.isComplete)
    })

test('a scenario strands a leader whose own clients send no writes', () => {
  const result = playLogScenario('overlapping-slots', { seed: 2, consensus: 'zab' })
  assert.equal(result.violation, undefined, reportRun(result))
  assert.ok(result.isComplete)
})

test('streams omit the transactions that a restarted leader replays and then truncates', async () => {
  const result = await playReplayedTail({ seed: 1 })
  assert.equal(result.violation, undefined, reportRun(result))
  assert.ok(result.isComplete)
})
