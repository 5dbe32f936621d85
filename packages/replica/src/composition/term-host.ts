/**
 * Gives the client service an authority for each term, the time spent leading or following one leader. Between terms the service holds its
 * connections. It ends when the tree is replaced.
 *
 * 1. Terms do not overlap.
 * 2. A term serves one tree, which is not reloaded or replaced while the term delivers to it.
 * 3. The service and any snapshot in progress end before the tree is reloaded or replaced, or the ledger is closed.
 */
import type {
  ConsensusHost,
  LeaderHost,
  LeaderTerm,
  LearnerHost,
  LearnerTerm,
  Proposal,
  Term,
} from '@quorate/consensus/engine/terms'
import type { ApachePresence } from '@quorate/consensus/engine/engine'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { isSimulated } from '@quorate/protocol/platform/code-probes'
import type { Tree } from '@quorate/tree/tree'
import { ClientService, type ServicePorts } from '../client-service.ts'
import type { Auditor } from '../audit/auditor.ts'
import { ChangePeers } from '../change-streams/peers/change-peers.ts'
import { ColdLeaderHost } from '../cold/cold-leader-host.ts'
import { ColdLearnerHost } from '../cold/cold-learner-host.ts'
import type { ClientConnection } from '../connection/client-connection.ts'
import type { ReplicaReport } from '../driver-port.ts'
import { controlSession, ReplicaGroupService } from '../group/replica-group-service.ts'
import type { ChangeJournal } from '../change-journal/change-journal.ts'
import { DigestDispute, type DisputedReplica } from '../member/digests/digest-dispute.ts'
import { LoggedMode } from '../member/logged-mode.ts'
import type { UnsavedMembers } from '../member/unsaved-members.ts'
import { LargeNodes } from '../monitoring/large-nodes.ts'
import { ReplicaStats } from '../monitoring/replica-stats.ts'
import type { ReplicaOptions } from '../replica-options.ts'
import type { Authority, AuthorityParts } from '../roles/authority.ts'
import { LeaderAuthority } from '../roles/leader-authority.ts'
import { LearnerAuthority } from '../roles/learner-authority.ts'
import type { ReleaseReason } from '../hold/release-reason.ts'
import { mayHaveUnloggedMoves } from '../hold/unlogged-moves.ts'
import { SessionIds } from '../sessions/session-ids.ts'
import type { Session } from '../sessions/session-tracker.ts'
import type { Deployment } from './deployment.ts'
import type { PeerDriver, ServerDriver } from './server-driver.ts'
import { HookedLeaderHost, HookedLearnerHost, type TermHooks } from './term-hooks.ts'

export interface TermHostParts {
  readonly options: ReplicaOptions
  readonly driver: ServerDriver
  readonly deploy: (terms: TermHost) => Deployment
  /** Undefined on a standalone server. */
  readonly peers?: PeerDriver | undefined
  readonly replica: DisputedReplica
  /** Whether the engine has no leader. */
  readonly isLooking: () => boolean
  readonly apacheMembers: () => ApachePresence
  readonly unsaved: UnsavedMembers
}

export class TermHost implements ConsensusHost, TermHooks, ServicePorts {
  readonly options: ReplicaOptions
  readonly driver: ServerDriver
  readonly deployment: Deployment
  readonly changePeers: ChangePeers
  /** Undefined if digests are turned off, or there are no members to ask. */
  readonly digests: DigestDispute | undefined
  readonly largeNodes: LargeNodes
  readonly stats: ReplicaStats = new ReplicaStats()
  readonly #sessionIds: SessionIds
  readonly #isLooking: () => boolean
  readonly #apacheMembers: () => ApachePresence
  readonly #unsaved: UnsavedMembers
  readonly #loggedMode = new LoggedMode()
  #service: ClientService | undefined
  /** Undefined unless the service is that of a group in a partitioned ensemble. */
  #groupService: ReplicaGroupService | undefined
  #isGroupHeld = false
  #barrierSession: Session | undefined
  /** Whether the service has an authority. If not, it only holds connections. */
  #isServing = false
  /** The tree that is served under the current leader; undefined while this server neither leads nor follows. */
  #termTree: Tree | undefined
  /** Whether the term has started in this event-loop iteration, and has yet to resume the held connections. */
  #isTermNew = false
  /** A leader that has not deleted its orphaned ephemeral nodes yet. */
  #newLeader: LeaderAuthority | undefined
  /** With a tree kept on disk, delays the consensus engine's events until the nodes that they need are loaded. */
  #coldHost: ColdLeaderHost | ColdLearnerHost | undefined
  #term: Term | undefined
  /** That of the current or the last term. */
  #epoch = 0
  /** Whether this server's store was behind, or its disk short of space, at the last {@link shareBacklog}. */
  #isBehind = false
  #isTurnEndRequested = false
  #areTimersStopped = false
  #isStopped = false

  constructor({
    options,
    driver,
    deploy,
    peers,
    replica,
    isLooking,
    apacheMembers,
    unsaved,
  }: TermHostParts) {
    this.#unsaved = unsaved
    this.options = options
    this.driver = driver
    this.#isLooking = isLooking
    this.#apacheMembers = apacheMembers
    this.#sessionIds = new SessionIds({ serverId: options.serverId, wallMs: driver.wallMs })
    this.largeNodes = new LargeNodes(options.juteMaxBuffer, driver)
    this.deployment = deploy(this)
    if (peers?.dialChanges !== undefined && options.digestEnabled)
      this.digests = new DigestDispute({
        serverId: options.serverId,
        driver,
        memberships: peers.memberships,
        replica,
        linkMembers: () => this.changePeers.linkMembers(),
        withholdingChanged: () => this.#withholdingChanged(),
      })
    this.changePeers = new ChangePeers(this, this.changeJournal, peers)
  }

  /** Undefined while no clients are served. */
  get service(): ClientService | undefined {
    return this.#isServing ? this.#service : undefined
  }

  /** Whether clients are kept away from a tree that may be wrong. The server keeps its role meanwhile. */
  get isWithheld(): boolean {
    return this.digests?.withholdsService === true
  }

  /** The service that has the open connections, also while it holds them between terms. */
  get connectedService(): ClientService | undefined {
    return this.#service
  }

  get tree(): Tree {
    return this.deployment.ledger.tree
  }

  get changeJournal(): ChangeJournal | undefined {
    return this.deployment.ledger.changeJournal
  }

  /** Whether this server has started to lead or follow, so that the tree holds only committed transactions. */
  get isInTerm(): boolean {
    return this.#termTree !== undefined
  }

  /** See `ReplicaInspection.apacheLeaderId`. */
  get apacheLeaderId(): number | undefined {
    const term = this.#term
    return term && 'hasConfirmedSync' in term && !term.hasConfirmedSync ? term.leaderId : undefined
  }

  get isTurnEndRequested(): boolean {
    return this.#isTurnEndRequested
  }

  /** Starts a client service outside a term, in place of the current one. */
  serve(authority: (parts: AuthorityParts) => Authority): void {
    this.#endService('role')
    this.#serve(authority)
  }

  /** Gives an authority to the service that is holding connections, or to a new one. */
  #serve<A extends Authority>(create: (parts: AuthorityParts) => A): A {
    if (this.#isServing) this.#endService('role')
    this.deployment.serviceStarting?.()
    this.digests?.serviceStarting()
    const { options, tree } = this
    const { monotonicMs, wallMs } = this.driver
    const sessionIds = this.#sessionIds
    const service = (this.#service ??= new ClientService({
      options,
      tree,
      ports: this,
      stats: this.stats,
      now: { monotonicMs, wallMs },
      canHold: this.#canHold,
    }))
    assertInvariant(service.tree === tree, 'a service ends before its tree is replaced')
    service.advanceClock(monotonicMs, wallMs)
    const authority = service.serve((host, order) =>
      create({ host, order, tree, options, sessionIds }),
    )
    this.#isServing = true
    if (!this.isWithheld) this.#serveGroup(service)
    return authority
  }

  #serveGroup(service: ClientService): void {
    const { authority, tree } = service
    const { group } = this.options
    if (group !== undefined && !authority.isReadOnly && this.#groupService === undefined) {
      const { ledger, snapshots } = this.deployment
      const unusedId = this.#sessionIds.next(() => false)
      const entered = (): void => this.entered()
      const { isRoot } = group
      this.#groupService = new ReplicaGroupService({
        service,
        tree,
        ledger,
        snapshots,
        isRoot,
        unusedId,
        entered,
      })
      group.serviceStarted(this.#groupService)
    }
  }

  #withholdingChanged(): void {
    this.entered()
    const { service } = this
    if (service === undefined) return
    if (this.isWithheld) {
      service.hold.releaseAll('history')
      this.#groupService?.abandon()
      this.#endGroupService()
      service.closeConnections()
    } else this.#serveGroup(service)
    this.requestTurnEnd()
  }

  /**
   * Calls `reached` when this server has applied all that was committed before this call, unless the term ends first.
   * @returns false if it is in no term
   */
  barrier(reached: () => void): boolean {
    this.entered()
    const { service } = this
    if (!this.isInTerm || service?.authority.barrier === undefined) return false
    this.#barrierSession ??= controlSession(this.#sessionIds.next(() => false))
    service.authority.barrier(this.#barrierSession, reached)
    service.requestTurnEnd()
    return true
  }

  /** The requested end of the event-loop iteration has come. */
  turnEnding(): void {
    this.#isTurnEndRequested = false
    this.entered()
    this.#service?.renewReadBudget()
    this.#coldHost?.advance()
    this.expireOrphans()
    if (this.#isTermNew) this.#service?.hold.resume()
    this.#isTermNew = false
    this.service?.hold.resumeLoaded()
    if (this.#isGroupHeld && this.service?.hold.isEmpty === true) this.#resumeGroup()
    this.options.group?.turnEnding()
  }

  /**
   * Decides with the other servers whether heavy writers wait. Call it after the store has had the chance to start a flush: one that is
   * still due then waits for the previous one.
   * @param hasTimePassed whether a heavy writer may have waited long enough
   */
  shareBacklog(hasTimePassed: boolean): void {
    const admission = this.#service?.front.admission
    if (admission === undefined) return
    const isBehind =
      this.#term !== undefined &&
      (this.tree.storage?.isFlushDue === true || this.driver.isShortOfSpace)
    const isBacklogged = this.#term?.shareBacklog(isBehind) === true || isBehind
    const hasChanged = isBehind !== this.#isBehind || isBacklogged !== admission.isStoreBehind
    this.#isBehind = isBehind
    admission.isStoreBehind = isBacklogged
    if (hasChanged || (isBacklogged && hasTimePassed)) this.requestTurnEnd()
  }

  /** Lets a new leader delete orphaned ephemeral nodes. This is a separate call because it may not propose during `leadingStarted`. */
  expireOrphans(): void {
    this.#newLeader?.expireOrphans()
    this.#newLeader = undefined
  }

  /** The tree is about to be reloaded or replaced, or the ledger closed. */
  ledgerChanges(): void {
    this.deployment.snapshots?.abort()
    this.#endService('history')
    this.#loggedMode.leave(this.tree)
  }

  /** Applies the committed transactions that are waiting for their nodes, so that the tree has all that the engine has delivered. */
  applyDelivered(): void {
    if (this.#coldHost instanceof ColdLearnerHost) this.#coldHost.applyDelivered()
  }

  /** The engine has applied a transaction that may not be committed. */
  appliedBetweenTerms(proposal: Proposal): void {
    if (this.#service === undefined) return
    if (isSimulated()) assertInvariant(!this.isInTerm, 'a term applies only committed transactions')
    this.entered()
    this.#service?.applied(proposal)
    this.options.group?.applied()
  }

  /** Disables the service's timers. */
  stopTimers(): void {
    this.#areTimersStopped = true
  }

  /** Disconnects all clients for a shutdown. */
  stop(): void {
    this.#isStopped = true
    this.#endService()
    this.digests?.stop()
    this.changePeers.stop()
    this.deployment.snapshots?.abort()
  }

  // Calls from the engine.

  get logRoomBytes(): number {
    return this.driver.logRoomBytes
  }

  get backlogBytesMax(): number | undefined {
    const { memory } = this.options
    return memory?.isFull === true ? memory.backlogBytes : undefined
  }

  leadingStarted(term: LeaderTerm): LeaderHost {
    this.changeJournal?.termStarting(this.tree)
    const role = { term, isStandalone: this.deployment.isStandalone, unsaved: this.#unsaved }
    const authority = this.#serve((parts) => new LeaderAuthority({ ...parts, ...role }))
    this.#newLeader = authority
    this.#termStarted(term, this.options.serverId)
    const entrance = new HookedLeaderHost(authority, this)
    const cold = this.#service?.cold
    return cold === undefined ? entrance : (this.#coldHost = new ColdLeaderHost(entrance, cold))
  }

  learningStarted(term: LearnerTerm): LearnerHost {
    this.changeJournal?.termStarting(this.tree)
    const authority = this.#serve((parts) => new LearnerAuthority({ ...parts, term }))
    this.#termStarted(term, term.leaderId)
    const entrance = new HookedLearnerHost(authority, this)
    const cold = this.#service?.cold
    return cold === undefined ? entrance : (this.#coldHost = new ColdLearnerHost(entrance, cold))
  }

  termEnded(_reason: string, contactMs: number = this.driver.monotonicMs): void {
    if (this.#canHold && this.#isServing) this.#holdConnections(contactMs)
    else this.#endService()
    this.#termTree = undefined
    this.changePeers.termEnded()
    this.digests?.termEnded()
    this.largeNodes.termEnded()
    this.driver.termObserver?.termEnded()
  }

  /** A data group has no rules: its server refuses links by those of the root group. */
  enforcesGrants(tail?: () => readonly Proposal[]): boolean {
    if (this.options.group?.isRoot === false) return false
    if (this.isInTerm) return this.stats.access.policy.mode === 'enforce'
    return this.#loggedMode.isEnforced(this.tree, tail?.() ?? [])
  }

  leaderUnreachable(): void {
    this.entered()
    if (!this.#isServing) this.#service?.hold.releaseAll('unreachable')
  }

  membershipChanged(text: string): void {
    this.applyDelivered()
    this.deployment.membershipChanged?.(text)
  }

  requestTurnEnd(): void {
    if (this.#isTurnEndRequested || this.#isStopped) return
    this.#isTurnEndRequested = true
    this.driver.requestTurnEnd()
  }

  // Calls from the engine's event hooks and from the client service.

  get auditor(): Auditor | undefined {
    return this.#service?.auditor
  }

  entered(): void {
    // Once there is a leader, its transactions change the tree, which read-only clients must not see.
    if (this.#service?.authority.isReadOnly === true && !this.#isLooking()) this.#endService()
    this.#service?.advanceClock(this.driver.monotonicMs, this.driver.wallMs)
  }

  revalidationAsked(): void {
    this.stats.counters.revalidate_count++
  }

  applying({ zxid }: Proposal): void {
    this.driver.ledgerObserver?.applying(zxid)
  }

  applied(proposal: Proposal): void {
    const { zxid, bytes } = proposal
    assertInvariant(this.tree === this.#termTree, 'a term delivers to the tree it began with', zxid)
    this.digests?.applied(this.tree, bytes)
    this.driver.ledgerObserver?.applied(zxid, bytes, 0, bytes.length, false)
    this.#service?.applied(proposal)
    this.options.group?.applied()
    // A standalone server sends its replies when the fsync completes, without waiting for the iteration to end.
    if (!this.deployment.isStandalone) this.requestTurnEnd()
  }

  txnApplied(lengthBytes: number): void {
    this.deployment.snapshots?.txnApplied(lengthBytes)
  }

  reconfigAnswered(connection: ClientConnection): void {
    this.deployment.reconfigAnswered?.(connection)
  }

  after(delayMs: number, run: () => void): void {
    this.driver.after(delayMs, () => {
      if (this.#areTimersStopped) return
      this.entered()
      run()
    })
  }

  report(report: ReplicaReport): void {
    this.driver.report(report)
  }

  failed(error: Error): void {
    this.driver.failed(error)
  }

  #termStarted(term: Term, leaderId: number): void {
    assertInvariant(this.#termTree === undefined, 'terms do not overlap', term.epoch)
    this.#termTree = this.tree
    this.#term = term
    this.#isTermNew = true
    this.#releaseIfMovesAreUnlogged(term.epoch)
    this.#epoch = term.epoch
    this.deployment.termStarted?.(term)
    this.changePeers.termStarted()
    this.digests?.termStarted(this.tree, leaderId)
    this.largeNodes.termStarted(this.tree)
    this.driver.termObserver?.termStarted(term.role, term.epoch, leaderId)
    if (!this.deployment.isStandalone) this.requestTurnEnd()
  }

  #releaseIfMovesAreUnlogged(epoch: number): void {
    // Apache ZooKeeper cannot join a partitioned ensemble.
    if (this.options.group !== undefined) return
    const succession = { previousEpoch: this.#epoch, epoch, apacheMembers: this.#apacheMembers() }
    if (mayHaveUnloggedMoves(succession)) this.#service?.hold.releaseAll('leader')
  }

  get #canHold(): boolean {
    const { holdsConnections } = this.options
    return holdsConnections !== false && !this.deployment.isStandalone
  }

  #holdConnections(contactMs: number): void {
    const wasLeaderApache = this.apacheLeaderId !== undefined
    this.entered()
    this.#endAuthority()
    this.#isGroupHeld = this.#groupService !== undefined
    this.options.group?.serviceHeld(contactMs)
    this.#service!.suspend(contactMs)
    // See `unlogged-moves.ts`.
    if (wasLeaderApache) this.#service!.hold.releaseAll('leader')
  }

  #resumeGroup(): void {
    this.#isGroupHeld = false
    this.options.group!.serviceResumed()
    this.#groupService!.resumed()
  }

  /** @param reason why the connections that are held are released */
  #endService(reason?: ReleaseReason): void {
    this.#endAuthority()
    if (reason !== undefined) this.#service?.hold.releaseAll(reason)
    this.#endGroupService()
    this.#service?.stop()
    this.#service = undefined
  }

  #endGroupService(): void {
    this.options.group?.serviceEnded()
    this.#groupService = undefined
    this.#isGroupHeld = false
  }

  #endAuthority(): void {
    this.applyDelivered()
    this.#coldHost = undefined
    this.#term = undefined
    this.#newLeader = undefined
    this.#isTermNew = false
    this.#isServing = false
  }
}
