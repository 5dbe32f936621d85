/**
 * Searches for a seed that detects each mutant, and reports the cost.
 *
 *     npm run mutants:targeted -- [--name a,b,...] [--partitions] [--seeds N] [--first-seed N] [--seed-step N]
 *       [--minutes M] [--jobs J] [--write]
 *
 * `--partitions` selects the bugs in partitioning. `--write` updates results.json.
 * Exits with 1 when a mutant was not found.
 */
import { parseArgs } from 'node:util'
import { allMutants } from './all-mutants.ts'
import { Controls, type Search, search } from './seed-search.ts'
import type { Mutant } from './mutant.ts'
import { writeResults } from './results.ts'

const { values } = parseArgs({
  options: {
    name: { type: 'string' },
    partitions: { type: 'boolean', default: false },
    seeds: { type: 'string', default: '300' },
    'first-seed': { type: 'string', default: '1' },
    'seed-step': { type: 'string', default: '1' },
    minutes: { type: 'string', default: '30' },
    jobs: { type: 'string', default: '1' },
    write: { type: 'boolean', default: false },
  },
})

const names = values.name?.split(',')
for (const name of names ?? [])
  if (!allMutants.some((mutant) => mutant.name === name))
    throw new Error(
      `there is no mutant "${name}"; there are ${allMutants.map((it) => it.name).join(', ')}`,
    )

const waiting = allMutants
  .filter(({ name }) => names?.includes(name) ?? true)
  .filter(({ hasPartitions }) => !values.partitions || hasPartitions === true)
const controls = new Controls()
let missedCount = 0

async function huntOneAfterAnother(): Promise<void> {
  for (let mutant = waiting.shift(); mutant !== undefined; mutant = waiting.shift()) {
    try {
      const outcome = await search(mutant, controls, {
        firstSeed: Number(values['first-seed']),
        seedStep: Number(values['seed-step']),
        seedCount: Number(values.seeds),
        wallMsMax: Number(values.minutes) * 60_000,
      })
      if (outcome.found === undefined) missedCount++
      process.stdout.write(`${lineOf(mutant, outcome)}\n`)
      if (values.write) writeResults([{ mutant, outcome }])
    } catch (error) {
      // It does not fit the source, or its process died.
      missedCount++
      process.stdout.write(`${mutant.name}: ${(error as Error).message}\n`)
    }
  }
}

function lineOf({ name }: Mutant, { found, ...cost }: Search): string {
  const spent = `${cost.seedCount} seeds, ${(cost.simulatedMs / 1_000).toFixed(0)} simulated s, ${(cost.wallMs / 1_000).toFixed(0)} s`
  const endless = cost.endlessSeeds.length === 0 ? '' : `; endless: ${cost.endlessSeeds.join(', ')}`
  return found === undefined
    ? `${name}: NOT FOUND in ${spent}${endless}`
    : `${name}: seed ${found.seed} by ${found.checker} (${spent}${endless}): ${found.message.split('\n')[0].slice(0, 160)}`
}

await Promise.all(Array.from({ length: Number(values.jobs) }, huntOneAfterAnother))
controls.end()
process.exitCode = missedCount === 0 ? 0 : 1
