/** Runs the seeds that a campaign's record does not have yet. */
import { reportRun } from '@quorate/simulator/report'
import { argumentsOf } from '@quorate/simulator/run-request'
import type { RunPool } from '@quorate/simulator/node/worker-pool'
import { modeOf, requestOf } from './modes.ts'
import type { CampaignRecord } from './record.ts'

export interface Campaign {
  readonly record: CampaignRecord
  readonly pool: RunPool
  readonly commit: string
  readonly firstSeed: number
  /** The number of seeds that the record must have, including those of earlier commits. */
  readonly seedCount: number
  /** On the monotonic clock. No seed starts later. */
  readonly endMs: number
  readonly say: (line: string) => void
}

/** The longest seeds take half a minute on a busy machine. */
const runMsMax = 600_000
const seedsPerLine = 100

/** @returns the number of seeds that failed during this call */
export async function runCampaign(campaign: Campaign): Promise<number> {
  const { record, pool, firstSeed, seedCount, endMs } = campaign
  const seeds = record.openSeeds(firstSeed)
  let startedCount = record.runs.length
  let failedCount = 0
  const work = async (): Promise<void> => {
    while (performance.now() < endMs && startedCount++ < seedCount)
      if (!(await runSeed(seeds.next().value, campaign))) failedCount++
  }
  await Promise.all(Array.from({ length: pool.size }, work))
  return failedCount
}

/** @returns false if the seed has failed */
async function runSeed(seed: number, { record, pool, commit, say }: Campaign): Promise<boolean> {
  const request = requestOf(seed)
  const startMs = performance.now()
  const outcome = await pool.run(request, runMsMax).catch((error: Error) => error)
  const seconds = Math.round((performance.now() - startMs) / 10) / 100
  const run = {
    seed,
    commit,
    mode: modeOf(seed).name,
    arguments: argumentsOf(request).join(' '),
    seconds,
  }
  const failedChecker = outcome instanceof Error ? 'process' : outcome.violation?.checker
  if (failedChecker === undefined) record.add(run)
  else {
    const report = outcome instanceof Error ? outcome.message : reportRun(outcome, request)
    record.add({ ...run, failedChecker }, report)
    say(`FAILED ${failedChecker}: quorate simulate ${run.arguments}`)
  }
  if (record.runs.length % seedsPerLine === 0)
    say(`${record.runs.length} seeds, ${record.passedInARow(commit)} passed in a row`)
  return failedChecker === undefined
}
