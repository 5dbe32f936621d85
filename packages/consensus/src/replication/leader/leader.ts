/**
 * A server that has won an epoch. It replicates its log, and is established once the protocol's commit rule covers everything that it
 * started with. Only then does it serve clients.
 *
 * 1. It only appends to its log.
 * 2. Entries are delivered in order, and only when the commit rule says so. Its own log counts once it is durable.
 * 3. It steps down when a majority is no longer connected, or has stopped sending heartbeats (check-quorum).
 */
import { encode, string } from '@quorate/protocol/jute/codec'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe, isSimulated } from '@quorate/protocol/platform/code-probes'
import type { LearnerStatus } from '../../engine/engine.ts'
import type { LeaderHost } from '../../engine/terms.ts'
import { QueueLimit } from '../../parts/catch-up/queue-limit.ts'
import { CommitOffers } from '../../parts/leading/commit-offers.ts'
import { Handover } from '../../parts/leading/handover.ts'
import type { LeadingServer } from '../../parts/leading/leading-server.ts'
import { LeadingTerm } from '../../parts/leading/leading-term.ts'
import { heartbeatTiming, offersHeartbeats } from '../../parts/liveness/heartbeats.ts'
import { QuorumContact, reconnectGraceMs } from '../../parts/liveness/quorum-contact.ts'
import type { RoleEnd, RoleLife } from '../../parts/role-life.ts'
import { type Membership, staysLeader } from '../../quorum/membership.ts'
import { connectLimitMs } from '../election/timing.ts'
import { featuresOf, includesStoreFiles } from '../network/features.ts'
import { type Join, Message, QuestionKind, welcomeCodec } from '../network/messages.ts'
import type { PeerChannel } from '../network/peer-channel.ts'
import type { RoleActivity, CommitRule, Protocol, Server } from '../protocol.ts'
import { VoteRestoration } from './vote-restoration.ts'
import { LogReplicator } from './log-replicator.ts'
import type { Peer, PeerOwner } from './peer.ts'
import { Peers } from './peers.ts'
import { ReadIndex } from './read-index.ts'

export interface LeaderParts {
  readonly life: RoleLife
  readonly epoch: number
  readonly protocol: Protocol
  readonly termStarting: (epoch: number) => void
  /** Runs the engine's work for the end of an event-loop iteration. */
  readonly turnEnded: () => void
  readonly ended: (end: RoleEnd) => void
}

export class Leader implements RoleActivity, PeerOwner {
  readonly state = 'leading'
  readonly leader: { readonly id: number; readonly epoch: number }
  host: LeaderHost | undefined
  readonly #server: Server
  readonly #leading: LeadingServer
  readonly #parts: LeaderParts
  readonly #rule: CommitRule
  readonly #peers: Peers
  readonly #replicator: LogReplicator
  readonly #offers: CommitOffers
  readonly #reads: ReadIndex
  readonly #voteRestoration: VoteRestoration
  readonly #handover: Handover
  readonly #contact: QuorumContact
  readonly #queueLimit = new QueueLimit((serverId) => this.#needs(serverId))
  readonly #startedMs: number
  #progressedMs: number
  #isDelivering = false

  constructor(server: Server, parts: LeaderParts) {
    this.#server = server
    this.#parts = parts
    const { options, ports, log } = server
    const { window, syncs: logSync } = log
    this.#leading = { options, ports, window, logSync, grants: undefined }
    this.leader = { id: options.serverId, epoch: parts.epoch }
    this.#startedMs = ports.clock.nowMs
    this.#progressedMs = this.#startedMs
    this.#peers = new Peers(server, this)
    this.#replicator = new LogReplicator(server, this.#peers)
    this.#offers = new CommitOffers(this.#leading, this.#replicator)
    this.#reads = new ReadIndex(server, this.#peers)
    this.#voteRestoration = new VoteRestoration(server, this.#peers, this.#reads)
    this.#handover = new Handover(this.#leading, {
      followers: () =>
        this.#peers.all.filter(
          (it) => it.isCounted && it.isToldToServe && !this.#contact.isSilent(it.serverId),
        ),
      isQuorum: (isIn) => this.#replicator.isQuorum(isIn),
      alwaysNamesSuccessor: true,
    })
    this.#contact = new QuorumContact({
      serverId: options.serverId,
      clock: ports.clock,
      timing: heartbeatTiming(options),
      contacts: () => this.#peers.all.filter(({ isCounted }) => isCounted),
      isQuorum: (isIn) => this.#replicator.isQuorum(isIn),
    })
    // A snapshot must cover the inherited entries, which a peer may have acknowledged to an earlier leader.
    server.log.applyUpTo(server.log.lastZxid)
    this.#rule = parts.protocol.beginLeading(parts.epoch)
  }

  get round(): number {
    return this.#reads.round
  }

  get contactMs(): number {
    return this.#contact.update()
  }

  get pendingSyncCount(): number {
    return this.#reads.pendingCount
  }

  get hasQueuedEntries(): boolean {
    for (const { feed } of this.#peers.all) if (!feed.isLive) return true
    return false
  }

  learners(): LearnerStatus[] {
    return this.#peers.statuses()
  }

  start(): void {
    const { log, ports, options, configurations, elections } = this.#server
    log.syncs.onDurable = () => ports.host.requestTurnEnd()
    this.#parts.life.every(Math.floor(options.tickTimeMs / 2), (stalledMs) =>
      this.#ticked(stalledMs),
    )
    const announcement = { kind: QuestionKind.announce, sender: this.#server.describe() }
    for (const member of configurations.latest.memberById.values())
      if (member.id !== options.serverId) elections.ask(member, announcement, () => {})
    this.#server.state.whenDurable(() => ports.host.requestTurnEnd())
  }

  accept(channel: PeerChannel, join: Join, features: number): void {
    const { epoch } = this.leader
    const peer = this.#peers.add(channel, join, includesStoreFiles(features))
    if (peer === undefined) return
    peer.features = features & featuresOf(this.#server.options)
    channel.send(
      Message.welcome,
      this.#rule.startZxid,
      encode(welcomeCodec, { epoch, ...this.#server.state.identity }),
    )
    this.#voteRestoration.connected(peer)
  }

  turnEnded(): void {
    const { log, ports } = this.#server
    log.syncs.request()
    if (this.host === undefined) this.#tryEstablish()
    if (this.host === undefined || this.#isDelivering) return
    this.#deliverCommitted(this.host)
    if (this.#parts.life.isOver) return
    this.#reads.turnEnded()
    this.#offers.turnEnded()
    this.#voteRestoration.review()
    for (const peer of this.#peers.all) if (peer.phase === 'streaming') this.#tryServe(peer)
    const end = this.#handover.turnEnded()
    if (end !== undefined) return this.#handOver(end)
    this.#queueLimit.enforce(this.#peers.all, ports.host, log.window.lastDelivered)
  }

  keepAlive(): void {
    for (const peer of this.#peers.all) peer.channel.keepAlive(peer.hasHeartbeats)
  }

  end(): void {
    this.#server.log.syncs.onDurable = undefined
    this.host = undefined
    this.#peers.closeAll()
  }

  /** See `Engine.transferLeadership`. */
  transfer(successorId: number | undefined, isStopping = false): boolean {
    return this.host !== undefined && this.#handover.transfer(successorId, isStopping)
  }

  pingVoters(): void {
    this.#reads.pingVoters()
  }

  peerStreaming(peer: Peer): void {
    if (this.host !== undefined)
      peer.feed.send(Message.established, 0, this.#committedConfiguration())
    this.#server.ports.host.requestTurnEnd()
  }

  peerProgressed(peer: Peer, isCatchingUp: boolean): void {
    if (isCatchingUp && peer.isCounted) this.#progressedMs = this.#server.ports.clock.nowMs
    this.#server.ports.host.requestTurnEnd()
  }

  peerAdmitted(peer: Peer): void {
    this.#voteRestoration.stored(peer)
    this.#server.ports.host.requestTurnEnd()
  }

  peerLeft(peer: Peer, reason: string): void {
    this.#contact.update()
    this.#peers.remove(peer, reason)
    this.#voteRestoration.left(peer)
    this.host?.learnerLeft(peer)
    this.#server.ports.host.requestTurnEnd()
    if (this.host === undefined || peer.join.isObserver) return
    this.#parts.life.after(reconnectGraceMs, this.#requireQuorum)
  }

  readonly #ackedBy = (serverId: number): Zxid => {
    if (serverId === this.leader.id) return this.#server.log.syncs.durable
    const peer = this.#peers.get(serverId)
    return peer?.isCounted === true ? peer.ackedZxid : -1
  }

  get #committedZxid(): Zxid {
    return this.#rule.committedZxid(this.#server.configurations.latest.quorums, this.#ackedBy)
  }

  #committedConfiguration(): Uint8Array {
    return encode(string, this.#server.configurations.committed.text)
  }

  #tryEstablish(): void {
    const { state, log, ports, configurations, options } = this.#server
    const { life, epoch, termStarting, turnEnded } = this.#parts
    const { startZxid } = this.#rule
    if (!state.isDurable || this.#committedZxid < startZxid) return
    // A majority has this leader's consensus ID, so every later leader will have it too.
    state.update({ standing: 'member' })
    if (!state.isDurable) return state.whenDurable(() => ports.host.requestTurnEnd())
    const before = configurations.committed
    log.applyUpTo(startZxid)
    configurations.commitUpTo(startZxid)
    configurations.versionInitial()
    assertInvariant(log.window.head === undefined, 'a term starts with the whole log applied')
    if (isSimulated())
      assertInvariant(!configurations.isChanging, 'a term starts with a committed configuration')
    this.#peers.sendCommit()
    this.#peers.broadcast(Message.established, 0, this.#committedConfiguration())
    if (offersHeartbeats(options))
      life.every(heartbeatTiming(options).leaderIntervalMs, () => this.#beat())
    termStarting(epoch)
    this.host = ports.host.leadingStarted(
      new LeadingTerm(this.#leading, {
        epoch,
        life,
        handover: this.#handover,
        replicator: this.#replicator,
        offers: this.#offers,
        confirmation: this.#reads,
        turnEnded,
      }),
    )
    this.#leaveIfReplaced(before)
  }

  #deliverCommitted(host: LeaderHost): void {
    const { log, configurations } = this.#server
    const { window } = log
    if (window.head === undefined) return
    const committedZxid = this.#committedZxid
    assertInvariant(
      committedZxid <= log.lastZxid,
      'only logged entries are committed',
      committedZxid,
      log.lastZxid,
    )
    if (isSimulated() && committedZxid >= window.head.zxid) {
      const isStored = this.#replicator.isQuorum((id) => this.#ackedBy(id) >= committedZxid)
      assertInvariant(isStored, 'a committed entry is on a quorum of disks', committedZxid)
    }
    this.#isDelivering = true
    while (
      window.head !== undefined &&
      window.head.zxid <= committedZxid &&
      !this.#parts.life.isOver
    ) {
      const entry = window.deliverNext()
      assertInvariant(entry.zxid > this.#rule.startZxid, 'a host is delivered only its own entries')
      host.deliver(entry)
      if (entry.zxid !== configurations.latest.version) continue
      const before = configurations.committed
      this.#peers.sendCommit()
      configurations.commitUpTo(entry.zxid)
      this.#leaveIfReplaced(before)
    }
    this.#isDelivering = false
    this.#peers.sendCommit()
  }

  /** A peer may have applied entries that are not committed yet. It serves clients only once they are. */
  #tryServe(peer: Peer): void {
    if (peer.sender.matchedZxid > this.#server.log.window.lastDelivered)
      return codeProbe('replication.learner-waits-for-commit')
    if (this.#voteRestoration.isImminent(peer)) return
    assertInvariant(peer.sender.matchedZxid >= 0, 'only a peer with a matching log serves')
    peer.phase = 'ready'
    peer.readyZxid = this.#server.log.window.lastDelivered
    peer.feed.endHandshake(Message.ready, peer.features)
  }

  #beat(): void {
    // A handover notices a silent successor at the end of an event-loop iteration.
    if (this.#handover.hasBegun) this.#server.ports.host.requestTurnEnd()
    const reason = this.#contact.beat()
    if (reason !== undefined) return this.#parts.ended({ code: 'LEADER_WITHOUT_QUORUM', reason })
    for (const peer of this.#peers.all) peer.beat()
  }

  #ticked(stalledMs: number): void {
    const { options, ports } = this.#server
    const { life, ended } = this.#parts
    for (const peer of this.#peers.all) peer.ticked(stalledMs)
    for (const { watch } of this.#peers.all) watch.timeSilence(options, life, this.#requireQuorum)
    this.#reads.pingAll()
    ports.host.requestTurnEnd()
    this.#requireQuorum()
    if (life.isOver) return
    const end = this.host === undefined ? this.#failureToStart() : this.#handover.ticked(stalledMs)
    if (end !== undefined) ended(end)
  }

  #failureToStart(): RoleEnd | undefined {
    const { tickTimeMs, initLimit } = this.#server.options
    const { nowMs } = this.#server.ports.clock
    const end = { code: 'LEADER_WITHOUT_QUORUM', givesWay: true } as const
    const limitMs = connectLimitMs(this.#server.options, this.#server.channels.reachLimit)
    if (nowMs - this.#startedMs >= limitMs && !this.#peers.isQuorum(() => true))
      return { ...end, reason: 'a quorum is not connected to the quorum port' }
    if (nowMs - this.#progressedMs <= initLimit * tickTimeMs) return undefined
    return {
      ...end,
      reason: `no quorum was in sync, and there was no progress for ${initLimit} ticks (initLimit)`,
    }
  }

  readonly #requireQuorum = (): void => {
    if (this.host !== undefined && !this.#peers.isQuorum(() => true))
      this.#parts.ended({ code: 'LEADER_WITHOUT_QUORUM', reason: 'a quorum is no longer in sync' })
  }

  #leaveIfReplaced(before: Membership): void {
    if (staysLeader(this.leader.id, before, this.#server.configurations.committed)) return
    codeProbe('replication.removed-leader-steps-down')
    this.#handover.begin({
      code: 'LEADER_HANDED_OVER',
      reason: 'another server leads the new configuration',
      givesWay: true,
    })
  }

  #needs(id: number): boolean {
    const remains = ({ serverId, isInSync }: Peer): boolean =>
      serverId !== id && isInSync && !this.#contact.isSilent(serverId)
    return this.#server.configurations.latest.quorums.isVoter(id) && !this.#peers.isQuorum(remains)
  }

  /** The successor campaigns at once. */
  #handOver({ code, reason, designatedLeader = -1, givesWay = false }: RoleEnd): void {
    this.#peers.broadcast(Message.stepDown, designatedLeader)
    this.#parts.ended({ code, reason, givesWay })
  }
}
