/**
 * One server of an ensemble: it looks for a leader, then leads, follows or observes until that role ends (QuorumPeer).
 *
 * 1. Between two roles the log is flushed, so that this server votes with what it has on disk (ZOOKEEPER-2845, 4541,
 *    4712). No role begins while an operation of the previous one is in flight.
 * 2. A proposed membership is ignored if its transaction is not in this server's ledger.
 */
import { PeerCapability } from '@quorate/protocol/peer/learner-records'
import { type Notification, PeerState } from '@quorate/protocol/peer/notification'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe, isSimulated } from '@quorate/protocol/platform/code-probes'
import { FastLeaderElection } from './election/fast-leader-election.ts'
import type { ElectionState } from './election/vote.ts'
import type { Appointment, PeerLink, PeerLinkListener } from '../engine/peer-link.ts'
import { isMember, refuseLink } from '../parts/peers/peer-limits.ts'
import { isFollower, type Membership } from '../quorum/membership.ts'
import {
  DamagedPeers,
  dataCapability,
  forgetRemovedPeers,
  epochBelow,
  isEmptied,
  rememberPeers,
} from './emptied-voters.ts'
import { awaitsFirstSync } from './first-sync.ts'
import { GrantExclusions } from './grant-exclusions.ts'
import { HeardMemberships } from './heard-memberships.ts'
import { alignMembershipWithLedger } from './ledger-membership.ts'
import { Leader } from './leader/leader.ts'
import { statusesOf } from './leader/learner-statuses.ts'
import { ApacheMembers } from './apache-members.ts'
import { LeaderAvoidance } from './leader-avoidance.ts'
import { Learner } from './learner/learner.ts'
import { observerJitterMs } from './learner/observer-jitter.ts'
import { GrantGate } from '../parts/peers/grant-gate.ts'
import { RivalGate } from '../parts/peers/rival-gate.ts'
import { NewerLeader } from '../parts/liveness/newer-leader.ts'
import { ReachLimit } from '../parts/liveness/reach-watch.ts'
import { LogSync } from '../parts/log/log-sync.ts'
import { applyTail } from '../parts/log/log-tail.ts'
import { MasterRotation } from './learner/master-rotation.ts'
import { ProposalWindow } from '../parts/log/proposal-window.ts'
import { ReportLimiter } from '../parts/report-limiter.ts'
import type { RoleEnd } from '../parts/role-life.ts'
import { waitingToJoin } from '../parts/catch-up/waiting-to-join.ts'
import type { RoleParts } from './role-parts.ts'
import { TransferWatch } from './transfer-watch.ts'
import type { LedgerConflict, LearnerStatus, LearnerView } from '../engine/engine.ts'
import type { ZabOptions, ZabPorts } from './zab-ports.ts'
import { electionRestarted, leaderAvoided } from './zab-reports.ts'

/** How long a leader that has handed over votes only for others: longer than an election, but short in case no other server can lead. */
const giveWayTicks = 2

/** By then, the voters of a new leader have connected to it. */
const announcementDelayMs = 1_000

export class ZabEngine {
  readonly #options: ZabOptions
  readonly #ports: ZabPorts
  readonly #window: ProposalWindow
  readonly #logSync: LogSync
  readonly #election: FastLeaderElection
  readonly #masters: MasterRotation | undefined
  readonly #avoidance: LeaderAvoidance
  readonly #reachLimit: ReachLimit
  readonly #newerLeader: NewerLeader
  /** For what a peer can cause with each repeated notification. */
  readonly #reports: ReportLimiter
  readonly #heardMemberships: HeardMemberships
  readonly #grants: GrantGate
  readonly #rivals: RivalGate
  readonly #votedZxidById = new Map<number, Zxid>()
  readonly #damagedPeers: DamagedPeers
  readonly #apacheMembers: ApacheMembers
  readonly #exclusions: GrantExclusions
  #state: ElectionState = 'looking'
  #role: Leader | Learner | undefined
  #leaderId = -1
  /** Whether the replica has been notified that it may serve clients. */
  #isServing = false
  #isSettling = false
  #isStopped = false
  /** Until this clock time, this server votes only for others. */
  #givesWayUntilMs = 0
  /** Restarts the election when this server may again vote for itself, or for servers that it was avoiding. */
  #retryTimer: Appointment | undefined
  #dataTimer: Appointment | undefined
  #transfer: TransferWatch | undefined
  /** The highest epoch that a voter had accepted when this server led a lower one. */
  #epochHeard = 0
  #failedFetchCount = 0
  /** The last epoch in which this server was a learner, and the servers that served it. */
  #served = { epoch: 0, peerIds: new Set<number>() }

  /** @param ports their ledger must already be loaded */
  constructor(
    options: ZabOptions,
    ports: ZabPorts,
    reachLimit: ReachLimit = new ReachLimit(options),
  ) {
    this.#options = options
    this.#ports = ports
    const { ledger, memberships, clock, election: transport } = ports
    this.#logSync = new LogSync(ledger, clock, () => this.#window.lastDelivered)
    this.#window = new ProposalWindow(
      options.commitLogCount,
      this.#logSync,
      options.commitLogBytesMax,
    )
    this.#window.reset(ledger.recent, ledger.lastZxid)
    this.#newerLeader = new NewerLeader(options, ports, () => this.#hasEpoch)
    this.#reports = new ReportLimiter(ports)
    this.#heardMemberships = new HeardMemberships(options, ports, this.#reports)
    this.#grants = new GrantGate(ports, this.#window)
    this.#exclusions = new GrantExclusions(this.#grants)
    this.#rivals = new RivalGate(options, ports, ledger)
    this.#damagedPeers = new DamagedPeers(ports)
    this.#avoidance = new LeaderAvoidance(options)
    this.#apacheMembers = new ApacheMembers(options.serverId, ports)
    this.#reachLimit = reachLimit
    this.#masters = options.hasObserverMasters
      ? new MasterRotation(options.serverId, memberships)
      : undefined
    this.#election = new FastLeaderElection({
      serverId: options.serverId,
      options,
      memberships,
      transport,
      clock,
      report: (report) => this.#reports.report(report),
      host: {
        decided: (state, vote) => this.#begin(state, vote.leader),
        voterLeft: (serverId, isElected) => {
          if (this.#role instanceof Leader) this.#role.voterLeft(serverId, isElected)
        },
        leaderLeft: () => {
          if (this.#role instanceof Learner) this.#role.leaderLeft()
        },
        membershipSeen: (text) => this.#adoptMembership(text),
        mayLead: (id, { peerEpoch, zxid } = { peerEpoch: -1, zxid: -1 }) =>
          this.#exclusions.mayLead(id) &&
          !this.#rivals.excludes(id) &&
          !isEmptied(ports, id, peerEpoch) &&
          !(this.#damagedPeers.forbidFounding && peerEpoch === 0 && zxid === 0),
        roundTripMs: () => reachLimit.longestSetupMs,
        capabilities: () => this.#exclusions.capabilities | dataCapability(ports),
        lineage: () => ledger.lineage,
      },
    })
  }

  get apacheMembers(): Pick<ApacheMembers, 'presence' | 'has'> {
    return this.#apacheMembers
  }

  get state(): ElectionState {
    return this.#state
  }

  /** The last role has ended, but memory and disk may still change before this server votes. */
  get isSettling(): boolean {
    return this.#isSettling
  }

  get conflict(): LedgerConflict | undefined {
    return this.#rivals.conflict
  }

  /** The learners of a leader, or the observers that a follower serves. */
  learners(): Iterable<LearnerView> {
    const role = this.#role
    if (role instanceof Leader) return role.learners()
    return role?.observers() ?? []
  }

  /** The same learners, with their progress. */
  learnerStatuses(): LearnerStatus[] {
    return statusesOf(this.learners(), this.#role?.handlers ?? [])
  }

  /** Undefined while looking. */
  get leaderId(): number | undefined {
    return this.#role === undefined ? undefined : this.#leaderId
  }

  /** See `Engine.transferLeadership`. */
  transferLeadership(successorId?: number, isStopping?: boolean): boolean {
    return this.#role instanceof Leader && this.#role.transfer(successorId, isStopping)
  }

  /** See `Engine.giveWay`. */
  giveWay(): void {
    this.#givesWayUntilMs = this.#ports.clock.nowMs + giveWayTicks * this.#options.tickTimeMs
  }

  /** See `Engine.applyLog`. */
  applyLog(): void {
    if (this.#role === undefined && !this.#isSettling) applyTail(this.#window, this.#ports.ledger)
  }

  /** See `Engine.offerMembership`. */
  offerMembership({ version, text }: Membership): void {
    if (this.#election.isLooking && version > this.#ports.memberships.committed.version)
      this.#adoptMembership(text)
  }

  /** The number of unanswered leadership confirmations. */
  get pendingSyncCount(): number {
    return this.#role instanceof Leader ? this.#role.pendingSyncCount : 0
  }

  /** The leader or master that serves this observer; undefined unless this server observes. */
  get observerMasterId(): number | undefined {
    return this.#role instanceof Learner && this.#state === 'observing'
      ? this.#role.peerId
      : undefined
  }

  /** Begins to look for a leader. */
  start(): void {
    this.#look()
  }

  /** A server has connected to the quorum port. */
  accept(link: PeerLink): PeerLinkListener {
    if (this.#role instanceof Leader) return this.#role.accept(link, 'learners')
    return refuseLink(link)
  }

  /**
   * An observer has connected to the observer master port.
   *
   * Compatibility: an Apache leader does not listen on this port, although Apache observers try it there too, for at least five seconds.
   */
  acceptObserver(link: PeerLink): PeerLinkListener {
    const role = this.#role
    const listener = role instanceof Leader ? role.accept(link, 'observers') : role?.accept(link)
    return listener ?? refuseLink(link)
  }

  notificationReceived(from: number, notification: Notification): void {
    if (this.#isStopped) return
    this.#apacheMembers.heard(from, notification)
    if (this.#grants.refuses(from, notification)) return this.#election.unreachable(from)
    this.#rivals.heard(from, notification.lineage)
    if (this.#rivals.excludes(from)) return this.#election.rivalHeard(from, notification)
    const { capabilities = 0 } = notification
    if (isMember(this.#ports.memberships, from)) this.#votedZxidById.set(from, notification.zxid)
    if ((capabilities & PeerCapability.hasData) !== 0) rememberPeers(this.#ports, [from])
    this.#yieldIfEmpty(from, notification)
    if (this.#damagedPeers.heard(from, capabilities) && this.#election.isLooking) this.#look()
    this.#withdrawRefusedVote(notification)
    if (notification.state === PeerState.following)
      this.#newerLeader.followed(notification.peerEpoch)
    if (notification.state === PeerState.leading) this.#leaderHeard(from, notification.peerEpoch)
    if (notification.electionEpoch === this.#election.vote.round) this.#avoidance.peerStayed(from)
    this.#election.received(from, notification)
  }

  /** An attempt to connect with a server's election port has failed. */
  voterUnreachable(serverId: number): void {
    this.#election.unreachable(serverId)
    this.#endFutileAvoidance()
  }

  /** A connection of the election has ended. */
  voterDisconnected(serverId: number): void {
    if (!this.#election.isSuspected(serverId)) this.#avoidance.peerLost(serverId)
    this.#election.connectionLost(serverId)
  }

  turnEnded(): void {
    if (this.#isServing) this.#exclusions.dropRefusedPeers(this.#role)
    this.#role?.turnEnded()
    this.#window.turnEnded(this.#role?.hasQueuedProposals === true)
  }

  keepAlive(): void {
    this.#role?.keepAlive()
  }

  /** Leaves the role and the election for good, and calls `done` when the log is durable. */
  stop(done: () => void): void {
    this.#isStopped = true
    this.#retryTimer?.cancel()
    this.#dataTimer?.cancel()
    this.#newerLeader.stop()
    this.#election.stop()
    this.#leave('the server is shutting down', done)
  }

  /** Whether this server has a role whose leader has begun an epoch. */
  get #hasEpoch(): boolean {
    return this.#role !== undefined && this.#role.progress !== 'no-epoch'
  }

  /** Servers that enforce grants never join a vote for one that cannot. Within a round, votes only improve, so this takes a new one. */
  #withdrawRefusedVote({ capabilities = 0, zxid }: Notification): void {
    if (!this.#election.isLooking || (capabilities & PeerCapability.needsGrants) === 0) return
    this.#exclusions.hasHeardOfGrants ||= zxid > this.#ports.ledger.lastZxid
    if (!this.#exclusions.mayLead(this.#election.vote.leader)) this.#look()
  }

  /**
   * Empty servers may have founded an ensemble before a voter with data has started. Until they have a transaction, they lose nothing by
   * letting that voter lead, so they give up the term and the epochs that would rank them above it.
   */
  #yieldIfEmpty(from: number, notification: Notification): void {
    const epoch = epochBelow(this.#ports, from, notification)
    if (epoch === undefined || this.#isSettling || this.#options.isDiskless) return
    const { ledger } = this.#ports
    const outranks = ledger.currentEpoch > epoch
    if (!(this.#role instanceof Leader ? this.#isServing : this.#election.isLooking && outranks))
      return
    codeProbe('zab.empty-server-yields')
    const reason = `server ${from} has committed transactions, and this server has none`
    this.#ports.report(electionRestarted(reason))
    this.#retryTimer?.cancel()
    this.#leave(reason, () => {
      if (!outranks || this.#isStopped) return this.#look()
      this.#isSettling = true
      ledger.writeEpoch('currentEpoch', epoch, () => {
        this.#isSettling = false
        this.#look()
      })
    })
  }

  #look(): void {
    if (this.#isStopped) return
    if (isSimulated()) this.#assertBetweenRoles()
    this.#state = 'looking'
    const { lastZxid, currentEpoch, needsSnapshot } = this.#ports.ledger
    if (this.#options.reconfigEnabled && !needsSnapshot) alignMembershipWithLedger(this.#ports)
    assertInvariant(
      this.#logSync.durable >= lastZxid,
      'a server votes with a log that is durable',
      this.#logSync.durable,
      lastZxid,
    )
    const { avoided } = this.#avoidance
    const givesWayMs = this.#givesWayUntilMs - this.#ports.clock.nowMs
    const isUnfit = avoided.has(this.#options.serverId) || this.#damagedPeers.forbidFounding
    const elector = givesWayMs > 0 || isUnfit ? 'elector' : 'candidate'
    const isWaiting = awaitsFirstSync(this.#options, this.#ports)
    const member = needsSnapshot ? 'repairing' : elector
    const part = this.#options.isDiskless || isWaiting ? 'bystander' : member
    if (isWaiting) this.#reportWaitingLater()
    else this.#lookAgainAfter(avoided.size > 0 ? this.#avoidance.patienceMs : givesWayMs)
    this.#election.start({ part, avoided, lastZxid, currentEpoch })
    this.#endFutileAvoidance()
  }

  /** If every running voter has failed to lead, there is no other candidate to wait for. */
  #endFutileAvoidance(): void {
    if (this.#avoidance.avoided.size === 0 || !this.#election.isLooking) return
    if (this.#election.mayFindCandidate) return
    this.#avoidance.clear()
    this.#look()
  }

  #assertBetweenRoles(): void {
    const { lastZxid } = this.#ports.ledger
    assertInvariant(this.#role === undefined && !this.#isSettling, 'the last role has settled')
    assertInvariant(!this.#isServing && this.#transfer === undefined, 'the last term has ended')
    assertInvariant(this.#logSync.onDurable === undefined, 'no old role waits for the log')
    assertInvariant(this.#logSync.durable === lastZxid, 'the log is durable between roles')
    assertInvariant(this.#window.lastZxid === lastZxid, 'the window ends where the log ends')
  }

  #reportWaitingLater(): void {
    const { tickTimeMs, syncLimit } = this.#options
    this.#retryTimer?.cancel()
    this.#retryTimer = this.#ports.clock.after(syncLimit * tickTimeMs, () =>
      this.#ports.report(waitingToJoin),
    )
  }

  /** A server that is being avoided may be the only one that can lead. If the election stays undecided, it restarts with all candidates. */
  #lookAgainAfter(delayMs: number): void {
    this.#retryTimer?.cancel()
    if (delayMs <= 0) return
    this.#retryTimer = this.#ports.clock.after(delayMs, () => {
      this.#avoidance.clear()
      this.#look()
    })
  }

  #begin(state: Exclude<ElectionState, 'looking'>, leaderId: number): void {
    this.#retryTimer?.cancel()
    assertInvariant(
      this.#role === undefined && !this.#isSettling,
      'a role begins only after the last one has settled',
    )
    if (isSimulated()) {
      this.#assertBetweenRoles()
      const isIntact = !this.#options.isDiskless && !this.#ports.ledger.needsSnapshot
      assertInvariant(state !== 'leading' || isIntact, 'a leader has an intact disk')
      assertInvariant(!this.#isStopped, 'a stopped engine begins no role')
    }
    const hadData = dataCapability(this.#ports) === PeerCapability.hasData
    const parts: RoleParts = {
      options: this.#options,
      ports: this.#ports,
      window: this.#window,
      logSync: this.#logSync,
      grants: this.#grants,
      rivals: this.#rivals,
      epochHeard: this.#epochHeard,
      failedFetchCount: this.#failedFetchCount,
      winner: {
        votedZxidOf: (serverId) => this.#votedZxidById.get(serverId),
        standing: () => this.#election.winnerStanding,
        limit: this.#reachLimit,
        remind: (joinedIds) => this.#election.remind(joinedIds),
        reminderCount: () => this.#election.reminderCount,
      },
      ended: (end) => this.#ended(end),
      established: (epoch) => {
        assertInvariant(!this.#isServing, 'a role has at most one term')
        this.#isServing = true
        this.#exclusions.hasHeardOfGrants = false
        this.#transfer?.cancel()
        // If the next leader fails soon, this server may have the longest log.
        this.#givesWayUntilMs = 0
        this.#avoidance.served()
        this.#rivals.termStarted()
        this.#reachLimit.exceededCount = 0
        this.#failedFetchCount = 0
        this.#newerLeader.termStarted(epoch)
        this.#election.setPeerEpoch(epoch)
        if (this.#role instanceof Leader) this.#announceLater(this.#role)
        if (this.#ports.ledger.peersWithData !== undefined && !hadData) this.#announceDataLater()
        forgetRemovedPeers(this.#ports)
      },
      servedBy: (epoch, peerId) => {
        if (epoch !== this.#served.epoch) this.#served = { epoch, peerIds: new Set() }
        return this.#served.peerIds.add(peerId)
      },
      activated: () => {
        forgetRemovedPeers(this.#ports)
        this.#election.restartConnections()
      },
    }
    this.#state = state
    this.#leaderId = leaderId
    if (state !== 'observing') this.#avoidance.began(leaderId, this.#ports.clock.nowMs)
    const role =
      state === 'leading'
        ? new Leader(parts)
        : new Learner(
            parts,
            leaderId,
            state === 'observing',
            state === 'observing' ? this.#masters : undefined,
          )
    this.#role = role
    role.start()
  }

  /** An absent voter may have won an earlier round of the same election. It would wait for its electors for all of initLimit. */
  #announceLater(role: Leader): void {
    this.#retryTimer = this.#ports.clock.after(announcementDelayMs, () => {
      if (this.#role === role)
        this.#election.announce(Array.from(role.handlers, (it) => it.serverId))
    })
  }

  /** The delay lets the first membership become active, which restarts the connections. */
  #announceDataLater(): void {
    this.#dataTimer = this.#ports.clock.after(this.#options.minNotificationIntervalMs, () => {
      if (this.#isServing) this.#election.announce()
    })
  }

  #leaderHeard(serverId: number, epoch: number): void {
    this.#transfer?.announced(serverId)
    const isWaiting = this.#role instanceof Leader && !this.#hasEpoch
    if (isWaiting && epoch > this.#ports.ledger.currentEpoch)
      this.#ended({
        code: 'EPOCH_BEHIND',
        reason: `server ${serverId} already leads epoch ${epoch}`,
      })
  }

  #ended(end: RoleEnd): void {
    if (isSimulated()) assertInvariant(this.#role !== undefined, 'a role ends once')
    this.#epochHeard = Math.max(this.#epochHeard, end.epochHeard ?? 0)
    this.#ports.report({
      level: 'warn',
      code: end.code,
      message: `stopped ${this.#state}: ${end.reason}`,
    })
    this.#avoidFailedLeader()
    if (end.code === 'HISTORY_FETCH_FAILED') this.#failedFetchCount++
    if (end.code === 'LEADER_SILENT') this.#election.suspect(this.#leaderId)
    const { serverId: ownId, observerElectionDelayMs } = this.#options
    const lookDelayMs =
      this.#state === 'observing' ? observerJitterMs(ownId, observerElectionDelayMs) : 0
    this.#leave(end.reason, () => {
      if (this.#isStopped) return
      const { isDiskless, serverId } = this.#options
      if (end.givesWay === true) this.giveWay()
      else if (end.givesWayMs !== undefined)
        this.#givesWayUntilMs = this.#ports.clock.nowMs + end.givesWayMs
      const mayNotLead =
        (isDiskless || this.#ports.ledger.needsSnapshot) && end.designatedLeader === serverId
      if (end.designatedLeader === undefined || mayNotLead) return this.#lookAfter(lookDelayMs)
      this.#followDesignated(end.designatedLeader)
      if (end.isTransfer === true) this.#limitTransfer()
    })
  }

  #limitTransfer(): void {
    const role = this.#role
    if (role === undefined || this.#state === 'observing' || this.#isServing) return
    this.#transfer = new TransferWatch({
      options: this.#options,
      clock: this.#ports.clock,
      role,
      successorId: this.#leaderId,
      announce: () => this.#election.announce(),
      failed: (end) => this.#ended(end),
    })
  }

  #avoidFailedLeader(): void {
    if (this.#election.hasMissedVote) this.#avoidance.peerLost(this.#leaderId)
    const progress = this.#role?.progress ?? 'epoch'
    const serverId = this.#avoidance.ended(progress, this.#ports.clock.nowMs)
    if (serverId === undefined) return
    this.#ports.report(leaderAvoided(serverId, serverId === this.#options.serverId))
  }

  #lookAfter(delayMs: number): void {
    if (delayMs === 0) this.#look()
    else this.#retryTimer = this.#ports.clock.after(delayMs, () => this.#look())
  }

  /** Ends the role, and calls `done` when the log is durable. */
  #leave(reason: string, done: () => void): void {
    const role = this.#role
    this.#role = undefined
    this.#state = 'looking'
    this.#isSettling = true
    this.#transfer?.cancel()
    this.#transfer = undefined
    this.#election.leave()
    if (this.#isServing) this.#ports.host.termEnded(reason, role?.contactMs)
    if (this.#isServing) this.#rivals.termEnded()
    this.#isServing = false
    const settle = (): void =>
      this.#logSync.flush(() => {
        this.#isSettling = false
        done()
      })
    if (role === undefined) settle()
    else role.end(settle)
  }

  /** A reconfiguration or a transfer has named the next leader: no election is needed. */
  #followDesignated(leader: number): void {
    const { ledger, memberships } = this.#ports
    const { serverId } = this.#options
    const vote = {
      leader,
      zxid: ledger.lastZxid,
      round: this.#election.round,
      peerEpoch: ledger.currentEpoch,
    }
    const isFollowing = !this.#options.isDiskless && isFollower(memberships.committed, serverId)
    const role = isFollowing ? 'following' : 'observing'
    const state = leader === serverId ? 'leading' : role
    codeProbe('zab.succession-begins')
    this.#election.designate(state, vote)
    this.#begin(state, leader)
  }

  /** Adopts another server's newer committed membership, and restarts the election with it. */
  #adoptMembership(text: string): void {
    if (!this.#heardMemberships.adopt(text)) return
    this.#election.stop()
    this.#look()
  }
}
