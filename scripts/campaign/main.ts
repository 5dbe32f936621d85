/** Runs fresh simulator seeds in every engine and mode. docs/internals/simulator.md explains the options. */
import { execFileSync } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { createPool } from '@quorate/simulator/node/worker-pool'
import { rootDirectory } from '../repository.ts'
import { sourceCommit } from '../source-commit.ts'
import { runCampaign } from './campaign.ts'
import { CampaignRecord } from './record.ts'

const { values } = parseArgs({
  options: {
    seeds: { type: 'string', default: 'Infinity' },
    minutes: { type: 'string', default: 'Infinity' },
    jobs: { type: 'string', default: String(availableParallelism()) },
    directory: { type: 'string', default: join(rootDirectory, 'campaign') },
    report: { type: 'boolean', default: false },
  },
})

function refuse(problem: string): never {
  console.error(problem)
  process.exit(2)
}

function positive(option: 'seeds' | 'minutes' | 'jobs'): number {
  const value = Number(values[option])
  if (value > 0 && (option !== 'jobs' || Number.isInteger(value))) return value
  return refuse(`--${option} is "${values[option]}". Give a positive number.`)
}

/** A seed gives another run once the code changes, so a failure is useful only with the commit that it ran on. */
function currentCommit(): string {
  const commit = sourceCommit(rootDirectory) ?? refuse('A campaign needs a Git checkout.')
  const args = ['status', '--porcelain', 'packages', 'scripts/campaign']
  const changes = execFileSync('git', args, { cwd: rootDirectory, encoding: 'utf8' })
  if (changes === '') return commit
  return refuse(
    `These files differ from commit ${commit}. Commit them, or use another clone:\n${changes}`,
  )
}

async function run(record: CampaignRecord): Promise<void> {
  const commit = currentCommit()
  const lowest = record.runs.reduce((least, { seed }) => Math.min(least, seed), Infinity)
  const firstSeed = lowest < Infinity ? lowest : randomInt(1_000_000, 1_000_000_000)
  const limits = {
    seedCount: positive('seeds'),
    endMs: performance.now() + positive('minutes') * 60_000,
  }
  const pool = createPool(positive('jobs'))
  console.log(`Continuing after ${record.runs.length} seeds, at ${commit}, in ${values.directory}.`)
  const failedCount = await runCampaign({
    record,
    pool,
    commit,
    firstSeed,
    ...limits,
    say: console.log,
  })
  pool.close()
  if (failedCount > 0) process.exitCode = 1
}

const record = new CampaignRecord(values.directory)
if (!values.report) await run(record)
console.log(record.summary().join('\n'))
