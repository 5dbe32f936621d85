/**
 * The bytes of the proposals that an engine keeps, in chunks that are used over and over. Left to the collector they would be all that a server
 * logs, of which it lets tens of megabytes gather.
 */
import type { Zxid } from '@quorate/protocol'

/** A proposal of more than a quarter of this gets a buffer of its own. */
const chunkBytes = 262_144
const sparesMax = 8

interface Chunk {
  readonly bytes: Uint8Array
  length: number
  lastZxid: Zxid
}

export class ProposalMemory {
  /** In the order of use; the last one is being filled. */
  readonly #chunks: Chunk[] = []
  readonly #spares: Uint8Array[] = []
  #releasableZxid: Zxid = -1

  /** A copy of `bytes[start, end)`, for a zxid above those before. */
  copy(zxid: Zxid, bytes: Uint8Array, start: number, end: number): Uint8Array {
    const length = end - start
    if (length > chunkBytes / 4) return bytes.slice(start, end)
    let chunk = this.#chunks.at(-1)
    if (chunk === undefined || chunk.length + length > chunkBytes) {
      chunk = { bytes: this.#spares.pop() ?? new Uint8Array(chunkBytes), length: 0, lastZxid: zxid }
      this.#chunks.push(chunk)
    }
    const copy = chunk.bytes.subarray(chunk.length, chunk.length + length)
    copy.set(length === bytes.length ? bytes : bytes.subarray(start, end))
    chunk.length += length
    chunk.lastZxid = zxid
    return copy
  }

  /**
   * The engine is done with the copies up to `zxid`. They go at the end of the next turn: its host may not have ended this one yet.
   * @param mayBeRead whether somebody may still have any: then they stay as they are, and go to the collector
   */
  turnEnded(zxid: Zxid, mayBeRead: boolean): void {
    while (this.#chunks.length > 1 && this.#chunks[0]!.lastZxid <= this.#releasableZxid) {
      const { bytes } = this.#chunks.shift()!
      if (!mayBeRead && this.#spares.length < sparesMax) this.#spares.push(bytes)
    }
    this.#releasableZxid = zxid
  }
}
