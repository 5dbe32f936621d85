/** Real connections to real processes, cut at random bytes. Ten thousand cuts: `npm run interop -- cuts`. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { consensusEngines } from '../../harness/consensus.ts'
import { runProcessCuts } from './process-cuts.ts'

const wallMsMax = 90_000

for (const consensus of consensusEngines)
  test(
    `no write on ${consensus} is in doubt, lost or applied twice when connections are cut and leaders are killed`,
    { timeout: 2 * wallMsMax },
    async (t) => {
      const report = await runProcessCuts({
        seed: 7,
        cutsMin: 400,
        cutsPerKill: 100,
        wallMsMax,
        consensus,
      })
      assert.deepEqual(report.problems, [])
      assert.equal(report.ambiguousCount, 0)
      t.diagnostic(
        `${report.cutCount} cuts, ${report.killCount} kills, ${report.writeCount} writes`,
      )
      assert.ok(report.cutCount >= 400 && report.killCount >= 3, JSON.stringify(report))
    },
  )
