/** `quorate simulate --flood-clients 2` runs more seeds. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Starvation } from '../src/checkers/starvation.ts'
import type { Observation } from '../src/history/observation.ts'
import { useSeedProcess } from './partitions/passes.ts'

const passes = useSeedProcess()

for (const [consensus, partitions] of [
  ['zab', false],
  ['raft', false],
  ['paxos', true],
] as const)
  test(`${consensus}: no client starves and order holds while limits and leaders change`, async () => {
    const faultNames = ['process.kill-leader', 'network.election-storm']
    const load = { floodClientCount: 2, clientCount: 4, loadPerSecond: 40, durationMs: 3_000 }
    const { reports } = await passes({ seed: 1, consensus, partitions, faultNames, ...load })
    for (const code of ['LIMITS_CHANGED', 'LIMIT_EXCEEDED']) assert.ok(reports.has(code), code)
  })

test('the checker reports a request that waits for long after the faults', () => {
  const checker = new Starvation()
  const see = (type: string, atMs: number) =>
    checker.observe(
      { type, client: 'quiet', connection: 1 } as unknown as Observation,
      atMs * 1_000,
    )
  checker.observe({ type: 'faultsEnded', clients: [] }, 0)
  assert.deepEqual(
    [see('invoked', 0), see('replied', 6_000), see('invoked', 7_000)],
    [undefined, undefined, undefined],
  )
  assert.match(see('replied', 9_000)!, /quiet got no reply on n1 for 2000 ms/)
})
