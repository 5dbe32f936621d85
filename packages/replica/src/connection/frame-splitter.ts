/**
 * Splits a byte stream into frames, each an `int length` followed by that many bytes. Complete frames are passed on without copying. Only
 * one incomplete frame is buffered, unless the handler stops: then all remaining input is buffered.
 */
import { readInt32 } from '@quorate/protocol'

const noBytes = new Uint8Array(0)

/** @returns whether to go on, or `later` to stop and be given the same frame again */
export type FrameHandler = (bytes: Uint8Array, start: number, end: number) => boolean | 'later'

export function invalidLength(length: number, lengthMax: number): string {
  return `Invalid frame length ${length}; expected 1 to ${lengthMax} bytes (jute.maxbuffer)`
}

export class FrameSplitter {
  /** Judges a frame above the maximum length, from its length prefix to the end of the input so far. It returns undefined to accept it. */
  longFrameProblem:
    | ((bytes: Uint8Array, start: number, end: number) => string | undefined)
    | undefined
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
    const length = this.#keptLength
    const isIncomplete = start < end && length >= 4 && length - 4 < readInt32(kept, 0)
    const problem = isIncomplete ? this.#lengthProblem(kept, 0, length) : undefined
    if (isIncomplete && problem === undefined) return undefined
    // Release the buffer now, so that one large frame does not hold its memory for the life of the connection.
    this.#kept = noBytes
    this.#keptLength = 0
    return problem ?? this.#split(kept, 0, length, handle, true)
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
        const problem = this.#lengthProblem(bytes, at, end)
        if (problem !== undefined) return problem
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

  #lengthProblem(bytes: Uint8Array, start: number, end: number): string | undefined {
    const length = readInt32(bytes, start)
    if (length > 0 && length <= this.#lengthMax) return undefined
    if (length > 0 && this.longFrameProblem) return this.longFrameProblem(bytes, start, end)
    return invalidLength(length, this.#lengthMax)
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
