/**
 * Brings one peer's log into line with this server's, then streams entries to it without waiting for acknowledgements.
 *
 * The two sides first find the greatest zxid that both logs hold. Each names its own greatest zxid that is not above the other's, until
 * they name the same one. The peer truncates only what comes after that.
 *
 * A snapshot replaces the peer's whole log, so it is sent only if it covers every entry that the two logs share. Otherwise it would
 * erase entries that the peer has acknowledged.
 */
import { long } from '@quorate/protocol/jute/codec'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe, isSimulated } from '@quorate/protocol/platform/code-probes'
import type { ProposalReader } from '../../engine/engine-ports.ts'
import type { Appointment } from '../../engine/peer-link.ts'
import { LearnerFeed } from '../../parts/catch-up/learner-feed.ts'
import { maySendLog, surveyLog } from '../../parts/catch-up/log-or-snapshot.ts'
import { establishedLimits, type ReceivedPacket } from '../../parts/peers/packet-channel.ts'
import { openImageFor } from '../../parts/catch-up/state-transfer.ts'
import { dataOf, hex, Message } from '../network/messages.ts'
import type { PeerChannel } from '../network/peer-channel.ts'
import type { Server } from '../protocol.ts'

export interface LogSenderParts {
  readonly channel: PeerChannel
  /** The ID under which the peer is logged. */
  readonly serverId: number
  /** False if reading the log on disk has failed for this peer before. */
  readonly mayReadDisk: boolean
  readonly acceptsStoreFiles: boolean
  /** The whole log has been queued. New entries must be sent from now on. */
  readonly streaming: () => void
}

export class LogSender {
  readonly feed: LearnerFeed
  /** The last zxid that the peer had when the stream began; −1 before that. It may have applied everything up to there. */
  matchedZxid: Zxid = -1
  readonly #server: Server
  readonly #parts: LogSenderParts
  #isMatching = true
  #opening: Appointment | undefined

  constructor(server: Server, parts: LogSenderParts) {
    this.#server = server
    this.#parts = parts
    const { channel } = parts
    channel.packets.limit(establishedLimits)
    this.feed = new LearnerFeed({
      channel: channel.packets,
      queueBytesMax: server.options.learnerQueueBytesMax,
      transferLimits: server.options.transferLimits,
      later: (run) => void server.ports.clock.after(0, run),
      broken: () => channel.fail('the part of the transaction log that it needs has a gap'),
    })
  }

  takePosition(packet: ReceivedPacket): void {
    const { log, options } = this.#server
    const peerLast = packet.zxid
    const hint = dataOf(long, packet)
    if (!this.#isMatching || peerLast < 0 || hint > peerLast)
      return this.#parts.channel.unexpected(packet)
    const common = log.greatestNotAbove(hint)
    if (common === undefined) return this.#sendOlder(peerLast, hint)
    const isCovered = common <= log.window.lastDelivered
    if (options.forceSnapshotSync && isCovered) return this.#sendSnapshot(peerLast)
    if (common !== peerLast) return this.#sendMatch(peerLast, common)
    this.#report('diff', peerLast, common)
    this.feed.send(Message.append, common)
    this.#stream(common, common)
  }

  close(): void {
    this.#opening?.cancel()
    this.feed.close()
  }

  #sendMatch(peerLast: Zxid, common: Zxid): void {
    this.#isMatching = true
    this.#report('trunc', peerLast, common)
    this.feed.send(Message.match, common)
  }

  /** Handles a peer whose last shared entry, if there is one, is older than the entries in memory. */
  #sendOlder(peerLast: Zxid, hint: Zxid): void {
    const { options, ports, log } = this.#server
    if (hint !== peerLast || options.forceSnapshotSync || !this.#parts.mayReadDisk)
      return this.#sendSnapshot(peerLast)
    this.#isMatching = false
    const common = log.window.evictedForkOf(peerLast) ?? peerLast
    surveyLog(ports.log, common, (older) => {
      if (this.#parts.channel.packets.isOver) return
      const situation = { options, log: older, window: log.window, durable: log.syncs.durable }
      const reader = maySendLog(situation, common) ? older.readAfter(common) : undefined
      if (reader === undefined) return this.#sendSnapshot(peerLast)
      if (common === peerLast) return this.#sendFromDisk(peerLast, reader)
      reader.close()
      this.#sendMatch(peerLast, common)
    })
  }

  #sendFromDisk(peerLast: Zxid, reader: ProposalReader): void {
    codeProbe('replication.log-transfer-begins')
    const last = this.#server.log.window.floor
    this.#report('diff-from-disk', peerLast, peerLast)
    this.feed.send(Message.append, peerLast)
    this.feed.awaitBulkTransfer()
    this.#stream(peerLast, last)
    this.feed.begin({ kind: 'log', reader, last })
  }

  #sendSnapshot(peerLast: Zxid): void {
    this.#isMatching = false
    codeProbe('replication.snapshot-transfer-begins')
    this.#report('snap', peerLast)
    this.#opening = openImageFor(this.#parts, this.#server.ports.snapshots, (image) => {
      if (this.#parts.channel.packets.isOver) return image.close()
      this.feed.send(Message.snapshot, image.zxid)
      this.feed.awaitBulkTransfer()
      this.#stream(image.zxid, image.zxid)
      this.feed.begin({ kind: 'image', image, hasTail: true })
    })
  }

  /** Queues the entries in memory that follow `after`. */
  #stream(matchedZxid: Zxid, after: Zxid): void {
    const { window } = this.#server.log
    this.#isMatching = false
    assertInvariant(this.matchedZxid === -1, 'a connection has one stream', matchedZxid)
    if (isSimulated()) assertInvariant(after >= window.floor, 'a stream has no gap', after)
    this.matchedZxid = matchedZxid
    this.feed.sendWindow(window.after(after), ({ zxid, bytes }) =>
      this.feed.send(Message.entry, zxid, bytes),
    )
    this.feed.send(Message.commit, window.lastDelivered)
    this.#parts.streaming()
  }

  #report(kind: string, peerLastZxid: Zxid, zxid?: Zxid): void {
    const { serverId } = this.#parts
    const { lastDelivered, outstandingCount } = this.#server.log.window
    this.#server.ports.report({
      level: 'info',
      code: 'LEARNER_SYNC',
      message: `synchronising server ${serverId} from zxid ${hex(peerLastZxid)} using ${kind}`,
      fields: {
        serverId,
        kind,
        peerLastZxid,
        lastDelivered,
        outstandingCount,
        ...(zxid === undefined ? {} : { zxid }),
      },
    })
  }
}
