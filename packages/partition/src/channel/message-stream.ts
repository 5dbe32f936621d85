/** Turns messages into the byte stream of a channel, and back. */
import type { PeerLink } from '@quorate/consensus/engine/peer-link'
import { readInt32, writeInt32 } from '@quorate/protocol/jute/bytes'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { malformed } from './call-codec.ts'
import { type Message, readMessage, writeMessage } from './messages.ts'

/** Enough for the largest multiRead, or for a handover of millions of watches. */
const frameBytesMax = 256 * 1_048_576
const headerBytes = 5
/** A buffer that has grown beyond this is not used again. */
const keptBytesMax = 4 * 1_048_576
const initialBytes = 1_024
/** Consecutive frames of one lane share a message up to this length. */
const sharedBytesMax = 65_536

/** Gathers messages for one write. */
export class MessageWriter {
  readonly #out: JuteWriter
  /** The lane whose `input` is the last message, or −1. */
  #openLane = -1
  #openAt = 0

  constructor() {
    this.#out = new JuteWriter(initialBytes)
  }

  get gatheredBytes(): number {
    return this.#out.position
  }

  /** @returns false if the message is too long; nothing is written then */
  write(message: Message): boolean {
    const out = this.#out
    const at = out.reserve(4)
    writeMessage(out, message)
    this.#openLane = -1
    const length = out.position - at - 4
    if (length > frameBytesMax) out.position = at
    else writeInt32(out.bytes, at, length)
    return length <= frameBytesMax
  }

  /** Adds a client's frame, which comes without its length, to the input of a lane. */
  writeInput(lane: number, bytes: Uint8Array, start: number, end: number): void {
    const out = this.#out
    if (lane !== this.#openLane || out.position - this.#openAt > sharedBytesMax) {
      this.#openAt = out.position
      this.write({ type: 'input', id: lane, bytes, start, end: start })
      this.#openLane = lane
    }
    out.writeSpan(bytes, start, end)
    writeInt32(out.bytes, this.#openAt, out.position - this.#openAt - 4)
  }

  flush(link: PeerLink): void {
    const out = this.#out
    const { bytes, position } = out
    if (position === 0) return
    this.#openLane = -1
    out.clear()
    if (!link.write(bytes, 0, position) || bytes.length > keptBytesMax)
      out.bytes = new Uint8Array(Math.min(Math.max(initialBytes, position), keptBytesMax))
  }
}

/** Reads whole frames where they lie. Only a frame that spans two chunks is copied. */
export class MessageReader {
  readonly #reader: JuteReader
  readonly #partial: JuteWriter
  readonly #handle: (message: Message) => void

  constructor(handle: (message: Message) => void) {
    this.#reader = new JuteReader(new Uint8Array(0), 0, 0, { lengthMax: frameBytesMax })
    this.#partial = new JuteWriter(initialBytes)
    this.#handle = handle
  }

  /** @throws JuteError if the stream is malformed. It cannot be read further. */
  take(chunk: Uint8Array, start: number, end: number): void {
    // The replica keeps requests with `slice`, which does not copy a Buffer.
    const bytes =
      chunk.constructor === Uint8Array
        ? chunk
        : new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.length)
    let at = this.#partial.position > 0 ? this.#complete(bytes, start, end) : start
    while (end - at >= 4) {
      const next = at + 4 + lengthAt(bytes, at)
      if (next > end) break
      this.#handle(readMessage(this.#reader.reset(bytes, at + 4, next)))
      at = next
    }
    if (at < end) this.#partial.writeBytes(bytes, at, end)
  }

  /** Adds to the partial frame, and handles it once it is whole. Returns the position of the first unused byte. */
  #complete(bytes: Uint8Array, start: number, end: number): number {
    const partial = this.#partial
    const lengthEnd = Math.min(end, start + Math.max(0, 4 - partial.position))
    partial.writeBytes(bytes, start, lengthEnd)
    if (partial.position < 4) return end
    const total = 4 + lengthAt(partial.bytes, 0)
    const frameEnd = Math.min(end, lengthEnd + total - partial.position)
    partial.writeBytes(bytes, lengthEnd, frameEnd)
    if (partial.position < total) return end
    const frame = partial.clear().bytes
    if (frame.length > keptBytesMax) partial.bytes = new Uint8Array(initialBytes)
    this.#handle(readMessage(this.#reader.reset(frame, 4, total)))
    return frameEnd
  }
}

function lengthAt(bytes: Uint8Array, at: number): number {
  const length = readInt32(bytes, at)
  if (length < headerBytes || length > frameBytesMax)
    throw malformed(`invalid frame length ${length}; expected ${headerBytes} to ${frameBytesMax}`)
  return length
}
