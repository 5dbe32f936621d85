/**
 * The connection on which this server receives another server's log: a follower's to its leader, or a Paxos proposer's to an acceptor.
 * It is the counterpart of `LogSender`.
 *
 * 1. The log is truncated only back to an entry that the sender has named, and only if this log holds that entry.
 * 2. Each entry directly follows the one before it, and has the zxid that its own header gives.
 * 3. While the disk works on something that later messages depend on, no message is processed.
 * 4. No log is taken that lacks what this server has committed (ADR 95).
 */
import { encode, long } from '@quorate/protocol/jute/codec'
import { assertInvariant, InvariantError } from '@quorate/protocol/platform/invariant'
import { epochOf, type Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe, isSimulated } from '@quorate/protocol/platform/code-probes'
import { transferLimitsOf } from '../../engine/transfer-limits.ts'
import type { StateReceiver } from '../../engine/engine-ports.ts'
import type { Dialling } from '../../engine/peer-link.ts'
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import { LeaderSilence } from '../../parts/liveness/leader-silence.ts'
import { reachCheckMs, watchReach } from '../../parts/liveness/reach-watch.ts'
import { establishedLimits, type ReceivedPacket } from '../../parts/peers/packet-channel.ts'
import { directlyFollows, membershipTextIn, zxidIn } from '../../parts/log/txn-bytes.ts'
import { rivalReason } from '../../parts/peers/rival-gate.ts'
import type { RoleLife } from '../../parts/role-life.ts'
import { describeRefusal } from '../../parts/catch-up/state-transfer.ts'
import type { Member } from '../../quorum/membership.ts'
import { joinFeaturesOf } from '../network/features.ts'
import {
  dataOf,
  hex,
  type Join,
  joinCodec,
  Message,
  QuestionKind,
  type Welcome,
  welcomeCodec,
} from '../network/messages.ts'
import type { ChannelHandler, PeerChannel } from '../network/peer-channel.ts'
import type { Server } from '../protocol.ts'

export interface ReceiverOwner {
  /** Whether this server serves clients. If so, it does not pause its leader's stream to wait for the disk. */
  readonly isServing: boolean
  /** Whether the sender and this server exchange heartbeats. */
  readonly hasHeartbeats: boolean
  /** The sender has accepted the connection. The owner continues by calling {@link LogReceiver.beginMatching}. */
  welcomed(welcome: Welcome, startZxid: Zxid): void
  /** The log matches the sender's, and more of it may be durable. */
  durable(): void
  committed(zxid: Zxid): void
  /** Any message that does not concern the log. */
  messageReceived(packet: ReceivedPacket, channel: PeerChannel): void
  failed(code: LogCode, reason: string): void
}

export interface ReceiverParts {
  readonly life: RoleLife
  readonly source: Member
  readonly join: Join
  readonly owner: ReceiverOwner
  /** The election port is a last resort, for a source that is needed although its quorum port is blocked (ADR 83). */
  readonly port: 'quorum' | 'election'
}

export class LogReceiver implements ChannelHandler {
  phase: 'connecting' | 'welcomed' | 'matching' | 'installing' | 'streaming' = 'connecting'
  /** When the transfer last advanced. */
  progressedMs: number
  readonly #server: Server
  readonly #parts: ReceiverParts
  readonly #silence: LeaderSilence
  #port: ReceiverParts['port']
  #dialling: Dialling | undefined
  #channel: PeerChannel | undefined
  #snapshot: StateReceiver | undefined
  #isBusy = false
  #hasProgressed = false
  #unsyncedBytes = 0
  /** For how long the source has answered on its election port, but not on this connection. */
  #ignoredMs = 0

  constructor(server: Server, parts: ReceiverParts) {
    this.#server = server
    this.#parts = parts
    this.#port = parts.port
    const { ports, options } = server
    this.progressedMs = ports.clock.nowMs
    this.#silence = new LeaderSilence({
      life: parts.life,
      clock: ports.clock,
      options,
      // The sender pings from the start. A large backlog may delay a ping, so any received bytes count as contact.
      leader: () => (parts.owner.hasHeartbeats ? 'beating' : 'pinging-steadily'),
      receivedBytes: () => this.#channel?.packets.receivedBytes ?? 0,
      isInputPaused: () => this.#isBusy || this.#channel === undefined,
      timedOut: (limitMs) =>
        parts.owner.failed(
          'LEADER_SILENT',
          `received nothing from server ${parts.source.id} for ${limitMs} ms`,
        ),
    })
  }

  /** When input last arrived from the sender. */
  get contactMs(): number {
    return this.#silence.contactMs
  }

  /** Whether the source's quorum port has refused the connection request, or has been silent for too long. */
  get isPortBlocked(): boolean {
    const limitMs = this.#server.channels.reachLimit.msFor(this.#parts.source.id)
    const isRefused = this.#dialling?.unansweredMs?.() === Infinity
    return this.#isAwaitingPort && (isRefused || this.#ignoredMs >= limitMs)
  }

  get #isAwaitingPort(): boolean {
    return this.#port === 'quorum' && this.phase === 'connecting'
  }

  start(): void {
    const { log, options } = this.#server
    const { life, owner } = this.#parts
    log.syncs.onDurable = () => {
      this.#unsyncedBytes = 0
      if (this.phase === 'streaming') owner.durable()
    }
    life.every(Math.floor(options.tickTimeMs / 2), () => this.#ticked())
    this.#silence.start(() => {
      if (owner.hasHeartbeats) this.#channel?.packets.beat(Message.heartbeat)
    })
    this.#dial()
    this.#watchPort()
  }

  /** A server greets a connection without using its disk. One that is paused or far away is equally late on both ports. */
  #watchPort(): void {
    const { elections, channels } = this.#server
    const { life, source } = this.#parts
    const isWaiting = (): boolean => this.#isAwaitingPort
    let heardMs: number | undefined
    watchReach(life, isWaiting, () => {
      const isMute = this.#dialling!.isMute?.() ?? this.#channel !== undefined
      const contactMs = elections.lastContactMsByServerId.get(source.id)
      if (contactMs !== heardMs) this.#ignoredMs += reachCheckMs
      heardMs = contactMs
      // Each address of a name gets the whole limit.
      if (!isMute)
        this.#ignoredMs = Math.min(this.#ignoredMs, this.#dialling!.unansweredMs?.() ?? 0)
      const ping = { kind: QuestionKind.announce, sender: this.#server.describe() }
      if (!this.isPortBlocked) return elections.ask(source, ping, () => {})
      this.#disconnect()
      this.channelClosed('its quorum port does not answer')
      channels.reachLimit.exceededCount++
    })
  }

  #dial(): void {
    const { channels, options, ports } = this.#server
    const { source, join } = this.#parts
    if (this.#port === 'election')
      channels.reports.report({
        level: 'warn',
        code: 'LEADER_UNREACHABLE',
        message: `The quorum port of server ${source.id} is unreachable, so this server tries its election port. Check the firewall.`,
      })
    this.#dialling = channels.dial(this.#port, source, this, (channel) => {
      this.#channel = channel
      this.#ignoredMs = 0
      this.#silence.heard()
      channel.send(Message.join, joinFeaturesOf(options, ports.snapshots), encode(joinCodec, join))
    })
  }

  end(): void {
    this.#server.log.syncs.onDurable = undefined
    this.#disconnect()
    this.#snapshot?.abort()
  }

  #disconnect(): void {
    if (this.#channel === undefined) this.#dialling?.cancel()
    else this.#channel.close()
  }

  send(type: number, zxid: Zxid, data?: Uint8Array): void {
    this.#channel?.send(type, zxid, data)
  }

  keepAlive(hasHeartbeats: boolean): void {
    this.#channel?.keepAlive(hasHeartbeats)
  }

  beginMatching(): void {
    const { log, ports, state } = this.#server
    assertInvariant(this.phase === 'welcomed', 'logs are matched once', this.phase)
    assertInvariant(state.storedEpoch === this.#parts.join.epoch, 'the epoch is stored first')
    this.phase = 'matching'
    this.#sendPosition(ports.log.needsSnapshot ? -1 : log.lastZxid)
  }

  /** Processes no messages until the operation is done. */
  busy(operation: (done: () => void) => void, then?: () => void): void {
    assertInvariant(!this.#isBusy, 'the receiver waits for one disk operation at a time')
    const { packets } = this.#channel!
    this.#isBusy = true
    packets.hold()
    this.#parts.life.run(operation, () => {
      this.#isBusy = false
      this.#silence.restart()
      then?.()
      if (!this.#isBusy) packets.release()
    })
  }

  packetReceived(packet: ReceivedPacket): void {
    const { owner } = this.#parts
    const { type, zxid } = packet
    assertInvariant(!this.#isBusy, 'no message is processed while the disk works', type)
    this.#silence.heard()
    if (this.phase === 'streaming') {
      if (type === Message.entry) return this.#append(packet)
      if (type === Message.commit) return this.#commit(zxid)
    } else if (this.phase === 'connecting') return this.#takeWelcome(packet)
    else if (this.phase === 'matching' && zxid >= 0) {
      if (type === Message.match) return this.#match(zxid)
      if (type === Message.append) return this.#beginStream(zxid)
      if (type === Message.snapshot) return this.#beginSnapshot(zxid)
    }
    owner.messageReceived(packet, this.#channel!)
  }

  rawReceived(bytes: Uint8Array, start: number, end: number): number {
    const snapshot = this.#snapshot!
    this.#silence.heard()
    this.#hasProgressed = true
    let at: number
    try {
      at = snapshot.push(bytes, start, end)
    } catch (error) {
      if (error instanceof InvariantError) throw error
      this.#parts.owner.failed(...describeRefusal(error as Error))
      return -1
    }
    if (at !== -1) this.#install(snapshot)
    else if (
      snapshot.queuedBytes > transferLimitsOf(this.#server.options).unwrittenSnapshotBytesMax
    )
      this.#awaitSpool(snapshot)
    return at
  }

  channelClosed(reason: string): void {
    const { owner, source, join } = this.#parts
    if (join.isFetch && this.isPortBlocked) {
      this.#port = 'election'
      this.#channel = undefined
      this.#dial()
    } else if (this.phase === 'connecting')
      owner.failed('LEADER_UNREACHABLE', `cannot connect to server ${source.id}: ${reason}`)
    else owner.failed('LEADER_LOST', `the connection to server ${source.id} closed: ${reason}`)
  }

  #takeWelcome(packet: ReceivedPacket): void {
    const channel = this.#channel!
    if (packet.type !== Message.welcome) return channel.unexpected(packet)
    const welcome = dataOf(welcomeCodec, packet)
    if (welcome.epoch !== this.#parts.join.epoch)
      return channel.fail(`it is in epoch ${welcome.epoch}`)
    if (this.#leavesRival()) return
    channel.packets.limit(establishedLimits)
    this.phase = 'welcomed'
    this.#parts.owner.welcomed(welcome, packet.zxid)
  }

  /** Gives up if this server would lose commits. @param keptZxid that of a truncation or a snapshot @returns whether it has done so */
  #leavesRival(keptZxid?: Zxid): boolean {
    const { source, owner } = this.#parts
    if (!this.#server.channels.rivals.refusesSource(source.id, keptZxid)) return false
    owner.failed('LEADER_LOST', `refused server ${source.id}: ${rivalReason}`)
    return true
  }

  #sendPosition(hint: Zxid): void {
    this.send(Message.position, this.#server.log.lastZxid, encode(long, hint))
  }

  #match(zxid: Zxid): void {
    const { log } = this.#server
    if (zxid >= log.lastZxid)
      return this.#broken(`it asked for a truncation to ${hex(zxid)}, which removes nothing`)
    const own = log.greatestNotAbove(zxid) ?? zxid
    if (own !== zxid) return this.#sendPosition(own)
    if (this.#leavesRival(zxid)) return
    this.#report('TRUNC', zxid)
    this.busy(
      (done) => log.truncate(zxid, done, () => this.#loadProgressed()),
      () => this.#sendPosition(log.lastZxid === zxid ? zxid : -1),
    )
  }

  #beginStream(prevZxid: Zxid): void {
    const { lastZxid } = this.#server.log
    if (prevZxid !== lastZxid)
      return this.#broken(
        `its entries follow ${hex(prevZxid)}, but this log ends at ${hex(lastZxid)}`,
      )
    this.#report('DIFF', prevZxid)
    this.#streamBegan()
  }

  #streamBegan(): void {
    const { syncs, window, lastZxid } = this.#server.log
    if (isSimulated()) {
      assertInvariant(syncs.durable === lastZxid, 'a stream continues a durable log', lastZxid)
      assertInvariant(window.lastZxid === lastZxid, 'the window ends with the log', lastZxid)
    }
    this.#server.channels.rivals.matched(this.#parts.source.id)
    this.phase = 'streaming'
    this.#parts.owner.durable()
  }

  #beginSnapshot(zxid: Zxid): void {
    // With such a state, this server could later win an epoch whose zxids precede its own.
    if (epochOf(zxid) > this.#parts.join.epoch)
      return this.#broken(`its snapshot at ${hex(zxid)} is newer than its epoch`)
    if (this.#leavesRival(zxid)) return
    this.#report('SNAP', zxid)
    this.phase = 'installing'
    this.#snapshot = this.#server.ports.snapshots.receiveState(zxid)
    this.#channel!.packets.beginRaw()
  }

  #awaitSpool(snapshot: StateReceiver): void {
    const { packets } = this.#channel!
    this.#isBusy = true
    packets.hold()
    snapshot.onDrained = () => {
      snapshot.onDrained = undefined
      this.#isBusy = false
      this.#silence.restart()
      packets.release()
    }
  }

  #install(snapshot: StateReceiver): void {
    codeProbe('replication.snapshot-installation-begins')
    this.#snapshot = undefined
    let refusal: Error | undefined
    this.busy(
      (done) =>
        snapshot.install(
          (error) => {
            refusal = error
            if (refusal === undefined) this.#server.log.reloaded()
            done()
          },
          () => this.#loadProgressed(),
        ),
      () => {
        if (refusal === undefined) this.#streamBegan()
        else this.#parts.owner.failed(...describeRefusal(refusal))
      },
    )
  }

  #append({ zxid, bytes, start, end }: ReceivedPacket): void {
    const { log, ports, configurations, options } = this.#server
    const { owner, join } = this.#parts
    const last = log.lastZxid
    const isNext = directlyFollows(zxid, last)
    if (!isNext || epochOf(zxid) > join.epoch)
      return owner.failed(
        'PROPOSAL_GAP',
        `entry ${hex(zxid)} does not directly follow the last logged transaction, ${hex(last)}`,
      )
    if (start < 0 || zxidIn(bytes, start, end) !== zxid)
      return owner.failed(
        'PROPOSAL_MISLABELLED',
        `entry ${hex(zxid)} does not contain the transaction with that zxid`,
      )
    // Once logged, a transaction that cannot be applied would stop this server at every start.
    if (!ports.isWellFormed(bytes, start, end))
      return this.#broken(`entry ${hex(zxid)} is a malformed transaction`)
    const text = options.reconfigEnabled ? membershipTextIn(bytes, start, end) : undefined
    if (text !== undefined) {
      const membership = configurations.parse(text)
      if (membership === undefined)
        return this.#broken(`entry ${hex(zxid)} has a configuration that cannot be parsed`)
      configurations.appended(membership)
    }
    log.append(zxid, bytes, start, end)
    ports.host.requestTurnEnd()
    this.#hasProgressed = true
    this.#unsyncedBytes += end - start
    if (this.#unsyncedBytes > transferLimitsOf(options).unwrittenLogBytesMax) this.#limitBacklog()
  }

  #limitBacklog(): void {
    const { log, options, ports } = this.#server
    const { owner } = this.#parts
    if (!owner.isServing || this.#unsyncedBytes > ports.host.logRoomBytes)
      this.busy((done) => log.syncs.flush(done))
    else if (this.#unsyncedBytes > options.learnerQueueBytesMax)
      owner.failed(
        'LOG_BEHIND',
        `${this.#unsyncedBytes} bytes are waiting to be written to the transaction log (limit: ${options.learnerQueueBytesMax}); use a faster disk`,
      )
  }

  #commit(zxid: Zxid): void {
    const { lastZxid } = this.#server.log
    if (zxid <= lastZxid) return this.#parts.owner.committed(zxid)
    this.#parts.owner.failed(
      'COMMIT_OUT_OF_ORDER',
      `received a commit for ${hex(zxid)}, but the log ends at ${hex(lastZxid)}`,
    )
  }

  #loadProgressed(): void {
    this.#hasProgressed = true
  }

  /** Pings are delayed by a long transfer or load. This server reports its progress to the sender, so that only a stuck peer is dropped. */
  #ticked(): void {
    if (this.#hasProgressed) this.progressedMs = this.#server.ports.clock.nowMs
    if (this.#hasProgressed && !this.#parts.owner.isServing) this.send(Message.alive, 0)
    this.#hasProgressed = false
  }

  #broken(reason: string): void {
    this.#parts.owner.failed(
      'LEADER_BROKEN',
      `server ${this.#parts.source.id} broke the protocol: ${reason}`,
    )
  }

  #report(kind: string, zxid: Zxid): void {
    const serverId = this.#parts.source.id
    this.#server.ports.report({
      level: 'info',
      code: 'SYNCHRONISING',
      message: `synchronising with server ${serverId} using ${kind} to zxid ${hex(zxid)}`,
      fields: { kind, zxid, serverId, leaderId: serverId },
    })
  }
}
