import assert from 'node:assert/strict'
import { test } from 'node:test'
import { reportRun } from '../../src/report.ts'
import { runRequest } from '../../src/run-request.ts'
import { probeNames } from '../../src/probes/probe-names.ts'

const seedCount = 200
/** Raft and Paxos share most of their probes. */
const engines = ['zab', 'zab', 'raft', 'paxos'] as const
const seedsByProbe = new Map(probeNames.map((name): [string, number[]] => [name, []]))

for (let seed = 1; seed <= seedCount; seed++) {
  // Consecutive seeds share an engine, so that each engine meets every drill.
  const consensus = engines[Math.floor(((seed - 1) * engines.length) / seedCount)]
  test(`default seed ${seed} finds nothing wrong with ${consensus}`, async () => {
    const request = { seed, consensus, topology: {} }
    const result = await runRequest(request)
    for (const [name, seeds] of seedsByProbe)
      if (result.reports.has(`PROBE ${name}`)) seeds.push(seed)
    assert.equal(result.violation, undefined, reportRun(result, request))
  })
}

test('those seeds reach every code probe', (t) => {
  for (const [name, seeds] of seedsByProbe)
    if (seeds.length < 3) t.diagnostic(`seeds that reach ${name}: ${seeds.join(', ') || 'none'}`)
  assert.deepEqual(
    probeNames.filter((name) => seedsByProbe.get(name)!.length === 0),
    [],
  )
})
