/** A short run with stores for each engine. `quorate simulate --storage` runs more. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { reportRun } from '../src/report.ts'
import { argumentsOf, runRequest } from '../src/run-request.ts'
import { consensusNames } from '@quorate/consensus/engine/engine'

const light = { seed: 1, durationMs: 6_000, clientCount: 4, loadPerSecond: 20 }

for (const consensus of consensusNames) {
  test(`${consensus}: servers that mix and switch storage modes agree`, async () => {
    const request = { ...light, topology: { voterCount: 3 }, consensus, storage: 'mixed' } as const
    const result = await runRequest(request)
    assert.equal(result.violation, undefined, reportRun(result, request))
    assert.ok(result.reports.has('STORE flush'))
  })
}

test('a standalone server with a store recovers, and its run can be replayed', async () => {
  const request = { ...light, topology: { isStandalone: true }, storage: 'stored' } as const
  const result = await runRequest(request)
  assert.equal(result.violation, undefined, reportRun(result, request))
  assert.ok(result.reports.has('STORE flush') && result.recoveryCount > 1)
  assert.equal((await runRequest(request)).hash, result.hash)
  assert.ok(argumentsOf(request).includes('--storage stored'))
})
