/**
 * Runs the simulator's checkers on the clients' observations and the chronicle in the servers' logs. The checkers get the whole chronicle
 * first, so they check that an observed transaction was eventually committed, not that it was committed at the time.
 */
import { type Checker, isRead } from '@quorate/simulator/checkers/checker'
import { AcknowledgedWrites } from '@quorate/simulator/checkers/consensus/acknowledged-writes'
import { AppliedOnce } from '@quorate/simulator/checkers/consensus/applied-once'
import { Liveness } from '@quorate/simulator/checkers/consensus/liveness'
import { ReadOnlyService } from '@quorate/simulator/checkers/consensus/read-only-service'
import { RecoveredState } from '@quorate/simulator/checkers/consensus/recovered-state'
import { ZxidOrder } from '@quorate/simulator/checkers/consensus/zxid-order'
import { Linearizability } from '@quorate/simulator/checkers/linearizability'
import { MultiAtomicity } from '@quorate/simulator/checkers/multi-atomicity'
import { NodeRemovals } from '@quorate/simulator/checkers/node-removals'
import { QuotaLimits } from '@quorate/simulator/checkers/quota-limits'
import { ReadState } from '@quorate/simulator/checkers/read-state'
import { RealTimeOrder } from '@quorate/simulator/checkers/real-time-order'
import { ReplyOrder } from '@quorate/simulator/checkers/reply-order'
import { EphemeralOwners } from '@quorate/simulator/checkers/sessions/ephemeral-owners'
import { WatchOrder } from '@quorate/simulator/checkers/watch-order'
import { CommittedTree } from '@quorate/simulator/history/committed-tree'
import type { Observation } from '@quorate/simulator/history/observation'
import type { TxnChronicle } from '@quorate/simulator/history/txn-chronicle'
import type { Observed } from '../load/load.ts'

/** Tells the checkers that there is an ensemble, and a chronicle. */
export const beginning: Observation = {
  type: 'termStarted',
  server: 'the ensemble',
  role: 'leading',
  epoch: 0,
  lastZxid: 0,
}

export function checkClients(options: {
  readonly chronicle: TxnChronicle
  readonly observed: readonly Observed[]
  readonly livenessBoundMs: number
}): readonly string[] {
  const { chronicle, observed, livenessBoundMs } = options
  const committed = new CommittedTree(chronicle)
  const checkers: readonly Checker[] = [
    new AcknowledgedWrites(chronicle),
    new ReplyOrder(),
    new ZxidOrder(),
    new RealTimeOrder(),
    new AppliedOnce(chronicle),
    new WatchOrder(committed),
    new ReadState(committed),
    new ReadOnlyService(chronicle),
    new EphemeralOwners(chronicle),
    new MultiAtomicity(),
    new NodeRemovals(committed),
    new QuotaLimits(chronicle),
    new RecoveredState(committed),
    new Linearizability(chronicle),
    new Liveness(livenessBoundMs),
  ]
  const all = [{ atUs: 0, observation: beginning }, ...observed]
  return checkers.flatMap((checker) => {
    const problem = firstProblem(checker, all)
    return problem === undefined ? [] : [`${checker.name}: ${problem}`]
  })
}

/** Later findings may be consequences of the first. */
function firstProblem(checker: Checker, all: readonly Observed[]): string | undefined {
  for (const { atUs, observation } of all) {
    if (!isRead(checker, observation)) continue
    const problem = checker.observe(observation, atUs)
    if (problem !== undefined) return `${problem} (at ${(atUs / 1_000).toFixed(0)} ms)`
  }
  return undefined
}
