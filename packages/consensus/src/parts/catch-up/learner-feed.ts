/**
 * The ordered output to one learner. First comes the bulk of its synchronisation (a snapshot, or the log on disk), in slices and no
 * faster than the learner reads it. The packets queued meanwhile follow in the same way. After that, each packet is sent at once.
 *
 * 1. The queue holds references to proposals, not copies, so slow learners share one copy of the bytes.
 * 2. The queue is bounded: a learner that falls too far behind has to start again.
 * 3. As long as the link accepts data, each event-loop iteration sends more than twice what was queued since the last one, so a learner
 *    catches up under any load.
 */
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { isSimulated } from '@quorate/protocol/platform/code-probes'
import { type TransferLimits, transferLimitsOf } from '../../engine/transfer-limits.ts'
import type { Proposal } from '../../engine/terms.ts'
import type { SharedPacket } from '../log/proposal-memory.ts'
import type { PacketChannel } from '../peers/packet-channel.ts'
import type { ProposalReader, StateImage } from '../../engine/engine-ports.ts'

interface Queued {
  readonly type: number
  readonly zxid: Zxid
  readonly data: Uint8Array | undefined
}

export type BulkTransfer =
  /** `hasTail`: the learner accepts the tail that follows the snapshot. */
  | { readonly kind: 'image'; readonly image: StateImage; readonly hasTail: boolean }
  /** Transactions up to and including `last` are sent as PROPOSAL and COMMIT. */
  | { readonly kind: 'log'; readonly reader: ProposalReader; readonly last: Zxid }

/** The approximate heap overhead of a queued packet, besides its data. */
const entryBytes = 128
/** More of the window is not copied to the link at once. */
const burstBytesMax = 4 * 1_048_576
/** Follows the stream of a SNAP, so that the learner can verify that it has read all of it. */
const signature = 'BenWasHere'

export interface FeedParts {
  readonly channel: PacketChannel
  readonly queueBytesMax: number
  readonly transferLimits?: TransferLimits | undefined
  /** Calls `run` after other pending work. */
  readonly later: (run: () => void) => void
  /** The log on disk has an unexpected gap: the learner must start again. */
  readonly broken: () => void
}

export class LearnerFeed {
  readonly #channel: PacketChannel
  readonly #queueBytesMax: number
  readonly #limits: TransferLimits
  #bulk: BulkTransfer | undefined
  /** Set while a bulk transfer is awaited, such as a snapshot that cannot be opened yet. */
  #isWaiting = false
  /** The snapshot has been sent, but not its tail. */
  #isAtTail = false
  #queue: Queued[] = []
  /** Where the rest of the queue begins. */
  #queueStart = 0
  #queuedBytes = 0
  #windowBytes = 0
  #hadGap = false
  #isHandshakeQueued = false
  readonly #later: (run: () => void) => void
  /** The next slice is already scheduled. */
  #isNextDue = false
  readonly #broken: () => void

  constructor({ channel, queueBytesMax, transferLimits, later, broken }: FeedParts) {
    this.#limits = transferLimitsOf({ transferLimits })
    this.#channel = channel
    this.#queueBytesMax = queueBytesMax
    this.#later = later
    this.#broken = broken
  }

  /** Whether packets go straight to the learner. */
  get isLive(): boolean {
    return this.#bulk === undefined && !this.#isWaiting && this.#queue.length === 0
  }

  /** Whether the log on disk ended before the first transaction kept in memory. */
  get hadGap(): boolean {
    return this.#hadGap
  }

  /** Whether the bytes queued for the learner exceed the limit. */
  get isOverfull(): boolean {
    return this.#queuedBytes + this.#channel.queuedBytes > this.#queueBytesMax
  }

  /** The queued bytes beyond those that the learner lacked when it connected, which the window held anyway. */
  get backlogBytes(): number {
    return Math.max(0, this.#queuedBytes - this.#windowBytes) + this.#channel.queuedBytes
  }

  send(type: number, zxid: Zxid, data?: Uint8Array): void {
    if (this.isLive) return this.#channel.send(type, zxid, data)
    this.#queue.push({ type, zxid, data })
    this.#queuedBytes += weightOf(data)
  }

  /** Sends a new proposal. @param packet the same proposal in the window's memory */
  sendNew(type: number, { zxid, bytes }: Proposal, packet: SharedPacket): void {
    if (this.isLive) this.#channel.sendShared(packet)
    else this.send(type, zxid, bytes)
  }

  /** Sends the packet that lets the learner serve. Keep-alives never overtake it. */
  endHandshake(type: number, zxid: Zxid): void {
    this.send(type, zxid)
    if (this.isLive) this.#channel.allowKeepAlives()
    else this.#isHandshakeQueued = true
  }

  /** See {@link PacketChannel.sendCommit}. */
  sendCumulativeCommit(zxid: Zxid): void {
    if (this.isLive) this.#channel.sendCommit(zxid)
    else if (this.#queue.at(-1)?.type !== PacketType.commit) this.send(PacketType.commit, zxid)
    else this.#queue[this.#queue.length - 1] = { type: PacketType.commit, zxid, data: undefined }
  }

  sendCommitted({ zxid, bytes }: Proposal): void {
    this.send(PacketType.proposal, zxid, bytes)
    this.send(PacketType.commit, zxid)
  }

  /** Sends the part of the window that the learner lacks. @param send calls this feed */
  sendWindow(proposals: Iterable<Proposal>, send: (proposal: Proposal) => void): void {
    const awaitsBulk = this.#isWaiting
    for (const proposal of proposals) {
      this.#isWaiting ||= this.#channel.queuedBytes > burstBytesMax
      send(proposal)
    }
    this.#windowBytes = this.#queuedBytes
    this.#isWaiting = awaitsBulk
    this.drained()
  }

  /** Queues all further packets until {@link begin}. */
  awaitBulkTransfer(): void {
    this.#isWaiting = true
  }

  /** Sends the bulk transfer before everything that was queued. */
  begin(bulk: BulkTransfer): void {
    if (isSimulated()) assertInvariant(this.#bulk === undefined, 'one bulk transfer runs at a time')
    this.#isWaiting = false
    this.#bulk = bulk
    this.#sendSlices(1)
  }

  /** The link has drained: there may be room for more of the bulk transfer. */
  drained(): void {
    if (!this.#isNextDue) this.#sendSlices(1)
  }

  /** Sends at most `sliceCount` slices. The kernel may accept many more at once, which would block all other work of this server. */
  #sendSlices(sliceCount: number): void {
    if (this.#isWaiting || this.isLive || this.#waitsForDisk()) return
    const { inFlightBytesMax } = this.#limits
    for (let slice = 0; slice < sliceCount; slice++) {
      // The link reports `drained` only for bytes that it holds, so flush the channel's buffer to it first.
      if (this.#channel.queuedBytes >= inFlightBytesMax) this.#channel.flush()
      if (this.#channel.queuedBytes >= inFlightBytesMax) return
      if (!this.#sendSlice()) return this.#broken()
      if (this.isLive) return
      this.#channel.flush()
      if (this.#waitsForDisk()) return
    }
    const queuedBytes = this.#queuedBytes
    this.#isNextDue = true
    this.#later(() => {
      this.#isNextDue = false
      this.#sendSlices(slicesAfter(this.#queuedBytes - queuedBytes, this.#limits))
    })
  }

  /** If the image or the log is reading its next part, sending resumes when it has finished. */
  #waitsForDisk(): boolean {
    const bulk = this.#bulk
    const source = bulk?.kind === 'image' ? bulk.image : bulk?.reader
    return source?.waitsForDisk?.(() => this.drained()) === true
  }

  /** @returns false: the log has a gap */
  #sendSlice(): boolean {
    const until = this.#channel.queuedBytes + this.#limits.sliceBytes
    for (let bulk = this.#bulk; bulk !== undefined; bulk = this.#bulk) {
      const outcome =
        bulk.kind === 'image' ? this.#sendOpenSnapshot(bulk) : this.#sendLog(bulk, until)
      if (outcome === 'broken') return false
      if (outcome === 'done') this.#bulk = undefined
      if (this.#channel.queuedBytes >= until || this.#waitsForDisk()) return true
    }
    this.#sendQueued(until)
    if (this.#isHandshakeQueued && this.isLive) this.#channel.allowKeepAlives()
    return true
  }

  /** The learner is gone. */
  close(): void {
    if (this.#bulk?.kind === 'image') this.#bulk.image.close()
    else this.#bulk?.reader.close()
    this.#bulk = undefined
    this.#queue = []
  }

  #sendOpenSnapshot({
    image,
    hasTail,
  }: BulkTransfer & { readonly kind: 'image' }): 'more' | 'done' {
    const { sliceBytes } = this.#limits
    const writer = this.#channel.writer
    if (!this.#isAtTail && image.writeNext(writer, sliceBytes)) return 'more'
    this.#isAtTail = true
    if (hasTail && image.writeNextOfTail?.(writer, sliceBytes)) return 'more'
    image.close()
    writer.writeString(signature)
    return 'done'
  }

  #sendLog(
    { reader, last }: { readonly reader: ProposalReader; readonly last: Zxid },
    until: number,
  ): 'more' | 'done' | 'broken' {
    while (reader.zxid < last) {
      if (this.#waitsForDisk()) return 'more'
      if (!reader.next()) {
        reader.close()
        this.#bulk = undefined
        this.#hadGap = true
        return 'broken'
      }
      // If the window starts at an epoch boundary, `last` is not a transaction's zxid. The entry after it is sent from the window.
      if (reader.zxid > last) break
      this.#channel.send(PacketType.proposal, reader.zxid, reader.bytes, reader.start, reader.end)
      this.#channel.send(PacketType.commit, reader.zxid)
      if (this.#channel.queuedBytes > until && reader.zxid < last) return 'more'
    }
    reader.close()
    return 'done'
  }

  #sendQueued(until: number): void {
    const channel = this.#channel
    while (this.#queueStart < this.#queue.length && channel.queuedBytes < until) {
      const { type, zxid, data } = this.#queue[this.#queueStart++]!
      channel.send(type, zxid, data)
      this.#queuedBytes -= weightOf(data)
    }
    // Compact only when half of the queue is sent. Otherwise every call would copy all entries.
    if (this.#queueStart * 2 < this.#queue.length) return
    this.#queue = this.#queue.slice(this.#queueStart)
    this.#queueStart = 0
    if (isSimulated() && this.#queue.length === 0)
      assertInvariant(this.#queuedBytes === 0, 'an empty queue has no bytes', this.#queuedBytes)
  }
}

function weightOf(data: Uint8Array | undefined): number {
  return entryBytes + (data?.length ?? 0)
}

/** How many slices to send in this event-loop iteration, given the bytes queued since the last one. With none, two delay no write. */
function slicesAfter(queuedBytes: number, { sliceBytes }: TransferLimits): number {
  return queuedBytes === 0 ? 2 : 1 + Math.floor((2 * queuedBytes) / sliceBytes)
}
