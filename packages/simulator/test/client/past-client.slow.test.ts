import assert from 'node:assert/strict'
import { test } from 'node:test'
import { reportRun } from '../../src/report.ts'
import { simulateAsync } from '../../src/simulation.ts'

const replacementCountMin = 20

test('a guest whose password is revoked stops its client before it opens another', async () => {
  let replacementCount = 0
  // Any change of the code changes what one seed reaches.
  for (let seed = 1; seed <= 40 && replacementCount < replacementCountMin; seed++) {
    const lines: string[] = []
    const result = await simulateAsync({
      seed,
      topology: { voterCount: 1, observerCount: 0, spareCount: 0 },
      faults: [],
      tenantClientCount: 1,
      clientCount: 1,
      loadPerSecond: 5,
      durationMs: 6_000,
      trace: (line) => void lines.push(line),
    })
    assert.equal(result.violation, undefined, reportRun(result))
    const tracesByClient = lines.join('\n').split(' guest opens another client')
    const sessions = tracesByClient.flatMap((trace) =>
      Array.from(new Set(trace.match(/ guest +has session \w+/g))),
    )
    assert.ok(sessions.length >= tracesByClient.length - 1)
    assert.deepEqual(sessions, [...new Set(sessions)], `seed ${seed} resumes a replaced session`)
    replacementCount += tracesByClient.length - 1
  }
  assert.ok(replacementCount >= replacementCountMin)
})
