/**
 * Copies serialized requests, which the client keeps until they are answered. A buffer for each would be the largest cost of a small write,
 * so small copies share buffers. Requests are answered in order, so a shared buffer is soon free.
 */
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { copyBytes } from '@quorate/protocol/platform/copy-bytes'

/** One pending request can keep this much memory alive. */
const sharedBytes = 16_384
const smallBytesMax = sharedBytes / 8

export class RequestCopies {
  #shared = new Uint8Array(0)
  #usedBytes = 0
  #scratch: JuteWriter | undefined

  copy(bytes: Uint8Array, start: number, end: number): Uint8Array {
    const length = end - start
    if (length > smallBytesMax) return bytes.slice(start, end)
    if (this.#usedBytes + length > this.#shared.length) {
      this.#shared = new Uint8Array(sharedBytes)
      this.#usedBytes = 0
    }
    const at = this.#usedBytes
    this.#usedBytes += length
    copyBytes(bytes, start, end, this.#shared, at)
    return this.#shared.subarray(at, at + length)
  }

  serialize(request: { write(writer: JuteWriter): void }): Uint8Array {
    const writer = this.#scratch ?? new JuteWriter(smallBytesMax)
    // A writer that has grown is not kept, also if the request throws.
    this.#scratch = undefined
    request.write(writer)
    if (writer.bytes.length > smallBytesMax) return writer.written()
    const copy = this.copy(writer.bytes, 0, writer.position)
    this.#scratch = writer.clear()
    return copy
  }
}
