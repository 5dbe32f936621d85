/**
 * Reads Jute fields sequentially from a span of bytes.
 *
 * A reader can be reused for another span ({@link JuteReader.reset}), so the request path does not allocate one per frame. Every method
 * throws a JuteError instead of reading past the end.
 */
import { utf8Decode } from '../platform/utf8.ts'
import { readInt32, readUint32 } from './bytes.ts'
import { JuteError } from './jute-error.ts'
import { type SessionId, sessionIdOf } from '../txn/zxid.ts'

/** Apache ZooKeeper's default for `jute.maxbuffer`. */
export const juteMaxBufferDefault = 0xfffff

export interface JuteReaderOptions {
  /** The maximum length of a string or buffer in bytes. By default, only the available bytes limit it. */
  readonly lengthMax?: number
}

export class JuteReader {
  bytes: Uint8Array
  position: number
  end: number
  readonly #lengthMax: number

  constructor(
    bytes: Uint8Array,
    start = 0,
    end: number = bytes.length,
    options: JuteReaderOptions = {},
  ) {
    this.bytes = bytes
    this.position = start
    this.end = end
    this.#lengthMax = options.lengthMax ?? 0x7fff_ffff
  }

  reset(bytes: Uint8Array, start: number, end: number): this {
    this.bytes = bytes
    this.position = start
    this.end = end
    return this
  }

  get remaining(): number {
    return this.end - this.position
  }

  readByte(): number {
    return this.bytes[this.#take(1)]!
  }

  /** Any byte but 0 is true. */
  readBoolean(): boolean {
    return this.readByte() !== 0
  }

  readInt(): number {
    return readInt32(this.bytes, this.#take(4))
  }

  /** A long that is a zxid, a time or a count: a safe integer, else JUTE_LONG_RANGE. */
  readLong(): number {
    const at = this.#take(8)
    const high = readInt32(this.bytes, at)
    if (high >= 0x20_0000 || high < -0x20_0000) {
      throw new JuteError(
        'JUTE_LONG_RANGE',
        `the long at byte ${at} is out of range: its upper 32 bits (the epoch, in a zxid) are ${high}; expected −2^21 to 2^21 − 1`,
      )
    }
    return high * 0x1_0000_0000 + readUint32(this.bytes, at + 4)
  }

  /** Reads a long with all 64 bits, as a bigint. */
  readLongBits(): bigint {
    const at = this.#take(8)
    const high = readInt32(this.bytes, at)
    const low = readUint32(this.bytes, at + 4)
    // Fast path: most values are the ephemeral owner of a non-ephemeral node, which is 0.
    return high === 0 && low === 0 ? 0n : (BigInt(high) << 32n) | BigInt(low)
  }

  readSessionId(): SessionId {
    const at = this.#take(8)
    return sessionIdOf(readInt32(this.bytes, at), readInt32(this.bytes, at + 4))
  }

  /**
   * Steps over a string or buffer and returns its length, or −1 for null. The bytes end at the new
   * {@link position}: they are `bytes[position - length, position)`.
   */
  skipBuffer(): number {
    const at = this.#take(4)
    const length = readInt32(this.bytes, at)
    if (length === -1) return -1
    if (length < 0 || length > this.#lengthMax) {
      throw new JuteError(
        'JUTE_LENGTH',
        `the length at byte ${at} is ${length}; expected −1 (null) or 0 to ${this.#lengthMax}`,
      )
    }
    this.#take(length)
    return length
  }

  /** A view (no copy) of the buffer's bytes, or null. */
  readBuffer(): Uint8Array | null {
    const length = this.skipBuffer()
    return length < 0 ? null : this.bytes.subarray(this.position - length, this.position)
  }

  readString(): string | null {
    const length = this.skipBuffer()
    return length < 0 ? null : utf8Decode(this.bytes, this.position - length, this.position)
  }

  /** Reads the count of a vector, where −1 means null. The count has no upper limit: the available bytes bound the elements. */
  readCount(): number {
    const at = this.#take(4)
    const count = readInt32(this.bytes, at)
    if (count < -1)
      throw new JuteError(
        'JUTE_LENGTH',
        `the vector count at byte ${at} is ${count}; expected −1 (null) or more`,
      )
    return count
  }

  #take(length: number): number {
    const at = this.position
    if (length > this.end - at) {
      throw new JuteError(
        'JUTE_TRUNCATED',
        `the record is truncated: it ends at byte ${this.end}, but a field of ${length} bytes starts at byte ${at}`,
      )
    }
    this.position = at + length
    return at
  }
}
