/** Random runs of Raft and Paxos ensembles. ENGINE_SEEDS=1..5000 in the environment selects other seeds; a failure names its seed. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RandomRun, type RunFigures } from '../world/random-run.ts'

const [first, last] = (process.env['ENGINE_SEEDS'] ?? '1..60').split('..').map(Number)

for (const consensus of ['raft', 'paxos'] as const)
  test(`random ${consensus} ensembles keep what was delivered and serve again (seeds ${first} to ${last})`, () => {
    const runs: RunFigures[] = []
    for (let seed = first; seed <= last; seed++) {
      try {
        runs.push(new RandomRun(seed, consensus).play())
      } catch (error) {
        throw new Error(`seed ${seed}`, { cause: error })
      }
    }
    // A few runs may lack some of these.
    if (runs.length < 60) return
    for (const kind of ['diff', 'trunc', 'snap', 'diff-from-disk'])
      assert.ok(
        runs.some(({ syncsByKind }) => syncsByKind.has(kind)),
        kind,
      )
    for (const figure of ['delivered', 'confirmations', 'syncs', 'reconfigurations'] as const)
      assert.ok(
        runs.some((run) => run[figure] > 0),
        figure,
      )
  })
