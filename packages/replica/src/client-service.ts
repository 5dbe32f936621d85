/**
 * Serves the clients of a server in any role: connections, session handshakes, reads, watches and counters. Its {@link Authority} does what
 * depends on the role, and lasts for one term. The service lasts as long as its tree, and holds its connections between terms.
 *
 * 1. The clock is advanced before every event, so it is constant during an event.
 * 2. Replies are batched, and flushed once per chunk of input, per delivery and per event-loop iteration.
 */
import type { Proposal } from '@quorate/consensus/engine/terms'
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import { takeoverFenceCxid } from '@quorate/consensus/parts/log/takeover-fence'
import { Perms } from '@quorate/protocol/client/acl'
import { OpCode } from '@quorate/protocol/client/op-code'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe, isSimulated } from '@quorate/protocol/platform/code-probes'
import { isAllowed } from '@quorate/tree/acl/acl-check'
import type { Identity } from '@quorate/tree/acl/identity'
import type { Tree } from '@quorate/tree/tree'
import { LoginDelays } from './access/login-delays.ts'
import { Logins } from './access/logins.ts'
import { dropReport } from './front/front-connection.ts'
import { FrontEnd } from './front/front-end.ts'
import type { Frame } from './front/request-view.ts'
import { offeredWritesMax } from './front/write-offer.ts'
import { StoredLimits } from './admission/stored-limits.ts'
import { Auditor } from './audit/auditor.ts'
import { ChangeRequests } from './change-streams/serving/change-requests.ts'
import { type ChangePorts, ChangeService } from './change-streams/serving/change-service.ts'
import { changeLimitDefaults } from './change-streams/serving/change-source.ts'
import { ColdReads, type Load } from './cold/cold-reads.ts'
import { ColdRequests } from './cold/cold-requests.ts'
import { ClientInput, type InputHost } from './connection/client-input.ts'
import { ClientConnection, type ConnectionHost } from './connection/client-connection.ts'
import { ConnectHandler } from './connection/connect-handler.ts'
import { backendOf } from './connection/replica-backend.ts'
import { Handshakes } from './connection/handshakes.ts'
import { SessionConnections } from './sessions/session-connections.ts'
import { ConnectionHold, type HoldHost } from './hold/connection-hold.ts'
import type { ReleaseReason } from './hold/release-reason.ts'
import { releaseReport } from './hold/release-report.ts'
import { type UnansweredRequest, UnansweredRequests } from './hold/unanswered-requests.ts'
import type { ChangeJournal } from './change-journal/change-journal.ts'
import type { ClientLink, ReplicaReport } from './driver-port.ts'
import type { ServerView, SessionsView, WatchesView } from './monitoring/inspection.ts'
import { ChildIndexer } from './requests/child-indexer.ts'
import { OutcomeHandler } from './requests/outcome-handler.ts'
import { ReadHandler } from './requests/read-handler.ts'
import type { ReplicaOptions } from './replica-options.ts'
import { ReplicaStats } from './monitoring/replica-stats.ts'
import { ReplyOrder } from './connection/reply-order.ts'
import { RequestRouter, type RouterHost } from './requests/request-router.ts'
import type { Authority, AuthorityHost } from './roles/authority.ts'
import type {
  AnsweredRequest,
  Disconnection,
  SessionEnding,
} from './monitoring/service-observer.ts'
import type { Session } from './sessions/session-tracker.ts'
import { PastRules } from './watches/past-rules.ts'
import type { WatchBudgetHost } from './watches/watch-budget.ts'
import { WithheldEvents } from './watches/withheld-events.ts'
import { isClientTxn, type OrderedRequest } from './requests/write.ts'
import { isEnding } from './sessions/ending-mark.ts'

/** What a service needs from the replica that hosts it. */
export interface ServicePorts extends ChangePorts {
  /** Without one, changes and histories are not offered. */
  readonly changeJournal: ChangeJournal | undefined
  /** Requests one call of `turnEnded` after all available input has been handled. */
  requestTurnEnd(): void
  /** Advances the clock and calls `run` after `delayMs`. */
  after(delayMs: number, run: () => void): void
  /** A transaction of this length has been applied. */
  txnApplied(lengthBytes: number): void
  /** The reply to a reconfiguration has been built, but not sent yet. */
  reconfigAnswered(connection: ClientConnection): void
  report(report: ReplicaReport): void
  /** The store could not be read, and the server has to stop. */
  failed(error: Error): void
}

export interface ServiceParts {
  readonly options: ReplicaOptions
  readonly tree: Tree
  readonly ports: ServicePorts
  /** They outlive the service. */
  readonly stats: ReplicaStats
  /** Milliseconds on the monotonic clock and since 1970. */
  readonly now: { readonly monotonicMs: number; readonly wallMs: number }
  /** Whether {@link ClientService.suspend} may be called. */
  readonly canHold: boolean
}

export class ClientService
  implements RouterHost, InputHost, AuthorityHost, WatchBudgetHost, HoldHost, ConnectionHost
{
  readonly tree: Tree
  readonly changeJournal: ChangeJournal | undefined
  readonly hold: ConnectionHold
  readonly front: FrontEnd<ClientConnection>
  readonly input: ClientInput
  readonly logins: Logins
  readonly loginDelays: LoginDelays
  readonly pastRules: PastRules
  readonly router: RequestRouter
  readonly order: ReplyOrder
  /** Undefined in a data group. */
  readonly storedLimits: StoredLimits | undefined
  /** That of the current or the last term. {@link serve} sets it before any other call. */
  authority!: Authority
  /** Undefined unless the audit log is on. */
  readonly auditor: Auditor | undefined
  /** The loads of the current term. Undefined unless the tree is kept in a store. */
  cold: ColdReads | undefined
  readonly coldRequests: ColdRequests | undefined
  /** Undefined without a change journal. */
  readonly changes: ChangeService | undefined
  nowMs: number
  wallMs: number
  readonly #options: ReplicaOptions
  readonly #ports: ServicePorts
  readonly #stats: ReplicaStats
  readonly #changeRequests: ChangeRequests | undefined
  readonly #handshakes: Handshakes
  #connectedCount = 0
  readonly #connectionsBySession = new SessionConnections()
  readonly #unanswered: UnansweredRequests | undefined
  #takeoverCount: number
  readonly childIndexer: ChildIndexer = new ChildIndexer(this)
  /** Rises when a term ends, which cancels the timers of its authority. */
  #endedTermCount = 0
  #releasedCountByReason: Partial<Record<ReleaseReason, number>> | undefined

  constructor(parts: ServiceParts) {
    const { options, tree } = parts
    this.#options = options
    this.tree = tree
    this.changeJournal = parts.ports.changeJournal
    this.#ports = parts.ports
    this.#stats = parts.stats
    this.#stats.watches = tree.watches
    this.nowMs = parts.now.monotonicMs
    this.wallMs = parts.now.wallMs
    this.auditor = options.audit && new Auditor(options.audit, tree)
    this.order = new ReplyOrder(
      (request) => this.#writeAnswered(request),
      (connection) => this.hold.closeAsked(connection),
      (connection) => this.#ports.reconfigAnswered(connection),
    )
    // Start from the clock, so that the cxids differ from those of fences that an earlier service still has in flight.
    this.#takeoverCount = this.wallMs
    this.#unanswered = parts.canHold ? new UnansweredRequests(options.thresholds) : undefined
    const after = (delayMs: number, run: () => void): void => parts.ports.after(delayMs, run)
    this.hold = new ConnectionHold({ host: this, tree, order: this.order, after })
    this.logins = new Logins(this, options, this.#stats.access)
    this.loginDelays = new LoginDelays(this, this.#stats.access.throttle, after)
    this.pastRules = new PastRules(tree)
    this.front = new FrontEnd(backendOf(this, options, after), options, this.#stats.front)
    const cold = tree.storage && new ColdRequests(this.#newColdReads()!)
    this.coldRequests = cold
    this.changes = this.#newChangeService(this.changeJournal)
    this.#changeRequests =
      this.changes &&
      new ChangeRequests(this.changes, this, options, (it) => this.input.considerParked(it))
    const reads = new ReadHandler(tree, options, this, this.front)
    this.router = new RequestRouter({
      host: this,
      reads,
      outcomes: new OutcomeHandler({ tree, host: this, order: this.order, options }),
      order: this.order,
      options,
      cold,
      unanswered: this.#unanswered,
      changes: this.#changeRequests,
    })
    const connects = new ConnectHandler(tree, options, this.changes !== undefined)
    this.#handshakes = new Handshakes(this, connects, this.#stats)
    this.storedLimits = options.group?.isRoot === false ? undefined : new StoredLimits(tree)
    this.input = new ClientInput({
      handshakes: this.#handshakes,
      host: this,
      front: this.front,
      router: this.router,
      estimates: reads.estimates,
      cold,
    })
  }

  get lastZxid(): Zxid {
    return this.tree.lastZxid
  }

  /** How often connections were paused because too many requests were in flight, and how many requests were refused as overdue. */
  get throttleCounts(): { readonly waits: number; readonly refusals: number } {
    return { waits: this.front.admission.fullCount, refusals: this.router.throttledCount }
  }

  /** Begins a term. Connections that are held stay so until `ConnectionHold.resume`. */
  serve<A extends Authority>(create: (host: AuthorityHost, order: ReplyOrder) => A): A {
    this.cold = this.#newColdReads()
    const authority = create(this, this.order)
    this.authority = authority
    this.#followRules()
    this.coldRequests?.termStarted(authority.preparesWrites)
    this.changes?.termStarted()
    return authority
  }

  /** Ends the term, and holds the connections. See `ConnectionHold.begin`. */
  suspend(contactMs: number): void {
    this.#endTerm()
    this.authority.termEnded?.()
    this.front.flushAll()
    this.hold.begin(this.connections(), this.#unanswered!.take(), contactMs)
    if (isSimulated())
      for (const { flow } of this.connections())
        assertInvariant(flow.isHeld || flow.isClosed, 'no connection is served between terms')
  }

  /** A transaction has been applied, in a term or between terms. */
  applied(proposal: Proposal): void {
    this.front.admission.applied(proposal.bytes)
    this.#followRules()
    this.loginDelays.applied(proposal.bytes)
    if (this.hold.isEmpty) return
    const connection =
      this.#options.group === undefined
        ? this.#connectionsBySession.ofTxn(proposal.bytes)
        : this.hold.writingLaneOf(proposal.bytes)
    if (connection !== undefined) this.hold.applied(proposal, connection)
  }

  #followRules(): void {
    this.logins.applied()
    if (this.#options.group !== undefined || !this.pastRules.follow(this.logins.policy)) return
    this.front.releaseHeld()
    for (const { peer } of this.front.gate.holders) this.eventHeld(peer as ClientConnection)
  }

  /** A connection whose password has ended cannot wait for its review: a reply in flight would take its client past the event. */
  eventHeld(connection: ClientConnection): void {
    if (connection.admitted.principal?.isRevoked === true)
      this.drop(connection, 'ACCESS_REVOKED', 'The client’s login has been revoked, or has ended')
  }

  renewReadBudget(): void {
    this.cold?.renewBudget()
    this.coldRequests?.renewBudget()
    this.changes?.renewBudget()
  }

  advanceClock(monotonicMs: number, wallMs: number): void {
    this.nowMs = monotonicMs
    this.wallMs = wallMs
  }

  connected(link: ClientLink): ClientConnection {
    const connection = new ClientConnection(link, this, ++this.#connectedCount)
    this.front.open(connection)
    return connection
  }

  /** Whether the connection belongs to this service and its disconnect has not been reported yet. */
  has(connection: ClientConnection): boolean {
    return this.front.has(connection)
  }

  /** The client sent `bytes[start, end)`, which the caller may reuse afterwards. */
  timestampInput(
    connection: ClientConnection,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void {
    connection.receivedAtMs = this.nowMs
    this.input.splitOrBuffer(connection, bytes, start, end)
  }

  disconnected(connection: ClientConnection): void {
    this.#disconnecting(connection, { kind: 'lost' })
    this.#forget(connection)
    // Resume throttled connections now: this connection's requests no longer count, and no later commit may come to do it.
    this.front.admission.release()
    this.front.flushDue()
  }

  /** The client has read everything that was queued for it. */
  drained(connection: ClientConnection): void {
    this.front.drained(connection)
  }

  backlogEnded(connection: ClientConnection): void {
    this.#changeRequests?.unblocked(connection)
    this.input.backlogEnded(connection)
    this.front.flushDue()
  }

  /** A batch of committed transactions has been applied. Resumes the input that waited for them and flushes their replies. */
  deliveriesEnded(): void {
    this.input.resume()
    this.front.admission.release()
    // Writers get their replies before any page is built.
    this.front.flushDue()
    this.changes?.deliveriesEnded()
    this.front.flushDue()
  }

  flush(): void {
    this.front.flushAll()
  }

  turnEnded(): void {
    this.logins.turnEnded()
    this.childIndexer.turnEnded()
    this.input.turnEnded()
    this.front.turnEnded()
    this.deliveriesEnded()
    this.authority.turnEnded()
  }

  ticked(): void {
    this.front.ticked()
    this.logins.ticked()
    this.loginDelays.ticked()
    this.authority.ticked()
    this.#unanswered?.trim()
    const writesMax = offeredWritesMax(this.#options, this.tree.outcomes.hasRoomForBursts)
    for (const connection of this.connections()) connection.offerWrites(writesMax)
    this.changes?.ticked()
    this.tree.reclaimer.run(this)
    // In a partitioned ensemble, client pings reach only the root group, so other groups cannot detect silent connections.
    if (this.#options.group?.isRoot !== false) this.front.dropSilent(this.front)
    this.requestTurnEndIfNeeded()
  }

  /** Stops serving: closes all connections and stops the service's timers. */
  stop(): void {
    this.#endTerm()
    this.coldRequests?.stop()
    this.changes?.stop()
    this.storedLimits?.stop()
    this.logins.stop()
    this.#stats.watches = undefined
    this.closeConnections()
  }

  closeConnections(): void {
    for (const connection of this.connections()) {
      this.#disconnecting(connection, { kind: 'term-ended' })
      connection.close()
    }
    this.holdChanged()
  }

  requestTurnEndIfNeeded(): void {
    if (this.authority.isTurnEndNeeded || this.front.isFlushNeeded) this.#ports.requestTurnEnd()
  }

  connections(): Iterable<ClientConnection> {
    return this.front
  }

  view(): ServerView {
    return this.#stats.view(this.tree, {
      outstandingCount: [...this.connections()].reduce((sum, it) => sum + it.outstandingCount, 0),
      sessionCount: this.authority.sessionCount,
    })
  }

  sessionsView(): SessionsView {
    return this.#stats.sessionsView(this.tree, this.authority)
  }

  watchesView(): WatchesView {
    return this.#stats.watchesView(this.tree.watches)
  }

  // Calls from the connections, the router and the authority.

  mayRead(aclId: number, identities: readonly Identity[]): boolean {
    if (this.#options.skipAcl || (this.tree.openPerms(aclId) & Perms.read) !== 0) return true
    return isAllowed(this.tree.aclById(aclId), Perms.read, identities, this.#options.anySaslUserId)
  }

  newWithheldEvents(): WithheldEvents {
    return new WithheldEvents(this.tree, this.#options.anySaslUserId, this.nowMs)
  }

  requestAnswered(
    connection: ClientConnection,
    request: AnsweredRequest & { readonly xid: number },
    frame?: Frame,
  ): void {
    this.front.answered(connection, request, this.tree.lastZxid, frame)
  }

  drop(connection: ClientConnection, code: LogCode, message: string): void {
    if (connection.isClosed) return
    this.#ports.report(dropReport(connection, code, message))
    this.#disconnecting(connection, { kind: 'dropped', code, reason: message })
    connection.close()
  }

  connectionOf(id: SessionId): ClientConnection | undefined {
    return this.#connectionsBySession.get(id)
  }

  isInputPaused(session: Session): boolean {
    return this.#connectionsBySession.get(session.id)?.isInputPaused === true
  }

  requestTurnEnd(): void {
    this.#ports.requestTurnEnd()
  }

  after(delayMs: number, run: () => void): void {
    const endedTermCount = this.#endedTermCount
    this.#ports.after(delayMs, () => {
      if (this.#endedTermCount !== endedTermCount) return
      run()
      this.requestTurnEndIfNeeded()
    })
  }

  txnApplied(lengthBytes: number): void {
    this.#stats.counters.commit_count++
    this.#ports.txnApplied(lengthBytes)
  }

  otherTxnApplied(txn: Uint8Array): void {
    // A group fences the earlier connections of a session by its replicated generation.
    if (this.#options.group !== undefined) return
    const connection = this.#connectionsBySession.ofTxn(txn)
    if (connection?.flow.isHeld === false && isClientTxn(txn, this.tree.result))
      connection.isSuperseded = true
  }

  takeoverBegan(connection: ClientConnection): number {
    codeProbe('session.takeover-begins')
    connection.takeoverCxid = takeoverFenceCxid(this.#options.serverId, this.#takeoverCount++)
    return connection.takeoverCxid
  }

  watchRefused(): void {
    this.#stats.counters.watches_refused++
  }

  sessionExpired(): void {
    this.#stats.counters.stale_sessions_expired++
  }

  sessionEnding(ending: SessionEnding): void {
    const connection = this.#connectionsBySession.get(ending.id)
    const open = connection?.isClosed === false ? connection : undefined
    this.#options.observer?.sessionEnding(ending, open)
  }

  report(report: ReplicaReport): void {
    this.#ports.report(report)
  }

  /** Makes the connection the session's current one. */
  attach(connection: ClientConnection, session: Session): void {
    connection.attachSession(session)
    this.#connectionsBySession.set(session, connection)
    this.#options.observer?.sessionConnected(connection)
  }

  welcome(connection: ClientConnection, session: Session): void {
    if (isSimulated())
      assertInvariant(
        !connection.isClosed && !session.isClosing,
        'a handshake joins an open connection and a live session',
      )
    const wasConnecting = connection.flow.phase === 'connecting'
    this.attach(connection, session)
    const handshake = { atMs: connection.establishedAtMs, isCommitted: !session.needsTakeoverFence }
    // A gateway has the lease of a lane's client.
    if (connection.lane === undefined) this.front.leases.begin(connection, handshake)
    this.#handshakes.accept(connection, session)
    const request = { type: OpCode.createSession, xid: 0, receivedAtMs: this.nowMs }
    this.requestAnswered(connection, request)
    if (wasConnecting) this.input.waitEnded(connection)
  }

  refuse(connection: ClientConnection, id: SessionId): void {
    // A client that learns of its expiry creates its ephemerals again, so it must retry until they are gone, if they can go.
    if (isEnding(this.tree, id) && !this.authority.isDiskFull) connection.close()
    else this.#handshakes.refuse(connection, id)
  }

  // Calls from the hold.

  release(connection: ClientConnection, reason: ReleaseReason): void {
    if (connection.isClosed) return
    codeProbe('hold.connection-released')
    // A gateway counts only the lanes whose loss disconnects their client.
    if (connection.lane !== undefined) connection.lane.released(reason)
    else {
      const counts = (this.#releasedCountByReason ??= {})
      counts[reason] = (counts[reason] ?? 0) + 1
      this.front.stats.released(reason)
    }
    this.#disconnecting(connection, { kind: 'term-ended', reason })
    connection.close()
  }

  loadFor(writes: Iterable<UnansweredRequest>): Load | undefined {
    return this.authority.preparesWrites ? this.cold?.loadForWrites(writes) : undefined
  }

  resuming(connection: ClientConnection, resentWriteCount: number): void {
    this.#stats.counters.connections_resumed++
    this.front.leases.heard(connection)
    this.#options.observer?.sessionResumed?.(connection, resentWriteCount)
  }

  resubmit(entry: UnansweredRequest): void {
    codeProbe('hold.request-resubmitted')
    this.#stats.counters.requests_resubmitted++
    this.router.resubmit(entry)
  }

  resumed(connection: ClientConnection): void {
    this.front.outputGrew(connection)
    this.#changeRequests?.unblocked(connection)
    this.input.waitEnded(connection)
  }

  /** Nobody answers the requests of a connection whose term has ended, so they must stop counting against the limits now. */
  holdChanged(): void {
    for (const connection of Array.from(this.connections()))
      if (connection.isClosed) this.#forget(connection)
    this.auditor?.abandonClosed()
    const fields = this.#releasedCountByReason
    this.#releasedCountByReason = undefined
    if (fields !== undefined) this.report(releaseReport(fields))
  }

  #endTerm(): void {
    this.#endedTermCount++
    this.front.leases.termEnded()
    this.cold?.stop()
    this.changes?.termEnded()
  }

  #newChangeService(journal: ChangeJournal | undefined): ChangeService | undefined {
    if (journal === undefined) return undefined
    const options = this.#options
    const limits = { ...changeLimitDefaults, ...options.changeLimits }
    const source = { tree: this.tree, journal, options, limits, access: this.#stats.access }
    return new ChangeService({
      source,
      ports: this.#ports,
      clock: this,
      counters: this.#stats.counters,
    })
  }

  #newColdReads(): ColdReads | undefined {
    const { tree } = this
    return tree.storage && new ColdReads(tree, tree.storage, this.#ports)
  }

  #writeAnswered(request: OrderedRequest): void {
    const { connection } = request
    this.requestAnswered(connection, request)
    if (connection.requests.deferred.length > 0) this.router.resume(connection)
    if (connection.isClosed) this.router.forget(connection)
    else this.input.considerParked(connection)
  }

  #disconnecting(connection: ClientConnection, how: Disconnection): void {
    if (connection.session === undefined || connection.isClosed) return
    if (this.#options.group?.isRoot !== false) this.#stats.access.lastLogins.remember(connection)
    this.#options.observer?.sessionDisconnected(connection, how)
  }

  #forget(connection: ClientConnection): void {
    this.front.forget(connection)
    this.coldRequests?.forget(connection)
    this.tree.watches.removeAllOf(connection)
    this.router.forget(connection)
    this.#changeRequests?.forget(connection)
    this.loginDelays.forget(connection)
    this.order.forget(connection)
    this.hold.forget(connection)
    const { session } = connection
    if (session !== undefined) this.#connectionsBySession.delete(session, connection)
  }
}
