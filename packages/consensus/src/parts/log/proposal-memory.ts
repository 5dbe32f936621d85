/**
 * Stores the bytes of an engine's proposals in reusable chunks. Otherwise everything that a server logs would become garbage, and the
 * garbage collector lets tens of megabytes of it accumulate.
 *
 * Each transaction lies within the space of a packet, and the packets follow each other without gaps. A leader therefore sends a batch
 * of proposals to all followers from here, as one span.
 */
import {
  frameQuorumPacket,
  packetHeaderLength,
  packetTrailerLength,
} from '@quorate/protocol/peer/quorum-packet'
import { copyBytes } from '@quorate/protocol/platform/copy-bytes'
import type { Zxid } from '@quorate/protocol/txn/zxid'

/** A packet of more than half of this gets a chunk of its own, which is not reused. */
const chunkBytes = 262_144
const sparesMax = 8

export interface Chunk {
  readonly bytes: Uint8Array
  /** Set by a holder of the bytes that may read them at any later time. */
  isRetained: boolean
  length: number
  lastZxid: Zxid
}

/** The packet `chunk.bytes[start, end)`. */
export interface SharedPacket {
  readonly chunk: Chunk
  readonly start: number
  readonly end: number
}

export class ProposalMemory {
  /** In the order of use; the last one is being filled. */
  readonly #chunks: Chunk[] = []
  readonly #spares: Uint8Array[] = []
  #releasableZxid: Zxid = -1
  #lastChunk: Chunk | undefined
  #lastStart = 0

  /** Copies `bytes[start, end)`. The zxid must be higher than all earlier ones. */
  copy(zxid: Zxid, bytes: Uint8Array, start: number, end: number): Uint8Array {
    const packetLength = packetHeaderLength + end - start + packetTrailerLength
    const chunk = this.#chunkFor(packetLength)
    const at = chunk.length + packetHeaderLength
    copyBytes(bytes, start, end, chunk.bytes, at)
    this.#lastChunk = chunk
    this.#lastStart = chunk.length
    chunk.length += packetLength
    chunk.lastZxid = zxid
    return chunk.bytes.subarray(at, at + end - start)
  }

  /** Makes the last copy the data of a packet of this type. */
  frameLast(type: number): SharedPacket {
    const chunk = this.#lastChunk!
    frameQuorumPacket(chunk.bytes, this.#lastStart, chunk.length, type, chunk.lastZxid)
    return { chunk, start: this.#lastStart, end: chunk.length }
  }

  /**
   * The engine no longer needs the copies up to `zxid`. They are released at the end of the next event-loop iteration, because the host may
   * not have finished this one.
   * @param mayBeRead whether any copy may still be referenced. If so, the chunks are left to the garbage collector instead of being reused.
   */
  turnEnded(zxid: Zxid, mayBeRead: boolean): void {
    while (this.#chunks.length > 1 && this.#chunks[0]!.lastZxid <= this.#releasableZxid) {
      const { bytes, isRetained } = this.#chunks.shift()!
      if (!mayBeRead && !isRetained && this.#spares.length < sparesMax) this.#spares.push(bytes)
    }
    this.#releasableZxid = zxid
  }

  #chunkFor(packetLength: number): Chunk {
    if (packetLength > chunkBytes / 2) return emptyChunk(new Uint8Array(packetLength))
    const last = this.#chunks.at(-1)
    if (last !== undefined && last.length + packetLength <= chunkBytes) return last
    const chunk = emptyChunk(this.#spares.pop() ?? new Uint8Array(chunkBytes))
    this.#chunks.push(chunk)
    return chunk
  }
}

function emptyChunk(bytes: Uint8Array): Chunk {
  return { bytes, isRetained: false, length: 0, lastZxid: -1 }
}
