import type { ConsensusName } from '@quorate/consensus/engine/engine'
import { voterChangeBounds } from '../autopilot/autopilot-settings.ts'
import { CommittedTree } from '../history/committed-tree.ts'
import { TxnChronicle } from '../history/txn-chronicle.ts'
import { PastAccess } from './access/past-access.ts'
import { MemberIds } from './autopilot/member-ids.ts'
import { VoterChanges } from './autopilot/voter-changes.ts'
import { AcknowledgedWrites } from './consensus/acknowledged-writes.ts'
import { ApacheLearners } from './consensus/apache-learners.ts'
import { AppliedOnce } from './consensus/applied-once.ts'
import { PeriodicFirings } from './recipes/periodic-firings.ts'
import { SingleFirings } from './recipes/single-firings.ts'
import { BarrierPassages } from './recipes/barrier-passages.ts'
import type { Checker } from './checker.ts'
import { ClientPromises } from './client-promises.ts'
import { CommitQuorum } from './consensus/commit-quorum.ts'
import { ConfigVersions } from './recipes/config-versions.ts'
import { DurableMessages } from './consensus/durable-messages.ts'
import { EpochsOnDisk } from './consensus/epochs-on-disk.ts'
import { FailureTolerance } from './consensus/failure-tolerance.ts'
import { FileRemovals } from '../directory/file-removals.ts'
import { FencingTokens } from './recipes/fencing-tokens.ts'
import { EphemeralOwners } from './sessions/ephemeral-owners.ts'
import { HardStates } from './consensus/hard-states.ts'
import { HeldConnections } from './sessions/held-connections.ts'
import { KeeperResults } from './keeper-results.ts'
import { KeptNodes } from './recipes/kept-nodes.ts'
import { LeaderCompleteness } from './consensus/leader-completeness.ts'
import { LeaderEpochs } from './consensus/leader-epochs.ts'
import { LeaderMoves } from './consensus/leader-moves.ts'
import { Linearizability } from './linearizability.ts'
import { Liveness } from './consensus/liveness.ts'
import { Memberships } from './consensus/memberships.ts'
import { MemberViews } from './recipes/member-views.ts'
import { LocalSessions } from './sessions/local-sessions.ts'
import { LockExclusion } from './recipes/lock-exclusion.ts'
import { LockLeftovers } from './recipes/lock-leftovers.ts'
import { LockWarnings } from './sessions/lock-warnings.ts'
import { MultiAtomicity } from './multi-atomicity.ts'
import { NeedlessWaits } from './sessions/needless-waits.ts'
import { NodeRemovals } from './node-removals.ts'
import { OneHolder } from './recipes/one-holder.ts'
import { PartitionShares } from './recipes/partition-shares.ts'
import { QuotaLimits } from './quota-limits.ts'
import { ReadOnlyService } from './consensus/read-only-service.ts'
import { ReadState } from './read-state.ts'
import { RealTimeOrder } from './real-time-order.ts'
import { RecoveredState } from './consensus/recovered-state.ts'
import { ReplyLeases } from './sessions/reply-leases.ts'
import { ReplyOrder } from './reply-order.ts'
import { ServerFailures } from './consensus/server-failures.ts'
import { SessionLifetimes } from './sessions/session-lifetimes.ts'
import { SessionMoves } from './sessions/session-moves.ts'
import { SessionSuccession } from './recipes/session-succession.ts'
import { SharedData } from './recipes/shared-data.ts'
import { doubleBarrierRoot } from '../client/jobs/barrier-job.ts'
import { firingPath } from '../client/jobs/firing-job.ts'
import { periodicJob } from '../client/jobs/periodic-job.ts'
import { configPath, firstSetting, settingText } from '../client/jobs/config-job.ts'
import { memberRoot } from '../client/jobs/member-job.ts'
import { partitionItems, partitionPath } from '../client/jobs/partition-job.ts'
import { SessionRefusals } from './sessions/session-refusals.ts'
import { SingleChangeQuorum } from './consensus/single-change-quorum.ts'
import { StoredTransactions } from './consensus/stored-transactions.ts'
import { ChangeStreams } from './streams/change-streams.ts'
import { HistoryRetention } from './streams/history-retention.ts'
import { SubtreeResults } from './subtree-results.ts'
import { TotalOrder } from './consensus/total-order.ts'
import { WatchOrder } from './watch-order.ts'
import { WriteOrder } from './write-order.ts'
import { WriteOutcomes } from './write-outcomes.ts'
import { ZxidOrder } from './consensus/zxid-order.ts'

/**
 * Creates the checkers that every run uses. Total order comes early, because it builds the history that the others read. The check for lost
 * writes comes before it, because its message says more about what went wrong.
 */
export function standardCheckers(options: {
  readonly livenessBoundMs: number
  readonly consensus?: ConsensusName
  readonly autopilot?: boolean
  /** The default is the simulator's short tick. */
  readonly tickTimeMs?: number
}): Checker[] {
  const { consensus = 'zab' } = options
  const chronicle = new TxnChronicle()
  const committed = new CommittedTree(chronicle)
  return [
    new ServerFailures(),
    new LeaderEpochs(),
    new LeaderMoves(),
    new AcknowledgedWrites(chronicle),
    new TotalOrder(chronicle, consensus),
    ...durabilityCheckers(chronicle, consensus),
    new StoredTransactions(chronicle),
    new FileRemovals(),
    new ApacheLearners(),
    ...(options.autopilot === true
      ? [new MemberIds(chronicle), new VoterChanges(voterChangeBounds)]
      : []),
    new ReplyOrder(),
    new WriteOutcomes(chronicle),
    new ClientPromises(),
    new ZxidOrder(),
    new RealTimeOrder(),
    new AppliedOnce(chronicle),
    new WriteOrder(chronicle),
    new WatchOrder(committed),
    new ReadState(committed),
    new KeeperResults(committed),
    new SubtreeResults(committed),
    new ReadOnlyService(chronicle),
    new EphemeralOwners(chronicle),
    new SessionLifetimes(chronicle, options.tickTimeMs),
    new LockWarnings(chronicle),
    new ReplyLeases(chronicle),
    new LocalSessions(),
    new SessionRefusals(),
    new SessionMoves(chronicle),
    new HeldConnections(chronicle),
    new NeedlessWaits(chronicle),
    new MultiAtomicity(),
    new NodeRemovals(committed),
    new QuotaLimits(chronicle),
    new Memberships(chronicle, consensus),
    new RecoveredState(committed),
    ...recipeCheckers(committed),
    new ChangeStreams(committed),
    new PastAccess(committed),
    new HistoryRetention(),
    new Linearizability(chronicle),
    new FailureTolerance(chronicle),
    new Liveness(options.livenessBoundMs),
  ]
}

/** What must be on which disks depends on the engine's rules for elections and reconfiguration. */
export function durabilityCheckers(
  chronicle: TxnChronicle,
  consensus: ConsensusName,
): readonly Checker[] {
  if (consensus === 'zab') return [new CommitQuorum(chronicle), new EpochsOnDisk(chronicle)]
  return [
    new SingleChangeQuorum(chronicle, consensus),
    new HardStates(chronicle, consensus),
    new DurableMessages(chronicle, consensus),
    new LeaderCompleteness(chronicle),
  ]
}

export function recipeCheckers(committed: CommittedTree): readonly Checker[] {
  return [
    new FencingTokens(committed.chronicle),
    new LockExclusion(committed),
    new OneHolder(committed),
    new LockLeftovers(committed),
    new SharedData(committed),
    new KeptNodes(committed),
    new SessionSuccession(committed),
    new MemberViews(committed, { root: memberRoot }),
    new PartitionShares(committed, { path: partitionPath, items: partitionItems }),
    new ConfigVersions(committed, { path: configPath, first: settingText(firstSetting) }),
    new BarrierPassages(committed, { root: doubleBarrierRoot }),
    new SingleFirings(committed.chronicle, { path: firingPath }),
    new SingleFirings(committed.chronicle, periodicJob),
    new PeriodicFirings(committed.chronicle, periodicJob),
  ]
}
