/**
 * The leader role: it establishes an epoch, synchronises its learners with its own ledger, and then orders all writes.
 *
 * 1. It starts to serve when a quorum of every applicable configuration, itself included, has its whole ledger on disk. Its own ledger
 *    was durable when the role began, and it stores currentEpoch before it counts its own vote.
 * 2. It leads as long as a quorum is in sync and responsive. Otherwise it steps down within the limit for heartbeats, or within
 *    syncLimit if its followers send none.
 * 3. After the role has ended, no outstanding request is carried out.
 * 4. It fetches a learner's ledger only before its epoch is agreed, and never agrees on that epoch afterwards.
 */
import { OpCode } from '@quorate/protocol/client/op-code'
import { PeerCapability } from '@quorate/protocol/peer/learner-records'
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { counterOf, epochOf, makeZxid, type SessionId, type Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe } from '@quorate/protocol/platform/code-probes'
import type { LearnerView } from '../../engine/engine.ts'
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import type { ForwardedRequest, LeaderHost } from '../../engine/terms.ts'
import type { PeerLink, PeerLinkListener } from '../../engine/peer-link.ts'
import { jointQuorum, type QuorumSystem } from '../../quorum/quorum-system.ts'
import { type Membership, staysLeader, withVersion } from '../../quorum/membership.ts'
import { Broadcast } from './broadcast.ts'
import { Departures } from './departures.ts'
import { Discovery } from './discovery.ts'
import { isEmptied, waitingForVoters } from '../emptied-voters.ts'
import { CommitOffers } from '../../parts/leading/commit-offers.ts'
import { Handover } from '../../parts/leading/handover.ts'
import { LedgerFetch } from '../history-transfer/ledger-fetch.ts'
import { VotersAhead } from '../history-transfer/voters-ahead.ts'
import type { RoleProgress } from '../leader-avoidance.ts'
import { leaderCapabilities } from './leader-capabilities.ts'
import { LeadershipConfirmation } from './leadership-confirmation.ts'
import { LeadingTerm } from '../../parts/leading/leading-term.ts'
import type { HandlerOwner, LearnerHandler, AcceptedPeers } from './learner-handler.ts'
import { LearnerSync } from './learner-sync.ts'
import { heartbeatTiming, offersHeartbeats } from '../../parts/liveness/heartbeats.ts'
import { QuorumContact, reconnectGraceMs } from '../../parts/liveness/quorum-contact.ts'
import { watchReach } from '../../parts/liveness/reach-watch.ts'
import { applyTail } from '../../parts/log/log-tail.ts'
import { ReportLimiter } from '../../parts/report-limiter.ts'
import { type RoleEnd, RoleLife } from '../../parts/role-life.ts'
import type { RoleParts } from '../role-parts.ts'
import { ServedLearners } from './served-learners.ts'

export class Leader implements HandlerOwner {
  readonly #parts: RoleParts
  readonly #life: RoleLife
  readonly #learners: ServedLearners
  readonly #discovery: Discovery
  readonly #votersAhead: VotersAhead
  /** This server's ledger is being replaced. The role ends when that succeeds or fails. */
  #isFetching = false
  readonly #broadcast: Broadcast
  readonly #offers: CommitOffers
  readonly #confirmation: LeadershipConfirmation
  /** This server's own ledger and epoch are on disk. */
  #hasOwnAck = false
  /** The new epoch is stored as acceptedEpoch, so it may be announced. */
  #isEpochKnown = false
  /** Set when a quorum has accepted the epoch. */
  #sync: LearnerSync | undefined
  /** Set while this leader serves. */
  #host: LeaderHost | undefined
  #isEstablished = false
  /** Dismissing the learners at the end of the role must not end it again. */
  #isEnding = false
  /** When the role ends unless a quorum is in sync. */
  #deadlineMs = 0
  readonly #startedAtMs: number
  readonly #handover: Handover
  readonly #departures: Departures
  readonly #contact: QuorumContact
  readonly #reports: ReportLimiter
  /** Promoted observers that are reconnecting. They keep this leader in office, but count for no commit or read. */
  readonly #returningIds = new Set<number>()

  constructor(parts: RoleParts) {
    this.#parts = parts
    const { ports, options, window, logSync } = parts
    const { serverId } = options
    const { acceptedEpoch, currentEpoch, lastZxid } = ports.ledger
    this.#life = new RoleLife(ports.clock)
    this.#reports = new ReportLimiter(ports)
    this.#startedAtMs = ports.clock.nowMs
    this.#learners = new ServedLearners(parts, this, (id) => this.#needs(id))
    this.#departures = new Departures(parts)
    this.#handover = new Handover(parts, {
      followers: () =>
        [...this.#learners.handlers].filter(
          (it) => it.isInSync && !it.isObserver && !this.#contact.isSilent(it.serverId),
        ),
      isQuorum: (isIn) => this.#broadcast.isQuorum(isIn),
      alwaysNamesSuccessor: false,
    })
    this.#discovery = new Discovery({
      serverId,
      quorums: () => this.#quorums,
      acceptedEpoch: Math.max(acceptedEpoch, parts.epochHeard),
      currentEpoch,
      lastZxid,
      isEmptied: (id, epoch) => isEmptied(ports, id, epoch),
    })
    this.#votersAhead = new VotersAhead(options)
    this.#broadcast = new Broadcast({
      serverId,
      ports,
      window,
      logSync,
      handlers: this.#learners.handlers,
      isOver: () => this.#life.isOver,
      committing: (zxid) => this.#confirmation.committing(zxid),
      delivered: (proposal) => this.#host?.deliver(proposal),
      reconfigured: (membership, designated) => this.#reconfigured(membership, designated),
    })
    this.#offers = new CommitOffers(parts, this.#broadcast)
    this.#contact = new QuorumContact({
      serverId,
      clock: ports.clock,
      timing: heartbeatTiming(options),
      contacts: () =>
        [...this.#learners.handlers].filter((it) => !it.isObserver && it.syncedTo >= 0),
      isQuorum: (isIn) => this.#broadcast.isQuorum(isIn),
    })
    this.#confirmation = new LeadershipConfirmation({
      serverId,
      handlers: this.#learners.handlers,
      lastProposed: () => window.lastZxid,
      lastDelivered: () => window.lastDelivered,
      isQuorum: (isIn) => this.#broadcast.isQuorum(isIn),
      roundDue: () => ports.host.requestTurnEnd(),
    })
  }

  get nowMs(): number {
    return this.#parts.ports.clock.nowMs
  }

  get progress(): RoleProgress {
    if (this.#isFetching) return 'transfer'
    return this.#discovery.epoch === undefined ? 'no-epoch' : 'epoch'
  }

  /** When this leader last heard from a quorum. */
  get contactMs(): number {
    return this.#contact.update()
  }

  later(run: () => void): void {
    this.#parts.ports.clock.after(0, run)
  }

  /** The learners that have identified themselves. */
  *learners(): Iterable<LearnerView> {
    for (const { serverId, isObserver, isFed } of this.#learners.handlers)
      if (serverId !== -1)
        yield { serverId, isObserver, isFed, isVoter: this.#quorums.isVoter(serverId) }
  }

  get handlers(): Iterable<LearnerHandler> {
    return this.#learners.handlers
  }

  /** See `Engine.transferLeadership`. */
  transfer(successorId?: number, isStopping?: boolean): boolean {
    return this.#isEstablished && this.#handover.transfer(successorId, isStopping)
  }

  start(): void {
    const { options, logSync, ports } = this.#parts
    const { tickTimeMs } = options
    logSync.onDurable = () => ports.host.requestTurnEnd()
    this.#life.every(Math.floor(tickTimeMs / 2), (stalledMs) => this.#ticked(stalledMs))
    this.#progressed()
    this.#awaitQuorum()
    const isWaiting = (): boolean => this.progress === 'no-epoch'
    watchReach(this.#life, isWaiting, () =>
      this.#parts.winner?.remind(Array.from(this.handlers, (it) => it.serverId)),
    )
    this.#fixEpoch()
  }

  accept(link: PeerLink, accepts: AcceptedPeers): PeerLinkListener {
    return this.#learners.accept(link, accepts)
  }

  /**
   * A voter that elected this leader has started a new election. It may not return, while other learners wait for an epoch.
   *
   * Compatibility: an Apache leader that has no quorum yet waits for such a voter for all of `initLimit`. A Quorate leader steps down if it
   * has no quorum without that voter, because the voter joins a leader only when a quorum already follows it.
   * @param isElected whether the remaining electors of this leader are still a quorum
   */
  voterLeft(serverId: number, isElected: boolean): void {
    if (this.#isEstablished || this.#isFetching) return
    const { maxTimeToWaitForEpochMs: limitMs } = this.#parts.options
    const hasWaited = limitMs >= 0 && this.nowMs - this.#startedAtMs > limitMs
    const mayBegin = isElected || this.isFollowed
    if (mayBegin && (!hasWaited || this.#discovery.epoch !== undefined)) return
    const reason = `server ${serverId} voted for this server but started a new election before a quorum had connected`
    codeProbe('zab.elector-left')
    this.#end('VOTER_LEFT', reason)
  }

  get pendingSyncCount(): number {
    return this.#confirmation.pendingCount
  }

  turnEnded(): void {
    if (this.#life.isOver) return
    this.#parts.logSync.request()
    if (this.#isEstablished) this.#broadcast.tryCommit()
    if (this.#life.isOver) return
    if (this.#isEstablished) this.#serveSynchronised()
    const end = this.#handover.turnEnded()
    if (end !== undefined) return this.#handOver(end)
    this.#confirmation.progressed()
    this.#confirmation.turnEnded()
    this.#offers.turnEnded()
    this.#learners.flush()
  }

  keepAlive(): void {
    this.#learners.keepAlive(this.#parts.window.lastZxid)
  }

  get hasQueuedProposals(): boolean {
    return this.#learners.hasQueuedProposals
  }

  /** Calls `idle` when the role has no operation in flight. */
  end(idle: () => void): void {
    this.#parts.logSync.onDurable = undefined
    this.#host = undefined
    this.#isEnding = true
    this.#learners.dismissAll('this server is no longer the leader')
    this.#life.end(idle)
  }

  // Messages from learners.

  learnerArrived(handler: LearnerHandler, acceptedEpoch: number, configVersion: Zxid): void {
    if (!this.#learners.admit(handler, configVersion)) return
    const isVoter = this.#quorums.isVoter(handler.serverId)
    const { epoch } = this.#discovery
    // Compatibility: for as long as it leads, an Apache leader rejects a voter that has accepted a later epoch from a failed leader.
    // Quorate holds an election instead, which moves all servers to a still later epoch.
    if (epoch !== undefined && acceptedEpoch > epoch && isVoter && !this.#mayBeRival(handler)) {
      const reason = `server ${handler.serverId} has accepted epoch ${acceptedEpoch}, which is newer than this leader's epoch ${epoch}`
      codeProbe('zab.leader-epoch-behind')
      return this.#end('EPOCH_BEHIND', reason, { epochHeard: acceptedEpoch })
    }
    this.#discovery.reported(handler.serverId, acceptedEpoch)
    if (this.#isEpochKnown) this.#sendLeaderInfo(handler)
    else this.#fixEpoch()
  }

  epochAcknowledged(handler: LearnerHandler, currentEpoch: number): void {
    const { serverId, peerLastZxid: lastZxid } = handler
    if (!this.#discovery.accepted({ serverId, currentEpoch, lastZxid })) {
      codeProbe('zab.learner-ahead-not-counted')
      if (!handler.sendsLedger || !this.#quorums.isVoter(serverId))
        return handler.dismiss('its history is ahead of the leader’s')
      return this.#votersAhead.add({ handler, currentEpoch, lastZxid }, this.nowMs)
    }
    if (this.#sync === undefined) this.#agree()
    else this.#beginSync(this.#sync, handler)
  }

  newLeaderAcknowledged(handler: LearnerHandler, zxid: Zxid): void {
    if (zxid !== makeZxid(this.#epoch, 0))
      return handler.dismiss(`it acknowledged 0x${zxid.toString(16)} instead of NEWLEADER`)
    handler.ackedZxid = Math.max(handler.ackedZxid, handler.syncedTo)
    this.#learners.announceDataHolders(handler)
    if (!this.#isEstablished) return this.#tryEstablish()
    this.#serveSynchronised()
    this.proposalsAcknowledged()
  }

  proposalsAcknowledged(): void {
    this.#parts.ports.host.requestTurnEnd()
  }

  backlogReported(): void {
    this.#parts.ports.host.requestTurnEnd()
  }

  pingAnswered({ serverId }: LearnerHandler): void {
    if (this.#offers.mayBeAhead(serverId)) this.#parts.ports.host.requestTurnEnd()
    this.#confirmation.progressed()
  }

  requestForwarded(handler: LearnerHandler, request: ForwardedRequest): void {
    if (request.type === OpCode.sync) this.#host?.syncAsked(handler, request)
    else this.#host?.requestForwarded(handler, request)
  }

  revalidationAsked(handler: LearnerHandler, session: SessionId, timeoutMs: number): void {
    this.#host?.revalidationAsked(handler, session, timeoutMs)
  }

  sessionTouched(handler: LearnerHandler, session: SessionId, timeoutMs: number): void {
    this.#host?.sessionTouched(handler, session, timeoutMs)
  }

  handlerLeft(handler: LearnerHandler, reason: string): void {
    if (handler.feed.hadGap) this.#sync?.logHadGap(handler.serverId)
    if (handler.isPromoted) this.#contact.include(handler)
    this.#contact.update()
    this.#learners.left(handler, reason)
    this.#departures.left(handler)
    if (!this.#isEstablished && this.#departures.hasQuorumStalled) {
      const stall = 'the synchronisation of a quorum has stalled; check the links of this server'
      this.#life.after(0, () => this.#end('LEADER_WITHOUT_QUORUM', stall, { givesWay: true }))
    }
    // Learners that are dismissed at the end of the role must not trigger confirmations.
    if (this.#host === undefined) return
    this.#host.learnerLeft(handler)
    this.#confirmation.progressed()
    const { serverId, isObserver, isPromoted } = handler
    if (isObserver || !this.#quorums.isVoter(serverId)) return
    if (isPromoted) this.#returningIds.add(serverId)
    const graceMs = isPromoted ? heartbeatTiming(this.#parts.options).limitMs : reconnectGraceMs
    this.#life.after(graceMs, () => {
      this.#returningIds.delete(serverId)
      this.#requireQuorum()
    })
  }

  outputAppeared(handler: LearnerHandler): void {
    this.#learners.outputAppeared(handler)
  }

  /**
   * A voter with transactions of a later epoch than this leader's has another ledger, unless this leader is deposed and is about to lose
   * its quorum anyway. An election would put that ledger in the place of what this leader has committed, so the voter stays out.
   */
  #mayBeRival({ serverId }: LearnerHandler): boolean {
    const { winner, rivals } = this.#parts
    const zxid = winner?.votedZxidOf(serverId) ?? 0
    const isLater = epochOf(zxid) > this.#epoch && counterOf(zxid) !== 0
    return this.#isEstablished && isLater && !rivals.mayYieldTo(serverId)
  }

  // The phases.

  /** Each step towards a synchronised quorum restarts the initLimit deadline. */
  #progressed(): void {
    const { tickTimeMs, initLimit } = this.#parts.options
    this.#deadlineMs = this.nowMs + tickTimeMs * initLimit
  }

  /**
   * Compatibility: an Apache leader steps down if no quorum is in sync within `initLimit` of its epoch, even while synchronisation is still
   * making progress.
   */
  #awaitQuorum(): void {
    if (this.#isEstablished) return
    const leftMs = this.#deadlineMs - this.nowMs
    if (leftMs > 0) this.#life.after(leftMs, () => this.#awaitQuorum())
    else {
      const { initLimit } = this.#parts.options
      const reason = `no quorum was in sync, and there was no progress for ${initLimit} ticks (initLimit)`
      this.#end('LEADER_WITHOUT_QUORUM', reason)
    }
  }

  get #epoch(): number {
    return this.#discovery.epoch ?? 0
  }

  /**
   * The quorums that must accept this leader. Other servers may have activated a pending configuration, whose quorums alone may then have
   * committed later transactions.
   *
   * Compatibility: an Apache leader requires a quorum of both configurations only to become established, not to agree on its epoch.
   */
  get #quorums(): QuorumSystem {
    const { committed, lastSeen } = this.#parts.ports.memberships
    return lastSeen.version > committed.version
      ? jointQuorum(committed.quorums, lastSeen.quorums)
      : committed.quorums
  }

  #fixEpoch(): void {
    const epoch = this.#discovery.fixEpoch()
    if (epoch === undefined) return
    const { ledger } = this.#parts.ports
    this.#life.run(
      (done) => ledger.writeEpoch('acceptedEpoch', epoch, done),
      () => {
        this.#isEpochKnown = true
        this.#progressed()
        for (const handler of this.#learners.handlers)
          if (handler.phase === 'awaits-epoch') this.#sendLeaderInfo(handler)
        this.#agree()
      },
    )
  }

  #sendLeaderInfo(handler: LearnerHandler): void {
    const { acceptedEpoch } = this.#parts.ports.ledger
    assertInvariant(
      acceptedEpoch === this.#epoch,
      'a leader stores its epoch before it announces it',
      acceptedEpoch,
      this.#epoch,
    )
    this.#learners.sendLeaderInfo(handler, this.#epoch, leaderCapabilities(this.#parts))
  }

  /**
   * Compatibility: an Apache ZooKeeper leader rejects a follower whose ledger is ahead of its own. A Quorate leader that has no
   * quorum without such a follower fetches its ledger, if the follower is also a Quorate server.
   */
  #fetchIfNeeded(): void {
    if (this.#isFetching || this.#discovery.isAgreed) return
    const { handlers } = this.#learners
    const { doubtedIds } = this.#discovery
    if (doubtedIds.length > 0 && this.#votersAhead.hasAny)
      return this.#end('LEADER_WITHOUT_QUORUM', 'a voter with a later history has returned')
    if (doubtedIds.length > 0) this.#reports.report(waitingForVoters(doubtedIds))
    const source = this.#votersAhead.neededSource(this.#quorums, handlers, this.nowMs, (id) =>
      this.#discovery.isUncounted(id),
    )
    if (source === undefined) return
    this.#isFetching = true
    assertInvariant(this.#sync === undefined, 'no history is fetched in an agreed epoch')
    new LedgerFetch({
      role: this.#parts,
      life: this.#life,
      source,
      progressed: () => this.#progressed(),
      ended: (code, reason) => this.#end(code, reason),
    }).start()
  }

  #agree(): void {
    if (this.#isFetching || !this.#isEpochKnown || !this.#discovery.agree()) return
    const { ledger } = this.#parts.ports
    this.#life.run(
      (done) => ledger.writeEpoch('currentEpoch', this.#epoch, done),
      () => {
        this.#progressed()
        this.#hasOwnAck = true
        this.#tryEstablish()
      },
    )
    // The learners store the epoch at the same time as this server, which saves two fsyncs in sequence.
    this.#synchronise()
  }

  /** Synchronises every learner that has accepted the epoch. */
  #synchronise(): void {
    const { ports, options } = this.#parts
    const { memberships } = ports
    // An ensemble's first membership has no version. It gets one as soon as it is in use, so that it takes precedence over other initial
    // memberships (ZOOKEEPER-1783).
    const { committed, lastSeen } = memberships
    if (options.reconfigEnabled && committed.version === 0 && lastSeen.version === 0)
      memberships.setLastSeen(withVersion(committed, makeZxid(this.#epoch, 0)))
    assertInvariant(
      !this.#isFetching,
      'a leader that has fetched a history does not go on in that epoch',
    )
    assertInvariant(this.#discovery.isAgreed && !this.#sync, 'an agreed epoch begins once')
    applyTail(this.#parts.window, ports.ledger)
    this.#sync = new LearnerSync(this.#parts, this.#epoch, () => this.#isEstablished, this.#offers)
    for (const handler of this.#learners.handlers)
      if (handler.phase === 'awaits-sync') this.#beginSync(this.#sync, handler)
    this.#tryEstablish()
  }

  /**
   * An emptied or damaged voter may have forgotten a later epoch, and would give a deposed leader its quorum back. So the other voters
   * confirm this leader first.
   */
  #beginSync(sync: LearnerSync, handler: LearnerHandler): void {
    const { serverId } = handler
    const isDamaged = (handler.capabilities & PeerCapability.needsRepair) !== 0
    const isInDoubt = isDamaged || this.#discovery.isInDoubt(serverId)
    if (!isInDoubt || !this.#quorums.isVoter(serverId)) return sync.begin(handler)
    const begin = (): void => {
      this.#discovery.cleared(serverId)
      if (!handler.isGone) sync.begin(handler)
    }
    // The confirmation can arrive in the middle of a commit.
    this.#confirmation.ask(() => this.#life.after(0, begin), -1)
    this.#parts.ports.host.requestTurnEnd()
  }

  #tryEstablish(): void {
    if (this.#isEstablished || !this.#hasOwnAck || this.#sync === undefined) return
    // A voter of either configuration counts in that configuration, even if it is connected as an observer.
    const inSync = new Set([this.#parts.options.serverId])
    for (const handler of this.#learners.handlers)
      if (handler.isInSync) inSync.add(handler.serverId)
    if (this.#quorums.isQuorum((serverId) => inSync.has(serverId))) this.#establish()
  }

  #establish(): void {
    const { ports, options, established } = this.#parts
    const { memberships } = ports
    const isNewer = memberships.lastSeen.version > memberships.committed.version
    const { currentEpoch, lastZxid } = ports.ledger
    assertInvariant(
      currentEpoch === this.#epoch && this.#parts.logSync.durable >= lastZxid,
      'a leader serves only with its history and its epoch on disk',
      currentEpoch,
      this.#epoch,
    )
    assertInvariant(this.#parts.window.head === undefined, 'a new leader has applied its log')
    this.#isEstablished = true
    established(this.#epoch)
    if (offersHeartbeats(options))
      this.#life.every(heartbeatTiming(options).leaderIntervalMs, () => this.#beat())
    this.#serveSynchronised()
    this.#host = ports.host.leadingStarted(
      new LeadingTerm(this.#parts, {
        epoch: this.#epoch,
        life: this.#life,
        handover: this.#handover,
        replicator: this.#broadcast,
        offers: this.#offers,
        confirmation: this.#confirmation,
        turnEnded: () => this.turnEnded(),
      }),
    )
    if (!options.reconfigEnabled || !isNewer) return
    const { committed, lastSeen } = memberships
    const isStaying = staysLeader(options.serverId, committed, lastSeen)
    memberships.setCommitted(lastSeen)
    this.#reconfigured(lastSeen, isStaying ? options.serverId : undefined)
  }

  /** A learner that has kept outstanding proposals has also applied them, so it serves only once they are committed. */
  #serveSynchronised(): void {
    const { lastDelivered } = this.#parts.window
    for (const handler of this.#learners.handlers)
      if (handler.phase === 'in-sync' && handler.syncedTo <= lastDelivered)
        this.#learners.serve(handler)
  }

  /** @param designated the next leader; undefined if none was announced, so that all servers hold an election */
  #reconfigured(membership: Membership, designated: number | undefined): void {
    const { ports, options, activated } = this.#parts
    ports.host.membershipChanged(membership.text)
    activated(membership)
    if (designated === options.serverId) return
    // Send the new membership to all learners before this server leaves.
    for (const handler of this.#learners.handlers) handler.channel.flush()
    const who = designated === undefined ? 'another server' : `server ${designated}`
    const next = designated === undefined ? {} : { designatedLeader: designated }
    this.#end('LEADER_HANDED_OVER', `${who} leads the new configuration`, next)
  }

  #ticked(stalledMs: number): void {
    for (const { watch } of this.#learners.handlers) watch.excludeStall(stalledMs)
    this.#learners.ticked(this.#parts.window.lastZxid, ({ serverId }) => {
      if (this.#quorums.isVoter(serverId)) this.#progressed()
    })
    this.#fetchIfNeeded()
    this.#confirmation.ticked()
    const overdue = this.#isEstablished ? this.#handover.ticked(stalledMs) : undefined
    if (overdue !== undefined) this.#end(overdue.code, overdue.reason)
    this.#requireQuorum()
    for (const { watch } of this.#learners.handlers)
      watch.timeSilence(this.#parts.options, this.#life, () => this.#requireQuorum())
  }

  #beat(): void {
    // A handover notices a silent successor at the end of an event-loop iteration.
    if (this.#handover.hasBegun) this.#parts.ports.host.requestTurnEnd()
    const silence = this.#contact.beat()
    if (silence === undefined) this.#learners.beat()
    else this.#end('LEADER_WITHOUT_QUORUM', silence)
  }

  #requireQuorum(): void {
    if (!this.#isEstablished || this.#life.isOver) return
    const isIn = (id: number): boolean => this.#broadcast.isInSync(id) || this.#returningIds.has(id)
    if (this.#broadcast.isQuorum(isIn)) return
    codeProbe('zab.leader-loses-quorum')
    const { givesWayMs } = this.#departures
    this.#end('LEADER_WITHOUT_QUORUM', 'a quorum is no longer in sync', { givesWayMs })
  }

  #handOver({ code, reason, ...next }: RoleEnd): void {
    const { designatedLeader } = next
    for (const { followsSuccessor, feed } of this.#learners.handlers)
      if (designatedLeader !== undefined && followsSuccessor)
        feed.send(PacketType.stepDown, designatedLeader)
    // Send the pending commits before disconnecting the learners.
    this.#learners.flush()
    this.#end(code, reason, next)
  }

  /** A quorum is connected, this server included. */
  get isFollowed(): boolean {
    const connected = new Set([this.#parts.options.serverId])
    for (const { serverId } of this.#learners.handlers) connected.add(serverId)
    return this.#quorums.isQuorum((serverId) => connected.has(serverId))
  }

  #needs(serverId: number): boolean {
    const remains = (id: number): boolean =>
      id !== serverId && this.#broadcast.isInSync(id) && !this.#contact.isSilent(id)
    return this.#quorums.isVoter(serverId) && !this.#quorums.isQuorum(remains)
  }

  #end(code: LogCode, reason: string, next: Omit<RoleEnd, 'code' | 'reason'> = {}): void {
    if (!this.#isEnding) this.#parts.ended({ code, reason, ...next })
  }
}
