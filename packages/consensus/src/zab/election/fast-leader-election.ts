/**
 * Fast leader election. Every voter sends its proposed leader to all others, and switches to the best proposal that it receives. The
 * election ends when a quorum proposes the same server, and either no better vote arrives for a while or no voter is left that could send
 * one.
 *
 * 1. Within a round the proposal only improves, in the order (peerEpoch, zxid, id), and never to a server of weight 0.
 * 2. A leader is chosen by matching votes from a quorum, or because a quorum already follows it and it reports that it leads.
 * 3. A notification from a non-voter, or one that proposes a non-voter, does not affect the vote. At most it is answered.
 * 4. A server that has lost its data (zxid −1) neither votes nor counts votes (ZOOKEEPER-261).
 * 5. A server that is not a candidate neither proposes itself nor adopts a vote for itself.
 *
 * An election only picks a server to try. The discovery phase that follows guarantees that an epoch has at most one leader, and that this
 * leader has every committed transaction. The round is kept only in memory.
 */
import { type Notification, notificationVersion, noVote } from '@quorate/protocol/peer/notification'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { isSimulated } from '@quorate/protocol/platform/code-probes'
import type { Appointment, Clock } from '../../engine/peer-link.ts'
import { isFollower } from '../../quorum/membership.ts'
import type { ElectionTransport } from '../zab-ports.ts'
import { notificationIgnored } from '../zab-reports.ts'
import type { EngineReport, MembershipStore } from '../../engine/engine-ports.ts'
import type {
  ElectionHost,
  ElectionOptions,
  ElectionParameters,
  ElectionPart,
  ElectionStart,
  WinnerStanding,
} from './election-ports.ts'
import { Electorate } from './electorate.ts'
import { Electors } from './electors.ts'
import {
  agree,
  beats,
  type Candidate,
  type CastVote,
  type ElectionState,
  electionStateOf,
  membershipVersionOf,
  peerStateOf,
  type Vote,
  VoteSet,
} from './vote.ts'
import { RecentAnswers } from './recent-answers.ts'
import { ReserveCandidate, ReserveFallback } from './reserve-candidate.ts'

/** The zxid of a server that has lost its data. */
const noLedger = -1
/** A higher round could not safely be incremented. */
const roundMax = 2 ** 52
/** Keeps the finalization wait below the patience of `LeaderAvoidance`, which restarts the election. */
const missedCountMax = 3

const noCandidate: Candidate = { leader: noVote, zxid: noVote, peerEpoch: noVote }

export class FastLeaderElection {
  /** How often an elected server has told this one that it leads. See {@link remind}. */
  reminderCount = 0
  readonly #serverId: number
  readonly #options: ElectionOptions
  readonly #memberships: MembershipStore
  readonly #electorate: Electorate
  readonly #transport: ElectionTransport
  readonly #clock: Clock
  readonly #host: ElectionHost
  readonly #report: (report: EngineReport) => void
  readonly #answers: RecentAnswers
  /** Votes of this round. */
  readonly #votes = new VoteSet()
  /** Votes of servers that have a leader, whatever the round: "out of election". */
  readonly #established = new VoteSet()
  /** Notifications that this server has queued for itself. */
  #own: Notification[] = []
  #isProcessingOwn = false
  #phase: 'stopped' | 'left' | 'waiting' | 'finalizing' | 'decided' = 'stopped'
  /** The last notification from each server since this server left its role. */
  readonly #deferred = new Map<number, Notification>()
  #state: ElectionState = 'looking'
  #round = 0
  #part: ElectionPart = 'candidate'
  #initial = noCandidate
  /** Set if this server votes only in a pending configuration: its own candidacy, in case no other server can lead. */
  #reserve: ReserveCandidate | undefined
  /** Set for a voter of the active configuration while another configuration is pending. */
  #fallback: ReserveFallback | undefined
  #avoided: ReadonlySet<number> | undefined
  #proposal = noCandidate
  #decision: Vote = { ...noCandidate, round: 0 }
  readonly #electors: Electors
  /** The voters that run Quorate. Apache ZooKeeper would log each reminder, and ignore it. */
  readonly #quorateIds = new Set<number>()
  /** Voters that could not be reached in this round and have sent nothing since. */
  readonly #unreachable = new Set<number>()
  /** The last leader, if it went silent and has sent nothing since. It is like an unreachable voter, but until this server serves again. */
  #suspectId: number | undefined
  /** In its first election, a server may be one of many that are starting, so a peer that refuses a connection may be up in a moment. */
  #hasHadLeader = false
  /** An elector switched to a better vote after this server's decision, as when it relays one across a cut link. */
  #hasMissedVote = false
  /** How often that has happened since this server served. Each time doubles the finalization wait, or it could repeat forever. */
  #missedCount = 0
  /** Voters to which the proposal was resent in this round because a connection was lost. */
  readonly #resentTo = new Set<number>()
  /** Incremented by {@link start}, {@link stop} and the like, to detect that the host called one of them from a callback. */
  #generation = 0
  #intervalMs: number
  #timer: Appointment | undefined

  constructor(parameters: ElectionParameters) {
    this.#serverId = parameters.serverId
    this.#options = parameters.options
    this.#memberships = parameters.memberships
    this.#electorate = new Electorate(parameters.memberships)
    this.#electors = new Electors(this.#serverId, this.#electorate)
    this.#transport = parameters.transport
    this.#clock = parameters.clock
    this.#host = parameters.host
    this.#report = parameters.report
    this.#intervalMs = parameters.options.minNotificationIntervalMs
    this.#answers = new RecentAnswers(parameters.options.minNotificationIntervalMs / 2)
  }

  get state(): ElectionState {
    return this.#state
  }

  /** Whether an election is in progress. */
  get isLooking(): boolean {
    return this.#phase === 'waiting' || this.#phase === 'finalizing'
  }

  /** The logical clock. */
  get round(): number {
    return this.#round
  }

  /** The proposal while looking, otherwise the decision. Answers to other servers carry it. */
  get vote(): Vote {
    if (this.#phase === 'decided') return this.#decision
    return { ...this.#proposal, round: this.#round }
  }

  /** Whether the decision was premature, which is not the winner's fault. */
  get hasMissedVote(): boolean {
    return this.#hasMissedVote
  }

  /** Whether some voter is neither avoided nor known to be down. */
  get mayFindCandidate(): boolean {
    return this.#electorate.voterIds.some((id) => !this.#avoided?.has(id) && !this.#isDown(id))
  }

  get winnerStanding(): WinnerStanding {
    return this.#electors.standingOf(this.#decision.leader)
  }

  /** Starts a new round of the election. */
  start(from: ElectionStart): void {
    this.#generation++
    this.#own = []
    if (this.#hasMissedVote) this.#missedCount = Math.min(missedCountMax, this.#missedCount + 1)
    this.#hasMissedVote = false
    this.#established.clear()
    this.#electors.reset()
    // The round may have been reset since the last decision. If a round were reused, servers that still follow this one would re-elect it
    // with their old votes.
    this.#enterRound(Math.max(this.#round, this.#decision.round) + 1)
    this.#state = 'looking'
    this.#phase = 'waiting'
    this.#part = from.part ?? 'candidate'
    const self = { leader: this.#serverId, zxid: from.lastZxid, peerEpoch: from.currentEpoch }
    const isCandidate = this.#part === 'candidate'
    this.#initial = isCandidate && this.#isVoting ? self : noCandidate
    const { quorums: proposed } = this.#memberships.lastSeen
    const isNeeded = proposed.isVoter(this.#serverId) && proposed.weightOf(this.#serverId) > 0
    const isReserve = isCandidate && !this.#isVoting && isNeeded
    this.#reserve = isReserve ? new ReserveCandidate(self, this.#options) : undefined
    const mayFallBack = this.#isVoting && this.#electorate.hasPendingMembership
    this.#fallback = mayFallBack ? new ReserveFallback(this.#options) : undefined
    this.#avoided = from.avoided
    this.#intervalMs = this.#options.minNotificationIntervalMs
    this.#propose(this.#initial)
    this.#processOwn()
    const deferred = [...this.#deferred]
    this.#deferred.clear()
    for (const [sender, notification] of deferred) this.received(sender, notification)
  }

  /**
   * The role has ended. {@link start} follows once the log is on disk, which may take long. Until then this server answers no
   * notifications: reporting the old role would attract servers that are looking, or keep them from a better leader.
   */
  leave(): void {
    if (this.#phase === 'stopped') return
    this.#generation++
    this.#cancelTimer()
    this.#own = []
    this.#phase = 'left'
    this.#state = 'looking'
  }

  received(from: number, notification: Notification): void {
    if (this.#phase === 'stopped' || from === this.#serverId) return
    this.#unreachable.delete(from)
    if (from === this.#suspectId) this.#suspectId = undefined
    if (this.#phase === 'left') return void this.#deferred.set(from, notification)
    if (this.#isOvertakenBy(notification)) return
    const state = electionStateOf(notification)
    if (state === undefined) {
      this.#ignored(from, `unknown state ${notification.state}`)
    } else if (!this.#electorate.isVoter(from)) {
      // Compatibility: a non-voter is answered only while it is looking. Any other notification from it is itself an answer.
      if (state === 'looking') this.#answerNonVoter(from, notification)
    } else if (this.#state !== 'looking') {
      this.#trackElector(from, notification, state)
      if (state === 'looking') this.#answerLooking(from, notification)
    } else {
      if (state === 'looking' && notification.electionEpoch < this.#round) {
        this.#answer(from, notification, this.vote)
      }
      this.#process(from, notification, state)
      this.#processOwn()
    }
  }

  /** The sender has another ledger, so its vote does not count. It is answered like a non-voter, so that it learns of the conflict too. */
  rivalHeard(from: number, notification: Notification): void {
    if (this.#phase === 'stopped' || this.#phase === 'left') return
    if (electionStateOf(notification) === 'looking') this.#answerNonVoter(from, notification)
    this.unreachable(from)
  }

  /** An attempt to connect with this server has failed: in this round its vote need not be waited for. */
  unreachable(serverId: number): void {
    if (!this.#electorate.isVoter(serverId) || this.#phase === 'stopped') return
    if (!this.#hasHadLeader || this.#missedCount > 0) return
    this.#unreachable.add(serverId)
    if (this.#phase === 'finalizing') this.#decideIfComplete()
  }

  /** The leader has gone silent: the next election need not wait for its vote. */
  suspect(leaderId: number): void {
    this.#suspectId = leaderId
  }

  /** Whether that server is the last leader, and has been silent since before this election. */
  isSuspected(serverId: number): boolean {
    return serverId === this.#suspectId
  }

  /** The connection to a server has ended, and the proposal may have been lost with it. Resends it, at most once per round. */
  connectionLost(serverId: number): void {
    if (this.#phase !== 'waiting' && this.#phase !== 'finalizing') return
    if (!this.#electorate.isVoter(serverId) || this.#resentTo.has(serverId)) return
    this.#resentTo.add(serverId)
    this.#transport.send(serverId, this.#notificationOf(this.vote))
  }

  /** Replaces peerEpoch in this server's answers with the epoch in which the leader and its followers became active (ZOOKEEPER-1732). */
  setPeerEpoch(epoch: number): void {
    this.#suspectId = undefined
    this.#missedCount = 0
    this.#hasMissedVote = false
    this.#decision = { ...this.#decision, peerEpoch: epoch }
  }

  /** A reconfiguration or a transfer has named the leader: this server has its role without an election. */
  designate(state: Exclude<ElectionState, 'looking'>, vote: Vote): void {
    this.#generation++
    this.#cancelTimer()
    this.#own = []
    this.#deferred.clear()
    this.#phase = 'decided'
    this.#state = state
    this.#decision = vote
    this.#electors.reset()
  }

  /** Sends this server's role to the other voters, which do not answer. */
  announce(knowingIds: readonly number[] = []): void {
    for (const id of this.#electorate.voterIds)
      if (id !== this.#serverId && !knowingIds.includes(id))
        this.#transport.send(id, this.#notificationOf(this.vote))
  }

  /** Tells the electors that have not connected that this server is running, and waits for them. */
  remind(joinedIds: readonly number[]): void {
    const isAwaited = (id: number): boolean => this.#electors.has(id) && !joinedIds.includes(id)
    this.announce(
      this.#electorate.voterIds.filter((id) => !isAwaited(id) || !this.#quorateIds.has(id)),
    )
  }

  /** Resets the round and the connections when a new configuration becomes active. This server keeps its role and its vote. */
  restartConnections(): void {
    this.#round = 0
    this.#answers.clear()
    this.#transport.restart()
  }

  /** Leaves the election or the role without starting a new election. The next {@link start} is in round 1, on new connections. */
  stop(): void {
    this.#generation++
    this.#phase = 'stopped'
    this.#decision = { ...noCandidate, round: 0 }
    this.#own = []
    this.#deferred.clear()
    this.#cancelTimer()
    this.restartConnections()
  }

  get #ownVote(): CastVote {
    return { ...this.#proposal, round: this.#round, state: 'looking', version: 0 }
  }

  #isDown(id: number): boolean {
    return this.#unreachable.has(id) || id === this.#suspectId
  }

  /** Votes keep arriving after the decision, both for the winner and against it. */
  #trackElector(from: number, heard: Notification, state: ElectionState): void {
    const { leader, round } = this.#decision
    const isBetter =
      heard.electionEpoch === round &&
      beats(heard, this.#decision, this.#memberships.committed.quorums)
    this.#hasMissedVote ||= isBetter && heard.leader !== leader && this.#electors.has(from)
    if (from === leader && state === 'leading') this.reminderCount++
    if (this.#state !== 'following' || this.#electors.isEmpty) return
    if (heard.leader === leader && (state !== 'looking' || heard.electionEpoch === round))
      this.#electors.add(from)
    else this.#electors.left(from)
  }

  get #isVoting(): boolean {
    return this.#electorate.isActiveVoter(this.#serverId)
  }

  /** Passes a newer membership to the host. @returns whether the host has restarted the election as a result */
  #isOvertakenBy({ config }: Notification): boolean {
    if (this.#state !== 'looking' || !this.#options.reconfigEnabled || config === undefined) {
      return false
    }
    const version = membershipVersionOf(config)
    if (version === undefined || version <= this.#memberships.committed.version) return false
    const generation = this.#generation
    this.#host.membershipSeen(config)
    return generation !== this.#generation
  }

  /**
   * Compatibility: while looking, this server answers with its current proposal. Apache ZooKeeper answers with the server that it last
   * elected, which may be the leader that has just died.
   */
  #answerNonVoter(to: number, heard: Notification): void {
    this.#answer(to, heard, { ...this.vote, round: this.#round })
  }

  /** Answers a server that is looking while this server has a leader. */
  #answerLooking(to: number, heard: Notification): void {
    // Compatibility: a looking voter that still sends the vote that elected this server is finishing that election, not leaving.
    const isElecting =
      heard.electionEpoch === this.#decision.round && heard.leader === this.#decision.leader
    const generation = this.#generation
    if (this.#state === 'leading' && this.#electors.has(to) && !isElecting) {
      this.#electors.left(to)
      this.#host.voterLeft(to, this.#electors.stillElect(this.#decision.leader))
      if (generation !== this.#generation) return
    }
    // Compatibility: an Apache server notices that its leader has left only when it cannot connect to the leader's port.
    if (to === this.#decision.leader && heard.electionEpoch > this.#decision.round) {
      this.#host.leaderLeft()
      if (generation !== this.#generation) return
    }
    this.#answer(to, heard, this.#decision)
  }

  // Compatibility: the same answer is not sent twice in a row. Two servers that consider each other non-voters would answer forever.
  #answer(to: number, heard: Notification, vote: Vote): void {
    if (this.#answers.isDue(to, { heard, vote, atMs: this.#clock.nowMs })) {
      this.#transport.send(to, this.#notificationOf(vote))
    }
  }

  #notificationOf(vote: Vote): Notification {
    const isHidden =
      (this.#part === 'bystander' || this.#part === 'repairing') && this.#state === 'looking'
    const { leader, zxid, peerEpoch } = isHidden ? noCandidate : vote
    const lineage = this.#host.lineage()
    return {
      state: peerStateOf(this.#state),
      leader,
      zxid,
      electionEpoch: vote.round,
      peerEpoch,
      version: notificationVersion,
      config: this.#memberships.committed.text,
      ...(this.#host.capabilities && { capabilities: this.#host.capabilities() }),
      ...(lineage && { lineage }),
    }
  }

  #propose(candidate: Candidate): void {
    const { leader, zxid, peerEpoch } = candidate
    this.#proposal = { leader, zxid, peerEpoch }
    if (isSimulated())
      assertInvariant(
        leader !== this.#serverId || this.#part === 'candidate',
        'only a candidate proposes itself',
      )
    this.#broadcastVote()
  }

  /**
   * Compatibility: the resend interval starts here. In Apache ZooKeeper it restarts with each notification received, so two servers that
   * resend often enough can silence a third whose better proposal they have never received.
   */
  #broadcastVote(): void {
    this.#scheduleResend()
    const notification = this.#notificationOf(this.vote)
    for (const voterId of this.#electorate.voterIds) {
      if (voterId === this.#serverId) this.#own.push(notification)
      else this.#transport.send(voterId, notification)
    }
  }

  /** Handles this server's notifications to itself after the current one, like any others. */
  #processOwn(): void {
    if (this.#isProcessingOwn) return
    this.#isProcessingOwn = true
    while (this.#own.length > 0 && this.#state === 'looking') {
      this.#process(this.#serverId, this.#own.shift()!, 'looking')
    }
    this.#isProcessingOwn = false
  }

  #process(from: number, notification: Notification, state: ElectionState): void {
    const { leader, zxid, electionEpoch: round, peerEpoch, version } = notification
    if (notification.capabilities !== undefined) this.#quorateIds.add(from)
    if (leader === noVote && state === 'looking') return this.#joinRound(round)
    if (state === 'looking' && !this.#electorate.isActiveVoter(leader))
      this.#fallback?.reserveProposed(this.#clock.nowMs)
    if (!this.#electorate.isVoter(leader)) {
      this.#ignored(from, `it proposes server ${leader}, which is not a voter`)
      return
    }
    if (leader === this.#serverId && this.#part !== 'candidate') return
    const vote: CastVote = { leader, zxid, round, peerEpoch, state, version }
    if (state === 'looking') this.#processLooking(from, vote)
    else if (state !== 'observing') this.#processEstablished(from, vote)
  }

  /**
   * Joins the round of a sender that proposes no leader, because it does not know that a pending configuration makes it a voter. The sender
   * rejects votes from earlier rounds, and a quorum may need it. Compatibility: Apache ZooKeeper ignores such a notification.
   */
  #joinRound(round: number): void {
    if (this.#initial.zxid === noLedger || round <= this.#round || round > roundMax) return
    this.#phase = 'waiting'
    this.#followRound(round)
    this.#propose(this.#initial)
  }

  #processLooking(from: number, vote: CastVote): void {
    if (this.#initial.zxid === noLedger || vote.zxid === noLedger) return
    if (vote.round < this.#round || vote.round > roundMax) return
    // A server that is looking no longer follows a leader.
    const hadLeader = this.#established.delete(from)
    const { quorums } = this.#memberships.committed
    const isBetter = beats(vote, this.#proposal, quorums) && this.#maySupport(vote)
    // Compatibility: resend the proposal at once, because the sender ignored it while it still had a leader. Apache ZooKeeper lets the
    // sender wait for the next periodic notification.
    if (hadLeader && vote.round === this.#round && beats(this.#proposal, vote, quorums))
      this.#transport.send(from, this.#notificationOf(this.vote))
    if (this.#phase === 'finalizing') {
      if (!isBetter) {
        if (!agree(vote, this.#ownVote)) return
        this.#electors.add(from)
        this.#decideIfComplete()
        return
      }
      this.#phase = 'waiting'
    }
    if (vote.round > this.#round) {
      this.#followRound(vote.round)
      const isBest = beats(vote, this.#initial, quorums) && this.#maySupport(vote)
      this.#propose(isBest ? vote : this.#initial)
    } else if (isBetter) {
      this.#propose(vote)
    }
    if (isSimulated()) assertInvariant(vote.round === this.#round, 'votes count in their round')
    this.#votes.set(from, vote)
    this.#count()
  }

  #maySupport(candidate: Candidate): boolean {
    if (!this.#host.mayLead(candidate.leader, candidate)) return false
    if (this.#reserve?.isAheadOf(candidate) === true) return false
    if (this.#avoided?.has(candidate.leader) === true) return false
    return this.#fallback?.isActive !== true || this.#electorate.isActiveVoter(candidate.leader)
  }

  /**
   * Compatibility: an Apache server that has been looking for a long time keeps asking only once a minute. Quorate resets the interval,
   * because a new round means that there may soon be a leader, and no server announces that to those that are waiting.
   */
  #followRound(round: number): void {
    this.#intervalMs = this.#options.minNotificationIntervalMs
    this.#enterRound(round)
  }

  #alternateReserveCandidacy(): void {
    const turn = this.#reserve?.nextTurn(this.#clock.nowMs)
    if (turn === undefined) return
    this.#intervalMs = turn.lengthMs
    this.#initial = turn.candidate ?? noCandidate
    this.#enterRound(this.#round + 1)
    this.#phase = 'waiting'
    this.#proposal = this.#initial
  }

  /** Stops supporting a candidate that votes only in the pending configuration. That takes a new round: within one, votes only improve. */
  #fallBackIfDue(): void {
    if (this.#fallback?.activateIfDue(this.#clock.nowMs) !== true) return
    this.#followRound(this.#round + 1)
    this.#proposal = this.#initial
  }

  #enterRound(round: number): void {
    if (isSimulated()) assertInvariant(round > this.#round, 'a new round is a later one')
    this.#round = round
    this.#votes.clear()
    this.#unreachable.clear()
    this.#resentTo.clear()
  }

  /** If a quorum agrees on the proposal, starts the finalization wait for a better vote. */
  #count(): void {
    const { vote } = this
    const supporters = this.#votes.supportersOf(this.#ownVote)
    const isElected =
      this.#fallback?.isActive === true
        ? this.#electorate.isActiveQuorum(supporters)
        : this.#electorate.isQuorum(supporters)
    if (!isElected) return
    this.#electors.reset(supporters)
    this.#phase = 'finalizing'
    if (this.#decideIfComplete()) return
    this.#cancelTimer()
    // Compatibility: only a better vote restarts the finalization timer.
    this.#timer = this.#clock.after(this.#finalizeWaitMs, () => this.#decide(vote))
  }

  /** A vote that is relayed around a cut link arrives a round trip after the others. */
  get #finalizeWaitMs(): number {
    const { finalizeWaitMs } = this.#options
    if (this.#missedCount === 0) return finalizeWaitMs
    const doubledMs = finalizeWaitMs * 2 ** (this.#missedCount - 1)
    const longestMs = finalizeWaitMs * 2 ** (missedCountMax - 1)
    return Math.min(longestMs, Math.max(doubledMs, this.#host.roundTripMs()))
  }

  /**
   * Compatibility: an Apache server always waits for 200 ms. Quorate skips the wait if all voters agree in this round, apart from those
   * that have been unreachable since it began and a leader that went silent. A proposal improves only when a better one arrives, and no
   * voter is left to send one. A server that starts just then finds a leader, or another election.
   *
   * @returns whether the election is over
   */
  #decideIfComplete(): boolean {
    const isAwaited = (id: number): boolean => !this.#electors.has(id) && !this.#isDown(id)
    if (this.#electorate.voterIds.some(isAwaited)) return false
    this.#decide(this.vote)
    return true
  }

  /** The sender follows or leads: join it when a quorum does. */
  #processEstablished(from: number, vote: CastVote): void {
    // Ignore votes for this server from before its restart: the sender may not have noticed the restart, and round numbers repeat.
    const { zxid, peerEpoch } = this.#initial
    const isOld = vote.zxid !== zxid || vote.peerEpoch !== peerEpoch
    if (vote.leader === this.#serverId && isOld) return
    if (vote.round === this.#round) {
      // Clear the version: within a round only the leader has to match, because some servers may already be active and others not.
      this.#votes.set(from, { ...vote, version: 0 })
      if (this.#tryJoin(this.#votes, vote)) return
    }
    this.#established.set(from, vote)
    this.#tryJoin(this.#established, vote)
  }

  /** The leader itself must report that it leads, in the same vote set that holds the quorum (ZOOKEEPER-3537). */
  #tryJoin(votes: VoteSet, vote: CastVote): boolean {
    const supporters = votes.supportersOf(vote)
    // Compatibility: Apache ZooKeeper also requires a quorum of a pending configuration. If only this server knew of that configuration, it
    // would never join a leader. The epoch and NEWLEADER phases check that the leader has the quorums it needs.
    if (!this.#electorate.isActiveQuorum(supporters)) return false
    const isConfirmed =
      vote.leader === this.#serverId ? vote.round === this.#round : votes.isLeading(vote.leader)
    if (!isConfirmed) return false
    const { leader, zxid, round, peerEpoch } = vote
    this.#round = round
    this.#electors.reset(supporters)
    this.#decide({ leader, zxid, round, peerEpoch })
    return true
  }

  #decide(vote: Vote): void {
    if (isSimulated()) assertInvariant(this.isLooking, 'an election is decided once')
    this.#cancelTimer()
    this.#own = []
    this.#phase = 'decided'
    this.#hasHadLeader = true
    this.#decision = vote
    const isFollowing =
      this.#part !== 'bystander' && isFollower(this.#memberships.committed, this.#serverId)
    const role = isFollowing ? 'following' : 'observing'
    const state = vote.leader === this.#serverId ? 'leading' : role
    this.#state = state
    this.#host.decided(state, vote)
  }

  #scheduleResend(): void {
    this.#cancelTimer()
    const delayMs = Math.min(this.#intervalMs, this.#reserve?.intervalMsMax ?? Infinity)
    this.#timer = this.#clock.after(delayMs, () => this.#timedOut())
  }

  #cancelTimer(): void {
    this.#timer?.cancel()
    this.#timer = undefined
  }

  #timedOut(): void {
    if (isSimulated()) assertInvariant(this.#phase === 'waiting', 'only open votes are resent')
    this.#intervalMs = Math.min(2 * this.#intervalMs, this.#options.maxNotificationIntervalMs)
    this.#alternateReserveCandidacy()
    this.#fallBackIfDue()
    if (this.#transport.hasDelivered) {
      this.#broadcastVote()
      this.#processOwn()
    } else {
      this.#transport.connectAll()
      this.#scheduleResend()
    }
  }

  #ignored(from: number, reason: string): void {
    this.#report(notificationIgnored(from, reason))
  }
}
