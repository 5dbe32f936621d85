/**
 * Stores the bytes of an engine's proposals in reusable chunks. Otherwise everything that a server logs would become garbage, and the
 * garbage collector lets tens of megabytes of it accumulate.
 */
import type { Zxid } from '@quorate/protocol/txn/zxid'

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

  /** Copies `bytes[start, end)`. The zxid must be higher than all earlier ones. */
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
   * The engine no longer needs the copies up to `zxid`. They are released at the end of the next event-loop iteration, because the host may
   * not have finished this one.
   * @param mayBeRead whether any copy may still be referenced. If so, the chunks are left to the garbage collector instead of being reused.
   */
  turnEnded(zxid: Zxid, mayBeRead: boolean): void {
    while (this.#chunks.length > 1 && this.#chunks[0]!.lastZxid <= this.#releasableZxid) {
      const { bytes } = this.#chunks.shift()!
      if (!mayBeRead && this.#spares.length < sparesMax) this.#spares.push(bytes)
    }
    this.#releasableZxid = zxid
  }
}
