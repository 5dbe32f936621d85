import assert from 'node:assert/strict'
import { test } from 'node:test'
import { reportRun } from '../../src/report.ts'
import { simulate } from '../../src/simulation.ts'
import type { Fault } from '../../src/faults/fault.ts'

const failureCount = 70

// A server that distrusts its files after a power failure is a violation.
for (const consensus of ['zab', 'raft', 'paxos'] as const)
  test(`${consensus}: ${failureCount} power failures of all servers during writes need no operator`, () => {
    let count = 0
    const powerFailure: Fault = {
      name: 'cuts the power during a write',
      weight: 1,
      durationMostMs: 0,
      begin({ ensemble, servers }, random) {
        if (count === failureCount || ensemble?.leader === undefined) return undefined
        ensemble.leader.crashAtOperation(random.between(1, 40), () => {
          count++
          for (const server of servers) server.end(true)
        })
        return undefined
      },
    }
    const result = simulate({
      seed: 1,
      consensus,
      topology: { voterCount: 3, observerCount: 0, spareCount: 0 },
      clientCount: 3,
      workload: 'registers',
      loadPerSecond: 40,
      durationMs: 150_000,
      faultPauseMostMs: 300,
      faults: [powerFailure],
    })
    assert.equal(result.violation, undefined, reportRun(result))
    assert.equal(count, failureCount)
  })
