/** Fixed seeds reach what only a share of the seeds draws: a separate dataLogDir, an administrator's choice of leader, and forgets. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { reportRun } from '../src/report.ts'
import type { RunRequest } from '../src/run-request.ts'
import { simulateAsync } from '../src/simulation.ts'
import { useSeedProcess } from './partitions/passes.ts'

const passes = useSeedProcess()
const separateLogs = 'LAYOUT separate dataLogDir'
const choices = ['CHOICE transferred', 'CHOICE kept outside the zone']

/** Runs the seeds until each report has been counted. Any change of the code changes what one seed reaches. */
async function assertReached(
  reports: readonly string[],
  seeds: readonly number[],
  request: Omit<RunRequest, 'seed' | 'topology'>,
): Promise<void> {
  const missing = new Set(reports)
  for (const seed of seeds) {
    const result = await passes({ ...request, seed })
    for (const report of missing) if (result.reports.get(report)! > 0) missing.delete(report)
    if (missing.size === 0) break
  }
  assert.deepEqual([...missing], [])
}

for (const [consensus, storage] of [
  ['zab', 'stored'],
  ['raft', 'memory'],
  ['paxos', 'mixed'],
] as const)
  test(`${consensus}, ${storage}: seeds have a separate dataLogDir and a chosen leader outside the zone`, async () => {
    const seeds = [12, 65, 67, 14, 17, 19, 25, 29, 37, 40]
    const request = { consensus, storage, partitions: false }
    await assertReached([separateLogs, ...choices], seeds, request)
  })

test('partitioned seeds have a separate dataLogDir, and forget values', async () => {
  const seeds = [9, 12, 11, 2, 1, 3, 4, 5, 6, 7, 8, 10, 23, 31, 32, 37]
  const reports = [separateLogs, 'GRANTS forgets', 'PAST owner node items']
  await assertReached(reports, seeds, { partitions: true })
})

test('partitioned seeds choose a leader, which other faults rarely leave time for', async () => {
  const seeds = [9, 12, 11, 2, 1, 3, 4, 5, 6, 7, 8, 10, 23, 31, 32, 37]
  const options = { faultNames: ['network.election-storm'], durationMs: 6_000, backups: false }
  await assertReached(choices, seeds, { partitions: true, ...options })
})

test('a standalone server recovers from a separate dataLogDir', async () => {
  const result = await simulateAsync({
    seed: 16,
    topology: { isStandalone: true },
    durationMs: 5_000,
    livenessBoundMs: 4_000,
  })
  assert.equal(result.violation, undefined, reportRun(result))
  assert.ok(result.reports.has(separateLogs) && result.recoveryCount > 1)
})
