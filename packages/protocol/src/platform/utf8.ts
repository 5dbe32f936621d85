/** UTF-8 for spans of bytes. Decoding keeps a byte order mark. Malformed bytes and lone surrogates become U+FFFD. */

const encoder = new TextEncoder()
const decoder = new TextDecoder('utf-8', { ignoreBOM: true })

interface NodeGlobals {
  readonly Buffer?: {
    readonly prototype: {
      readonly utf8Slice?: (this: Uint8Array, start: number, end: number) => string
    }
  }
}

/** Node's decoder needs no view of the span, and halves the time to read a list of names. The client's core also runs without Node. */
const utf8Slice = (globalThis as NodeGlobals).Buffer?.prototype.utf8Slice

/** Names and paths are mostly short ASCII, which a loop copies in a quarter of the time that a call of the encoder takes. */
const copiedLengthMax = 64
const nonAscii = /[\u0080-\uffff]/

export function utf8Decode(bytes: Uint8Array, start = 0, end: number = bytes.length): string {
  return utf8Slice?.call(bytes, start, end) ?? decoder.decode(bytes.subarray(start, end))
}

export function utf8Encode(text: string): Uint8Array {
  if (text.length > copiedLengthMax || nonAscii.test(text)) return encoder.encode(text)
  const bytes = new Uint8Array(text.length)
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i)
  return bytes
}

export function utf8Length(text: string): number {
  return nonAscii.test(text) ? encoder.encode(text).length : text.length
}

/** Writes `text` at `at`. `bytes` must have space for `utf8Length(text)` bytes. */
export function utf8Write(text: string, bytes: Uint8Array, at: number): void {
  if (text.length > copiedLengthMax || nonAscii.test(text))
    encoder.encodeInto(text, bytes.subarray(at))
  else for (let i = 0; i < text.length; i++) bytes[at + i] = text.charCodeAt(i)
}
