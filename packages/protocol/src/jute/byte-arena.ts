/**
 * Packs short-lived byte copies into shared chunks. A separate array of more than 64 bytes costs one call to the native allocator, and
 * another when it is collected.
 *
 * A returned copy is never overwritten. Retaining a copy keeps its whole chunk alive.
 */
export class ByteArena {
  #chunk: Uint8Array = new Uint8Array(0)
  #end = 0
  readonly #chunkBytes: number

  constructor(chunkBytes = 32_768) {
    this.#chunkBytes = chunkBytes
  }

  /** A copy of `bytes[start, end)`. */
  copy(bytes: Uint8Array, start = 0, end: number = bytes.length): Uint8Array {
    const length = end - start
    if (length <= onHeapBytesMax || length > this.#chunkBytes / 8) return bytes.slice(start, end)
    if (this.#end + length > this.#chunk.length) {
      this.#chunk = new Uint8Array(this.#chunkBytes)
      this.#end = 0
    }
    const at = this.#end
    this.#end += length
    this.#chunk.set(bytes.subarray(start, end), at)
    return this.#chunk.subarray(at, this.#end)
  }
}

/** Arrays up to this size need no off-heap allocation. */
const onHeapBytesMax = 64
