import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ordinaryWritesMax } from '@quorate/protocol/client/bursts'
import type { Checker } from '../../src/checkers/checker.ts'
import { standardCheckers } from '../../src/checkers/standard-checkers.ts'
import { reportRun } from '../../src/report.ts'
import { simulateAsync } from '../../src/simulation.ts'

const run = { clientCount: 1, realClientCount: 0, burstClientCount: 1, durationMs: 6_000 }

test('a client learns every outcome of an interrupted burst', { timeout: 240_000 }, async () => {
  const answers: (readonly string[])[] = []
  const collector: Checker = {
    name: 'answers',
    observe(observation): undefined {
      if (observation.type !== 'replied' || !observation.client.startsWith('burst')) return
      answers.push(observation.answer.outcomes?.map(({ state }) => state) ?? [])
    },
  }
  for (const seed of [1, 2]) {
    const result = await simulateAsync({
      ...run,
      seed,
      faults: [],
      createCheckers: (options) => [...standardCheckers(options), collector],
    })
    assert.equal(result.violation, undefined, reportRun(result))
  }
  const appliedCounts = answers.map((states) => states.filter((it) => it === 'applied').length)
  assert.ok(appliedCounts.some((count) => count > ordinaryWritesMax))
  assert.ok(!answers.flat().includes('unknown'))
})
