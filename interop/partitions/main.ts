/**
 * Runs kazoo's and Curator's recipes on a partitioned ensemble while units move and servers are killed.
 *
 *     npm run interop -- partitions --consensus raft --kills 50
 */
import { parseArgs } from 'node:util'
import { consensusEngines, parseConsensus } from '../../harness/consensus.ts'
import { printCounts, wholeNumber } from '../long-run.ts'
import { runRecipes } from './recipe-run.ts'

const { values } = parseArgs({
  options: {
    consensus: { type: 'string', default: consensusEngines.join(',') },
    kills: { type: 'string', default: '12' },
  },
})
const engines = values.consensus.split(',').map(parseConsensus)
const killCount = wholeNumber('kills', values.kills)

for (const consensus of engines) {
  const { problems, figures, keptAt } = await runRecipes({ consensus, killCount })
  console.log(`${consensus}: ${problems.length === 0 ? 'passed' : 'FAILED'}`)
  printCounts(figures)
  if (problems.length === 0) continue
  for (const problem of problems) console.log(`  PROBLEM: ${problem}`)
  console.log(`  journals and logs: ${keptAt}`)
  process.exitCode = 1
}
