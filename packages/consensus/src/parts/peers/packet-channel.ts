/**
 * Sends and receives packets over a link. Output is buffered and sent by {@link PacketChannel.flush}, once per event-loop iteration.
 *
 * 1. While the channel is held ({@link PacketChannel.hold}), no input is processed. Packets stay in order while their receiver waits, for
 *    example for the disk.
 * 2. Packets are sent in order. The output consists of the channel's own buffer, followed by a span of shared packets.
 * 3. Once the channel is closed, its owner receives no more calls.
 */
import type { Id } from '@quorate/protocol/client/acl'
import { writeLong } from '@quorate/protocol/jute/bytes'
import { JuteError } from '@quorate/protocol/jute/jute-error'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { PacketType, writeQuorumPacket } from '@quorate/protocol/peer/quorum-packet'
import {
  type QuorumPacketLimits,
  QuorumPacketSplitter,
} from '@quorate/protocol/peer/quorum-packet-splitter'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { PeerLink, PeerLinkListener } from '../../engine/peer-link.ts'
import type { Chunk, SharedPacket } from '../log/proposal-memory.ts'

/** One packet; the bytes are valid during the call only. */
export interface ReceivedPacket {
  readonly type: number
  readonly zxid: Zxid
  /** The data is `bytes[start, end)`; `start` is −1 for null. */
  readonly bytes: Uint8Array
  readonly start: number
  readonly end: number
  readonly authinfo: readonly Id[] | null
}

export interface ChannelOwner {
  packetReceived(packet: ReceivedPacket): void
  /** Bytes of a raw stream ({@link PacketChannel.beginRaw}). Returns the offset at which it ends, or −1 if it continues. */
  rawReceived(bytes: Uint8Array, start: number, end: number): number
  drained(): void
  /** The link has ended: the peer closed it, it failed, or its input cannot be parsed. */
  channelClosed(reason: string): void
  /** There is output to flush at the end of the event-loop iteration. */
  outputAppeared(): void
}

/** An ACK with this zxid acknowledges nothing. A learner sends it to a Quorate leader while it loads a large state. */
export const keepAliveZxid: Zxid = -1

/**
 * Between established peers a packet may be as long as any transaction. A lower limit would make a follower refuse, again and
 * again, a proposal that its leader has logged. The buffer grows only as the bytes arrive.
 */
export const establishedLimits: QuorumPacketLimits = { dataLengthMax: 0x7fff_0000 }

const writerBytes = 4_096
/** Copying a shorter span of shared packets to the buffer costs less than a system call of its own. */
const longSpanBytes = 32_768
const noData = new Uint8Array(0)

export class PacketChannel implements PeerLinkListener {
  readonly #link: PeerLink
  readonly #owner: ChannelOwner
  readonly #splitter: QuorumPacketSplitter
  #out: JuteWriter
  /** The shared packets that follow the buffer are `#chunk.bytes[#spanStart, #spanEnd)`. */
  #chunk: Chunk | undefined
  #spanStart = 0
  #spanEnd = 0
  #isHeld = false
  #isRaw = false
  #isOver = false
  #keepAlives: 'refused' | 'after-flush' | 'allowed' = 'refused'
  #sentBytes = 0
  #receivedBytes = 0
  /** Where the last COMMIT that {@link sendCommit} wrote begins and ends in the buffer. */
  #commitStart = -1
  #commitEnd = -1
  /** Input that arrived while {@link hold} had paused processing. */
  #held: Uint8Array[] = []

  /** @param limits the limits for incoming packets */
  constructor(link: PeerLink, owner: ChannelOwner, limits: QuorumPacketLimits = establishedLimits) {
    this.#link = link
    this.#owner = owner
    this.#splitter = new QuorumPacketSplitter(limits)
    this.#out = new JuteWriter(writerBytes)
  }

  get isOver(): boolean {
    return this.#isOver
  }

  /** See {@link PeerLink.mayClaim}. */
  mayClaim(serverId: number): boolean {
    return this.#link.mayClaim(serverId)
  }

  /** Bytes in flight to the peer. */
  get queuedBytes(): number {
    return this.#link.queuedBytes + this.#out.position + this.#spanLength
  }

  /** Bytes that the peer has accepted. This grows as long as the peer keeps reading. */
  get takenBytes(): number {
    return this.#sentBytes - this.#link.queuedBytes
  }

  /** Bytes received, including those of incomplete packets. */
  get receivedBytes(): number {
    return this.#receivedBytes
  }

  get isHeld(): boolean {
    return this.#isHeld
  }

  send(
    type: number,
    zxid: Zxid,
    data?: Uint8Array,
    start = 0,
    end: number = data?.length ?? 0,
  ): void {
    if (!this.#isOver) writeQuorumPacket(this.writer, type, zxid, data ?? null, start, end)
  }

  /** Sends a packet without copying it. Its bytes must stay unchanged until another kind of packet is sent, or the channel is flushed. */
  sendShared({ chunk, start, end }: SharedPacket): void {
    if (this.#isOver) return
    if (chunk !== this.#chunk || start !== this.#spanEnd) {
      this.#endSpan()
      this.#chunk = chunk
      this.#spanStart = start
      this.#owner.outputAppeared()
    }
    this.#spanEnd = end
  }

  /** Sends a heartbeat with the buffered output, or at once if there is none, which saves an idle server an event-loop iteration. */
  beat(type: number): void {
    if (this.#isOver || this.#out.position > 0) return this.send(type, 0)
    this.#endSpan()
    writeQuorumPacket(this.#out, type, 0, null, 0, 0)
    this.flush()
  }

  /** Sends a cumulative COMMIT. It replaces the previous COMMIT if that is still the last packet in the buffer. */
  sendCommit(zxid: Zxid): void {
    if (this.#isOver) return
    const out = this.writer
    if (out.position === this.#commitEnd) return writeLong(out.bytes, this.#commitStart + 4, zxid)
    this.#commitStart = out.position
    writeQuorumPacket(out, PacketType.commit, zxid, null)
    this.#commitEnd = out.position
  }

  /** For packets that are written field by field, and for a raw stream between packets. The channel must be open. */
  get writer(): JuteWriter {
    if (this.#out.position === 0 || this.#chunk !== undefined) {
      this.#endSpan()
      this.#owner.outputAppeared()
    }
    return this.#out
  }

  flush(): void {
    if (this.#out.position > 0) this.#endSpan()
    this.#flushBuffer()
    this.#flushSpan()
  }

  /** The handshake and any raw stream end with the output so far. */
  allowKeepAlives(): void {
    this.#keepAlives = this.#out.position === 0 ? 'allowed' : 'after-flush'
  }

  /**
   * Sends an empty packet at once. It overtakes the buffered output, whose last packet may be incomplete.
   * @returns false if the peer may not expect it yet
   */
  keepAlive(type: number, zxid: Zxid): boolean {
    if (this.#isOver || this.#keepAlives !== 'allowed') return false
    const packet = new JuteWriter(32)
    writeQuorumPacket(packet, type, zxid, noData, 0, 0)
    this.#sentBytes += packet.position
    this.#link.write(packet.bytes, 0, packet.position)
    return true
  }

  /** Flushes the output and closes the link. Nothing more is received, and the owner is not notified. */
  close(): void {
    if (this.#isOver) return
    this.flush()
    this.#isOver = true
    this.#held = []
    this.#link.close()
  }

  /** Sets the limits for all packets after the current one. */
  limit(limits: QuorumPacketLimits): void {
    this.#splitter.limit(limits)
  }

  /** From now on, bytes go to `rawReceived` until it reports the end of the stream. */
  beginRaw(): void {
    this.#isRaw = true
  }

  hold(): void {
    if (this.#isHeld) return
    this.#isHeld = true
    this.#link.pause()
  }

  release(): void {
    if (!this.#isHeld || this.#isOver) return
    this.#isHeld = false
    const held = this.#held
    this.#held = []
    // First process the rest of the chunk that `hold` interrupted.
    while (held.length > 0 && !this.#isHeld && !this.#isOver) {
      const bytes = held.shift()!
      this.#take(bytes, 0, bytes.length)
    }
    if (this.#isHeld) this.#held.push(...held)
    else if (!this.#isOver) this.#link.resume()
  }

  received(bytes: Uint8Array, start: number, end: number): void {
    if (this.#isOver) return
    this.#receivedBytes += end - start
    if (this.#isHeld) this.#held.push(bytes.slice(start, end))
    else this.#take(bytes, start, end)
  }

  drained(): void {
    if (!this.#isOver) this.#owner.drained()
  }

  closed(reason: string): void {
    if (this.#isOver) return
    this.#isOver = true
    this.#held = []
    this.#owner.channelClosed(reason)
  }

  get #spanLength(): number {
    return this.#chunk === undefined ? 0 : this.#spanEnd - this.#spanStart
  }

  /** Makes way for the next packet. */
  #endSpan(): void {
    if (this.#chunk === undefined) return
    if (this.#spanLength < longSpanBytes) {
      this.#out.writeBytes(this.#chunk.bytes, this.#spanStart, this.#spanEnd)
      this.#chunk = undefined
    } else {
      this.#flushBuffer()
      this.#flushSpan()
    }
  }

  #flushBuffer(): void {
    const out = this.#out
    if (out.position === 0) return
    this.#commitEnd = -1
    if (this.#keepAlives === 'after-flush') this.#keepAlives = 'allowed'
    if (this.#write(out.bytes, 0, out.position)) out.clear()
    else this.#out = new JuteWriter(writerBytes)
  }

  #flushSpan(): void {
    const chunk = this.#chunk
    if (chunk === undefined) return
    this.#chunk = undefined
    if (!this.#write(chunk.bytes, this.#spanStart, this.#spanEnd)) chunk.isRetained = true
  }

  /** @returns whether the bytes may be reused */
  #write(bytes: Uint8Array, start: number, end: number): boolean {
    this.#sentBytes += end - start
    return this.#isOver || this.#link.write(bytes, start, end)
  }

  #take(bytes: Uint8Array, start: number, end: number): void {
    let position = start
    try {
      while (position < end && !this.#isOver && !this.#isHeld)
        position = this.#isRaw
          ? this.#takeRaw(bytes, position, end)
          : this.#takePackets(bytes, position, end)
    } catch (error) {
      if (!(error instanceof JuteError)) throw error
      this.#fail(error.message)
      return
    }
    if (position < end && this.#isHeld) this.#held.unshift(bytes.slice(position, end))
  }

  #takeRaw(bytes: Uint8Array, start: number, end: number): number {
    assertInvariant(!this.#isHeld && !this.#isOver, 'a held or closed channel hands out no bytes')
    const at = this.#owner.rawReceived(bytes, start, end)
    if (at === -1) return end
    this.#isRaw = false
    return at
  }

  /** @returns `end`, or the offset after a packet that made the channel close, hold or switch to a raw stream */
  #takePackets(bytes: Uint8Array, start: number, end: number): number {
    return this.#splitter.push(bytes, start, end, (type, zxid, data, from, to, authinfo) => {
      assertInvariant(
        !this.#isHeld && !this.#isOver,
        'a held or closed channel hands out no packet',
      )
      this.#owner.packetReceived({ type, zxid, bytes: data, start: from, end: to, authinfo })
      return !this.#isOver && !this.#isHeld && !this.#isRaw
    })
  }

  #fail(reason: string): void {
    this.#isOver = true
    this.#held = []
    this.#link.close()
    this.#owner.channelClosed(reason)
  }
}
