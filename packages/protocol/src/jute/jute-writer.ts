/** Writes Jute fields one after the other into a buffer that grows. */
import { copyBytes } from '../platform/copy-bytes.ts'
import { highHalf, lowHalf, writeInt32 } from './bytes.ts'
import { utf8Length, utf8View, utf8Write } from '../platform/utf8.ts'
import { type SessionId, sessionIdHigh, sessionIdLow } from '../txn/zxid.ts'

/** Strings of up to this many code units are encoded in place. Longer ones are encoded once and copied, which saves a pass for their length. */
const directTextLengthMax = 64

/** Room for the short fields that follow a long value. Without it, the first of them would double the buffer and copy the value again. */
const spareBytes = 128

/** Supplies larger buffers to a writer, and takes back the ones that it has outgrown. */
export interface BufferPool {
  /** @returns at least `length` bytes, of any content */
  take(length: number): Uint8Array
  give(buffer: Uint8Array): void
}

export class JuteWriter {
  bytes: Uint8Array
  position = 0
  readonly #pool: BufferPool | undefined

  constructor(capacity = 256, pool?: BufferPool) {
    this.bytes = new Uint8Array(capacity)
    this.#pool = pool
  }

  /** What was written since the start or the last {@link clear}: a view, valid until the next write. */
  written(): Uint8Array {
    return this.bytes.subarray(0, this.position)
  }

  /** A copy of {@link written} that later writes do not affect. */
  copy(): Uint8Array {
    return this.bytes.slice(0, this.position)
  }

  clear(): this {
    this.position = 0
    return this
  }

  writeByte(value: number): void {
    // Grow in a separate statement first, because growing may replace `bytes`.
    const at = this.#grow(1)
    this.bytes[at] = value
  }

  writeBoolean(value: boolean): void {
    this.writeByte(value ? 1 : 0)
  }

  writeInt(value: number): void {
    const at = this.#grow(4)
    writeInt32(this.bytes, at, value)
  }

  /** A safe integer as a long. */
  writeLong(value: number): void {
    this.writeHalves(highHalf(value), lowHalf(value))
  }

  writeLongBits(value: bigint): void {
    // Most values are the ephemeral owner of a node that is not ephemeral.
    if (value === 0n) return this.writeHalves(0, 0)
    this.writeHalves(Number(BigInt.asIntN(32, value >> 32n)), Number(BigInt.asIntN(32, value)))
  }

  writeHalves(high: number, low: number): void {
    const at = this.#grow(8)
    writeInt32(this.bytes, at, high)
    writeInt32(this.bytes, at + 4, low)
  }

  writeSessionId(id: SessionId): void {
    this.writeHalves(sessionIdHigh(id), sessionIdLow(id))
  }

  writeBuffer(value: Uint8Array | null): void {
    if (value === null) this.writeInt(-1)
    else this.writeSpan(value, 0, value.length)
  }

  /** A buffer or string whose bytes are `source[start, end)`. */
  writeSpan(source: Uint8Array, start: number, end: number): void {
    this.writeInt(end - start)
    this.writeBytes(source, start, end)
  }

  /** Bytes as they are, without a length. */
  writeBytes(source: Uint8Array, start = 0, end: number = source.length): void {
    const at = this.#grow(end - start)
    copyBytes(source, start, end, this.bytes, at)
  }

  writeString(value: string | null): void {
    if (value === null) return this.writeInt(-1)
    if (value.length > directTextLengthMax) return this.writeBuffer(utf8View(value))
    const length = utf8Length(value)
    this.writeInt(length)
    const at = this.#grow(length)
    utf8Write(value, this.bytes, at)
  }

  /** Reserves `length` bytes and returns their offset. The caller must fill all of them, because they may hold stale data. */
  reserve(length: number): number {
    return this.#grow(length)
  }

  #grow(length: number): number {
    const at = this.position
    const end = at + length
    if (end > this.bytes.length) this.#enlarge(Math.max(2 * this.bytes.length, end + spareBytes))
    this.position = end
    return at
  }

  #enlarge(length: number): void {
    const larger = this.#pool?.take(length) ?? new Uint8Array(length)
    larger.set(this.written())
    this.#pool?.give(this.bytes)
    this.bytes = larger
  }
}
