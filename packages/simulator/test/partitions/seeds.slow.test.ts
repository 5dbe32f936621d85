import assert from 'node:assert/strict'
import { test } from 'node:test'
import { closeSteps, moveSteps } from '@quorate/partition/control/steps'
import { stepCrashCount } from '../../src/partitions/step-crash-run.ts'
import { useSeedProcess } from './passes.ts'

const passes = useSeedProcess()

for (const [at, consensus] of (['zab', 'raft', 'paxos'] as const).entries())
  test(`a partitioned ${consensus} ensemble moves stored units under faults`, async () => {
    const { reports } = await passes({
      seed: at + 1,
      consensus,
      storage: 'mixed',
      groups: 2,
      durationMs: 1_500,
    })
    for (const count of ['moves', 'stepwise closes', 'barriers'])
      assert.ok(reports.get(`PARTITIONS ${count}`)! > 0, count)
  })

test('partitioned runs lose and fill disks, change their membership and have large units', async () => {
  const missing = new Set(['disk.lost', 'disk.full', 'reconfigurations', 'units above one page'])
  for (let seed = 1; seed <= 30 && missing.size > 0; seed++) {
    const { faultHits, reports } = await passes({ seed, faultNames: ['disk.lost', 'disk.full'] })
    for (const [name, count] of [...faultHits, ...reports])
      if (count > 0) missing.delete(name.replace('PARTITIONS ', ''))
  }
  assert.deepEqual([...missing], [])
})

test('a seed gives the same partitioned run twice', async () => {
  const request = { seed: 5, durationMs: 1_000 }
  assert.equal((await passes(request)).hash, (await passes(request)).hash)
})

const steps = [...moveSteps, ...closeSteps]
const partyCount = stepCrashCount / steps.length

// One party for each step. `--crash-steps` runs all combinations.
for (const [at, step] of steps.entries())
  test(`a crash at the step ${step} breaks no guarantee`, async () => {
    await passes({ seed: 1 + at + steps.length * (at % partyCount), crashesSteps: true })
  })
