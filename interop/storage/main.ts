/**
 * Kills servers on RocksDB during flushes, checkpoints, migrations and snapshot installations.
 *
 *     npm run interop -- storage --rounds 200 --seed 1
 */
import { parseArgs } from 'node:util'
import { wholeNumber } from '../long-run.ts'
import { runKillRounds } from './kill-rounds.ts'

const { values } = parseArgs({
  options: { rounds: { type: 'string', default: '200' }, seed: { type: 'string', default: '1' } },
})
const rounds = wholeNumber('rounds', values.rounds, 1)
const seed = wholeNumber('seed', values.seed, 1)

const started = performance.now()
const { kills, acknowledgedCount } = await runKillRounds(rounds, seed)
for (const [phase, { hits, misses }] of kills)
  console.log(`${phase.padEnd(12)} ${hits} kills during the phase, ${misses} after it`)
const seconds = ((performance.now() - started) / 1_000).toFixed(0)
console.log(
  `${values.rounds} rounds in ${seconds} s: ${acknowledgedCount} acknowledged writes, none lost`,
)
