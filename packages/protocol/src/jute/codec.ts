/**
 * Declarative record codecs. A codec is a pair of functions, and a record's codec is built from its fields' codecs in wire order. Clients,
 * tools and tests use these. The server's request path decodes the few hot records by hand, and tests check that the two agree.
 */
import { spanEquals } from './bytes.ts'
import { JuteError } from './jute-error.ts'
import { JuteReader } from './jute-reader.ts'
import { JuteWriter } from './jute-writer.ts'
import type { SessionId, Zxid } from '../txn/zxid.ts'

export interface Codec<T> {
  encode(writer: JuteWriter, value: T): void
  decode(reader: JuteReader): T
}

export type Decoded<C> = C extends Codec<infer T> ? T : never

export const byte: Codec<number> = { encode: (w, v) => w.writeByte(v), decode: (r) => r.readByte() }
export const boolean: Codec<boolean> = {
  encode: (w, v) => w.writeBoolean(v),
  decode: (r) => r.readBoolean(),
}
export const int: Codec<number> = { encode: (w, v) => w.writeInt(v), decode: (r) => r.readInt() }
/** A long that is a safe integer: zxids, times, counts. */
export const long: Codec<number> = { encode: (w, v) => w.writeLong(v), decode: (r) => r.readLong() }
/**
 * A zxid is a long on the wire.
 * @alias
 */
export const zxid: Codec<Zxid> = long
export const longBits: Codec<bigint> = {
  encode: (w, v) => w.writeLongBits(v),
  decode: (r) => r.readLongBits(),
}
export const sessionId: Codec<SessionId> = {
  encode: (w, v) => w.writeSessionId(v),
  decode: (r) => r.readSessionId(),
}
export const buffer: Codec<Uint8Array | null> = {
  encode: (w, v) => w.writeBuffer(v),
  decode: (r) => r.readBuffer(),
}
/** A string that may be null on the wire. */
export const nullableString: Codec<string | null> = {
  encode: (w, v) => w.writeString(v),
  decode: (r) => r.readString(),
}
/** A string; null is refused with JUTE_NULL. */
export const string: Codec<string> = {
  encode: (w, v) => w.writeString(v),
  decode: readRequiredString,
}

/** Elements in order; a null vector (count −1) reads as null. */
export function nullableVector<T>(element: Codec<T>): Codec<readonly T[] | null> {
  return {
    encode(writer, values) {
      writer.writeInt(values === null ? -1 : values.length)
      for (const value of values ?? []) element.encode(writer, value)
    },
    decode(reader) {
      const count = reader.readCount()
      if (count < 0) return null
      const values: T[] = []
      for (let i = 0; i < count; i++) values.push(element.decode(reader))
      return values
    },
  }
}

/** Elements in order; a null vector reads as an empty one. */
export function vector<T>(element: Codec<T>): Codec<readonly T[]> {
  const inner = nullableVector(element)
  return { encode: (w, v) => inner.encode(w, v), decode: (r) => inner.decode(r) ?? [] }
}

/** Fields in the order of the object's keys, which is the wire order. */
export function record<F extends Record<string, unknown>>(fields: {
  readonly [K in keyof F]: Codec<F[K]>
}): Codec<Readonly<F>> {
  const names = Object.keys(fields)
  const codecs = Object.values(fields) as Codec<unknown>[]
  const { length } = names
  return {
    encode(writer, value) {
      for (let at = 0; at < length; at++) codecs[at]!.encode(writer, value[names[at]!])
    },
    decode(reader) {
      const value: Record<string, unknown> = {}
      for (let at = 0; at < length; at++) value[names[at]!] = codecs[at]!.decode(reader)
      return value as Readonly<F>
    },
  }
}

/**
 * For a field that mostly has the same value in consecutive records, such as an ACL. It codes each run of values once, and their records
 * share the decoded value. Create one for each message.
 */
export function repeating<T extends object>(inner: Codec<T>): Codec<T> {
  let last: T | undefined
  let lastBytes: Uint8Array = new Uint8Array(0)
  return {
    encode(writer, value) {
      if (value === last) return writer.writeBytes(lastBytes)
      const start = writer.position
      inner.encode(writer, value)
      last = value
      lastBytes = writer.bytes.slice(start, writer.position)
    },
    decode(reader) {
      const { bytes, position } = reader
      const end = Math.min(position + lastBytes.length, reader.end)
      if (last !== undefined && spanEquals(lastBytes, bytes, position, end)) reader.position = end
      else {
        last = inner.decode(reader)
        lastBytes = bytes.subarray(position, reader.position)
      }
      return last
    },
  }
}

export function encode<T>(codec: Codec<T>, value: T): Uint8Array {
  const writer = new JuteWriter()
  codec.encode(writer, value)
  return writer.copy()
}

/** Decodes the record at the start of `bytes`. Trailing bytes are ignored, as in Apache ZooKeeper. */
export function decode<T>(codec: Codec<T>, bytes: Uint8Array): T {
  return codec.decode(new JuteReader(bytes))
}

function readRequiredString(reader: JuteReader): string {
  const at = reader.position
  const value = reader.readString()
  if (value === null) throw new JuteError('JUTE_NULL', `the string at byte ${at} must not be null`)
  return value
}
