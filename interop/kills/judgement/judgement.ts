/**
 * Checks the workers' journals against the chronicle in the servers' logs. It uses the simulator's checkers for the recipes that they
 * cover, and those in this folder for the others.
 */
import { type Checker, isRead } from '@quorate/simulator/checkers/checker'
import { NodeRemovals } from '@quorate/simulator/checkers/node-removals'
import { FencingTokens } from '@quorate/simulator/checkers/recipes/fencing-tokens'
import { LockExclusion } from '@quorate/simulator/checkers/recipes/lock-exclusion'
import { MemberViews } from '@quorate/simulator/checkers/recipes/member-views'
import { PartitionShares } from '@quorate/simulator/checkers/recipes/partition-shares'
import { SharedData } from '@quorate/simulator/checkers/recipes/shared-data'
import { CommittedTree } from '@quorate/simulator/history/committed-tree'
import type { Observation } from '@quorate/simulator/history/observation'
import { paths, sharedItems, type WorkerEvent } from '../events.ts'
import { judgeBarriers } from './barriers.ts'
import { judgeCounts } from './counts.ts'
import { judgeDetection } from './detection.ts'
import { judgeHolders } from './holders.ts'
import { judgeKeepers } from './keepers.ts'
import { judgeLeases } from './leases.ts'
import { observationsOf } from './observations.ts'
import type { Evidence, WorkerEntry, CheckInput } from './check-input.ts'

export interface Judgement {
  /** One sentence per violation. */
  readonly problems: readonly string[]
  /** How many cases of each kind were checked. */
  readonly figures: ReadonlyMap<string, number>
}

/** The error codes that the recipes document. */
const expectedCodes: ReadonlySet<string> = new Set([
  'LockLost',
  'OperationTimeout',
  'SessionExpired',
])

const problemsMost = 10

export function judge(evidence: Evidence): Judgement {
  const input = testimonyOf(evidence)
  const { workerEntries } = input
  const parts = [
    judgeHolders,
    judgeLeases,
    judgeCounts,
    judgeBarriers,
    judgeKeepers,
    judgeDetection,
  ].map((judgePart) => judgePart(input))
  const problems = [
    ...failures(input),
    ...checked(input),
    ...parts.flatMap(({ problems: found }) => found),
  ]
  const figures = new Map([
    ['transactions', evidence.chronicle.committed.length],
    ...wordFigures(workerEntries),
    ...parts.flatMap(({ figures: counted }) => counted),
  ])
  return { problems, figures }
}

function testimonyOf(evidence: Evidence): CheckInput {
  const workerEntries = evidence.workers
    .flatMap(({ name: by, journal }) =>
      journal.entries.map((entry): WorkerEntry => ({ ...entry, by })),
    )
    .toSorted((a, b) => a.atUs - b.atUs)
  return { ...evidence, committed: new CommittedTree(evidence.chronicle), workerEntries }
}

function checked(input: CheckInput): readonly string[] {
  const { committed, chronicle } = input
  const checkers: readonly Checker[] = [
    new LockExclusion(committed),
    new FencingTokens(chronicle),
    new SharedData(committed),
    new PartitionShares(committed, { path: paths.partition, items: sharedItems }),
    new MemberViews(committed, { root: `${paths.group}/` }),
    new MemberViews(committed, { root: `${paths.services}/` }),
    new NodeRemovals(committed),
  ]
  const observations = observationsOf(input)
  return checkers.flatMap((checker) => {
    const problem = firstProblem(checker, observations)
    return problem === undefined ? [] : [`${checker.name}: ${problem}`]
  })
}

function firstProblem(checker: Checker, observations: readonly Observation[]): string | undefined {
  for (const observation of observations) {
    if (!isRead(checker, observation)) continue
    const problem = checker.observe(observation, 0)
    if (problem !== undefined) return problem
  }
  return undefined
}

function failures({ workerEntries }: CheckInput): readonly string[] {
  const problems = new Set<string>()
  const withSession = new Set<string>()
  for (const { by, event } of workerEntries) {
    if (event.type === 'connected') withSession.add(by)
    else if (event.type === 'expired' || event.type === 'began') withSession.delete(by)
    const problem = failureProblem(event, withSession.has(by))
    if (problem !== undefined) problems.add(`${by} ${problem}`)
  }
  return [...problems].slice(0, problemsMost)
}

/** While its session lives, an operation has an unknown outcome only after its own deadline, and fails only with a documented error. */
function failureProblem(event: WorkerEvent, hasSession: boolean): string | undefined {
  switch (event.type) {
    case 'failed':
      // No server created a new session in time.
      if (event.code === 'ConnectionLoss' && event.applied === 'no' && !hasSession) return undefined
      return expectedCodes.has(event.code) ? undefined : `fails to ${event.job}: ${event.code}`
    case 'counted':
    case 'doubted':
      if (event.code === undefined || event.code === 'SessionExpired') return undefined
      return `is left in doubt by ${event.code}`
    default:
      return undefined
  }
}

function wordFigures(
  workerEntries: readonly WorkerEntry[],
): readonly (readonly [string, number])[] {
  const counts = new Map<string, number>()
  for (const { event } of workerEntries) {
    const name = event.type === 'failed' ? `failed ${event.job} ${event.code}` : event.type
    counts.set(name, (counts.get(name) ?? 0) + 1)
  }
  return [...counts].toSorted(([a], [b]) => (a < b ? -1 : 1))
}
