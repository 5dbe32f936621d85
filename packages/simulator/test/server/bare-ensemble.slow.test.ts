/** Engine, election and ledger in the simulated world, without a replica: what goes wrong here is theirs. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { reportRun } from '../../src/report.ts'
import { simulate } from '../../src/simulation.ts'
import { CommitQuorum } from '../../src/checkers/consensus/commit-quorum.ts'
import { LeaderEpochs } from '../../src/checkers/consensus/leader-epochs.ts'
import { ServerFailures } from '../../src/checkers/consensus/server-failures.ts'
import { TotalOrder } from '../../src/checkers/consensus/total-order.ts'
import { TxnChronicle } from '../../src/history/txn-chronicle.ts'
import { BareMember } from './bare-member.ts'

for (const voterCount of [1, 3, 5]) {
  for (const seed of [1, 2, 3]) {
    test(`seed ${seed} leaves ${voterCount} engines with one history`, () => {
      const result = simulate({
        seed,
        topology: { voterCount, observerCount: 1, spareCount: 0 },
        clientCount: 1,
        createMember: (driver, options) => new BareMember(driver, options.zab),
        createCheckers: () => {
          const chronicle = new TxnChronicle()
          return [
            new ServerFailures(),
            new LeaderEpochs(),
            new TotalOrder(chronicle),
            new CommitQuorum(chronicle),
          ]
        },
      })
      assert.equal(result.violation, undefined, reportRun(result))
      assert.ok(result.leaderCount > 1 && result.recoveryCount > 2, reportRun(result))
    })
  }
}
