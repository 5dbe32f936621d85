/** Codecs for the number formats of other libraries: big-endian integers for Curator, text for kazoo. */
import type { ValueCodec } from '@quorate/client/core'

/** Four bytes: Curator's SharedCount and DistributedAtomicInteger, kazoo's Counter with `support_curator`. */
export const int32Codec: ValueCodec<number> = {
  encode(value) {
    if (!Number.isInteger(value) || value < int32Min || value > int32Max)
      throw new RangeError(
        `${value} is not a signed 32-bit integer. Use atomicLong for larger integers.`,
      )
    const bytes = new Uint8Array(4)
    new DataView(bytes.buffer).setInt32(0, value)
    return bytes
  },
  decode(bytes) {
    return viewOf(bytes, 4).getInt32(0)
  },
}

/** Eight bytes: Curator's DistributedAtomicLong. Values beyond 2^53 would lose precision, so they are rejected. */
export const int64Codec: ValueCodec<number> = {
  encode(value) {
    if (!Number.isSafeInteger(value))
      throw new RangeError(
        `${value} is not a safe integer. Use an integer with a magnitude below 2^53.`,
      )
    const bytes = new Uint8Array(8)
    new DataView(bytes.buffer).setBigInt64(0, BigInt(value))
    return bytes
  },
  decode(bytes) {
    const value = viewOf(bytes, 8).getBigInt64(0)
    if (!Number.isSafeInteger(Number(value)))
      throw new RangeError(
        `The counter's value ${value} is too large for a JavaScript number to hold exactly.`,
      )
    return Number(value)
  },
}

/** Decimal text: kazoo's Counter. Beyond 2^53, adding 1 may leave a number unchanged, so such values are rejected. */
export function textNumberCodec(text: ValueCodec<string>): ValueCodec<number> {
  return {
    encode(value) {
      if (!canBeCounted(value))
        throw new RangeError(
          `Invalid counter value ${value}. Use a number with a magnitude below 2^53.`,
        )
      return text.encode(String(value))
    },
    decode(bytes) {
      const written = text.decode(bytes)
      const value = Number(written)
      if (written.trim() === '' || !Number.isFinite(value))
        throw new RangeError(`The counter contains "${written}", which is not a number.`)
      if (!canBeCounted(value))
        throw new RangeError(
          `The counter's value ${written} is too large for a JavaScript number to hold exactly.`,
        )
      return value
    },
  }
}

/** Decodes an empty node as `initial`, because kazoo creates a counter's node without a value. */
export function withInitial(codec: ValueCodec<number>, initial: number): ValueCodec<number> {
  return {
    encode: (value) => codec.encode(value),
    decode: (bytes) => (bytes === null || bytes.length === 0 ? initial : codec.decode(bytes)),
  }
}

function canBeCounted(value: number): boolean {
  return Math.abs(value) <= Number.MAX_SAFE_INTEGER
}

const int32Min = -0x8000_0000
const int32Max = 0x7fff_ffff

function viewOf(bytes: Uint8Array | null, length: number): DataView {
  if (bytes?.length !== length)
    throw new RangeError(
      `The counter has ${bytes?.length ?? 0} bytes instead of ${length}. Use the same counter type in all clients.`,
    )
  return new DataView(bytes.buffer, bytes.byteOffset, length)
}
