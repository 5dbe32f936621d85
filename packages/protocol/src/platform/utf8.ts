/**
 * UTF-8 for spans of bytes. Decoding keeps a byte order mark. Malformed bytes and lone surrogates become U+FFFD.
 *
 * The client's core also runs without Node's `Buffer`, and Jest's jsdom has that but no `TextEncoder`. `Buffer` is the faster one.
 */

interface NodeBuffer {
  from(text: string): Uint8Array
  readonly prototype: {
    readonly utf8Slice?: (this: Uint8Array, start: number, end: number) => string
  }
}

const nodeBuffer = (globalThis as { readonly Buffer?: NodeBuffer }).Buffer
/** This works on any Uint8Array, and needs no view of the span. */
const utf8Slice = nodeBuffer?.prototype.utf8Slice

/** Names and paths are mostly short ASCII, which a loop copies faster than an encoder can be called. */
const copiedLengthMax = 64
const nonAscii = /[\u0080-\uffff]/

export function utf8Decode(bytes: Uint8Array, start = 0, end: number = bytes.length): string {
  if (utf8Slice !== undefined) return utf8Slice.call(bytes, start, end)
  return new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes.subarray(start, end))
}

export function utf8Encode(text: string): Uint8Array {
  if (!isShortAscii(text)) return new Uint8Array(utf8View(text))
  const bytes = new Uint8Array(text.length)
  copyAscii(text, bytes, 0)
  return bytes
}

/** Like {@link utf8Encode}, but the result may be a `Buffer` that shares its memory with others. Use it for bytes that are copied soon. */
export function utf8View(text: string): Uint8Array {
  return nodeBuffer?.from(text) ?? new TextEncoder().encode(text)
}

export function utf8Length(text: string): number {
  return nonAscii.test(text) ? utf8View(text).length : text.length
}

/** Writes `text` at `at`. `bytes` must have space for `utf8Length(text)` bytes. */
export function utf8Write(text: string, bytes: Uint8Array, at: number): void {
  if (isShortAscii(text)) copyAscii(text, bytes, at)
  else bytes.set(utf8View(text), at)
}

function isShortAscii(text: string): boolean {
  return text.length <= copiedLengthMax && !nonAscii.test(text)
}

function copyAscii(text: string, bytes: Uint8Array, at: number): void {
  for (let i = 0; i < text.length; i++) bytes[at + i] = text.charCodeAt(i)
}
