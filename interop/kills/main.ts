/**
 * Runs all recipes while client and server processes are killed and suspended.
 *
 *     npm run interop -- kills --seed 1 --minutes 10
 */
import { parseArgs } from 'node:util'
import { parseConsensus } from '../../harness/consensus.ts'
import { printCounts, shortRuns } from '../long-run.ts'
import { runKills } from './kill-run.ts'

const runMinutesMax = 2

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    consensus: { type: 'string', default: 'zab' },
    minutes: { type: 'string', default: '2' },
  },
})

const consensus = parseConsensus(values.consensus)
const totals = new Map<string, number>()
let runCount = 0
let failedCount = 0
for (const { seed, minutes: runMinutes } of shortRuns(values, runMinutesMax)) {
  runCount++
  console.log(`seed ${seed}: ${runMinutes} min`)
  const { problems, figures, faultCounts, keptAt } = await runKills({
    seed,
    consensus,
    durationMs: runMinutes * 60_000,
    print: (line) => console.log(line),
  })
  for (const [name, count] of [...faultCounts, ...figures])
    totals.set(name, (totals.get(name) ?? 0) + count)
  if (problems.length === 0) continue
  failedCount++
  for (const problem of problems) console.log(`  PROBLEM: ${problem}`)
  console.log(`  journals: ${keptAt}`)
  console.log(
    `  again: npm run interop -- kills --seed ${seed} --minutes ${runMinutes} --consensus ${consensus}`,
  )
}
console.log(`\n${runCount - failedCount} of ${runCount} runs passed`)
printCounts(totals)
process.exitCode = failedCount === 0 ? 0 : 1
