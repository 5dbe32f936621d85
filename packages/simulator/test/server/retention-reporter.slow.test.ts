import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Checker } from '../../src/checkers/checker.ts'
import { reportRun } from '../../src/report.ts'
import { simulateAsync } from '../../src/simulation.ts'

test('a restarted standalone server shows where its history begins before a client resumes', async () => {
  for (const seed of [1, 2, 3]) {
    let isShown = false
    const checker: Checker = {
      name: 'history-shown',
      observe({ type }) {
        if (type === 'serverEnded') isShown = false
        if (type === 'retained') isShown = true
        return type === 'connected' && !isShown ? 'a client has connected first' : undefined
      },
    }
    const result = await simulateAsync({
      seed,
      topology: { isStandalone: true },
      durationMs: 5_000,
      createCheckers: () => [checker],
    })
    assert.equal(result.violation, undefined, reportRun(result))
    assert.ok(result.recoveryCount > 1)
  }
})
