/**
 * Splits a byte stream into frames, each an `int length` followed by that many bytes. Complete frames are passed on without copying. Only
 * one incomplete frame is buffered, unless the handler stops: then all remaining input is buffered.
 */
import { readInt32 } from '@quorate/protocol'

const noBytes = new Uint8Array(0)

/** @returns whether to go on, or `later` to stop and be given the same frame again */
export type FrameHandler = (bytes: Uint8Array, start: number, end: number) => boolean | 'later'

export class FrameSplitter {
  readonly #lengthMax: number
  #kept: Uint8Array = noBytes
  #keptLength = 0

  constructor(lengthMax: number) {
    this.#lengthMax = lengthMax
  }

  /** The bytes buffered for the next call: an incomplete frame, or the input after the frame at which the handler stopped. */
  get keptLength(): number {
    return this.#keptLength
  }

  /**
   * Passes each complete frame, without its length prefix, to `handle` until it returns false. The remaining input is buffered for the next
   * call, which need not supply new bytes.
   * @returns an error message if a frame's length is invalid, otherwise undefined
   */
  take(bytes: Uint8Array, start: number, end: number, handle: FrameHandler): string | undefined {
    if (this.#keptLength === 0) return this.#split(bytes, start, end, handle)
    const kept = this.#append(bytes, start, end)
    if (this.#isFirstIncomplete(kept) && start < end) return undefined
    const length = this.#keptLength
    // Release the buffer now, so that one large frame does not hold its memory for the life of the connection.
    this.#kept = noBytes
    this.#keptLength = 0
    return this.#split(kept, 0, length, handle, true)
  }

  /** Buffers input for the next {@link take}, without splitting it. */
  keep(bytes: Uint8Array, start: number, end: number): void {
    if (start < end) this.#append(bytes, start, end)
  }

  /** Passes the complete buffered frames to `handle` until it returns false. The frames stay buffered. */
  peek(handle: FrameHandler): void {
    for (let at = 0; this.#keptLength - at >= 4;) {
      const length = readInt32(this.#kept, at)
      if (length <= 0 || length > this.#keptLength - at - 4) return
      at += 4 + length
      if (!handle(this.#kept, at - length, at)) return
    }
  }

  #split(
    bytes: Uint8Array,
    start: number,
    end: number,
    handle: FrameHandler,
    isOwn = false,
  ): string | undefined {
    let at = start
    let next: ReturnType<FrameHandler> = true
    while (next === true && end - at >= 4) {
      const length = readInt32(bytes, at)
      if (length <= 0 || length > this.#lengthMax) {
        return `Invalid frame length ${length}; expected 1 to ${this.#lengthMax} bytes (jute.maxbuffer)`
      }
      if (end - at - 4 < length) break
      next = handle(bytes, at + 4, at + 4 + length)
      if (next !== 'later') at += 4 + length
    }
    if (at === end) return undefined
    // Input that is handled a little at a time is not copied each time.
    if (isOwn && next === 'later' && this.#keptLength === 0) {
      this.#kept = bytes.subarray(at)
      this.#keptLength = end - at
    } else this.#append(bytes, at, end)
    return undefined
  }

  /** A frame with an invalid length counts as complete, so that it is rejected at once. */
  #isFirstIncomplete(kept: Uint8Array): boolean {
    if (this.#keptLength < 4) return true
    const length = readInt32(kept, 0)
    return length <= this.#lengthMax && this.#keptLength - 4 < length
  }

  #append(bytes: Uint8Array, start: number, end: number): Uint8Array {
    const length = this.#keptLength + (end - start)
    if (length > this.#kept.length) {
      const larger = new Uint8Array(Math.max(length, 2 * this.#kept.length))
      larger.set(this.#kept.subarray(0, this.#keptLength))
      this.#kept = larger
    }
    this.#kept.set(bytes.subarray(start, end), this.#keptLength)
    this.#keptLength = length
    return this.#kept
  }
}
