/**
 * Output that waits for a peer's socket to drain. It is packed into blocks, because a socket retains the whole buffer of each write. That
 * is kilobytes for a watch event of a few bytes, and a peer that does not read may be sent a million events.
 */
const blockBytes = 16_384

export class WaitingOutput {
  length = 0
  readonly #blocks: Uint8Array[] = []
  /** Bytes that are free at the end of the last block. */
  #freeBytes = 0
  #isAfterShared = false

  /** Copies `bytes[start, end)`. */
  append(bytes: Uint8Array, start: number, end: number): void {
    const last = this.#blocks.at(-1)
    const fitting = Math.min(this.#freeBytes, end - start)
    last?.set(bytes.subarray(start, start + fitting), last.length - this.#freeBytes)
    this.#freeBytes -= fitting
    this.length += end - start
    const rest = end - start - fitting
    if (rest === 0) return
    // Between two shared bodies there is usually just a header.
    const block = Buffer.allocUnsafeSlow(this.#isAfterShared ? rest : Math.max(blockBytes, rest))
    this.#isAfterShared = false
    block.set(bytes.subarray(start + fitting, end))
    this.#blocks.push(block)
    this.#freeBytes = block.length - rest
  }

  /** Keeps the bytes themselves, which must never change. */
  appendShared(bytes: Uint8Array): void {
    this.#seal()
    this.#blocks.push(bytes)
    this.#isAfterShared = true
    this.length += bytes.length
  }

  /** Removes and returns the first block. There must be one. */
  shift(): Uint8Array {
    if (this.#blocks.length === 1) this.#seal()
    const block = this.#blocks.shift()!
    this.length -= block.length
    return block
  }

  /** Removes and returns all waiting output, in order. */
  take(): readonly Uint8Array[] {
    this.#seal()
    this.length = 0
    return this.#blocks.splice(0)
  }

  #seal(): void {
    if (this.#freeBytes > 0) this.#blocks.push(this.#blocks.pop()!.subarray(0, -this.#freeBytes))
    this.#freeBytes = 0
  }
}
