/**
 * A pool of the buffers that collect replies between two socket writes, shared by all connections. Most replies are small, and after an
 * fsync every writing client gets some at the same time, so the pool has many small buffers and fewer large ones.
 *
 * Each new buffer is allocated outside the JavaScript heap. A few thousand allocations per second pause the server for milliseconds at a
 * time.
 */
import type { BufferPool } from '@quorate/protocol/jute/jute-writer'

const classes = [
  { bytes: 256, spareMax: 1_024 },
  { bytes: 2 * 1024, spareMax: 1_024 },
  { bytes: 16 * 1024, spareMax: 128 },
  { bytes: 128 * 1024, spareMax: 32 },
] as const
const largestBytes = classes[3].bytes
/** The smallest buffers are cut from one allocation of this size. */
const slabBytes = 8 * 1024

export class ReplyBuffers implements BufferPool {
  readonly #spares: readonly Uint8Array[][] = classes.map(() => [])

  /** @param lengthExpected the size of the connection's last flush, which is a good estimate for the next one */
  takeFirst(lengthExpected: number): Uint8Array {
    return this.take(Math.min(lengthExpected, largestBytes))
  }

  take(length: number): Uint8Array {
    if (length > largestBytes) return new Uint8Array(length)
    let at = 0
    while (length > classes[at]!.bytes) at++
    const spares = this.#spares[at]!
    const { bytes } = classes[at]!
    if (at === 0 && spares.length === 0) {
      const slab = new ArrayBuffer(slabBytes)
      for (let start = 0; start < slabBytes; start += bytes)
        spares.push(new Uint8Array(slab, start, bytes))
    }
    return spares.pop() ?? new Uint8Array(bytes)
  }

  /** Returns a buffer to the pool. A buffer whose size is not one of the size classes is left to the garbage collector. */
  give(buffer: Uint8Array): void {
    const at = classes.findIndex(({ bytes }) => bytes === buffer.length)
    if (at !== -1 && this.#spares[at]!.length < classes[at]!.spareMax)
      this.#spares[at]!.push(buffer)
  }
}
