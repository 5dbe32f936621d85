/**
 * Splits a byte stream into frames, each an `int length` followed by that many bytes. It keeps the input that has not been released in one
 * pooled buffer. Offsets count the kept bytes from the start of the stream, so they stay valid when the buffer moves.
 *
 * A reader either has frames passed to it by {@link FrameSplitter.take}, which copies only those that must wait, or keeps all input and
 * follows it with a cursor of its own.
 */
import { readInt32, writeInt32 } from '@quorate/protocol/jute/bytes'
import type { BufferPool } from '@quorate/protocol/jute/jute-writer'
import { copyBytes } from '@quorate/protocol/platform/copy-bytes'
import { assertInvariant } from '@quorate/protocol/platform/invariant'

const noBytes = new Uint8Array(0)
/** The xid and the type of a request. */
const headerBytes = 8

/** `shorten` keeps only the frame's header, which must have arrived. The rest is discarded as it arrives. */
export type FrameVerdict = 'accept' | 'shorten' | 'invalid'

/** @returns whether to go on, or `later` to stop and be given the same frame again */
export type FrameHandler = (bytes: Uint8Array, start: number, end: number) => boolean | 'later'

function invalidLength(length: number, lengthMax: number): string {
  return `Invalid frame length ${length}; expected 1 to ${lengthMax} bytes (jute.maxbuffer)`
}

export function shortFrame(length: number): string {
  return `A frame of ${length} bytes is shorter than the 8-byte request header`
}

export class FrameSplitter {
  /** Judges a frame above the maximum length, from its length prefix to the end of the input so far. Default: it is invalid. */
  judgeLongFrame: ((bytes: Uint8Array, start: number, end: number) => FrameVerdict) | undefined
  bytes: Uint8Array = noBytes
  /** The offsets of `bytes[0]`, of the first kept byte, and of the end of the input. */
  base = 0
  released = 0
  end = 0
  readonly #lengthMax: number
  readonly #pool: BufferPool | undefined
  /** How much of a shortened frame has yet to arrive. */
  #unwantedLength = 0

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
    if (this.#unwantedLength > 0) start = this.#skipUnwanted(start, end)
    const isKept = this.keptLength > 0
    if (isKept) {
      this.keep(bytes, start, end)
      bytes = this.bytes
      start = this.released - this.base
      end = this.end - this.base
    }
    let verdict: FrameVerdict = 'accept'
    for (let next: ReturnType<FrameHandler> = true; next === true && end - start >= 4;) {
      const frameEnd = start + 4 + readInt32(bytes, start)
      verdict = this.#judge(bytes, start, end)
      if (verdict !== 'accept' || frameEnd > end) break
      next = handle(bytes, start + 4, frameEnd)
      if (next !== 'later') start = frameEnd
    }
    const problem =
      verdict === 'invalid' ? invalidLength(readInt32(bytes, start), this.#lengthMax) : undefined
    if (problem !== undefined) start = end
    if (isKept) this.release(this.base + start)
    else this.keep(bytes, start, end)
    if (verdict !== 'shorten') return problem
    this.#shorten(this.released)
    return this.take(noBytes, 0, 0, handle)
  }

  /** Adds input without splitting it. */
  keep(bytes: Uint8Array, start: number, end: number): void {
    if (this.#unwantedLength > 0) start = this.#skipUnwanted(start, end)
    if (start === end) return
    if (this.end - this.base + end - start > this.bytes.length) this.#makeRoom(end - start)
    copyBytes(bytes, start, end, this.bytes, this.end - this.base)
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

  /** A frame of an invalid length counts as complete, so that it is refused at once. The frame may be shortened by this call. */
  hasFrameAt(offset: number): boolean {
    if (this.end - offset < 4) return false
    return (
      this.#isCompleteAt(offset) ||
      this.problemAt(offset) !== undefined ||
      this.#isCompleteAt(offset)
    )
  }

  /** The frame may be shortened by this call. */
  problemAt(offset: number): string | undefined {
    const verdict = this.#judge(this.bytes, offset - this.base, this.end - this.base)
    if (verdict === 'shorten') this.#shorten(offset)
    return verdict === 'invalid' ? invalidLength(this.lengthAt(offset), this.#lengthMax) : undefined
  }

  #isCompleteAt(offset: number): boolean {
    return this.lengthAt(offset) <= this.end - offset - 4
  }

  #judge(bytes: Uint8Array, start: number, end: number): FrameVerdict {
    const length = readInt32(bytes, start)
    if (length <= 0) return 'invalid'
    if (length <= this.#lengthMax) return 'accept'
    return this.judgeLongFrame?.(bytes, start, end) ?? 'invalid'
  }

  /** Removes the body of the kept frame at this offset. Later input moves up. */
  #shorten(offset: number): void {
    const bodyStart = offset + 4 + headerBytes
    const bodyLength = this.lengthAt(offset) - headerBytes
    const arrivedLength = Math.min(bodyLength, this.end - bodyStart)
    assertInvariant(arrivedLength >= 0, 'a frame is shortened after its header has arrived')
    const at = bodyStart - this.base
    writeInt32(this.bytes, offset - this.base, headerBytes)
    this.bytes.copyWithin(at, at + arrivedLength, this.end - this.base)
    this.end -= arrivedLength
    this.#unwantedLength += bodyLength - arrivedLength
  }

  /** @returns where the wanted input starts */
  #skipUnwanted(start: number, end: number): number {
    const length = Math.min(this.#unwantedLength, end - start)
    this.#unwantedLength -= length
    return start + length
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
