/** Converts values to and from the bytes of a node. */
import { bytesEqual } from '@quorate/protocol/jute/bytes'
import { utf8Decode, utf8View } from '@quorate/protocol/platform/utf8'
import { kindOf } from './value-kind.ts'

/** Converts values to and from the bytes of a node. */
export interface ValueCodec<V> {
  /** Returns the bytes to store, or null for no data. If it throws, the call is rejected with `InvalidValue`. */
  encode(value: V): Uint8Array | null
  /**
   * Returns the value for a node's bytes, which are null if the node has no data. The bytes are a view of a network buffer: copy them if
   * you keep them for long.
   */
  decode(bytes: Uint8Array | null): V
}

/** A validator that returns a typed value, such as a zod schema. Values are stored as JSON. A node without data is parsed as null. */
export interface Schema<V> {
  /** Returns the validated value, or throws. It must be synchronous and, unless `encode` is defined, must accept its own output. */
  parse(value: unknown): V
  /** Converts a value to the form that is stored as JSON. If it is not defined, the result of `parse` is stored. */
  encode?(value: V): unknown
}

/**
 * A codec for the values of nodes.
 *
 * - `'utf8'` (default): strings. A node without data reads as `''`. Bytes that are not valid UTF-8 fail with `InvalidValue`.
 * - `'bytes'`: a Uint8Array, or null for a node without data.
 * - `'json'`: any value that `JSON.stringify` accepts. A node without data reads as null.
 * - A {@link Schema}: JSON that is validated on every write and read.
 * - A {@link ValueCodec}: your own conversion.
 */
export type CodecChoice = 'utf8' | 'bytes' | 'json' | Schema<unknown> | ValueCodec<unknown>

/**
 * The type of the values that a codec reads and writes. An object with `parse` counts as a schema even if it also has `encode` and
 * `decode`, as zod's schemas do.
 */
export type ValueOf<C extends CodecChoice> = C extends 'utf8'
  ? string
  : C extends 'bytes'
    ? Uint8Array | null
    : C extends 'json'
      ? unknown
      : C extends { parse(value: unknown): infer V }
        ? V
        : C extends ValueCodec<infer V>
          ? V
          : never

/** Returns the codec that implements a {@link CodecChoice}. @throws TypeError if the argument is not a codec */
export function valueCodecOf(choice: CodecChoice): ValueCodec<unknown> {
  if (choice === 'utf8') return utf8Codec()
  if (choice === 'bytes') return bytesCodec
  if (choice === 'json') return jsonCodec()
  if (hasMethod(choice, 'parse')) return schemaCodec(choice)
  if (hasMethod(choice, 'encode') && hasMethod(choice, 'decode')) return choice
  throw new TypeError(
    "A codec must be 'utf8', 'bytes', 'json', a schema with parse, or an object with encode and decode",
  )
}

function hasMethod<N extends string>(
  value: unknown,
  name: N,
): value is Record<N, (value: never) => unknown> {
  return (
    typeof value === 'object' &&
    value !== null &&
    typeof (value as Record<string, unknown>)[name] === 'function'
  )
}

function utf8Codec(): ValueCodec<unknown> {
  return {
    encode(value) {
      if (typeof value !== 'string')
        throw new TypeError(
          `the utf8 codec requires a string, but the value is ${kindOf(value)}${value instanceof Uint8Array ? ". Use the option codec: 'bytes'" : ''}`,
        )
      if (!value.isWellFormed())
        throw new TypeError(
          'the string has a lone surrogate, which UTF-8 cannot represent. Call toWellFormed() to replace it',
        )
      return utf8View(value)
    },
    decode: (bytes) => (bytes === null ? '' : exactText(bytes)),
  }
}

/** @throws TypeError if the bytes are not valid UTF-8 */
function exactText(bytes: Uint8Array): string {
  const text = utf8Decode(bytes, 0, bytes.length)
  // The decoder replaces malformed input with U+FFFD, so only text with that character needs the costly comparison.
  if (text.includes('\ufffd') && !bytesEqual(utf8View(text), bytes))
    throw new TypeError(
      "the data is not valid UTF-8. To read binary data, use the option codec: 'bytes'",
    )
  return text
}

/** Reads any bytes as text, with U+FFFD for malformed input. It is for labels, and for text whose parser has its own rule for damage. */
export const lenientText: ValueCodec<string> = {
  encode: utf8View,
  decode: (bytes) => (bytes === null ? '' : utf8Decode(bytes)),
}

const bytesCodec: ValueCodec<unknown> = {
  encode(value) {
    if (value !== null && !(value instanceof Uint8Array))
      throw new TypeError(
        `the bytes codec requires a Uint8Array or null, but the value is ${kindOf(value)}`,
      )
    return value
  },
  // Copy, because the bytes are a view of the socket's buffer, which the value would otherwise keep alive.
  decode: (bytes) => bytes?.slice() ?? null,
}

function jsonCodec(): ValueCodec<unknown> {
  return {
    encode(value) {
      const text: string | undefined = JSON.stringify(value)
      if (text === undefined)
        throw new TypeError(`the value is ${kindOf(value)}, which JSON cannot represent`)
      return utf8View(text)
    },
    decode(bytes) {
      if (bytes === null || bytes.length === 0) return null
      return JSON.parse(exactText(bytes)) as unknown
    },
  }
}

function schemaCodec(schema: Schema<unknown>): ValueCodec<unknown> {
  const json = jsonCodec()
  return {
    encode(value) {
      const written = schema.encode === undefined ? schema.parse(value) : schema.encode(value)
      return json.encode(settled(written))
    },
    decode: (bytes) => settled(schema.parse(json.decode(bytes))),
  }
}

/** @throws TypeError for a promise, because values are validated synchronously */
function settled(value: unknown): unknown {
  if (hasMethod(value, 'then'))
    throw new TypeError('the schema returned a promise. Use a synchronous schema')
  return value
}
