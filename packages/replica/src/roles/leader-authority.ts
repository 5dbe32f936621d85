/**
 * The authority of a leader or a standalone server. It orders the writes of its own clients and those that learners forward.
 * {@link LeaderSessions} tracks and expires the global sessions.
 *
 * 1. Every forwarded request becomes a transaction, if only an error, because the learner waits for one.
 * 2. A session has one owner: the connection or learner that it last connected to. A write from elsewhere fails with SessionMoved.
 * 3. In a partitioned ensemble, `LeaderGate` replaces that check, and sees every write before it is turned into a transaction.
 */
import type {
  ForwardedRequest,
  LeaderHost,
  LeaderTerm,
  Learner,
  Proposal,
  ReconfigurationRequest,
} from '@quorate/consensus/engine/terms'
import { isUnconditionalClose } from '@quorate/consensus/parts/peers/unconditional-close'
import { reconfigRequest, type ReconfigRequest } from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { JuteError } from '@quorate/protocol/jute/jute-error'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { txnSession, txnType } from '@quorate/protocol/txn/txn-records'
import { makeZxid, type SessionId, type Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe } from '@quorate/protocol/platform/code-probes'
import { isAgent } from '@quorate/tree/acl/identity'
import type { Tree } from '@quorate/tree/tree'
import type { ClientConnection } from '../connection/client-connection.ts'
import { claimOf, isControl } from '../group/claim-identity.ts'
import { LeaderGate } from '../group/leader-gate.ts'
import type { LaneClaim } from '../group/leader-rules.ts'
import type { UnsavedMembers } from '../member/unsaved-members.ts'
import { LocalSessions } from '../sessions/local-sessions.ts'
import type { ReplicaOptions } from '../replica-options.ts'
import type { ReplyOrder } from '../connection/reply-order.ts'
import type { ReleaseReason } from '../hold/release-reason.ts'
import type { SessionIds } from '../sessions/session-ids.ts'
import { Session, type SessionHalves, type SessionTracker } from '../sessions/session-tracker.ts'
import { type OrderedRequest, serverWrite, type Write } from '../requests/write.ts'
import { type PipelineListener, WritePipeline } from '../requests/write-pipeline.ts'
import type { Authority, AuthorityHost, AuthorityParts } from './authority.ts'
import { LeaderBarriers } from './leader-barriers.ts'
import { LeaderCleanup } from './leader-cleanup.ts'
import { LeaderSessions } from '../sessions/leader-sessions.ts'
import {
  globalError,
  hasMoved,
  isLogged,
  ownerError,
  SessionChecks,
} from '../sessions/session-checks.ts'
import { isWrite, isServerWrite } from '../front/operations.ts'
import { liveTimeoutMs } from '../sessions/ending-mark.ts'

const noSession: SessionHalves = { idHigh: 0, idLow: 0 }

export interface LeaderParts extends AuthorityParts {
  readonly term: LeaderTerm
  /** Whether the server is standalone. No peer then has to confirm its leadership, so later writes cannot overtake a sync. */
  readonly isStandalone: boolean
  readonly unsaved: Pick<UnsavedMembers, 'refusesWrites'>
}

export class LeaderAuthority implements Authority, LeaderHost, PipelineListener {
  readonly isReadOnly = false
  readonly isDiskFull = false
  readonly preparesWrites = true
  readonly lacksKeeperWrites = false
  readonly lacksLongMultis = false
  readonly fencesEarlierLinks = false
  readonly mayHaveMaster = false
  readonly fencesMoves = true
  readonly canWritesPassBarriers: boolean
  readonly confirmsTouches: boolean
  readonly #host: AuthorityHost
  readonly #order: ReplyOrder
  readonly #tree: Tree
  readonly #options: ReplicaOptions
  readonly #sessionIds: SessionIds
  readonly #term: LeaderTerm
  readonly #unsaved: LeaderParts['unsaved']
  readonly #sessions: SessionTracker
  readonly #globals: LeaderSessions
  readonly #locals: LocalSessions
  readonly #cleanup: LeaderCleanup
  readonly #pipeline: WritePipeline
  readonly #checks: SessionChecks
  readonly #reader: JuteReader
  readonly #barriers: LeaderBarriers
  /** Undefined unless the replica is one group of a partitioned ensemble. */
  readonly #gate: LeaderGate | undefined
  /** Whether another server may hold an earlier connection of a session, and learns from the log that the session has moved. */
  readonly #logsTakeovers: boolean

  constructor(parts: LeaderParts) {
    const { host, tree, options } = parts
    this.#host = host
    this.#order = parts.order
    this.#tree = tree
    this.#options = options
    this.#sessionIds = parts.sessionIds
    this.#term = parts.term
    this.#unsaved = parts.unsaved
    this.canWritesPassBarriers = !parts.isStandalone
    this.#logsTakeovers = !parts.isStandalone && options.group === undefined
    this.#locals = new LocalSessions(host, options.tickTimeMs)
    this.#cleanup = new LeaderCleanup({
      host,
      tree,
      options,
      closeSession: (id) =>
        this.#pipeline.closeSession(this.#serverWrite(OpCode.closeSession, new Session(id, 0))),
      mayClean: (path) => this.#gate?.rules.mayClean(path) ?? true,
      deleteContainer: (path) =>
        this.#pipeline.deleteContainer(this.#serverWrite(OpCode.deleteContainer, noSession), path),
    })
    this.#pipeline = new WritePipeline({
      tree,
      engine: parts.term,
      options,
      order: parts.order,
      listener: this,
      cold: host.cold,
    })
    this.#globals = new LeaderSessions({
      ...parts,
      pipeline: this.#pipeline,
      mayExpire: (id) => this.#gate?.mayExpire(id) ?? true,
    })
    this.#sessions = this.#globals.tracker
    this.confirmsTouches = this.#globals.confirmsTouches
    this.#checks = new SessionChecks({ ...parts, sessions: this.#sessions, locals: this.#locals })
    this.#barriers = new LeaderBarriers({
      ...parts,
      pipeline: this.#pipeline,
      checks: this.#checks,
    })
    this.#reader = new JuteReader(new Uint8Array(0), 0, 0, {
      lengthMax: 2 * options.juteMaxBuffer,
    })
    const gateParts = { ...parts, pipeline: this.#pipeline, sessions: this.#sessions }
    this.#gate = options.group && new LeaderGate({ ...gateParts, mode: options.group })
  }

  get epochZxid(): Zxid {
    return makeZxid(this.#term.epoch, 0)
  }

  get leaderTerm(): LeaderTerm {
    return this.#term
  }

  get inFlightCount(): number {
    return this.#pipeline.requestCount + this.#barriers.waitingCount
  }

  get inFlightBytes(): number {
    return this.#pipeline.requestBytes
  }

  get isTurnEndNeeded(): boolean {
    return this.#pipeline.inFlightCount > 0 || this.#globals.expiry.isUnfinished
  }

  get sessionCount(): number {
    return this.#sessions.count + this.#locals.count
  }

  get sessionsByExpiryMs(): ReadonlyMap<number, ReadonlySet<Session>> {
    return this.#sessions.sessionsByExpiryMs
  }

  get localSessionsByExpiryMs(): ReadonlyMap<number, ReadonlySet<Session>> | undefined {
    return this.#options.localSessionsEnabled ? this.#locals.sessionsByExpiryMs : undefined
  }

  get changeCounts(): { readonly queued: number; readonly removed: number } {
    return this.#pipeline.changeCounts
  }

  /** Deletes the ephemerals whose owner is not in the session table, and starts the cleaner. Call it once, after the election. */
  expireOrphans(): void {
    this.#cleanup.start()
    this.#globals.finishEnds()
    if (this.isTurnEndNeeded) this.#host.requestTurnEnd()
  }

  // Calls from the client service.

  takes(type: number): boolean {
    return isWrite(type)
  }

  createSession(connection: ClientConnection, timeoutMs: number): void {
    const id = this.#sessionIds.next((it) => this.#isKnown(it))
    if (this.#options.localSessionsEnabled) this.#locals.create(connection, id, timeoutMs)
    else {
      const write = this.#serverWrite(OpCode.createSession, new Session(id, 0))
      this.#pipeline.createSession(Object.assign(write, { connecting: connection }), timeoutMs)
    }
  }

  reattach(connection: ClientConnection, id: SessionId, timeoutMs: number): void {
    if (!this.#locals.reattach(connection, id, timeoutMs))
      this.#globals.reattach(connection, id, timeoutMs)
  }

  resume(connection: ClientConnection): ReleaseReason | undefined {
    const session = connection.session!
    const { leaderServes, group } = this.#options
    if (leaderServes === false && group === undefined && !isAgent(connection.identities))
      return 'role'
    if (session.isLocal) this.#locals.resume(session)
    else if (!isLogged(session, this.#tree, this.#options)) return 'session'
    else if (group?.isRoot !== false && !this.#globals.resume(connection, session)) return 'moved'
    return undefined
  }

  termEnded(): void {
    if (!this.#logsTakeovers) return
    for (const connection of this.#host.connections()) {
      const owner = connection.session?.owner
      if (!connection.flow.isHeld && owner !== undefined && owner !== connection)
        connection.isSuperseded = true
    }
  }

  trackedSession(id: SessionId): Session | undefined {
    const session = this.#sessions.get(id)
    return session?.isClosing === false ? session : undefined
  }

  endSession(id: SessionId): boolean {
    return this.#locals.requestEnd(id) || this.#sessions.requestEnd(id)
  }

  touch(session: Session): void {
    if (session.isLocal) this.#locals.touch(session)
    else this.#sessions.touch(session, this.#host.nowMs)
  }

  confirmTouches(confirmed: (graceMs: number) => void): void {
    this.#globals.confirmTouches(confirmed)
  }

  write(request: OrderedRequest, reader: JuteReader): void {
    const { type, session } = request
    if (session.needsTakeoverFence) this.#fenceTakeover(request)
    if (type === OpCode.sync) this.#sync(request, reader)
    else if (type === OpCode.reconfig) {
      const { connection } = request
      if (this.#passesGate(request, connection.lane?.claim, reader))
        this.#reconfigure(request, session, this.#ownerOf(session, connection), reader)
    } else if (type === OpCode.closeSession) this.#closeSession(request)
    else this.#submit(request, reader, this.#clientError(request, reader))
  }

  control(write: Write, body: Uint8Array): void {
    if (write.type === OpCode.partition) this.#gate!.command(write, body)
    else this.#pipeline.reconfigure(write, changeOf(reconfigRequest.decode(this.#readerOf(body))))
  }

  barrier(_session: Session, reached: () => void): void {
    this.#barriers.confirm(reached)
  }

  /** The error is logged, so it follows the rules of a write. Otherwise a learner could send it to another connection of the session. */
  fail(request: OrderedRequest, err: number): void {
    const { session, connection } = request
    if (session.needsTakeoverFence) this.#fenceTakeover(request)
    const isMoved = this.#logsTakeovers && hasMoved(session, connection)
    this.#pipeline.submitError(request, isMoved ? ErrorCode.SessionMoved : err)
  }

  confirmRead(request: OrderedRequest, confirmed: (err: number) => void): void {
    if (request.session.needsTakeoverFence) this.#fenceTakeover(request)
    this.#barriers.confirm(confirmed)
  }

  fence(request: OrderedRequest, fenced: (err: number) => void): void {
    if (request.session.needsTakeoverFence) this.#fenceTakeover(request)
    this.#barriers.fence(request, (err) => {
      if (err === ErrorCode.SessionMoved) this.sessionMoved(request.connection)
      fenced(err)
    })
  }

  fenceEnded(_request: OrderedRequest, id: SessionId, fenced: (isOver: boolean) => void): void {
    this.#barriers.fenceEnded(id, fenced)
  }

  ticked(): void {
    const { inFlightCount, requestCount, requestBytes } = this.#pipeline
    assertInvariant(requestCount <= inFlightCount, 'each counted request has a proposal in flight')
    assertInvariant(requestCount > 0 || requestBytes === 0, 'answered requests hold no memory')
    this.#globals.ticked()
    this.#locals.ticked()
    this.#cleanup.ticked()
  }

  turnEnded(): void {
    this.#locals.turnEnded()
    this.#globals.turnEnded()
  }

  // Calls from the engine.

  deliver(proposal: Proposal): void {
    if (txnType(proposal.bytes) === OpCode.closeSession)
      this.#globals.ending(txnSession(proposal.bytes))
    this.#pipeline.deliver(proposal)
    this.#gate?.rules.applied(proposal.zxid)
  }

  requestForwarded(learner: Learner, request: ForwardedRequest): void {
    const { type } = request
    const known = this.#sessions.get(request.session)
    const session = known ?? new Session(request.session, 0)
    const claim = this.#gate && claimOf(request.identities)
    const write: Write = {
      type,
      session,
      xid: request.cxid,
      timeMs: this.#host.wallMs,
      identities: claim === undefined ? request.identities : request.identities.slice(0, -1),
    }
    const reader = this.#readerOf(request.body)
    const proposedCount = this.#pipeline.inFlightCount
    try {
      if (this.#gate !== undefined && isControl(write.identities)) this.control(write, request.body)
      else if (type === OpCode.createSession) {
        const timeoutMs = liveTimeoutMs(reader.readInt())
        this.#globals.creationForwarded(learner, request.session, timeoutMs)
        this.#pipeline.createSession(write, timeoutMs)
      } else if (type === OpCode.closeSession) {
        if (isUnconditionalClose(request)) session.owner = learner
        this.#closeGlobal(write, session, learner, claim)
      } else if (type === OpCode.reconfig) {
        if (this.#passesGate(write, claim, reader))
          this.#reconfigure(write, known, this.#ownerOf(session, learner), reader)
      } else this.#submitForwarded(learner, known, write, claim)
    } catch (error) {
      if (!(error instanceof JuteError)) throw error
      this.#pipeline.submitError(write, ErrorCode.MarshallingError)
    }
    assertInvariant(
      this.#pipeline.inFlightCount > proposedCount,
      'every forwarded request becomes a transaction',
      type,
    )
    this.#host.requestTurnEnd()
  }

  syncAsked(learner: Learner): void {
    // Compatibility: an Apache ZooKeeper leader answers a sync without checking that it still leads, so a deposed leader may answer. In
    // Quorate a quorum confirms the leader first, so a read after a sync is linearizable.
    this.#term.confirmLeadership(() => this.#term.answerSync(learner))
  }

  revalidationAsked(learner: Learner, id: SessionId, timeoutMs: number): void {
    this.#globals.revalidate(learner, id, timeoutMs)
  }

  sessionTouched(learner: Learner, id: SessionId, timeoutMs = 0): void {
    this.#globals.touched(learner, id, timeoutMs)
  }

  /** The learner's sessions have until their timeout to reconnect to another server. */
  learnerLeft(): void {}

  // Calls from the write pipeline.

  sessionCreated(id: SessionId, connection: ClientConnection | undefined): void {
    this.#globals.created(id, connection)
  }

  sessionClosed(id: SessionId, request: OrderedRequest | undefined): void {
    this.#globals.closed(id, request)
  }

  sessionMoved(connection: ClientConnection): void {
    codeProbe('role.leader-closes-moved')
    this.#host.drop(
      connection,
      'SESSION_MOVED',
      'A write arrived after its session had moved to another connection',
    )
  }

  txnApplied(lengthBytes: number): void {
    this.#host.txnApplied(lengthBytes)
  }

  #sync(request: OrderedRequest, reader: JuteReader): void {
    const path = reader.readBuffer()?.slice() ?? null
    // Compatibility: unlike Apache ZooKeeper, the leader has a quorum confirm its leadership before it answers its own client's sync.
    this.confirmRead(request, () => {
      this.#order.ready(request, () => {
        const { connection } = request
        connection.beginReply(request.xid, this.#tree.lastZxid, ErrorCode.Ok).writeBuffer(path)
        connection.endReply()
      })
    })
  }

  #closeSession(request: OrderedRequest): void {
    const { session, connection } = request
    if (session.isLocal) {
      this.#locals.close(session)
      this.#order.replyToClose(request, this.#tree)
    } else this.#closeGlobal(request, session, connection, connection.lane?.claim)
  }

  #fenceTakeover(request: OrderedRequest): void {
    request.session.needsTakeoverFence = false
    if (this.#logsTakeovers && !this.#barriers.fenceTakeover(request))
      this.sessionMoved(request.connection)
  }

  /** Fails a write that the group's rules refuse. @returns whether the write may proceed */
  #passesGate(write: Write, claim: LaneClaim | undefined, reader: JuteReader): boolean {
    const err = this.#gate?.writeError(write, claim, reader) ?? ErrorCode.Ok
    if (err !== ErrorCode.Ok) this.#pipeline.submitError(write, err)
    return err === ErrorCode.Ok
  }

  /** Checks in the same order as PrepRequestProcessor: `reconfigEnabled`, the session, the change, the permission. */
  #reconfigure(
    write: Write,
    session: Session | undefined,
    owner: object,
    reader: JuteReader,
  ): void {
    // Check for a move first: a learner could send any other error to the session's new connection; see LearnerAuthority.
    if (hasMoved(session, owner)) {
      this.#pipeline.submitError(write, ErrorCode.SessionMoved)
      return
    }
    const request = reconfigRequest.decode(reader)
    if (!this.#options.reconfigEnabled && !isAgent(write.identities)) {
      this.#pipeline.submitError(write, ErrorCode.ReconfigDisabled)
      return
    }
    let err: number = ErrorCode.Ok
    if (session === undefined) err = this.#checks.foreignError(write, this.#reader)
    else if (!session.isLocal) err = globalError(session, owner)
    if (err !== ErrorCode.Ok) this.#pipeline.submitError(write, err)
    else this.#pipeline.reconfigure(write, changeOf(request))
  }

  /**
   * Compatibility: an Apache ZooKeeper leader closes a session at the request of any server, including one that the client has left. In
   * Quorate only the server that the session last connected to can close it, or an Apache ZooKeeper learner.
   */
  #closeGlobal(write: Write, session: Session, owner: object, claim: LaneClaim | undefined): void {
    const err = this.#gate?.closeError(session.id, claim) ?? ownerError(session, owner)
    if (err === ErrorCode.Ok) this.#globals.close(write, session)
    else this.#pipeline.submitError(write, err)
  }

  #submitForwarded(
    learner: Learner,
    session: Session | undefined,
    write: Write,
    claim: LaneClaim | undefined,
  ): void {
    let err: number = ErrorCode.Ok
    if (!isWrite(write.type) || isServerWrite(write.type)) err = ErrorCode.Unimplemented
    else if (this.#gate !== undefined) err = this.#gate.writeError(write, claim, this.#reader)
    else if (session !== undefined) err = globalError(session, learner)
    else err = this.#checks.foreignError(write, this.#reader)
    this.#submit(write, this.#reader, err)
  }

  /** Compatibility: Apache ZooKeeper acknowledges writes to a log that has been deleted. */
  #submit(write: Write, reader: JuteReader, err: number): void {
    if (err !== ErrorCode.Ok) this.#pipeline.submitError(write, err)
    else if (this.#unsaved.refusesWrites) this.#pipeline.submitError(write, ErrorCode.NotReadOnly)
    else this.#pipeline.submit(write, reader)
  }

  #clientError(request: OrderedRequest, reader: JuteReader): number {
    const { session, connection } = request
    assertInvariant(!session.needsTakeoverFence, 'a takeover is logged before the first write')
    if (session.isLocal) return this.#localError(request, reader)
    return (
      this.#gate?.writeError(request, connection.lane?.claim, reader) ??
      globalError(session, connection)
    )
  }

  /** In a partitioned ensemble, any connection or learner counts as the session's owner. */
  #ownerOf(session: Session, origin: object): object {
    return this.#gate === undefined ? origin : (session.owner ?? origin)
  }

  #readerOf(body: Uint8Array): JuteReader {
    return this.#reader.reset(body, 0, body.length)
  }

  /** Upgrades a local session to a global one before it creates an ephemeral node. Returns an error if upgrades are disabled. */
  #localError(request: OrderedRequest, reader: JuteReader): number {
    const { session } = request
    if (session.isClosing) return ErrorCode.SessionExpired
    if (!this.#checks.createsEphemeral(request.type, reader)) return ErrorCode.Ok
    if (!this.#options.localSessionsUpgradingEnabled) return ErrorCode.EphemeralOnLocalSession
    this.#locals.remove(session)
    this.#globals.upgrade(request.connection, session)
    return ErrorCode.Ok
  }

  #isKnown(id: SessionId): boolean {
    return this.#sessions.get(id) !== undefined || this.#locals.has(id)
  }

  #serverWrite(type: number, session: SessionHalves): Write {
    return serverWrite(type, session, this.#host.wallMs)
  }
}

function changeOf(request: ReconfigRequest): Omit<ReconfigurationRequest, 'newVersion'> {
  return {
    joining: request.joiningServers ?? undefined,
    leaving: request.leavingServers ?? undefined,
    newMembers: request.newMembers ?? undefined,
    currentVersion: request.curConfigId,
  }
}
