import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { reportRun } from '../../src/report.ts'
import { simulateAsync } from '../../src/simulation.ts'
import type { Fault } from '../../src/faults/fault.ts'

test('an epoch that a flipped bit made is distrusted, and the server repairs itself', async () => {
  let isFlipped = false
  /** A follower comes back with an epoch in its file that the others began without it. */
  const flipsAnEpoch: Fault = {
    name: 'flips an epoch',
    weight: 1,
    durationMostMs: 0,
    begin({ ensemble }) {
      const leader = ensemble?.leader
      const follower = ensemble?.servers.find(({ role }) => role === 'following')
      if (isFlipped || leader === undefined || follower === undefined) return undefined
      isFlipped = true
      follower.flipBit()
      const epoch = utf8Encode(String(leader.epoch + 1))
      follower.disk.install('/data/version-2/currentEpoch', epoch)
      leader.end(false)
      return undefined
    },
  }
  const repairs: string[] = []
  const result = await simulateAsync({
    seed: 1,
    topology: { voterCount: 3, observerCount: 0, spareCount: 0 },
    clientCount: 2,
    durationMs: 10_000,
    livenessBoundMs: 4_000,
    faults: [flipsAnEpoch],
    trace: (line) => {
      if (line.includes('DATA_REPAIRED')) repairs.push(line)
    },
  })
  assert.equal(result.violation, undefined, reportRun(result))
  assert.equal(repairs.length, 1)
})
