/** A few fixed seeds for Raft and Paxos. Zab's are in seeds.slow.test.ts. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { reportRun } from '../src/report.ts'
import { faultsByName } from '../src/run-request.ts'
import { simulate, simulateAsync } from '../src/simulation.ts'

const three = { voterCount: 3, observerCount: 0, spareCount: 0 }
const light = { clientCount: 4, loadPerSecond: 50, durationMs: 10_000, livenessBoundMs: 5_000 }

for (const consensus of ['raft', 'paxos'] as const) {
  for (let seed = 1; seed <= 4; seed++)
    test(`seed ${seed} finds nothing wrong with ${consensus}`, async () => {
      const request = { seed, consensus, topology: {}, durationMs: 8_000 }
      const result = await simulateAsync(request)
      assert.equal(result.violation, undefined, reportRun(result, request))
      assert.ok(result.replyCount > 100 && result.leaderCount > 1, reportRun(result, request))
    })

  for (const fault of ['process.crash-in-sync', 'network.cut-in-sync'] as const)
    test(`${fault} interrupts the synchronisation of ${consensus}`, () => {
      const faults = faultsByName([fault])
      const results = [1, 2, 3].map((seed) =>
        simulate({ ...light, seed, consensus, topology: three, faults }),
      )
      for (const result of results) assert.equal(result.violation, undefined, reportRun(result))
      assert.ok(results.some(({ faultHits }) => faultHits.get(fault)! > 0))
    })

  test(`${consensus} admits a server that lost its disk`, () => {
    const faults = faultsByName(['disk.lost'])
    const result = simulate({ ...light, seed: 1, consensus, topology: three, faults })
    assert.equal(result.violation, undefined, reportRun(result))
    assert.ok(result.faultHits.get('disk.lost')! > 0 && result.reports.has('SERVER_ADMITTED'))
  })

  test(`${consensus} changes one voter at a time and refuses more`, () => {
    const topology = { voterCount: 3, observerCount: 1, spareCount: 1 }
    const options = { seed: 1, consensus, topology, workload: 'reconfiguration', faults: [] }
    const result = simulate({ ...light, durationMs: 4_000, ...options })
    assert.equal(result.violation, undefined, reportRun(result))
    assert.ok(result.faultHits.get('membership.change')! > 20)
    assert.ok(result.reports.has('RECONFIG_REFUSED'))
  })

  test(`the same seed gives the same event log with ${consensus}, and another one than with Zab`, () => {
    const options = { seed: 7, durationMs: 2_000, livenessBoundMs: 1_000 }
    const { hash } = simulate({ ...options, consensus })
    assert.equal(simulate({ ...options, consensus }).hash, hash)
    assert.notEqual(simulate(options).hash, hash)
  })
}

test('readers pass the liveness check in a run whose load is too low to create a register', async () => {
  const request = {
    seed: 251,
    consensus: 'paxos',
    topology: {},
    durationMs: 8_000,
    loadPerSecond: 40,
  } as const
  const result = await simulateAsync(request)
  assert.equal(result.violation, undefined, reportRun(result, request))
})
