/**
 * A server that follows or observes: it accepts the leader's epoch, takes over its ledger, and then logs, acknowledges and
 * delivers what the leader sends.
 *
 * 1. No proposal is acknowledged before NEWLEADER is (ZOOKEEPER-4685). {@link LearnedEpoch} says what is durable by then.
 * 2. If the ledger must be truncated or replaced, that happens before any other packet is processed ({@link LearnedState}).
 * 3. It takes no ledger that lacks what it has committed (ADR 95).
 */
import { decodeDataHolders, PeerCapability } from '@quorate/protocol/peer/learner-records'
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { epochOf, makeZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe } from '@quorate/protocol/platform/code-probes'
import { transferLimitsOf } from '../../engine/transfer-limits.ts'
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import type { Proposal } from '../../engine/terms.ts'
import type { PeerLink, PeerLinkListener } from '../../engine/peer-link.ts'
import { LedgerSender } from '../history-transfer/ledger-sender.ts'
import type { RoleProgress } from '../leader-avoidance.ts'
import type { LearnerHandler } from '../leader/learner-handler.ts'
import { LedgerPackets } from './ledger-packets.ts'
import { LeaderConnection } from './leader-connection.ts'
import { LearnedEpoch } from './learned-epoch.ts'
import { busyHeartbeat, offersHeartbeats } from '../../parts/liveness/heartbeats.ts'
import { cheapRestartBytesMax, type LeaderPhase } from '../../parts/liveness/leader-silence.ts'
import { applyTail } from '../../parts/log/log-tail.ts'
import { LearnedLedger } from './learned-ledger.ts'
import { LearnedMembership } from './learned-membership.ts'
import { LearnedState } from './learned-state.ts'
import { introduceLearner } from './learner-introduction.ts'
import { LearningTerm } from './learning-term.ts'
import type { MasterRotation } from './master-rotation.ts'
import { MasterSearch } from './master-search.ts'
import { ObserverMaster } from './observer-master.ts'
import {
  type ChannelOwner,
  keepAliveZxid,
  type ReceivedPacket,
} from '../../parts/peers/packet-channel.ts'
import { rivalReason } from '../../parts/peers/rival-gate.ts'
import { rememberPeers } from '../emptied-voters.ts'
import { RoleLife } from '../../parts/role-life.ts'
import { unrequestedPing } from '../../parts/liveness/touch-reports.ts'
import { servedByMaster, synchronising } from '../zab-reports.ts'
import type { RoleParts } from '../role-parts.ts'
import type { LearnerView } from '../../engine/engine.ts'

type Phase = 'connecting' | 'awaits-epoch' | 'awaits-sync' | 'synchronising' | 'in-sync' | 'serving'

export class Learner implements ChannelOwner {
  readonly #parts: RoleParts
  readonly #life: RoleLife
  readonly #leaderId: number
  readonly #isObserver: boolean
  /** Set for an observer that may be served by an observer master. */
  readonly #masters: MasterRotation | undefined
  /** Set while the leader serves such an observer directly. */
  #masterSearch: MasterSearch | undefined
  /** Set for a follower that may serve observers. */
  readonly #observerMaster: ObserverMaster | undefined
  readonly #ledger: LearnedLedger
  readonly #state: LearnedState
  readonly #membership: LearnedMembership
  readonly #connection: LeaderConnection
  readonly #packets: LedgerPackets
  readonly #epoch: LearnedEpoch
  #phase: Phase = 'connecting'
  /** The leader's NEWLEADER carried no membership. */
  #isLeaderBefore35 = false
  #term: LearningTerm | undefined
  #deferredAck: number | undefined
  /** Set once the leader has asked for this server's ledger. The role then never serves. */
  #sender: LedgerSender | undefined

  /** @param masters set for an observer that may be served by an observer master */
  constructor(
    parts: RoleParts,
    leaderId: number,
    isObserver: boolean,
    masters: MasterRotation | undefined,
  ) {
    this.#parts = parts
    this.#leaderId = leaderId
    this.#isObserver = isObserver
    this.#masters = masters
    const mayServe = parts.options.hasObserverMasters && !isObserver
    this.#observerMaster = mayServe ? new ObserverMaster(parts) : undefined
    this.#life = new RoleLife(parts.ports.clock)
    this.#ledger = new LearnedLedger(parts, {
      life: this.#life,
      deliver: (proposal) => this.#deliver(proposal),
      sendAck: (zxid) => {
        const showsProgress =
          this.#epoch.leaderHas(PeerCapability.reconfigurable) && !parts.options.isDiskless
        if (!isObserver || showsProgress) this.#connection.channel?.send(PacketType.ack, zxid)
        else if (this.#epoch.leaderHas(PeerCapability.keeperWrites) && !parts.options.isDiskless)
          this.#deferredAck = zxid
      },
      broken: (code, reason, hasGap = false) => {
        if (!hasGap || this.#phase !== 'synchronising' || !this.#state.recoverFromGap(code, reason))
          this.#end(code, reason)
      },
    })
    this.#state = new LearnedState(parts, {
      busy: (operation, then) => this.#connection.busy(operation, then),
      hold: () => this.#connection.channel?.hold(),
      release: () => this.#connection.channel?.release(),
      reconnect: () => this.#reconnect(),
      keepAlive: () => {
        // Only for a Quorate leader: an Apache leader would mistake this keep-alive for the ACK of NEWLEADER.
        if (this.#epoch.isLeaderQuorate)
          this.#connection.channel?.send(PacketType.ack, keepAliveZxid)
      },
      broken: (code, reason) => this.#end(code, reason),
    })
    this.#membership = new LearnedMembership({
      role: parts,
      leaderId,
      isObserver,
      ended: (designatedLeader) =>
        this.#end(
          'MEMBERSHIP_CHANGED',
          'the new configuration changes this server’s role or leader',
          designatedLeader,
        ),
    })
    this.#packets = new LedgerPackets({
      life: this.#life,
      window: parts.window,
      ledger: this.#ledger,
      membership: this.#membership,
    })
    this.#connection = this.#newConnection()
    this.#epoch = new LearnedEpoch(parts, this.#connection, this.#state)
  }

  start(): void {
    const { logSync, options } = this.#parts
    logSync.onDurable = () => this.#ledger.synced()
    this.#life.every(Math.floor(options.tickTimeMs / 2), (stalledMs) => this.#ticked(stalledMs))
    this.#connection.silence.start(() => this.#beat())
    this.#connection.dial()
    if (!this.#isObserver) this.#connection.watchWinner(() => this.progress === 'no-epoch')
  }

  get progress(): RoleProgress {
    if (this.#sender !== undefined) return 'transfer'
    return this.#epoch.value === 0 ? 'no-epoch' : 'epoch'
  }

  /** When input last arrived from the leader or observer master. */
  get contactMs(): number {
    return this.#connection.silence.contactMs
  }

  /** The observers that this follower serves. */
  observers(): Iterable<LearnerView> {
    return this.#observerMaster?.observers() ?? []
  }

  get handlers(): Iterable<LearnerHandler> {
    return this.#observerMaster?.handlers ?? []
  }

  /** An observer has connected. @returns undefined when this server serves none */
  accept(link: PeerLink): PeerLinkListener | undefined {
    return this.#observerMaster?.accept(link)
  }

  /**
   * The elected leader has started a new election. Stop waiting for its epoch: it keeps the connection open in case it wins, but may need
   * this server's vote to win. Afterwards it closes the connection, but that goes unnoticed if a transfer has stalled.
   */
  leaderLeft(): void {
    if (this.#sender !== undefined) return this.channelClosed('it has started a new election')
    if (this.#connection.isAtMaster || (this.#hasEpoch && !this.#isEarlyInSync)) return
    codeProbe('zab.elected-leader-left')
    this.#end('LEADER_LEFT', `server ${this.#leaderId} has started a new election`)
  }

  /** Ends the role if the leader or observer master cannot enforce grants, but would have to. @returns whether it has done so */
  leavesRefusedPeer(): boolean {
    if (!this.#parts.grants.refuses(this.peerId, this.#epoch)) return false
    this.#end('LEADER_LOST', `server ${this.peerId} cannot enforce grants`)
    return true
  }

  turnEnded(): void {
    if (this.#life.isOver) return
    this.#parts.logSync.request()
    this.#ledger.commitEarly()
    this.#observerMaster?.turnEnded()
    this.#connection.channel?.flush()
  }

  keepAlive(): void {
    const { channel } = this.#connection
    this.#observerMaster?.keepAlive()
    if (this.#leaderPhase === 'beating') channel?.keepAlive(PacketType.heartbeat, busyHeartbeat)
    else if (this.#mayPing) channel?.keepAlive(PacketType.ping, unrequestedPing)
  }

  get hasQueuedProposals(): boolean {
    return this.#observerMaster?.hasQueuedProposals === true
  }

  /** Calls `idle` when the role has no operation in flight. */
  end(idle: () => void): void {
    this.#parts.logSync.onDurable = undefined
    this.#term = undefined
    this.#observerMaster?.end()
    this.#masterSearch?.end()
    this.#disconnect()
    this.#life.end(idle)
  }

  // The connection.

  #newConnection(): LeaderConnection {
    return new LeaderConnection({
      role: this.#parts,
      life: this.#life,
      leaderId: this.#leaderId,
      isObserver: this.#isObserver,
      masters: this.#masters,
      owner: this,
      leaderPhase: () => this.#leaderPhase,
      opened: () => (this.#phase = 'awaits-epoch'),
      failed: (code, reason) => this.#end(code, reason),
    })
  }

  /** The leader, or the observer master that serves this observer instead. */
  get peerId(): number {
    return this.#connection.peerId
  }

  /** Whether the leader has sent its epoch. */
  get #hasEpoch(): boolean {
    return this.#phase !== 'connecting' && this.#phase !== 'awaits-epoch'
  }

  /** Starts over with the same leader. */
  #reconnect(): void {
    this.#disconnect()
    this.#phase = 'connecting'
    this.#connection.dial()
  }

  #disconnect(): void {
    this.#connection.close()
    this.#state.abort()
    this.#sender?.close()
  }

  packetReceived(packet: ReceivedPacket): void {
    if (this.#life.isOver) return
    this.#connection.silence.heard()
    switch (this.#phase) {
      case 'awaits-epoch':
        return this.#takeLeaderInfo(packet)
      case 'awaits-sync':
        return this.#takeSync(packet)
      case 'synchronising':
      case 'in-sync':
        return this.#takeWhileSynchronising(packet)
      case 'serving':
        return this.#takeWhileServing(packet)
      default:
        this.#unexpected(packet.type)
    }
  }

  rawReceived(bytes: Uint8Array, start: number, end: number): number {
    this.#connection.silence.heard()
    return this.#state.take(bytes, start, end)
  }

  drained(): void {
    this.#sender?.drained()
  }

  channelClosed(reason: string): void {
    // Servers do not decide at the same moment. A learner that connects before the leader knows that it leads tries again.
    if (this.#phase === 'awaits-epoch') return this.#rejected(reason)
    if (this.#sender?.isComplete === true)
      return this.#end('HISTORY_SENT', `sent this server's history to server ${this.peerId}`)
    this.#end('LEADER_LOST', `the connection to server ${this.peerId} closed: ${reason}`)
  }

  #rejected(reason: string): void {
    this.#phase = 'connecting'
    this.#connection.rejected(reason)
  }

  outputAppeared(): void {
    this.#parts.ports.host.requestTurnEnd()
  }

  // Discovery.

  #takeLeaderInfo(packet: ReceivedPacket): void {
    if (packet.type !== PacketType.leaderInfo) return this.#unexpected(packet.type)
    this.#epoch.takeLeaderInfo(packet)
    if (this.leavesRefusedPeer() || this.#leavesRival()) return
    this.#ledger.isCumulative = this.#epoch.leaderHas(PeerCapability.cumulative)
    const accepted = this.#parts.ports.ledger.acceptedEpoch
    // The observer master may follow a leader that the ensemble has since replaced, so try another peer.
    if (this.#epoch.value < accepted && this.#connection.isAtMaster) {
      this.#connection.channel?.close()
      return this.#rejected(`it follows the leader of the older epoch ${this.#epoch.value}`)
    }
    this.#masters?.accepted(this.#connection.isAtMaster)
    // Compatibility: an Apache observer also rejects an older epoch, for as long as that leader leads. But an accepted epoch only restricts
    // votes, and an observer has none: it stops observing before a membership gives it one.
    if (this.#epoch.value < accepted && !this.#isObserver) return this.#leaveStaleLeader()
    const { isAtMaster } = this.#connection
    if (isAtMaster && this.#parts.rivals.refusesMaster(this.peerId, this.#epoch.value))
      return this.#end('LEADER_LOST', `refused server ${this.peerId}: ${rivalReason}`)
    this.#phase = 'awaits-sync'
    this.#epoch.accept()
  }

  #leaveStaleLeader(): void {
    const { rivals, ports } = this.#parts
    const { acceptedEpoch, lastZxid } = ports.ledger
    // Only a quorum can have begun the later epoch, so this leader is deposed or has another ledger.
    if (epochOf(lastZxid) > this.#epoch.value) rivals.refused(this.peerId)
    this.#end(
      'EPOCH_STALE',
      `server ${this.#leaderId} leads epoch ${this.#epoch.value}, but this server has already accepted epoch ${acceptedEpoch}`,
    )
  }

  /** Ends the role if this server would lose commits. @param keptZxid that of a TRUNC or SNAP @returns whether it has done so */
  #leavesRival(keptZxid?: Zxid): boolean {
    if (!this.#parts.rivals.refusesSource(this.peerId, keptZxid)) return false
    this.#end('LEADER_LOST', `refused server ${this.peerId}: ${rivalReason}`)
    return true
  }

  // Synchronisation.

  #takeSync({ type, zxid }: ReceivedPacket): void {
    // The leader is alive, but cannot open a snapshot yet.
    if (type === PacketType.ping) return
    if (this.#sender !== undefined) return this.#unexpected(type)
    // A damaged ledger can be neither continued nor sent.
    if (this.#parts.ports.ledger.needsSnapshot && type !== PacketType.snap)
      return this.#unexpected(type)
    if (type === PacketType.fetchLedger) {
      const leader = { acceptsStoreFiles: this.#epoch.leaderHas(PeerCapability.storeFiles) }
      this.#sender = new LedgerSender(this.#parts, this.#connection.channel!, leader)
      return
    }
    if ((type === PacketType.trunc || type === PacketType.snap) && this.#leavesRival(zxid)) return
    this.#phase = 'synchronising'
    switch (type) {
      case PacketType.diff:
        this.#report('DIFF', zxid)
        return applyTail(this.#parts.window, this.#parts.ports.ledger)
      case PacketType.trunc:
        this.#report('TRUNC', zxid)
        return this.#state.truncate(zxid)
      case PacketType.snap:
        this.#report('SNAP', zxid)
        this.#state.begin(zxid)
        this.#connection.channel?.beginRaw()
        return
      default:
        return this.#unexpected(type)
    }
  }

  #takeWhileSynchronising(packet: ReceivedPacket): void {
    if (this.#packets.take(packet)) return this.#limitBacklog()
    switch (packet.type) {
      case PacketType.newLeader:
        return this.#takeNewLeader(packet)
      case PacketType.upToDate:
        return this.#serve()
      case PacketType.dataHolders:
        return this.#takeDataHolders(packet)
      default:
        // Pings, which Apache learners also leave unanswered until they serve.
        return
    }
  }

  /**
   * Bounds the unwritten log. A learner that is catching up pauses input; a serving one leaves, so that its clients move elsewhere. One
   * that is short of disk space pauses too, because its next snapshot frees nothing until all that it has applied is in the log.
   */
  #limitBacklog(): void {
    const { waitingBytes } = this.#ledger
    const { unwrittenLogBytesMax } = transferLimitsOf(this.#parts.options)
    if (waitingBytes <= unwrittenLogBytesMax || this.#connection.isBusy || this.#life.isOver) return
    const { logSync, options, ports } = this.#parts
    if (this.#phase !== 'serving' || waitingBytes > ports.host.logRoomBytes)
      this.#connection.busy((done) => logSync.flush(done))
    else if (waitingBytes > options.learnerQueueBytesMax)
      this.#end(
        'LOG_BEHIND',
        `${waitingBytes} bytes are waiting to be written to the transaction log (limit: ${options.learnerQueueBytesMax}); use a faster disk`,
      )
  }

  #takeNewLeader({ zxid, bytes, start, end }: ReceivedPacket): void {
    if (zxid !== makeZxid(this.#epoch.value, 0) || this.#phase !== 'synchronising')
      return this.#end(
        'LEADER_BROKEN',
        `unexpected NEWLEADER with zxid 0x${zxid.toString(16)} in epoch ${this.#epoch.value}`,
      )
    // A server that was behind, or had lost its data, knows the mode only now.
    if (this.leavesRefusedPeer()) return
    this.#isLeaderBefore35 = start < 0
    if (start >= 0 && end > start) {
      this.#membership.announced = this.#ledger.recordProposed(utf8Decode(bytes, start, end))
      if (this.#life.isOver) return
    }
    this.#epoch.acceptLedger(() => {
      this.#phase = 'in-sync'
      this.#ledger.acknowledgeFrom(this.#parts.window.lastDelivered)
    })
  }

  #serve(): void {
    if (this.#phase !== 'in-sync') return this.#unexpected(PacketType.upToDate)
    const { ports, established } = this.#parts
    this.#connection.channel?.allowKeepAlives()
    this.#connection.channel?.send(PacketType.ack, makeZxid(this.#epoch.value, 0))
    if (!this.#membership.upToDate()) return
    this.#phase = 'serving'
    established(this.#epoch.value)
    const term = new LearningTerm({
      role: this.#isObserver ? 'observing' : 'following',
      epoch: this.#epoch.value,
      leaderId: this.#leaderId,
      hasChangedMaster: this.#parts.servedBy(this.#epoch.value, this.peerId).size > 1,
      hasConfirmedSync: this.#epoch.leaderHas(PeerCapability.confirmedSync),
      fencesMoves:
        !this.#connection.isAtMaster || this.#epoch.leaderHas(PeerCapability.fencesMoves),
      isLeaderBefore35: this.#isLeaderBefore35,
      hasKeeperWrites: this.#epoch.leaderHas(PeerCapability.keeperWrites),
      hasLongMultis: this.#epoch.leaderHas(PeerCapability.longMultis),
      hasExpiryGrace: this.#epoch.leaderHas(PeerCapability.expiryGrace),
      mayPing: this.#mayPing,
      servesObservers: this.#observerMaster !== undefined,
      channel: this.#connection.channel!,
      turnEnded: () => this.turnEnded(),
    })
    term.backlog.isEnabled = this.#epoch.leaderHas(PeerCapability.backlogs)
    this.#term = term
    this.#masters?.served(this.#connection.isAtMaster)
    if (this.#connection.isAtMaster) ports.report(servedByMaster(this.#source))
    else this.#searchMaster()
    term.host = ports.host.learningStarted(term)
    this.#observerMaster?.begin(term)
    this.#beat()
  }

  #searchMaster(): void {
    const { ports, options } = this.#parts
    if (this.#masters === undefined) return
    this.#masterSearch = new MasterSearch({
      ports,
      life: this.#life,
      masters: this.#masters,
      serverId: options.serverId,
      leaderId: this.#leaderId,
      epoch: this.#epoch.value,
      answerMs: options.tickTimeMs * options.syncLimit,
      introduce: (channel) => introduceLearner(channel, this.#parts, this.#isObserver),
      found: (masterId) =>
        this.#end('MASTER_FOUND', `switching from the leader to observer master ${masterId}`),
    })
  }

  // Broadcast.

  #takeWhileServing(packet: ReceivedPacket): void {
    if (this.#packets.take(packet)) return this.#limitBacklog()
    const { type, zxid, bytes, start, end } = packet
    switch (type) {
      case PacketType.ping:
        this.#sendDeferredAck()
        return this.#term?.answerPing(zxid)
      case PacketType.revalidate:
        return this.#term?.takeRevalidation(bytes, start, end)
      case PacketType.backlog:
        this.#term?.backlog.received(zxid)
        return this.#parts.ports.host.requestTurnEnd()
      case PacketType.commitOffer:
        this.#ledger.offeredZxid = zxid
        return this.#parts.ports.host.requestTurnEnd()
      case PacketType.sessionMoved:
        return this.#term?.takeMove(bytes, start, end)
      case PacketType.sync:
        return this.#term?.takeSync()
      case PacketType.dataHolders:
        return this.#takeDataHolders(packet)
      case PacketType.stepDown:
        return this.#parts.ended({
          code: 'LEADER_HANDED_OVER',
          reason: `server ${this.peerId} has handed over to server ${zxid}`,
          designatedLeader: zxid,
          isTransfer: true,
        })
      case PacketType.heartbeat:
      case PacketType.upToDate:
        return
      default:
        return this.#unexpected(type)
    }
  }

  #takeDataHolders({ bytes, start, end }: ReceivedPacket): void {
    const { ports, options } = this.#parts
    rememberPeers(
      ports,
      decodeDataHolders(bytes, start, end).filter((id) => id !== options.serverId),
    )
  }

  /** An observer that cannot be promoted acknowledges once per ping, which is enough for a Quorate leader to notice its lag. */
  #sendDeferredAck(): void {
    if (this.#deferredAck !== undefined)
      this.#connection.channel?.send(PacketType.ack, this.#deferredAck)
    this.#deferredAck = undefined
  }

  /** Until this server serves clients there is no host to deliver to, so the transaction is applied directly. */
  #deliver(proposal: Proposal): void {
    const host = this.#term?.host
    // Only an established leader commits after NEWLEADER. An Apache leader's snapshot may have parts of later transactions.
    const isCommitted = this.#phase === 'in-sync' && this.#epoch.isLeaderQuorate
    if (host === undefined) this.#parts.ports.ledger.apply(proposal, isCommitted)
    else host.deliver(proposal)
    this.#observerMaster?.delivered(proposal, this.#packets.designatedLeader)
  }

  // Timers.

  #ticked(stalledMs: number): void {
    for (const { watch } of this.handlers) watch.excludeStall(stalledMs)
    this.#observerMaster?.ticked(this.#hasEpoch)
    this.#sender?.ticked()
  }

  #beat(): void {
    this.#observerMaster?.beat()
    if (this.#leaderPhase === 'beating') this.#connection.channel?.beat(PacketType.heartbeat)
  }

  get #mayPing(): boolean {
    return !this.#epoch.isLeaderQuorate || this.#epoch.leaderHas(PeerCapability.unrequestedPings)
  }

  get #leaderPhase(): LeaderPhase {
    const hasHeartbeats =
      this.#epoch.leaderHas(PeerCapability.heartbeats) && offersHeartbeats(this.#parts.options)
    // Such a leader keeps sending data or pings after its epoch, so silence means that the connection has stalled.
    if (this.#phase !== 'serving')
      return hasHeartbeats && this.#isEarlyInSync ? 'pinging-steadily' : 'starting'
    if (hasHeartbeats) return 'beating'
    const isSteady = this.#epoch.leaderHas(PeerCapability.steadyPings)
    return isSteady ? 'pinging-steadily' : 'serving'
  }

  /** Whether a synchronisation has begun, and little would be lost by starting again. */
  get #isEarlyInSync(): boolean {
    if (!this.#hasEpoch || this.#phase === 'serving') return false
    const receivedBytes = this.#connection.channel?.receivedBytes ?? 0
    return this.#sender === undefined && receivedBytes <= cheapRestartBytesMax
  }

  get #source(): { serverId: number; leaderId: number } {
    return { serverId: this.peerId, leaderId: this.#leaderId }
  }

  #report(kind: string, zxid: Zxid): void {
    this.#parts.ports.report(synchronising(this.#source, kind, zxid))
  }

  #unexpected(type: number): void {
    this.#end(
      'LEADER_BROKEN',
      `server ${this.peerId} sent an unexpected packet of type ${type} in phase ${this.#phase}`,
    )
  }

  #end(code: LogCode, reason: string, designatedLeader?: number): void {
    if (this.#life.isOver) return
    this.#parts.ended({
      code,
      reason,
      ...(designatedLeader === undefined ? {} : { designatedLeader }),
    })
  }
}
