import assert from 'node:assert/strict'
import { appendFileSync, mkdtempSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import type { RunRequest } from '@quorate/simulator/run-request'
import type { SimulationResult } from '@quorate/simulator/simulation'
import { scratchDirectory } from '../../harness/scratch.ts'
import { runCampaign } from '../campaign/campaign.ts'
import { engineOf, modeOf, modes, requestOf } from '../campaign/modes.ts'
import { CampaignRecord } from '../campaign/record.ts'

const scratch = scratchDirectory('campaign')
const seeds = Array.from({ length: 3_000 }, (_, at) => at + 1)

/** Seed 3 hangs, and the others pass. @returns the seeds that it ran */
async function continueCampaign(directory: string, commit: string, seedCount: number) {
  const ran: number[] = []
  const run = ({ seed }: RunRequest): Promise<SimulationResult> => {
    ran.push(seed)
    return seed === 3
      ? Promise.reject(new Error('it hangs'))
      : Promise.resolve({} as SimulationResult)
  }
  const pool = { size: 1, run, close() {} }
  const record = new CampaignRecord(directory)
  await runCampaign({ record, pool, commit, firstSeed: 1, seedCount, endMs: Infinity, say() {} })
  return { ran, record }
}

test('every mode runs with every engine, and at least a third of the seeds have partitions', () => {
  assert.equal(
    modes.reduce((sum, { share }) => sum + share, 0),
    100,
  )
  const pairs = new Set(seeds.map((seed) => `${modeOf(seed).name} ${engineOf(seed)}`))
  assert.equal(pairs.size, 3 * modes.length)
  assert.ok(seeds.filter((seed) => requestOf(seed).partitions).length >= seeds.length / 3)
})

test('each engine gets every kind of seed that the simulator chooses by a remainder', () => {
  const pairs = new Set(seeds.slice(0, 100).map((seed) => `${engineOf(seed)} ${seed % 6}`))
  assert.equal(pairs.size, 18)
})

test('a campaign keeps a failure with its commit, and continues after an interruption', async () => {
  const directory = mkdtempSync(join(scratch, 'record-'))
  const first = await continueCampaign(directory, 'aaa', 5)
  assert.equal(first.record.passedInARow('aaa'), 2)
  assert.equal(readFileSync(join(directory, 'failures/3.txt'), 'utf8'), 'commit aaa\nit hangs\n')
  appendFileSync(join(directory, 'runs.jsonl'), '{"seed":6,"comm')
  const second = await continueCampaign(directory, 'bbb', 8)
  assert.deepEqual(second.ran, [6, 7, 8])
  const summary = new CampaignRecord(directory).summary()
  assert.match(summary[0]!, /^FAILED process at aaa: quorate simulate --seed 3 /)
  assert.equal(summary.at(-1), '3 passed in a row at bbb')
})
