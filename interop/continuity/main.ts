/**
 * Takes stock clients through many leader changes.
 *
 *     npm run interop -- continuity --consensus raft --only changes,previous --rounds 5
 */
import { parseArgs } from 'node:util'
import { type Consensus, consensusEngines, parseConsensus } from '../../harness/consensus.ts'
import { quorateAt } from '../../harness/earlier-release.ts'
import type { ServerKind } from '../../harness/server-process.ts'
import { printCounts, wholeNumber } from '../long-run.ts'
import { commitsByVersion, previousVersion } from '../releases/release-table.ts'
import { runCutOff, shortestSessionMs } from './cut-off.ts'
import { LeaderChanges, signals } from './leader-changes.ts'

type Part = (consensus: Consensus) => Promise<ReadonlyMap<string, number>>

const parts: Readonly<Record<string, Part>> = {
  changes: (consensus) =>
    LeaderChanges.run({ consensus }, async (run) => {
      for (let i = 0; i < roundCount; i++) await run.changeInEachWay()
    }),
  restart: (consensus) => LeaderChanges.run({ consensus }, (run) => run.restartInTurn()),
  'cut-off-follower': (consensus) => runCutOff(consensus, sessionTimeoutMs, 'follower'),
  'cut-off-leader': (consensus) => runCutOff(consensus, sessionTimeoutMs, 'leader'),
  lagging: (consensus) => runCutOff(consensus, sessionTimeoutMs, 'lagging'),
  'lagging-previous': async (consensus) =>
    runCutOff(consensus, sessionTimeoutMs, 'lagging', { others: await quorateAt(values.previous) }),
  previous: async (consensus) => runMixed(consensus, await quorateAt(values.previous)),
}

const { values } = parseArgs({
  options: {
    consensus: { type: 'string', default: consensusEngines.join(',') },
    only: { type: 'string', default: Object.keys(parts).join(',') },
    rounds: { type: 'string', default: '20' },
    'mixed-rounds': { type: 'string', default: '2' },
    'session-ms': { type: 'string', default: String(shortestSessionMs) },
    previous: { type: 'string', default: commitsByVersion[previousVersion] },
  },
})
const engines = values.consensus.split(',').map(parseConsensus)
const roundCount = wholeNumber('rounds', values.rounds, 1)
const mixedRoundCount = wholeNumber('mixed-rounds', values['mixed-rounds'], 1)
const sessionTimeoutMs = wholeNumber('session-ms', values['session-ms'], shortestSessionMs)
const names = values.only.split(',')
if (!names.every((name) => Object.hasOwn(parts, name)))
  throw new Error(`invalid --only ${values.only}; expected ${Object.keys(parts).join(', ')}`)

function runMixed(consensus: Consensus, other: ServerKind): ReturnType<Part> {
  return LeaderChanges.run({ consensus, other }, async (run) => {
    for (let i = 0; i < mixedRoundCount; i++)
      for (const signal of signals) await run.changeBetweenKinds(signal)
  })
}

for (const name of names)
  for (const consensus of engines) {
    const startMs = performance.now()
    try {
      const counts = await parts[name]!(consensus)
      const seconds = Math.round((performance.now() - startMs) / 1_000)
      console.log(`${name}, ${consensus}: passed in ${seconds} s`)
      printCounts(counts)
    } catch (error) {
      console.log(`${name}, ${consensus}: FAILED`, error)
      process.exitCode = 1
    }
  }
