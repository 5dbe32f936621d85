/**
 * Runs the standard checkers of clients and recipes on a partitioned ensemble. They see the combined history as the log of one
 * ensemble, in which a commit's index is its zxid.
 *
 * 1. A client's zxid only identifies a record of all groups' positions. It is replaced by the index that the client's session has provably
 *    reached.
 * 2. A cache has no such index, because events carry no zxid. Its contents are not checked.
 */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { Txn } from '@quorate/protocol/txn/txn-records'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import { PastAccess } from '../../checkers/access/past-access.ts'
import type { Checker } from '../../checkers/checker.ts'
import { CheckerSet } from '../../checkers/checker-set.ts'
import { AcknowledgedWrites } from '../../checkers/consensus/acknowledged-writes.ts'
import { AppliedOnce } from '../../checkers/consensus/applied-once.ts'
import { Linearizability } from '../../checkers/linearizability.ts'
import { MultiAtomicity } from '../../checkers/multi-atomicity.ts'
import { NodeRemovals } from '../../checkers/node-removals.ts'
import { EphemeralOwners } from '../../checkers/sessions/ephemeral-owners.ts'
import { LockWarnings } from '../../checkers/sessions/lock-warnings.ts'
import { ReplyLeases } from '../../checkers/sessions/reply-leases.ts'
import { SessionLifetimes } from '../../checkers/sessions/session-lifetimes.ts'
import { SessionRefusals } from '../../checkers/sessions/session-refusals.ts'
import { recipeCheckers } from '../../checkers/standard-checkers.ts'
import { ChangeStreams } from '../../checkers/streams/change-streams.ts'
import type { Operation } from '../../client/operation.ts'
import { CommittedTree } from '../../history/committed-tree.ts'
import type { Observation, Replied } from '../../history/observation.ts'
import { TxnChronicle } from '../../history/txn-chronicle.ts'
import type { Runner } from '../../runner.ts'
import type { CombinedChronicle, Commit } from '../model/combined-chronicle.ts'
import { unitOf } from '../model/units.ts'
import type { SessionViews } from './clients/session-views.ts'

const noBytes = new Uint8Array(0)
/** Stand-ins for the xid of a close that a client has requested, and of one whose cause is unknown. */
const clientXid = 1
const unknownXid = -1

export class SingleLogView implements Checker {
  readonly name = 'single-log-view'
  /** The session in which each client last heard from a server. */
  readonly sessionByClient: Map<string, SessionId> = new Map()
  /** Leaves out the temporary sessions that only ask about an ended one. */
  readonly #workingSessionByClient = new Map<string, SessionId>()
  readonly #runner: Runner
  readonly #chronicle: CombinedChronicle
  readonly #views: SessionViews
  readonly #log = new TxnChronicle()
  readonly #tree = new CommittedTree(this.#log)
  readonly #lifetimes = new SessionLifetimes(this.#log)
  readonly #checkers: CheckerSet
  /** Checkers that see only successful writes. `cross-group-order` checks failed writes, which need not have a transaction. */
  readonly #acknowledged: CheckerSet
  /** By client and reply zxid, the commit index that the client had reached when a reply first carried that zxid. */
  readonly #indexByCheckpoint = new Map<string, number>()
  /** By commit index. */
  readonly #statZxids: Zxid[] = [0]

  constructor(runner: Runner, chronicle: CombinedChronicle, views: SessionViews) {
    const violate = runner.violate.bind(runner)
    const lanes = {
      laneOf: (path: string) => unitOf(path) ?? '/',
      shownZxid: (index: number) => this.#statZxids[index]!,
    }
    this.#runner = runner
    this.#chronicle = chronicle
    this.#views = views
    this.#acknowledged = new CheckerSet(violate).add([new AcknowledgedWrites(this.#log)])
    this.#checkers = new CheckerSet(violate).add([
      new AppliedOnce(this.#log),
      new EphemeralOwners(this.#log),
      this.#lifetimes,
      new LockWarnings(this.#log),
      new ReplyLeases(this.#log),
      new SessionRefusals(),
      new MultiAtomicity(),
      new NodeRemovals(this.#tree),
      ...recipeCheckers(this.#tree),
      new ChangeStreams(this.#tree, lanes),
      new PastAccess(this.#tree, lanes),
      new Linearizability(this.#log),
    ])
  }

  append(
    { index: zxid, statZxid, group, cause, writes, control }: Commit,
    { header, body }: Txn,
  ): void {
    this.#statZxids[zxid] = statZxid
    // A group's history is removed with it.
    if (control?.groups.some(([, record]) => record === undefined) === true)
      this.#pass({ type: 'retained', server: 'a group', beginZxid: Infinity, isBounded: true })
    for (const [session, entry] of control?.sessions ?? [])
      if (entry?.isCloseRequested === true) this.#proposeClose('', session, clientXid)
    const isCleanUp = cause === 'close' && (group !== 0 || body.type !== OpCode.closeSession)
    // Keep the xid only if the request took effect: a request that one group refuses is sent to another with the same xid.
    const cxid = cause === 'request' && writes.length > 0 ? header.cxid : 0
    // List only the deletes that clients can see. The root group also deletes ephemerals in subtrees that have moved away.
    const visible =
      cause === 'close' ? { ...body, paths2Delete: writes.map(({ path }) => path) } : body
    const txn = {
      header: { ...header, zxid, cxid },
      body: isCleanUp ? { type: OpCode.multi, txns: writes } : visible,
    } as Txn
    this.#log.commit(this.#log.add(this.#log.lastCommitted, txn, noBytes))
    this.#pass({ type: 'applied', server: '', isReplay: false, zxid, txn, bytes: noBytes })
  }

  /** Reports the combined tree as the final state. `stored-copies` proves that the replicas hold it. */
  settle(): void {
    const { lastZxid, nodes, timeoutMsBySession } = this.#tree.now
    const view = { lastZxid, nodes, timeoutMsBySession, digest: '' }
    this.#pass({ type: 'settled', server: 'the combined tree', isServing: true, view })
  }

  /** The root group owns the sessions, so its leader changes and session closes are reported as those of the whole ensemble. */
  observeRoot(observation: Observation): void {
    const { type } = observation
    if (
      type === 'termStarted' ||
      type === 'termEnded' ||
      type === 'serverEnded' ||
      type === 'ticked'
    )
      this.#pass(observation)
    // A standalone server restarts all timeouts. The other checkers would mistake the root group's tree for the whole one.
    else if (type === 'recovered')
      this.#lifetimes.observe(observation, this.#runner.scheduler.nowUs)
    else if (type === 'proposed' && observation.txn.body.type === OpCode.createSession)
      this.#pass(observation)
    else if (type === 'proposed' && observation.txn.body.type === OpCode.closeSession) {
      const { clientId, cxid } = observation.txn.header
      this.#proposeClose(observation.server, clientId, cxid === 0 ? unknownXid : cxid)
    } else if (type === 'sessionExpired')
      this.#proposeClose(observation.server, observation.session, 0)
  }

  /** Checkers expect xid 0 to mean an expiry. A session's real final transaction comes later, and may have xid 0 for any cause. */
  #proposeClose(server: string, clientId: SessionId, cxid: number): void {
    const type = OpCode.closeSession
    const header = { clientId, cxid, zxid: 0, time: 0, type }
    const txn = { header, body: { type, paths2Delete: [] }, digest: undefined }
    this.#pass({ type: 'proposed', server, zxid: 0, txn })
  }

  observe(observation: Observation): undefined {
    switch (observation.type) {
      case 'connected':
        this.sessionByClient.set(observation.client, observation.session)
        return this.#pass(observation)
      case 'replied':
        this.#replied(observation)
        return this.#pass({ ...observation, zxid: this.#views.of(observation.session).floor })
      case 'granted':
      case 'shareTaken':
      case 'nodeHeld':
        return this.#pass({ ...observation, zxid: this.#indexOf(observation.client) })
      case 'barrierTold':
      case 'barrierLeft': {
        const from = this.#indexByCheckpoint.get(`${observation.client} ${observation.from}`) ?? 0
        return this.#pass({ ...observation, from })
      }
      case 'copied':
        return undefined
      default:
        return this.#pass(observation)
    }
  }

  #replied(reply: Replied): void {
    const { client, session, operation } = reply
    this.sessionByClient.set(client, session)
    if (isWork(operation)) this.#workingSessionByClient.set(client, session)
    const key = `${reply.client} ${reply.zxid}`
    if (!this.#indexByCheckpoint.has(key))
      this.#indexByCheckpoint.set(key, this.#indexOf(reply.client))
    const commit = this.#chronicle.commitOf(reply.session, reply.xid)
    if (commit !== undefined && reply.err === ErrorCode.Ok)
      this.#acknowledged.observe({ ...reply, zxid: commit.index }, this.#runner.scheduler.nowUs)
  }

  #indexOf(client: string): Zxid {
    const session = this.#workingSessionByClient.get(client)
    return session === undefined ? 0 : this.#views.of(session).floor
  }

  #pass(observation: Observation): undefined {
    this.#checkers.observe(observation, this.#runner.scheduler.nowUs)
  }
}

function isWork(operation: Operation | undefined): boolean {
  if (operation?.type === 'outcomes') return operation.ended === undefined
  return operation !== undefined && operation.type !== 'ping' && operation.type !== 'closeSession'
}
