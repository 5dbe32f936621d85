/** One follower or observer, as its leader sees it. It lives as long as its connection. */
import { OpCode } from '@quorate/protocol/client/op-code'
import {
  decodeRequestData,
  PeerCapability,
  readTouches,
  revalidationRequest,
} from '@quorate/protocol/peer/learner-records'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { LeaderHost, Learner } from '../../engine/terms.ts'
import { LearnerWatch } from '../../parts/leading/learner-watch.ts'
import { LinkDistance } from '../../parts/leading/link-distance.ts'
import { BacklogExchange } from '../../parts/liveness/backlogs.ts'
import { disklessIdOf } from '../../parts/peers/diskless-id.ts'
import { busyHeartbeat } from '../../parts/liveness/heartbeats.ts'
import type { LearnerFeed } from '../../parts/catch-up/learner-feed.ts'
import type { ReceivedPacket } from '../../parts/peers/packet-channel.ts'
import { includesBacklogs, includesHeartbeats } from '../network/features.ts'
import { dataOf, hex, type Join, Message } from '../network/messages.ts'
import type { ChannelHandler, PeerChannel } from '../network/peer-channel.ts'
import type { Server } from '../protocol.ts'
import { LogSender } from './log-sender.ts'

export interface PeerOwner {
  /** Undefined until the leader starts to serve. */
  readonly host: LeaderHost | undefined
  /** The last round of pings that was sent. */
  readonly round: number
  pingVoters(): void
  peerStreaming(peer: Peer): void
  /** The peer has acknowledged entries, answered a ping, or is still catching up. */
  peerProgressed(peer: Peer, isCatchingUp: boolean): void
  peerAdmitted(peer: Peer): void
  peerLeft(peer: Peer, reason: string): void
}

export interface PeerParts {
  readonly owner: PeerOwner
  readonly channel: PeerChannel
  readonly join: Join
  readonly mayReadDisk: boolean
  readonly acceptsStoreFiles: boolean
}

/** matching (finding the last shared entry) → streaming (gets every new entry) → ready (told to serve) → serving (has confirmed). */
export type PeerPhase = 'matching' | 'streaming' | 'ready' | 'serving'

export class Peer implements Learner, ChannelHandler {
  readonly needsOrderedRevalidations = false
  /** A diskless server has an ID that no configuration contains. */
  readonly serverId: number
  readonly join: Join
  readonly channel: PeerChannel
  readonly sender: LogSender
  readonly feed: LearnerFeed
  readonly backlog: BacklogExchange = new BacklogExchange()
  phase: PeerPhase = 'matching'
  /** Whether its acknowledgements and ping answers count towards a quorum, if it is a voter. */
  isCounted: boolean
  /** The features that both sides offer. */
  features = 0
  ackedZxid: Zxid = -1
  /** The last zxid that was committed when the peer was told to serve. */
  readyZxid: Zxid = Infinity
  answeredRound = 0
  distance: LinkDistance | undefined
  readonly watch: LearnerWatch
  /** A peer answers pings in every phase. */
  readonly isWaiting = false
  readonly followsSuccessor = true
  readonly connectedAtMs: number
  readonly #server: Server
  readonly #owner: PeerOwner

  constructor(server: Server, { owner, channel, join, ...sending }: PeerParts) {
    this.#server = server
    this.#owner = owner
    this.channel = channel
    this.join = join
    this.serverId = join.isDiskless ? disklessIdOf(channel.peerId) : channel.peerId
    this.isCounted = !join.isDiskless && !join.isJoining
    this.connectedAtMs = server.ports.clock.nowMs
    this.watch = new LearnerWatch(this, server.ports.clock)
    this.sender = new LogSender(server, {
      channel,
      serverId: this.serverId,
      ...sending,
      streaming: () => {
        this.phase = 'streaming'
        owner.peerStreaming(this)
      },
    })
    this.feed = this.sender.feed
    channel.handler = this
  }

  get isToldToServe(): boolean {
    return this.phase === 'ready' || this.phase === 'serving'
  }

  /** `ready` is queued after the snapshot or entries that the peer lacks, so only the peer's answer shows that they have arrived. */
  get isInSync(): boolean {
    return this.isCounted && (this.phase === 'serving' || this.ackedZxid >= this.readyZxid)
  }

  /** Its confirmation that it serves may still be in flight. */
  get isCaughtUp(): boolean {
    return this.isCounted && this.isToldToServe && this.watch.keepsUp
  }

  get isGone(): boolean {
    return this.channel.packets.isOver
  }

  get acknowledges(): boolean {
    return this.phase !== 'matching'
  }

  get lastContactMs(): number {
    return this.watch.contactMs
  }

  get hasHeartbeats(): boolean {
    return includesHeartbeats(this.features)
  }

  /** Sends a heartbeat if the peer expects one. A peer with a backlog is receiving that instead. */
  beat(): void {
    if (this.isToldToServe && this.hasHeartbeats && this.feed.isLive)
      this.channel.packets.beat(Message.heartbeat)
  }

  ping(round: number): void {
    this.distance?.pinged(round, this.#server.ports.clock.nowMs)
    this.feed.send(Message.ping, round)
  }

  get receivedBytes(): number {
    return this.channel.packets.receivedBytes
  }

  /** Called every half tick. Disconnects a peer that is silent or too slow, not counting this server's own stall. */
  ticked(stalledMs: number): void {
    const { options, log } = this.#server
    this.watch.excludeStall(stalledMs)
    if (this.acknowledges) this.watch.sent(log.lastZxid)
    this.watch.ticked(options, log.lastZxid)
  }

  dismiss(reason: string): void {
    this.channel.fail(reason)
  }

  packetReceived(packet: ReceivedPacket): void {
    this.watch.received(packet.type === Message.heartbeat && packet.zxid === busyHeartbeat)
    switch (packet.type) {
      case Message.ack:
        return this.#takeAck(packet)
      case Message.ping:
        return this.#takePing(packet)
      case Message.heartbeat:
        return
      case Message.backlog:
        this.backlog.received(packet.zxid)
        return this.#server.ports.host.requestTurnEnd()
      case Message.position:
        return this.sender.takePosition(packet)
      case Message.alive:
        this.watch.progressed()
        return this.#owner.peerProgressed(this, true)
      case Message.admit:
        return this.#owner.peerAdmitted(this)
      case Message.ready:
        if (this.phase !== 'ready') return this.channel.unexpected(packet)
        this.phase = 'serving'
        this.backlog.isEnabled = includesBacklogs(this.features)
        if (
          (this.channel.capabilities & PeerCapability.earlyCommits) !== 0 &&
          !this.join.isObserver
        )
          this.distance = new LinkDistance(this.#server.options.distantRoundTripMs)
        this.watch.progressed()
        return
      default:
        return this.#takeClientWork(packet)
    }
  }

  drained(): void {
    this.feed.drained()
  }

  channelClosed(reason: string): void {
    this.sender.close()
    this.#owner.peerLeft(this, reason)
  }

  #takeAck({ zxid }: ReceivedPacket): void {
    if (this.phase === 'matching' || zxid > this.#server.log.lastZxid)
      return this.channel.fail(`it acknowledged zxid ${hex(zxid)}, which was not sent to it`)
    if (zxid <= this.ackedZxid) return
    this.ackedZxid = zxid
    this.watch.acknowledged()
    this.#owner.peerProgressed(this, false)
  }

  #takePing(packet: ReceivedPacket): void {
    const { zxid: round, bytes, start, end } = packet
    if (round > this.#owner.round) return this.channel.unexpected(packet)
    this.answeredRound = Math.max(this.answeredRound, round)
    if (this.distance?.answered(round, this.lastContactMs)) this.#owner.pingVoters()
    if (this.phase === 'serving')
      readTouches(bytes, start, end, (session, timeoutMs) =>
        this.#owner.host?.sessionTouched(this, session, timeoutMs),
      )
    this.#owner.peerProgressed(this, false)
  }

  #takeClientWork(packet: ReceivedPacket): void {
    const { host } = this.#owner
    if (host === undefined || this.phase !== 'serving') return this.channel.unexpected(packet)
    if (packet.type === Message.revalidate) {
      const { session, timeoutMs } = dataOf(revalidationRequest, packet)
      return host.revalidationAsked(this, session, timeoutMs)
    }
    if (packet.type !== Message.request) return this.channel.unexpected(packet)
    const { session, cxid, type, body } = decodeRequestData(packet.bytes, packet.start, packet.end)
    const request = { session, cxid, type, body, identities: packet.authinfo ?? [] }
    if (type === OpCode.sync) host.syncAsked(this, request)
    else host.requestForwarded(this, request)
  }
}
