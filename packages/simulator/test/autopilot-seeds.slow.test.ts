/** A few seeds with autopilot for each engine. `quorate simulate --autopilot` runs more. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { reportRun } from '../src/report.ts'
import { argumentsOf, runRequest } from '../src/run-request.ts'
import { RunSummary } from '../src/run-summary.ts'
import { consensusNames } from '@quorate/consensus/engine/engine'

for (const consensus of consensusNames) {
  test(`${consensus}: autopilot reaches its target after joins, leaves and faults`, async () => {
    const summary = new RunSummary()
    for (const seed of [1, 2]) {
      const request = { seed, topology: { voterCount: 3 }, consensus, autopilot: true }
      const result = await runRequest(request)
      assert.equal(result.violation, undefined, reportRun(result, request))
      summary.add(result)
    }
    assert.match(summary.lines().join('\n'), /^autopilot: .*promote \d+/m)
  })
}

test('a run with autopilot can be replayed', async () => {
  const request = { seed: 3, topology: {}, autopilot: true, durationMs: 6_000 }
  assert.equal((await runRequest(request)).hash, (await runRequest(request)).hash)
  assert.ok(argumentsOf(request).includes('--autopilot'))
})
