/** Every kind of fault on each kind of network; hours of them are for `npm run interop -- faults`. */
import assert from 'node:assert/strict'
import { describe, test, type TestContext } from 'node:test'
import type { Consensus } from '../../harness/consensus.ts'
import { type RunResult, runFaults } from './fault-run.ts'
import type { NetworkChoice } from './network/choice.ts'
import { NamespaceNetwork } from './network/namespace-network.ts'

const timeout = 300_000
const durationLeastMs = 60_000
/** A lower bound, because the same seed gives different runs. */
const operationsLeast = 1_000
/** CI keeps only the last lines of the output and shortens long ones, so a failure ends with a summary within these limits. */
const summaryProblemsMax = 6
const summaryLineLengthMax = 280

interface Run {
  readonly seed: number
  readonly consensus: Consensus
  readonly voterCount: number
  readonly network: NetworkChoice
}

const runs: readonly Run[] = [
  // An odd seed has namespaces even where the kernel lacks netem.
  { seed: 1, consensus: 'zab', voterCount: 3, network: 'auto' },
  { seed: 3, consensus: 'raft', voterCount: 3, network: 'auto' },
  { seed: 5, consensus: 'paxos', voterCount: 3, network: 'auto' },
  { seed: 2, consensus: 'zab', voterCount: 5, network: 'relays' },
]

/** Matches the lines that describe the run's network and disks. */
const ground = /network( namespaces)?: |disks: |is not part of this run: /

async function run(
  { seed, consensus, voterCount, network }: Run,
  context: TestContext,
): Promise<RunResult> {
  const lines: string[] = []
  const beganAtMs = performance.now()
  const result = await runFaults({
    seed,
    durationMs: durationLeastMs,
    triesEveryKind: true,
    consensus,
    voterCount,
    observerCount: 1,
    network,
    print(line) {
      lines.push(line)
      if (ground.test(line)) context.diagnostic(line)
    },
  })
  if (result.problems.length === 0) return result
  const minutes = Math.ceil((performance.now() - beganAtMs) / 60_000)
  const summary = [
    `logs and data: ${result.keptAt}`,
    `again: npm run interop -- faults --seed ${seed} --minutes ${minutes} --consensus ${consensus} --voters ${voterCount} --observers 1 --network ${network}`,
    ...result.problems.slice(0, summaryProblemsMax),
    ...result.evidence,
  ].map((line) => line.slice(0, summaryLineLengthMax))
  // An AssertionError would print its diff and its properties after the summary.
  throw new Error([...lines, ...result.problems.slice(summaryProblemsMax), ...summary].join('\n'))
}

describe('voters and an observer, as processes under faults', () => {
  for (const each of runs) {
    const { consensus, voterCount, network } = each
    test(
      `${voterCount} ${consensus} voters keep their guarantees (network: ${network})`,
      { timeout },
      async (t) => {
        const expectsNamespaces = network === 'auto' && NamespaceNetwork.refusal() === undefined
        const { availableFaults, faultCounts, hasNamespaces, operationCount } = await run(each, t)
        const faults = [...faultCounts].map(([name, count]) => `${count} ${name}`)
        t.diagnostic(`${operationCount} operations; ${faults.join(', ')}`)
        assert.equal(hasNamespaces, expectsNamespaces, 'whether it ran in namespaces')
        assert.deepEqual(new Set(faultCounts.keys()), new Set(availableFaults))
        assert.ok(operationCount >= operationsLeast, `only ${operationCount} operations`)
      },
    )
  }
})
