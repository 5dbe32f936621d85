/**
 * One server of a Raft or Paxos ensemble. It moves between activities: searching for a leader, campaigning, leading, following, and
 * (in Paxos) sending its log to a proposer.
 *
 * 1. One activity runs at a time. The next one starts when the disk operations of the last are done and the log is durable.
 * 2. Votes are decided between activities. So a server that has voted in an epoch acknowledges nothing in an earlier one.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { codeProbe, isSimulated } from '@quorate/protocol/platform/code-probes'
import type { Engine, EngineState, EngineStatus, PeerPort } from '../engine/engine.ts'
import { EngineError } from '../engine/engine-error.ts'
import type { EngineOptions } from '../engine/engine-options.ts'
import type { EnginePorts } from '../engine/engine-ports.ts'
import type { HardState } from '../engine/hard-state.ts'
import type { PeerLink, PeerLinkListener } from '../engine/peer-link.ts'
import type { Membership } from '../quorum/membership.ts'
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import { NewerLeader } from '../parts/liveness/newer-leader.ts'
import type { ReceivedPacket } from '../parts/peers/packet-channel.ts'
import { refuseLink } from '../parts/peers/peer-limits.ts'
import { type RoleEnd, RoleLife } from '../parts/role-life.ts'
import { HierarchicalQuorums } from '../quorum/hierarchical-quorums.ts'
import { Configurations } from './configurations.ts'
import { DurableState } from './durable-state.ts'
import { ElectionNetwork } from './election/election-network.ts'
import { VotingEligibility } from './election/voting-eligibility.ts'
import { type FoundLeader, leaderOf, LeaderSearch } from './election/leader-search.ts'
import { connectLimitMs, electionStepMs, jittered } from './election/timing.ts'
import { Follower } from './follower/follower.ts'
import { Leader } from './leader/leader.ts'
import {
  type Answer,
  dataOf,
  joinCodec,
  Message,
  type Question,
  QuestionKind,
  type ServerState,
} from './network/messages.ts'
import { agreesOnPartitioning, includesStoreFiles } from './network/features.ts'
import type { PeerChannel } from './network/peer-channel.ts'
import { PeerChannels } from './network/peer-channels.ts'
import type { Activity, Protocol, Server } from './protocol.ts'
import { ReplicatedLog } from './replicated-log.ts'

/** How long a leader that has handed over does not campaign: longer than an election, but short in case no other server can lead. */
const giveWayTicks = 2
/** How long a server waits for another one that is about to win, in multiples of `electionStepMs`. */
const yieldSteps = 3

/** Creates the next activity; undefined when the engine has stopped. */
type NextActivity = (life: RoleLife) => Activity | undefined

export class ReplicatedEngine implements Engine {
  readonly name: HardState['engine']
  /** Apache ZooKeeper runs only Zab. */
  readonly apacheMembers = 'none'
  isSettling = false
  readonly #server: Server
  readonly #protocol: Protocol
  readonly #eligibility: VotingEligibility
  readonly #newerLeader: NewerLeader
  /** The latest vote request from each server, deferred until the previous role's disk operations have finished. */
  readonly #decisionByServerId = new Map<number, () => void>()
  #activity: Activity | undefined
  #life: RoleLife
  #next: NextActivity | undefined
  #isServing = false
  #isRunning = false
  /** The leader to which the last attempt to connect failed. */
  #unreachable: { readonly id: number; readonly epoch: number } | undefined
  /** That leader, if the attempt found its quorum port blocked. */
  #blockedId: number | undefined

  /** @throws EngineError ENGINE_UNSUPPORTED */
  constructor(
    name: HardState['engine'],
    options: EngineOptions,
    ports: EnginePorts,
    protocolOf: (server: Server) => Protocol,
  ) {
    checkSupported(name, options, ports)
    this.name = name
    const state = new DurableState(name, options, ports)
    const configurations = new Configurations(options, ports)
    const log = new ReplicatedLog(options, ports, configurations)
    const channels = new PeerChannels(options, ports, state)
    const elections = new ElectionNetwork(options, ports, channels, {
      knownEpoch: () => (state.isBlank ? undefined : this.#eligibility.nextEpoch - 1),
      joined: (channel, packet) =>
        agreesOnPartitioning(packet.zxid, options)
          ? this.#joined(channel, packet)
          : channel.close(),
      asked: (from, question, answer) => this.#asked(from, question, answer),
      heard: (from, sender) => this.#heard(from, sender),
    })
    this.#server = {
      options,
      ports,
      state,
      log,
      configurations,
      channels,
      elections,
      describe: () => this.#describe(),
    }
    this.#eligibility = new VotingEligibility(this.#server)
    this.#newerLeader = new NewerLeader(options, ports, () => this.state !== 'looking')
    this.#protocol = protocolOf(this.#server)
    this.#life = new RoleLife(ports.clock)
  }

  get state(): EngineState {
    return this.#activity?.state ?? 'looking'
  }

  start(): void {
    this.#isRunning = true
    this.#server.state.start()
    this.#server.configurations.reloaded()
    this.#switchTo(this.#search(0), 'the server is starting')
  }

  stop(done: () => void): void {
    const { channels, elections, state } = this.#server
    const finish = (): undefined => {
      state.whenDurable(done)
    }
    this.#isRunning = false
    this.#decisionByServerId.clear()
    this.#newerLeader.stop()
    elections.stop()
    channels.stop()
    this.#replaceActivity(finish, 'the server is shutting down')
  }

  accept(port: PeerPort, link: PeerLink): PeerLinkListener {
    const { elections, channels } = this.#server
    if (!this.#isRunning || port === 'observer-master') return refuseLink(link)
    if (port === 'election') return elections.accept(link)
    return channels.accept(link, (channel, packet) => this.#joined(channel, packet))
  }

  turnEnded(): void {
    const { channels, log } = this.#server
    this.#activity?.turnEnded?.()
    channels.flush()
    log.window.turnEnded(this.#activity?.hasQueuedEntries === true)
  }

  keepAlive(): void {
    this.#activity?.keepAlive?.()
  }

  status(): EngineStatus {
    const { state, elections, channels } = this.#server
    const activity = this.#activity
    const leaderId = this.state === 'looking' ? undefined : activity?.leader?.id
    return {
      name: this.name,
      state: this.state,
      epoch: state.current.epoch,
      leaderId,
      clusterId: state.identity.isClusterFinal ? state.current.clusterId : undefined,
      learners: activity?.learners?.() ?? [],
      lastContactMsByServerId: elections.lastContactMsByServerId,
      pendingSyncCount: activity instanceof Leader ? activity.pendingSyncCount : 0,
      observerMasterId: this.state === 'observing' ? leaderId : undefined,
      conflict: channels.rivals.conflict,
    }
  }

  transferLeadership(successorId?: number, isStopping?: boolean): boolean {
    return this.#activity instanceof Leader && this.#activity.transfer(successorId, isStopping)
  }

  isApache(): boolean {
    return false
  }

  /** Every peer supports transfers, so no transfer needs an election. */
  giveWay(): void {}

  applyLog(): void {
    const { log } = this.#server
    if (this.#activity?.state === 'looking') log.applyUpTo(log.lastZxid)
  }

  offerMembership(membership: Membership): void {
    if (this.#activity instanceof LeaderSearch && this.#server.configurations.adopt(membership))
      this.#switchTo(this.#search(0), '')
  }

  // Messages from peers.

  #describe(): ServerState {
    const { state, log, configurations } = this.#server
    const { epoch, acceptedEpoch } = state.current
    return {
      ...state.identity,
      epoch,
      acceptedEpoch,
      lastZxid: log.lastZxid,
      leaderId: this.#trustedLeader?.id ?? -1,
      isCampaigning: this.#activity?.isCampaigning === true,
      membership: configurations.latest.text,
    }
  }

  /** The current leader, or undefined while retrying an unreachable one, so that this server can help to elect another. */
  get #trustedLeader(): Activity['leader'] {
    const leader = this.#activity?.leader
    return leader !== undefined && this.state === 'looking' && this.#isUnreachable(leader)
      ? undefined
      : leader
  }

  #isUnreachable({ id, epoch }: NonNullable<Activity['leader']>): boolean {
    return this.#unreachable?.id === id && this.#unreachable.epoch === epoch
  }

  #heard(from: number, sender: ServerState): void {
    this.#eligibility.heard(sender)
    if (sender.leaderId !== -1 && sender.leaderId !== from) this.#newerLeader.followed(sender.epoch)
    const activity = this.#activity
    // A sender with a higher epoch can never follow this leader, so another election is needed to include it.
    if (activity instanceof Leader && sender.epoch > activity.leader.epoch)
      this.#roleEnded({
        code: 'EPOCH_BEHIND',
        reason: `server ${from} is in epoch ${sender.epoch}, which is newer than this leader's epoch ${activity.leader.epoch}`,
      })
  }

  #asked(from: number, { kind, sender }: Question, answer: (answer: Answer) => void): void {
    if (kind === QuestionKind.vote) return this.#voteAsked(from, sender, answer)
    if (kind !== QuestionKind.announce) this.#searcherHeard(from, sender)
    else if (sender.leaderId === from) this.#announced(sender)
    const isGranted =
      kind === QuestionKind.probe &&
      this.#trustedLeader === undefined &&
      this.#activity?.isCampaigning !== true &&
      this.#eligibility.mayVoteFor(sender) &&
      this.#protocol.wouldSupport(sender)
    answer({ isGranted, sender: this.#describe() })
    if (kind === QuestionKind.discover && sender.isCampaigning)
      return this.#awaitCandidate(from, sender)
    if (!(this.#activity instanceof LeaderSearch)) return
    if (isGranted) this.#activity.supportedOther(from)
    else if (sender.leaderId === -1) this.#activity.searcherHeard(from)
  }

  /** The candidate gets twice the time that this server's disk needs, so one whose disk hangs does not hold up the election. */
  #awaitCandidate(from: number, { lastZxid }: ServerState): void {
    const { options, state, log } = this.#server
    // Of two candidates that have not asked for votes yet, one withdraws, so that they do not split the votes.
    const withdraws =
      this.#activity?.isCampaigning === false &&
      !state.isDurable &&
      (lastZxid - log.lastZxid || from - options.serverId) > 0
    if (state.isBlank) this.#eligibility.giveWay(giveWayTicks * options.tickTimeMs)
    state.rehearseVote(this.#eligibility.nextEpoch, from)
    if (withdraws || this.#activity instanceof LeaderSearch)
      this.#switchTo(this.#search(yieldSteps), '')
  }

  /** If the sender is this server's leader, its search for a leader shows that it has stepped down, even if it is still connected. */
  #searcherHeard(from: number, { epoch }: ServerState): void {
    const leader = this.#activity?.leader
    if (leader?.id === from && epoch >= leader.epoch)
      this.#roleEnded({ code: 'LEADER_LOST', reason: `server ${from} no longer leads` })
  }

  #announced(sender: ServerState): void {
    const { epoch, leaderId } = sender
    const member = leaderOf(this.#server, sender)
    const isNew =
      epoch >= this.#server.state.current.epoch && epoch > (this.#activity?.leader?.epoch ?? -1)
    if (member === undefined || !isNew || !this.#eligibility.mayFollow(sender)) return
    this.#interrupt(
      this.#follow({ member, epoch }),
      `server ${leaderId} leads the newer epoch ${epoch}`,
    )
  }

  #voteAsked(from: number, candidate: ServerState, answer: (answer: Answer) => void): void {
    const { epoch, votedFor } = this.#server.state.current
    const isTaken = candidate.epoch === epoch && votedFor !== -1 && votedFor !== from
    const isStale =
      candidate.epoch < epoch || candidate.epoch <= (this.#activity?.leader?.epoch ?? 0)
    if (isTaken) codeProbe('replication.second-vote-refused')
    if (isTaken || isStale || !this.#eligibility.mayVoteFor(candidate))
      return answer({ isGranted: false, sender: this.#describe() })
    this.#decisionByServerId.set(from, () => {
      if (!this.#eligibility.mayVoteFor(candidate))
        return answer({ isGranted: false, sender: this.#describe() })
      // The answer describes the log as it was at the decision, however long the disk takes.
      const sender = {
        ...this.#describe(),
        epoch: Math.max(candidate.epoch, this.#server.state.current.epoch),
      }
      this.#protocol.vote(from, candidate, (isGranted) => {
        assertInvariant(this.#server.state.storedEpoch >= sender.epoch, 'a vote is stored first')
        answer({ isGranted, sender })
      })
    })
    this.#interrupt(
      this.#search(yieldSteps),
      `server ${from} has started an election for epoch ${candidate.epoch}`,
    )
  }

  #joined(channel: PeerChannel, packet: ReceivedPacket): void {
    if (packet.type !== Message.join) return channel.unexpected(packet)
    const join = dataOf(joinCodec, packet)
    const activity = this.#activity
    if (!join.isFetch) {
      const isLeading = activity instanceof Leader && activity.leader.epoch === join.epoch
      return isLeading ? activity.accept(channel, join, packet.zxid) : channel.close()
    }
    const createSource =
      activity instanceof LeaderSearch
        ? this.#protocol.logSourceFor(channel.peerId, join)
        : undefined
    if (createSource === undefined) return channel.close()
    const acceptsStoreFiles = includesStoreFiles(packet.zxid)
    // A search for a leader has no disk operations to wait for, so the transfer starts at once.
    this.#switchTo(
      (life) =>
        createSource({
          life,
          channel,
          acceptsStoreFiles,
          ended: () => this.#searchAfter(life, yieldSteps),
        }),
      '',
    )
  }

  // The activities.

  /** @param steps the minimum wait, in multiples of `electionStepMs`. Up to one more is added at random, so that servers rarely collide. */
  #search(steps: number): NextActivity {
    const { options, ports } = this.#server
    const stepMs = electionStepMs(options)
    return (life) =>
      new LeaderSearch(this.#server, {
        life,
        eligibility: this.#eligibility,
        delayMs: (steps - 1) * stepMs + jittered(stepMs, ports.random()),
        isUnreachable: ({ member, epoch }) => this.#isUnreachable({ id: member.id, epoch }),
        blockedId: this.#blockedId,
        found: (leader) => this.#switchTo(this.#follow(leader), ''),
        supported: () => this.#switchTo(this.#campaign(), ''),
      })
  }

  #searchAfter(life: RoleLife, steps: number): void {
    if (!life.isOver) this.#switchTo(this.#search(steps), '')
  }

  #campaign(): NextActivity {
    return (life) => {
      if (!this.#eligibility.mayCampaign) return this.#search(0)(life)
      const epoch = this.#eligibility.nextEpoch
      codeProbe('replication.campaign-begins')
      this.#announceCandidacy()
      return this.#protocol.campaign({
        life,
        epoch,
        lostCount: this.#eligibility.lostCount,
        blockedId: this.#blockedId,
        won: () => {
          if (!life.isOver) this.#switchTo(this.#lead(epoch), '')
        },
        lost: () => {
          this.#blockedId = undefined
          if (!life.isOver) this.#eligibility.campaignLost()
          this.#searchAfter(life, 0)
        },
      })
    }
  }

  /** A candidate asks for votes only when its own is on disk. Without this notice, a slow disk would let all others campaign meanwhile. */
  #announceCandidacy(): void {
    const { options, configurations, elections } = this.#server
    const sender = { ...this.#describe(), isCampaigning: true }
    for (const member of configurations.latest.memberById.values())
      if (member.isVoter && member.id !== options.serverId)
        elections.ask(member, { kind: QuestionKind.discover, sender }, () => {})
  }

  #lead(epoch: number): NextActivity {
    return (life) => {
      const { current } = this.#server.state
      assertInvariant(
        current.epoch === epoch && current.votedFor === this.#server.options.serverId,
        'a leader has voted for itself in its epoch',
        current.epoch,
        epoch,
      )
      assertInvariant(current.clusterId !== '', 'a leader has a consensus ID')
      assertInvariant(this.#server.state.storedEpoch === epoch, 'a leader’s epoch is stored')
      return new Leader(this.#server, { ...this.#roleParts(life), epoch })
    }
  }

  #follow(leader: FoundLeader): NextActivity {
    return (life) => {
      if (leader.epoch < this.#server.state.current.epoch) return this.#search(0)(life)
      this.#limitFirstAttempt(life)
      return new Follower(this.#server, {
        ...this.#roleParts(life),
        leader,
        eligibility: this.#eligibility,
      })
    }
  }

  /** Times out the first attempt to connect to a leader. It can hang for long, and meanwhile this server supports no candidate. */
  #limitFirstAttempt(life: RoleLife): void {
    life.after(connectLimitMs(this.#server.options, this.#server.channels.reachLimit), () => {
      const leader = this.#trustedLeader
      if (this.state === 'looking' && leader !== undefined)
        this.#roleEnded({
          code: 'LEADER_UNREACHABLE',
          reason: `cannot connect to server ${leader.id}: it did not answer in time`,
        })
    })
  }

  #roleParts(life: RoleLife) {
    return {
      life,
      protocol: this.#protocol,
      termStarting: (epoch: number): void => {
        assertInvariant(!this.#isServing, 'a term starts only after the last one has ended')
        this.#isServing = true
        this.#eligibility.termStarted()
        this.#server.channels.rivals.termStarted()
        this.#server.channels.reachLimit.exceededCount = 0
        this.#newerLeader.termStarted(epoch)
        this.#server.state.expectCampaign(this.#server.options.serverId)
        this.#unreachable = this.#blockedId = undefined
      },
      turnEnded: (): void => this.turnEnded(),
      ended: (end: RoleEnd): void => {
        if (!life.isOver) this.#roleEnded(end)
      },
    }
  }

  #roleEnded({ code, reason, designatedLeader, givesWay }: RoleEnd): void {
    const { options, log } = this.#server
    const isUnreachable = this.state === 'looking'
    if (isUnreachable) this.#unreachable = this.#activity?.leader
    this.#blockedId = this.#activity instanceof Follower ? this.#activity.blockedId : undefined
    const isDeposed = code === 'LEADER_WITHOUT_QUORUM' || code === 'EPOCH_BEHIND'
    if (isDeposed && log.window.head !== undefined) this.#eligibility.abstain()
    if (givesWay === true) this.#eligibility.giveWay(giveWayTicks * options.tickTimeMs)
    this.#reportEnd(code, reason)
    if (designatedLeader === options.serverId) return this.#switchTo(this.#campaign(), reason)
    const waits = designatedLeader !== undefined || code === 'EPOCH_BEHIND'
    this.#switchTo(this.#search(waits ? yieldSteps : 0), reason)
  }

  /** Ends the activity because of a newer epoch. */
  #interrupt(next: NextActivity, reason: string): void {
    if (this.#activity?.leader !== undefined && this.state !== 'looking')
      this.#reportEnd('ELECTION_STARTED', reason)
    this.#switchTo(next, reason)
  }

  #reportEnd(code: LogCode, reason: string): void {
    const { ports, channels } = this.#server
    if (this.state === 'looking') channels.reports.report({ level: 'warn', code, message: reason })
    else ports.report({ level: 'warn', code, message: `stopped ${this.state}: ${reason}` })
  }

  /** @param reason what the host is told if this server stops serving */
  #switchTo(next: NextActivity, reason: string): void {
    if (this.#isRunning) this.#replaceActivity(next, reason)
  }

  #replaceActivity(next: NextActivity, reason: string): void {
    this.#next = next
    if (this.isSettling) return
    const { ports, log, channels } = this.#server
    const activity = this.#activity
    this.#activity = undefined
    this.isSettling = true
    if (this.#isServing) ports.host.termEnded(reason, activity?.contactMs)
    if (this.#isServing) channels.rivals.termEnded()
    this.#isServing = false
    activity?.end?.()
    this.#life.end(() => log.syncs.flush(() => this.#settled()))
  }

  #settled(): void {
    const { syncs, window, lastZxid } = this.#server.log
    if (isSimulated() && this.#isRunning) {
      assertInvariant(syncs.durable === lastZxid, 'the log is durable between roles', lastZxid)
      assertInvariant(window.lastZxid === lastZxid, 'the window ends with the log', lastZxid)
      assertInvariant(syncs.onDurable === undefined, 'a role that has ended awaits no fsync')
    }
    const decisions = [...this.#decisionByServerId.values()]
    this.#decisionByServerId.clear()
    for (const decide of decisions) decide()
    this.isSettling = false
    this.#life = new RoleLife(this.#server.ports.clock)
    this.#activity = this.#next!(this.#life)
    this.#activity?.start()
  }
}

function checkSupported(name: string, options: EngineOptions, { memberships }: EnginePorts): void {
  const isWeighted = memberships.committed.quorums instanceof HierarchicalQuorums
  if (!isWeighted && !options.hasObserverMasters) return
  const keys = isWeighted ? 'group.N and weight.N' : 'observerMasterPort'
  throw new EngineError(
    'ENGINE_UNSUPPORTED',
    `the ${name} engine does not support ${keys}. Remove the setting, or use quorate.consensus=zab`,
  )
}
