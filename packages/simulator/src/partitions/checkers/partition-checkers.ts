/**
 * Sets up the checkers of a partitioned run, at three levels:
 *
 * 1. Each group has the standard checkers of replication, which see only that group's replicas.
 * 2. The groups' commits are merged into one history, against which the rules of partitioning are checked.
 * 3. The standard checkers of clients and recipes read that history as if one ensemble had committed it: see {@link SingleLogView}.
 */
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import type { GroupId } from '@quorate/partition/model/records'
import type { Txn } from '@quorate/protocol/txn/txn-records'
import type { Checker } from '../../checkers/checker.ts'
import { CheckerSet } from '../../checkers/checker-set.ts'
import { ClientPromises } from '../../checkers/client-promises.ts'
import { FailureTolerance } from '../../checkers/consensus/failure-tolerance.ts'
import { FileRemovals } from '../../directory/file-removals.ts'
import { LeaderEpochs } from '../../checkers/consensus/leader-epochs.ts'
import { LeaderMoves } from '../../checkers/consensus/leader-moves.ts'
import { Memberships } from '../../checkers/consensus/memberships.ts'
import { RecoveredState } from '../../checkers/consensus/recovered-state.ts'
import { ServerFailures } from '../../checkers/consensus/server-failures.ts'
import { StoredTransactions } from '../../checkers/consensus/stored-transactions.ts'
import { TotalOrder } from '../../checkers/consensus/total-order.ts'
import { ZxidOrder } from '../../checkers/consensus/zxid-order.ts'
import { MultiAtomicity } from '../../checkers/multi-atomicity.ts'
import { ReplyOrder } from '../../checkers/reply-order.ts'
import { durabilityCheckers } from '../../checkers/standard-checkers.ts'
import { HistoryRetention } from '../../checkers/streams/history-retention.ts'
import { CommittedTree } from '../../history/committed-tree.ts'
import type { Observation } from '../../history/observation.ts'
import { CommittedCursor, formatZxid, TxnChronicle } from '../../history/txn-chronicle.ts'
import type { Runner } from '../../runner.ts'
import type { World } from '../../world.ts'
import { CombinedChronicle, describeCommit } from '../model/combined-chronicle.ts'
import { CommitText, milestonesOf } from '../model/commit-milestones.ts'
import { CrossGroupOrder } from './clients/cross-group-order.ts'
import { GroupIsolation } from './clients/group-isolation.ts'
import { GroupOutcomes } from './clients/group-outcomes.ts'
import { HeldGateways } from './clients/held-gateways.ts'
import { SessionFencing } from './clients/session-fencing.ts'
import { SessionViews } from './clients/session-views.ts'
import { WatchEvents } from './clients/watch-events.ts'
import { RisingTokens } from './groups/rising-tokens.ts'
import { storedCopies } from './groups/stored-copies.ts'
import { UnitOwnership } from './groups/unit-ownership.ts'
import { SingleLogView } from './single-log-view.ts'

interface CheckerOptions {
  readonly consensus: ConsensusName
  readonly isStandalone: boolean
  /** Whether the run has no faults, so that a lost connection needs an explanation. */
  readonly isQuiet: boolean
  readonly createGroupCheckers?: () => readonly Checker[]
}

export class PartitionCheckers {
  readonly chronicle: CombinedChronicle = new CombinedChronicle()
  readonly singleLog: SingleLogView
  /** Further checkers of the root group's replicas. */
  readonly root: CheckerSet = new CheckerSet((name, text) => this.#runner.violate(name, text))
  readonly #runner: Runner
  readonly #options: CheckerOptions
  readonly #watches: WatchEvents
  readonly #isolation = new GroupIsolation(this.chronicle)
  readonly #gateways = new HeldGateways()
  readonly #toleranceByGroup = new Map<GroupId, FailureTolerance>()

  constructor(runner: Runner, options: CheckerOptions) {
    const { chronicle } = this
    const views = new SessionViews()
    this.#runner = runner
    this.#options = options
    this.singleLog = new SingleLogView(runner, chronicle, views)
    this.#watches = new WatchEvents(chronicle, views)
    runner.checkers.add([
      new UnitOwnership(chronicle),
      new RisingTokens(),
      new FileRemovals(),
      new SessionFencing(chronicle),
      new ReplyOrder(),
      new CrossGroupOrder(chronicle, views),
      this.#watches,
      ...(options.isQuiet ? [this.#isolation] : []),
      this.#gateways,
      new GroupOutcomes(chronicle, views),
      new ClientPromises(),
      new ZxidOrder(),
      this.singleLog,
    ])
  }

  /** The world of one group's replicas, whose observations go to a new set of checkers. */
  createWorld(group: GroupId): World {
    const runner = this.#runner
    const chronicle = new TxnChronicle()
    const cursor = new CommittedCursor(chronicle)
    const checkers = this.#createCheckers(group, chronicle)
    const observe = (observation: Observation): void => {
      if (runner.hasReplacedCheckers) return runner.observe(observation, checkers)
      if (observation.type === 'outage') return runner.world.observe(observation)
      this.#isolation.observeReplica(group, observation, runner.scheduler.nowUs)
      const seen = this.#options.isStandalone ? asStandalone(observation) : observation
      if (seen === undefined) return
      runner.observe(seen, checkers)
      this.#observeReplica(group, seen)
      if (seen.type === 'voteSent') runner.world.observe({ ...seen, group })
      if (seen.type === 'retained')
        this.singleLog.observe({ ...seen, server: `${seen.server}/g${group}` })
      for (let next = cursor.next(); next !== undefined; next = cursor.next())
        this.commit(group, next.txn)
    }
    const random = runner.world.random.fork(`group ${group}`)
    // The root group gets the pings of all sessions. With slow iterations they can overload it, and its clients would leave.
    const hasFastIterations = group === 0 && this.#options.isQuiet
    return { ...runner.world, random, hasFastIterations, observe }
  }

  /** Checks a transaction that a group has committed, and adds it to the combined history. */
  commit(group: GroupId, txn: Txn): void {
    const { world, scheduler } = this.#runner
    const commit = this.chronicle.describe(group, txn)
    const zxid = formatZxid(txn.header.zxid)
    const text = new CommitText(commit)
    scheduler.note(`group${group}`, 'commits index % (%): %', commit.index, zxid, text)
    for (const name of milestonesOf(this.chronicle, commit)) world.reported(`PARTITIONS ${name}`)
    if (group === 0) this.#isolation.observeRootCommit(txn)
    world.observe({ type: 'committing', commit })
    const problem = this.chronicle.apply(commit)
    if (problem === undefined) this.singleLog.append(commit, txn)
    else this.#runner.violate('combined-tree', `${describeCommit(commit)} ${problem}`)
  }

  #observeReplica(group: GroupId, observation: Observation): void {
    if (group === 0) {
      this.singleLog.observeRoot(observation)
      this.#watches.observeRoot(observation)
      this.root.observe(observation, this.#runner.scheduler.nowUs)
    }
    const problem = this.#gateways.observeReplica(group, observation, this.#runner.scheduler.nowUs)
    if (problem !== undefined) this.#runner.violate(this.#gateways.name, problem)
  }

  #createCheckers(group: GroupId, chronicle: TxnChronicle): CheckerSet {
    const { consensus } = this.#options
    const tolerance = new FailureTolerance(chronicle, () =>
      group === 0 ? this.#groupsWithUnits() : [],
    )
    this.#toleranceByGroup.set(group, tolerance)
    return new CheckerSet((name, text) =>
      this.#runner.violate(name, `group ${group}: ${text}`),
    ).add([
      new ServerFailures(),
      new LeaderEpochs(),
      new LeaderMoves(),
      new TotalOrder(chronicle, consensus),
      ...durabilityCheckers(chronicle, consensus),
      new StoredTransactions(chronicle),
      new FileRemovals(),
      new Memberships(chronicle, consensus),
      storedCopies(this.chronicle, group),
      new RecoveredState(new CommittedTree(chronicle), false),
      new MultiAtomicity(),
      new HistoryRetention(),
      tolerance,
      ...(this.#options.createGroupCheckers?.() ?? []),
    ])
  }

  #groupsWithUnits(): (readonly [GroupId, FailureTolerance])[] {
    const owners = new Set(Array.from(this.chronicle.unitRecords.values(), ({ group }) => group))
    return [...this.#toleranceByGroup].filter(([group]) => group !== 0 && owners.has(group))
  }
}

/** Makes a report look like that of a standalone server, which recovers but reports neither roles nor a membership. */
function asStandalone(observation: Observation): Observation | undefined {
  const { type } = observation
  if (type === 'loaded')
    return { type: 'recovered', server: observation.server, view: observation.view }
  const isOfMember = type === 'termStarted' || type === 'termEnded' || type === 'membershipChanged'
  return isOfMember ? undefined : observation
}
