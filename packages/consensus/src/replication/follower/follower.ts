/**
 * A server that follows or observes. Both log and acknowledge every entry; the leader counts only the voters.
 *
 * 1. The leader's epoch and consensus ID are on disk before the log is changed or anything is acknowledged.
 * 2. Only durable entries are acknowledged, and only when the protocol allows it.
 * 3. The server starts to serve when everything that has been applied is committed.
 */
import { string } from '@quorate/protocol/jute/codec'
import { revalidationReply, writeTouch } from '@quorate/protocol/peer/learner-records'
import { beginQuorumPacket, endQuorumPacket } from '@quorate/protocol/peer/quorum-packet'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { isSimulated } from '@quorate/protocol/platform/code-probes'
import type { EngineState } from '../../engine/engine.ts'
import type { LearnerHost, Proposal } from '../../engine/terms.ts'
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import { isCommittedEarly } from '../../parts/leading/commit-offers.ts'
import { heartbeatTiming } from '../../parts/liveness/heartbeats.ts'
import type { ReceivedPacket } from '../../parts/peers/packet-channel.ts'
import type { RoleEnd, RoleLife } from '../../parts/role-life.ts'
import { unrequestedPing } from '../../parts/liveness/touch-reports.ts'
import { isFollower } from '../../quorum/membership.ts'
import type { VotingEligibility } from '../election/voting-eligibility.ts'
import type { FoundLeader } from '../election/leader-search.ts'
import { BacklogExchange } from '../../parts/liveness/backlogs.ts'
import {
  includesBacklogs,
  includesExpiryGrace,
  includesHeartbeats,
  includesKeeperWrites,
  includesLongMultis,
} from '../network/features.ts'
import { dataOf, hex, Message, type Welcome } from '../network/messages.ts'
import type { PeerChannel } from '../network/peer-channel.ts'
import type { Protocol, RoleActivity, Server } from '../protocol.ts'
import { FollowingTerm } from './following-term.ts'
import { LogReceiver, type ReceiverOwner } from './log-receiver.ts'

export interface FollowerParts {
  readonly life: RoleLife
  readonly leader: FoundLeader
  readonly protocol: Protocol
  readonly eligibility: VotingEligibility
  readonly termStarting: (epoch: number) => void
  /** Runs the engine's work for the end of an event-loop iteration. */
  readonly turnEnded: () => void
  readonly ended: (end: RoleEnd) => void
}

export class Follower implements RoleActivity, ReceiverOwner {
  readonly leader: { readonly id: number; readonly epoch: number }
  hasHeartbeats = false
  readonly #backlog = new BacklogExchange()
  readonly #server: Server
  readonly #parts: FollowerParts
  readonly #receiver: LogReceiver
  readonly #role: 'following' | 'observing'
  #host: LearnerHost | undefined
  #clusterId = ''
  #startZxid: Zxid = 0
  #ackedZxid: Zxid = -1
  #offeredZxid: Zxid = -1
  #isLeaderEstablished = false

  constructor(server: Server, parts: FollowerParts) {
    this.#server = server
    this.#parts = parts
    const { member, epoch } = parts.leader
    this.leader = { id: member.id, epoch }
    this.#role = this.#configuredRole
    const join = {
      epoch,
      isFetch: false,
      isObserver: this.#role === 'observing',
      isDiskless: server.options.isDiskless,
      isJoining: server.state.current.standing === 'joining',
    }
    this.#receiver = new LogReceiver(server, {
      life: parts.life,
      source: member,
      join,
      owner: this,
      port: parts.leader.port ?? 'quorum',
    })
  }

  get state(): EngineState {
    return this.#receiver.phase === 'connecting' ? 'looking' : this.#role
  }

  get isServing(): boolean {
    return this.#host !== undefined
  }

  get contactMs(): number {
    return this.#receiver.contactMs
  }

  /** The leader, if its quorum port is blocked. */
  get blockedId(): number | undefined {
    return this.#receiver.isPortBlocked ? this.leader.id : undefined
  }

  start(): void {
    this.#receiver.start()
  }

  turnEnded(): void {
    const { syncs, window } = this.#server.log
    syncs.request()
    while (this.isServing && isCommittedEarly(window.head, this.#offeredZxid, this.#ackedZxid))
      this.committed(window.head!.zxid)
  }

  keepAlive(): void {
    this.#receiver.keepAlive(this.hasHeartbeats)
  }

  end(): void {
    this.#host = undefined
    this.#receiver.end()
  }

  welcomed(welcome: Welcome, startZxid: Zxid): void {
    const { state } = this.#server
    const { epoch, clusterId, isClusterFinal } = welcome
    if (!this.#parts.eligibility.mayFollow(welcome) || clusterId === '')
      return this.failed('LEADER_BROKEN', `server ${this.leader.id} has another consensus ID`)
    this.#clusterId = clusterId
    this.#startZxid = startZxid
    // The epoch has its leader, so no other server may get this server's vote in it.
    if (epoch > state.current.epoch || state.current.votedFor === -1)
      state.update({ epoch, votedFor: this.leader.id })
    if (isClusterFinal) this.#finaliseClusterId()
    else state.update(state.current.standing === 'founding' ? { clusterId } : {})
    this.#whenDurable(() => this.#receiver.beginMatching())
  }

  durable(): void {
    const { life, protocol } = this.#parts
    const durableZxid = this.#server.log.syncs.durable
    if (life.isOver || durableZxid <= this.#ackedZxid) return
    const prefix = { epoch: this.leader.epoch, startZxid: this.#startZxid, durableZxid }
    if (!protocol.mayAcknowledge(prefix, this.#retryAcknowledging)) return
    assertInvariant(this.#receiver.phase === 'streaming', 'only a matching log is acknowledged')
    this.#ackedZxid = durableZxid
    this.#receiver.send(Message.ack, durableZxid)
  }

  committed(zxid: Zxid): void {
    const { log, ports, configurations } = this.#server
    const { window } = log
    const { life } = this.#parts
    while (window.head !== undefined && window.head.zxid <= zxid && !life.isOver)
      this.#deliver(window.deliverNext())
    ports.host.requestTurnEnd()
    if (life.isOver || !this.#isLeaderEstablished) return
    if (configurations.commitUpTo(zxid)) this.#leaveIfRoleChanged()
  }

  messageReceived(packet: ReceivedPacket, channel: PeerChannel): void {
    const { type, zxid } = packet
    const host = this.#host
    if (type === Message.ping) return this.#answerPing(zxid, channel)
    if (this.#receiver.phase !== 'streaming') return channel.unexpected(packet)
    if (type === Message.established) return this.#takeEstablished(dataOf(string, packet))
    if (!this.#isLeaderEstablished) return channel.unexpected(packet)
    if (type === Message.admit) return this.#takeAdmission()
    if (type === Message.stepDown) return this.#takeStepDown(zxid)
    if (host === undefined)
      return type === Message.ready ? this.#serve(channel, zxid) : channel.unexpected(packet)
    if (type === Message.heartbeat) return
    if (type === Message.backlog) return this.#takeBacklog(zxid)
    if (type === Message.commitOffer) return this.#takeOffer(zxid)
    if (type === Message.sync) return host.syncAnswered()
    if (type !== Message.revalidate) return channel.unexpected(packet)
    const { session, isValid } = dataOf(revalidationReply, packet)
    host.revalidated(session, isValid)
  }

  failed(code: LogCode, reason: string): void {
    this.#parts.ended({ code, reason })
  }

  readonly #retryAcknowledging = (): void => this.durable()

  get #configuredRole(): 'following' | 'observing' {
    const { options, configurations } = this.#server
    return !options.isDiskless && isFollower(configurations.committed, options.serverId)
      ? 'following'
      : 'observing'
  }

  #whenDurable(then?: () => void): void {
    const { state } = this.#server
    if (state.isDurable) then?.()
    else this.#receiver.busy((done) => state.whenDurable(done), then)
  }

  #finaliseClusterId(): void {
    const { state } = this.#server
    const standing = state.current.standing === 'joining' ? 'joining' : 'member'
    state.update({ clusterId: this.#clusterId, standing })
  }

  #takeEstablished(configuration: string): void {
    const { configurations } = this.#server
    this.#isLeaderEstablished = true
    const committed = configurations.parse(configuration)
    if (committed !== undefined) configurations.adopt(committed)
    this.#finaliseClusterId()
    this.#leaveIfRoleChanged()
    // Wait for the final consensus ID to be durable: it must be on disk before any client transaction is logged.
    if (this.#parts.life.isOver) return
    this.#whenDurable()
    this.#keepContact()
  }

  /** The leader already expects heartbeats, but `ready`, which agrees on them, is not read during a write. It ignores a repeated ack. */
  #keepContact(): void {
    const { state, options } = this.#server
    if (state.isDurable || this.#ackedZxid < 0) return
    this.#parts.life.after(heartbeatTiming(options).learnerIntervalMs, () => {
      if (this.isServing) return
      this.#receiver.send(Message.ack, this.#ackedZxid)
      this.#keepContact()
    })
  }

  #takeAdmission(): void {
    const { state } = this.#server
    state.update({ standing: 'member' })
    state.whenDurable(() => this.#receiver.send(Message.admit, 0))
  }

  #takeBacklog(state: Zxid): void {
    this.#backlog.received(state)
    this.#server.ports.host.requestTurnEnd()
  }

  #takeOffer(zxid: Zxid): void {
    this.#offeredZxid = zxid
    this.#server.ports.host.requestTurnEnd()
  }

  #takeStepDown(successorId: number): void {
    this.#parts.ended({
      code: 'LEADER_HANDED_OVER',
      reason: `server ${this.leader.id} has stepped down`,
      ...(successorId < 0 ? {} : { designatedLeader: successorId }),
    })
  }

  #leaveIfRoleChanged(): void {
    if (this.#configuredRole !== this.#role)
      this.failed('MEMBERSHIP_CHANGED', 'the new configuration changes this server’s role')
  }

  #serve(channel: PeerChannel, features: number): void {
    const { termStarting, turnEnded } = this.#parts
    const { id: leaderId, epoch } = this.leader
    const { state, log } = this.#server
    assertInvariant(state.identity.isClusterFinal, 'a learner serves with a final consensus ID')
    if (isSimulated())
      assertInvariant(log.window.lastDelivered >= this.#startZxid, 'inherited entries are applied')
    this.hasHeartbeats = includesHeartbeats(features)
    this.#backlog.isEnabled = includesBacklogs(features)
    channel.send(Message.ready, features)
    // If it were lost together with a large request, the leader would wait for all of initLimit.
    channel.packets.flush()
    channel.packets.allowKeepAlives()
    termStarting(epoch)
    const term = new FollowingTerm({
      role: this.#role,
      epoch,
      leaderId,
      hasKeeperWrites: includesKeeperWrites(features),
      hasLongMultis: includesLongMultis(features),
      hasExpiryGrace: includesExpiryGrace(features),
      sendTouches: () => this.#answerPing(unrequestedPing, channel),
      packets: channel.packets,
      backlog: this.#backlog,
      turnEnded,
    })
    this.#host = this.#server.ports.host.learningStarted(term)
  }

  #answerPing(round: number, { packets }: PeerChannel): void {
    const { writer } = packets
    const begun = beginQuorumPacket(writer, Message.ping, round)
    this.#host?.takeTouches((session, timeoutMs) => writeTouch(writer, session, timeoutMs))
    endQuorumPacket(writer, begun)
  }

  /** @throws Error that ends the server. A JuteError would only close the connection, and the entry would be skipped. */
  #deliver(entry: Proposal): void {
    try {
      if (this.#host === undefined) this.#server.ports.log.apply(entry)
      else this.#host.deliver(entry)
    } catch (cause) {
      throw new Error(`cannot apply committed transaction ${hex(entry.zxid)}`, { cause })
    }
  }
}
