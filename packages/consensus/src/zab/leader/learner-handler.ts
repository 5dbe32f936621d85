/**
 * One learner, as its leader or observer master sees it: its handshake state, its acknowledgements and its last contact.
 *
 *     FOLLOWERINFO → LEADERINFO → ACKEPOCH → DIFF|TRUNC|SNAP … NEWLEADER → ACK → UPTODATE → live
 *
 * 1. The learner must answer NEWLEADER with an ACK. Any other packet type closes the connection.
 * 2. Pings are answered in order, so the number of answers identifies the last ping answered.
 */
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode, sessionId } from '@quorate/protocol/jute/codec'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import {
  decodeAckEpoch,
  decodeLearnerInfo,
  decodeRequestData,
  learnerProtocolVersion,
  PeerCapability,
  readTouches,
  revalidationRequest,
} from '@quorate/protocol/peer/learner-records'
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { counterOf, epochOf, type SessionId, type Zxid } from '@quorate/protocol/txn/zxid'
import { isSimulated } from '@quorate/protocol/platform/code-probes'
import type { TransferLimits } from '../../engine/transfer-limits.ts'
import type { ForwardedRequest, Learner, Proposal } from '../../engine/terms.ts'
import type { PeerLink } from '../../engine/peer-link.ts'
import { LearnerWatch } from '../../parts/leading/learner-watch.ts'
import type { LinkDistance } from '../../parts/leading/link-distance.ts'
import { BacklogExchange } from '../../parts/liveness/backlogs.ts'
import { serverOfLearner } from '../../parts/peers/diskless-id.ts'
import { busyHeartbeat } from '../../parts/liveness/heartbeats.ts'
import { LearnerFeed } from '../../parts/catch-up/learner-feed.ts'
import {
  type ChannelOwner,
  establishedLimits,
  keepAliveZxid,
  PacketChannel,
  type ReceivedPacket,
} from '../../parts/peers/packet-channel.ts'
import { unconditionalCloseBody } from '../../parts/peers/unconditional-close.ts'
import type { SharedPacket } from '../../parts/log/proposal-memory.ts'
import { rootDelete, takeoverFenceCxid } from '../../parts/log/takeover-fence.ts'
import { receiptSession, unrequestedPing } from '../../parts/liveness/touch-reports.ts'

export type LearnerPhase =
  | 'connected'
  | 'awaits-epoch'
  | 'has-epoch'
  | 'awaits-sync'
  | 'syncing'
  | 'in-sync'
  | 'serving'
  | 'gone'

/** The callbacks of the server that serves the learner: a leader or an observer master. */
export interface HandlerOwner {
  readonly nowMs: number
  /** Calls `run` after the input that has arrived by then. */
  later(run: () => void): void
  learnerArrived(handler: LearnerHandler, acceptedEpoch: number, configVersion: Zxid): void
  /** @param currentEpoch −1 if the learner had already accepted this epoch, so that its answer does not count as a vote */
  epochAcknowledged(handler: LearnerHandler, currentEpoch: number): void
  newLeaderAcknowledged(handler: LearnerHandler, zxid: Zxid): void
  proposalsAcknowledged(handler: LearnerHandler): void
  pingAnswered(handler: LearnerHandler): void
  backlogReported(): void
  requestForwarded(handler: LearnerHandler, request: ForwardedRequest): void
  revalidationAsked(handler: LearnerHandler, session: SessionId, timeoutMs: number): void
  sessionTouched(handler: LearnerHandler, session: SessionId, timeoutMs: number): void
  handlerLeft(handler: LearnerHandler, reason: string): void
  outputAppeared(handler: LearnerHandler): void
}

export interface LedgerReceiver extends Pick<ChannelOwner, 'packetReceived' | 'rawReceived'> {
  disconnected(reason: string): void
}

/** The kind of peer that a connection accepts. The observer master port accepts only observers. */
export type AcceptedPeers = 'learners' | 'observers'

export interface HandlerParts {
  readonly link: PeerLink
  readonly owner: HandlerOwner
  readonly accepts: AcceptedPeers
  readonly queueBytesMax: number
  readonly transferLimits: TransferLimits | undefined
}

/** Limits until the ACK of NEWLEADER. Those packets are short, and otherwise any peer could make this server buffer large ones. */
const earlyLimits = { dataLengthMax: 1_024, authinfoCountMax: 0 }

const phaseBefore = { 'has-epoch': 'awaits-epoch', syncing: 'awaits-sync', serving: 'in-sync' }

export class LearnerHandler implements Learner, ChannelOwner {
  /** −1 until the learner has identified itself. */
  serverId = -1
  /** The learner connected with OBSERVERINFO, and no reconfiguration that makes it a voter has been proposed since. */
  isObserver = false
  /** The learner connected as an observer, and will reconnect as a follower when its promotion commits. */
  isPromoted = false
  /**
   * The learner is a Quorate server. It truncates its log only at a transaction that it has, and otherwise asks for a snapshot. It keeps
   * proposals received before NEWLEADER until they are committed.
   */
  isQuorate = false
  /** Bits of `PeerCapability`. */
  capabilities = 0
  /** The learner accepts pings before its synchronisation has begun. */
  #acceptsEarlyPings = false
  #acceptsCumulativeCommits = false
  /** The learner accepts write outcomes after the snapshot of a SNAP. */
  acceptsOutcomes = false
  /** See `PeerCapability.storeFiles`. */
  acceptsStoreFiles = false
  /** The learner accepts SESSIONMOVED. */
  #acceptsMoves = false
  /** The learner answers FETCHLEDGER. */
  sendsLedger = false
  /** See `PeerCapability.reconfigurable`. */
  isReconfigurable = false
  /** The learner offers to exchange heartbeats once it serves. */
  hasHeartbeats = false
  /** The highest epoch that the learner had accepted when it connected. */
  acceptedEpoch = 0
  /** Set while the leader fetches this learner's ledger. The receiver gets all input. */
  fetch: LedgerReceiver | undefined
  phase: LearnerPhase = 'connected'
  readonly connectedAtMs: number
  /** All of this leader's proposals up to here are on the learner's disk. */
  ackedZxid: Zxid = -1
  /** The last zxid that the learner reported; −1 if it asks for a snapshot. */
  peerLastZxid: Zxid = -1
  /** The learner has applied everything up to here when it acknowledges NEWLEADER. */
  syncedTo: Zxid = -1
  /** The last outstanding proposal that was queued for the learner. */
  proposedZxid: Zxid = -1
  /** Cancels the wait for a snapshot. */
  cancelSnapshot: (() => void) | undefined
  distance: LinkDistance | undefined
  pingsSent = 0
  pingsAnswered = 0
  readonly channel: PacketChannel
  readonly feed: LearnerFeed
  readonly watch: LearnerWatch
  readonly backlog: BacklogExchange = new BacklogExchange()
  readonly #owner: HandlerOwner
  readonly #accepts: AcceptedPeers
  #takenBytes = 0
  /** The learner has sent a keep-alive since the last {@link noteProgress}. */
  #isLoading = false

  constructor({ link, owner, accepts, queueBytesMax, transferLimits }: HandlerParts) {
    this.#owner = owner
    this.#accepts = accepts
    this.connectedAtMs = owner.nowMs
    this.watch = new LearnerWatch(this, owner)
    this.channel = new PacketChannel(link, this, earlyLimits)
    this.feed = new LearnerFeed({
      channel: this.channel,
      queueBytesMax,
      transferLimits,
      later: (run) => owner.later(run),
      broken: () => this.dismiss('the part of the transaction log that it needs has a gap'),
    })
  }

  get isGone(): boolean {
    return this.phase === 'gone'
  }

  get needsOrderedRevalidations(): boolean {
    return !this.isQuorate
  }

  get lastContactMs(): number {
    return this.watch.contactMs
  }

  get receivedBytes(): number {
    return this.channel.receivedBytes
  }

  /** Whether the learner has the whole ledger on disk and follows this server. */
  get isInSync(): boolean {
    return this.phase === 'in-sync' || this.phase === 'serving'
  }

  /** Whether new proposals and commits are queued for the learner. */
  get isFed(): boolean {
    return this.phase === 'syncing' || this.isInSync
  }

  get isWaiting(): boolean {
    return this.phase === 'awaits-epoch' || this.phase === 'awaits-sync' || this.phase === 'in-sync'
  }

  get acknowledges(): boolean {
    return this.isInSync
  }

  get isCaughtUp(): boolean {
    return this.phase === 'serving' && this.watch.keepsUp
  }

  /** The learner accepts STEPDOWN. */
  get followsSuccessor(): boolean {
    return this.phase === 'serving' && (this.capabilities & PeerCapability.followsSuccessor) !== 0
  }

  /** Whether this observer can acknowledge proposals of the epoch. One that has accepted a later epoch has promised not to. */
  isPromotableIn(epoch: number): boolean {
    return (
      this.isObserver &&
      this.isReconfigurable &&
      this.phase === 'serving' &&
      this.acceptedEpoch <= epoch
    )
  }

  /** @param packet given for a new proposal */
  sendProposal(proposal: Proposal, packet?: SharedPacket): void {
    const { zxid, bytes } = proposal
    assertInvariant(!this.isObserver, 'observers are sent only committed transactions')
    assertInvariant(zxid > this.proposedZxid, 'proposals are sent in order, each once')
    this.proposedZxid = zxid
    if (packet === undefined) this.feed.send(PacketType.proposal, zxid, bytes)
    else this.feed.sendNew(PacketType.proposal, proposal, packet)
    this.watch.sent(zxid)
  }

  sendCommit(zxid: Zxid): void {
    if (isSimulated()) assertInvariant(this.isFed, 'no commit precedes the synchronisation')
    if (this.#acceptsCumulativeCommits) this.feed.sendCumulativeCommit(zxid)
    else this.feed.send(PacketType.commit, zxid)
  }

  /** Notifies the learner that the session has moved to another server, if it supports SESSIONMOVED. */
  sendMoved(session: SessionId): void {
    if (this.#acceptsMoves) this.feed.send(PacketType.sessionMoved, -1, encode(sessionId, session))
  }

  /**
   * Pings a learner that is serving, or waiting for this server. A learner does not answer pings until it serves.
   *
   * Compatibility: an Apache leader sends no pings before it serves, so a synchronised learner leaves it if other learners are slow.
   */
  ping(zxid: Zxid): void {
    if (this.phase === 'serving') this.pingsSent++
    else if (this.phase !== 'in-sync' && !(this.phase === 'awaits-sync' && this.#acceptsEarlyPings))
      return
    this.distance?.pinged(this.pingsSent, this.#owner.nowMs)
    // Send through the queue: answers are counted, and a learner would not answer a ping that overtook UPTODATE.
    this.feed.send(PacketType.ping, zxid)
  }

  /**
   * Called every half tick. Returns whether the learner has read more of its synchronisation data, or is waiting for a snapshot to open.
   * That data includes the packets queued meanwhile: UPTODATE follows them, and many learners acknowledge nothing before UPTODATE.
   */
  noteProgress(): boolean {
    if (this.phase === 'awaits-sync') return this.cancelSnapshot !== undefined
    const { takenBytes } = this.channel
    const isCatchingUp = this.phase === 'syncing' || (this.isInSync && !this.feed.isLive)
    const isMoving = isCatchingUp && (takenBytes > this.#takenBytes || this.#isLoading)
    this.#isLoading = false
    this.#takenBytes = takenBytes
    if (isMoving) this.watch.progressed()
    return isMoving
  }

  /** Starts a phase in which the learner is expected to answer. */
  beginPhase(phase: keyof typeof phaseBefore): void {
    if (isSimulated()) assertInvariant(this.phase === phaseBefore[phase], 'no phase is skipped')
    this.phase = phase
    this.watch.heardMs = this.#owner.nowMs
  }

  /** Ends the connection from this side. */
  dismiss(reason: string): void {
    if (this.isGone) return
    this.channel.close()
    this.#leave(reason)
  }

  packetReceived(packet: ReceivedPacket): void {
    if (this.isGone) return
    this.watch.received(packet.type === PacketType.heartbeat && packet.zxid === busyHeartbeat)
    if (this.fetch !== undefined) return this.fetch.packetReceived(packet)
    switch (this.phase) {
      case 'connected':
        return this.#takeInfo(packet)
      case 'has-epoch':
        return this.#takeAckEpoch(packet)
      case 'syncing':
        return this.#takeNewLeaderAck(packet)
      case 'in-sync':
      case 'serving':
        return this.#take(packet)
      default:
        this.dismiss(`it sent an unsolicited packet of type ${packet.type}`)
    }
  }

  rawReceived(bytes: Uint8Array, start: number, end: number): number {
    return this.fetch?.rawReceived(bytes, start, end) ?? end
  }

  drained(): void {
    this.feed.drained()
  }

  channelClosed(reason: string): void {
    this.#leave(reason)
  }

  outputAppeared(): void {
    this.#owner.outputAppeared(this)
  }

  #leave(reason: string): void {
    if (this.isGone) return
    this.phase = 'gone'
    this.cancelSnapshot?.()
    this.feed.close()
    this.#owner.handlerLeft(this, reason)
    this.fetch?.disconnected(reason)
  }

  #takeInfo({ type, zxid, bytes, start, end }: ReceivedPacket): void {
    if (type !== PacketType.followerInfo && type !== PacketType.observerInfo)
      return this.dismiss(
        `its first packet has type ${type}; expected FOLLOWERINFO or OBSERVERINFO`,
      )
    if (type === PacketType.followerInfo && this.#accepts === 'observers')
      return this.dismiss(
        'it sent FOLLOWERINFO to the observer master port, which accepts only observers',
      )
    const info = decodeLearnerInfo(bytes, start, end)
    if (info === undefined || info.protocolVersion < learnerProtocolVersion)
      return this.dismiss('it uses the ZooKeeper 3.3 protocol; 3.4 or later is required')
    if (!this.channel.mayClaim(serverOfLearner(info.serverId)))
      return this.dismiss(`its credentials are not valid for server ${info.serverId}`)
    this.serverId = info.serverId
    this.isObserver = type === PacketType.observerInfo
    this.isQuorate = info.capabilities !== undefined
    const capabilities = info.capabilities ?? 0
    this.capabilities = capabilities
    this.#acceptsEarlyPings = (capabilities & PeerCapability.earlyPings) !== 0
    this.#acceptsCumulativeCommits = (capabilities & PeerCapability.cumulative) !== 0
    this.acceptsOutcomes = (capabilities & PeerCapability.outcomes) !== 0
    this.acceptsStoreFiles = (capabilities & PeerCapability.storeFiles) !== 0
    this.#acceptsMoves = (capabilities & PeerCapability.fencesMoves) !== 0
    this.sendsLedger = (capabilities & PeerCapability.sendsLedger) !== 0
    this.isReconfigurable = (capabilities & PeerCapability.reconfigurable) !== 0
    this.hasHeartbeats = (capabilities & PeerCapability.heartbeats) !== 0
    this.backlog.isEnabled = (capabilities & PeerCapability.backlogs) !== 0
    this.acceptedEpoch = epochOf(zxid)
    this.phase = 'awaits-epoch'
    this.#owner.learnerArrived(this, this.acceptedEpoch, info.configVersion ?? 0)
  }

  #takeAckEpoch({ type, zxid, bytes, start, end }: ReceivedPacket): void {
    if (type !== PacketType.ackEpoch)
      return this.dismiss(`it sent a packet of type ${type}; expected ACKEPOCH`)
    this.phase = 'awaits-sync'
    this.peerLastZxid = zxid
    this.#owner.epochAcknowledged(this, decodeAckEpoch(bytes, start, end))
  }

  #takeNewLeaderAck({ type, zxid }: ReceivedPacket): void {
    if (type !== PacketType.ack)
      return this.dismiss(`it sent a packet of type ${type}; expected the ACK of NEWLEADER`)
    this.#isLoading ||= zxid === keepAliveZxid
    // An Apache follower's log thread may acknowledge proposals before NEWLEADER is acknowledged (ZOOKEEPER-4685). They are on its disk by
    // then, but count only once the learner is in sync.
    if (counterOf(zxid) !== 0) return this.#takeAck(zxid)
    this.phase = 'in-sync'
    this.channel.limit(establishedLimits)
    this.watch.progressed()
    this.#owner.newLeaderAcknowledged(this, zxid)
  }

  #take({ type, zxid, bytes, start, end, authinfo }: ReceivedPacket): void {
    switch (type) {
      case PacketType.ack:
        return this.#takeAck(zxid)
      case PacketType.heartbeat:
        return
      case PacketType.backlog:
        this.backlog.received(zxid)
        return this.#owner.backlogReported()
      case PacketType.ping:
        if (zxid !== unrequestedPing) this.pingsAnswered++
        if (this.distance?.answered(this.pingsAnswered, this.#owner.nowMs)) this.ping(zxid)
        readTouches(bytes, start, end, (session, timeoutMs) =>
          this.#owner.sessionTouched(this, session, timeoutMs),
        )
        return this.#owner.pingAnswered(this)
      case PacketType.request: {
        const { session, cxid, type: op, body: sent } = decodeRequestData(bytes, start, end)
        const body = op === OpCode.closeSession && !this.isQuorate ? unconditionalCloseBody : sent
        const identities = authinfo ?? []
        return this.#owner.requestForwarded(this, { session, cxid, type: op, body, identities })
      }
      case PacketType.revalidate: {
        const asked = revalidationRequest.decode(new JuteReader(bytes, Math.max(start, 0), end))
        this.#owner.revalidationAsked(this, asked.session, asked.timeoutMs)
        if (!this.isQuorate && asked.session !== receiptSession) this.#fenceTakeover(asked.session)
        return
      }
      default:
        return this.dismiss(`it sent an unexpected packet of type ${type}`)
    }
  }

  /** An Apache ZooKeeper learner forwards no takeover fence, without which the session's previous server would not learn of the move. */
  #fenceTakeover(session: SessionId): void {
    const cxid = takeoverFenceCxid(this.serverId, 0)
    this.#owner.requestForwarded(this, { ...rootDelete, session, cxid, identities: [] })
  }

  #takeAck(zxid: Zxid): void {
    // The ACK of UPTODATE has a zero counter and acknowledges nothing new.
    if (counterOf(zxid) === 0 || zxid <= this.ackedZxid) return
    this.ackedZxid = zxid
    this.watch.acknowledged()
    this.#owner.proposalsAcknowledged(this)
  }
}
