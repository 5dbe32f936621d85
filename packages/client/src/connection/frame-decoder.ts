/**
 * Splits a byte stream into frames (`int length · bytes`).
 *
 * 1. A frame that lies entirely inside one chunk is delivered without a copy.
 * 2. At most one frame of `frameBytesMax` is buffered.
 * 3. A longer frame does not end the connection: its start is delivered, and the rest is skipped.
 */
import { replyHeaderLength } from '@quorate/protocol/client/connect-records'
import { readInt32 } from '@quorate/protocol/jute/bytes'

export interface FrameSink {
  /** A whole frame: `bytes[start, end)`, without its length. */
  frame(bytes: Uint8Array, start: number, end: number): void
  /** The first {@link oversizedStartBytes} of a frame that is too long. */
  oversized(bytes: Uint8Array, start: number, end: number): void
}

const lengthBytes = 4
/** The reply header, and the stream ID and xid with which a pushed page begins. */
const oversizedStartBytes = replyHeaderLength + 8
const nothing = new Uint8Array(0)

export class FrameDecoder {
  readonly #frameBytesMax: number
  #held: Uint8Array = nothing
  #heldLength = 0
  #skip = 0

  constructor(frameBytesMax: number) {
    this.#frameBytesMax = frameBytesMax
  }

  /** @throws Error for a negative length, after which the stream cannot be decoded */
  push(chunk: Uint8Array, sink: FrameSink): void {
    let at = 0
    while (at < chunk.length) at = this.#take(chunk, at, sink)
  }

  /** Consumes a whole frame, part of a frame, or bytes to skip. Returns the offset at which to continue. */
  #take(chunk: Uint8Array, at: number, sink: FrameSink): number {
    if (this.#skip > 0) {
      const skipped = Math.min(this.#skip, chunk.length - at)
      this.#skip -= skipped
      return at + skipped
    }
    if (this.#heldLength === 0 && chunk.length - at >= lengthBytes) {
      const length = readLength(chunk, at)
      const end = at + lengthBytes + length
      if (length <= this.#frameBytesMax && end <= chunk.length) {
        sink.frame(chunk, at + lengthBytes, end)
        return end
      }
    }
    return this.#takePiece(chunk, at, sink)
  }

  /** Appends bytes from the chunk to the buffered frame, and delivers the frame once it is complete. */
  #takePiece(chunk: Uint8Array, start: number, sink: FrameSink): number {
    const at = this.#hold(chunk, start, lengthBytes)
    if (this.#heldLength < lengthBytes) return at

    const length = readLength(this.#held, 0)
    const isOversized = length > this.#frameBytesMax
    const wanted = lengthBytes + (isOversized ? Math.min(length, oversizedStartBytes) : length)
    const next = this.#hold(chunk, at, wanted)
    if (this.#heldLength < wanted) return next

    const frame = this.#held
    this.#held = nothing
    this.#heldLength = 0
    if (isOversized) {
      this.#skip = lengthBytes + length - wanted
      sink.oversized(frame, lengthBytes, wanted)
    } else sink.frame(frame, lengthBytes, wanted)
    return next
  }

  #hold(chunk: Uint8Array, start: number, wanted: number): number {
    const end = Math.min(chunk.length, start + Math.max(0, wanted - this.#heldLength))
    if (this.#held.length < wanted) {
      const larger = new Uint8Array(wanted)
      larger.set(this.#held.subarray(0, this.#heldLength))
      this.#held = larger
    }
    this.#held.set(chunk.subarray(start, end), this.#heldLength)
    this.#heldLength += end - start
    return end
  }
}

function readLength(bytes: Uint8Array, at: number): number {
  const length = readInt32(bytes, at)
  if (length >= 0) return length
  throw new Error(
    `the peer sent the invalid frame length ${length}, so it is probably not a ZooKeeper server`,
  )
}
