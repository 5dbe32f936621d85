/** Decodes the text files that operators write. Windows tools save them as UTF-16, and all others as UTF-8 or a superset of ASCII. */

export type TextEncoding = 'utf-8' | 'utf-16le' | 'utf-16be'

/** UTF-16 starts with a byte order mark, or with an ASCII character, which has one zero byte. */
export function encodingOf(bytes: Uint8Array): TextEncoding {
  const start = Buffer.from(bytes.subarray(0, 2)).toString('hex')
  if (/^(?:fffe|(?!00)..00)$/.test(start)) return 'utf-16le'
  return /^(?:feff|00(?!00)..)$/.test(start) ? 'utf-16be' : 'utf-8'
}

/** Returns the text without its byte order mark. Invalid bytes become U+FFFD. */
export function decodeText(bytes: Uint8Array): string {
  return new TextDecoder(encodingOf(bytes)).decode(bytes)
}
