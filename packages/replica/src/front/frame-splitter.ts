/**
 * Splits a byte stream into frames, each an `int length` followed by that many bytes. It keeps the input that has not been released in one
 * pooled buffer. Offsets count the kept bytes from the start of the stream, so they stay valid when the buffer moves.
 *
 * A reader either has frames passed to it by {@link FrameSplitter.take}, which copies only those that must wait, or keeps all input and
 * follows it with a cursor of its own.
 */
import { assertInvariant, type BufferPool, purePlatform, readInt32 } from '@quorate/protocol'

const noBytes = new Uint8Array(0)

/** @returns whether to go on, or `later` to stop and be given the same frame again */
export type FrameHandler = (bytes: Uint8Array, start: number, end: number) => boolean | 'later'

export function invalidLength(length: number, lengthMax: number): string {
  return `Invalid frame length ${length}; expected 1 to ${lengthMax} bytes (jute.maxbuffer)`
}

export function shortFrame(length: number): string {
  return `A frame of ${length} bytes is shorter than the 8-byte request header`
}

export class FrameSplitter {
  /** Judges a frame above the maximum length, from its length prefix to the end of the input so far. It returns undefined to accept it. */
  longFrameProblem:
    | ((bytes: Uint8Array, start: number, end: number) => string | undefined)
    | undefined
  bytes: Uint8Array = noBytes
  /** The offsets of `bytes[0]`, of the first kept byte, and of the end of the input. */
  base = 0
  released = 0
  end = 0
  readonly #lengthMax: number
  readonly #pool: BufferPool | undefined

  constructor(lengthMax: number, pool?: BufferPool) {
    this.#lengthMax = lengthMax
    this.#pool = pool
  }

  get keptLength(): number {
    return this.end - this.released
  }

  /**
   * Passes each complete frame, without its length prefix, to `handle` until it returns false. The remaining input is kept for the next
   * call, which need not supply new bytes.
   * @returns an error message if a frame's length is invalid, otherwise undefined
   */
  take(bytes: Uint8Array, start: number, end: number, handle: FrameHandler): string | undefined {
    const isKept = this.keptLength > 0
    if (isKept) {
      this.keep(bytes, start, end)
      bytes = this.bytes
      start = this.released - this.base
      end = this.end - this.base
    }
    let problem: string | undefined
    for (let next: ReturnType<FrameHandler> = true; next === true && end - start >= 4;) {
      const frameEnd = start + 4 + readInt32(bytes, start)
      problem = this.#lengthProblem(bytes, start, end)
      if (problem !== undefined || frameEnd > end) break
      next = handle(bytes, start + 4, frameEnd)
      if (next !== 'later') start = frameEnd
    }
    if (problem !== undefined) start = end
    if (isKept) this.release(this.base + start)
    else this.keep(bytes, start, end)
    return problem
  }

  /** Adds input without splitting it. */
  keep(bytes: Uint8Array, start: number, end: number): void {
    if (start === end) return
    if (this.end - this.base + end - start > this.bytes.length) this.#makeRoom(end - start)
    purePlatform.copy(bytes, start, end, this.bytes, this.end - this.base)
    this.end += end - start
  }

  /** Forgets the input before this offset. */
  release(offset: number): void {
    assertInvariant(offset >= this.released && offset <= this.end, 'only kept input is released')
    this.released = offset
    if (offset < this.end) return
    this.#pool?.give(this.bytes)
    this.bytes = noBytes
    this.base = offset
  }

  /** Passes the complete kept frames to `handle` until it returns false. The frames stay. */
  peek(handle: FrameHandler): void {
    for (let at = this.released; this.end - at >= 4;) {
      const length = this.lengthAt(at)
      if (length <= 0 || length > this.end - at - 4) return
      at += 4 + length
      if (!handle(this.bytes, at - this.base - length, at - this.base)) return
    }
  }

  /** The length that the frame at this offset declares. */
  lengthAt(offset: number): number {
    return readInt32(this.bytes, offset - this.base)
  }

  /** A frame of an invalid length counts as complete, so that it is refused at once. */
  hasFrameAt(offset: number): boolean {
    const bodyBytes = this.end - offset - 4
    return (
      bodyBytes >= 0 && (this.lengthAt(offset) <= bodyBytes || this.problemAt(offset) !== undefined)
    )
  }

  problemAt(offset: number): string | undefined {
    return this.#lengthProblem(this.bytes, offset - this.base, this.end - this.base)
  }

  #lengthProblem(bytes: Uint8Array, start: number, end: number): string | undefined {
    const length = readInt32(bytes, start)
    if (length > 0 && length <= this.#lengthMax) return undefined
    if (length > 0 && this.longFrameProblem) return this.longFrameProblem(bytes, start, end)
    return invalidLength(length, this.#lengthMax)
  }

  #makeRoom(length: number): void {
    const { keptLength, bytes } = this
    const start = this.released - this.base
    // The spare half bounds the copying per byte of input. More would take a client with 64 KiB in flight out of the pool's sizes.
    const lengthMin = keptLength + (keptLength >>> 1) + length
    this.base = this.released
    if (lengthMin <= bytes.length && 4 * lengthMin > bytes.length)
      return void bytes.copyWithin(0, start, start + keptLength)
    this.bytes = this.#pool?.take(lengthMin) ?? new Uint8Array(lengthMin)
    if (keptLength === 0) return
    this.bytes.set(bytes.subarray(start, start + keptLength))
    this.#pool?.give(bytes)
  }
}
