/**
 * The text of a server's cursor, which users keep in files, URLs and command lines.
 *
 *     "c" · base64url(cursor · CRC-32 of the cursor), without padding
 *
 * The letter names the format, and keeps the text from starting with a dash. The checksum rejects text that was truncated or mistyped,
 * which could otherwise name another position.
 */
import { writeInt32 } from '@quorate/protocol/jute/bytes'
import { base64Encode } from '@quorate/protocol/platform/base64'
import { crc32 } from '@quorate/protocol/platform/checksums'
import { kindOf } from '../codecs/value-kind.ts'
import { ZooKeeperError } from '../zookeeper-error.ts'

const formatLetter = 'c'
const checksumBytes = 4
const alphabet = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_'
const shownLengthMax = 80

/** @param prefix the first bytes of the cursor, if it comes in two parts */
export function cursorText(rest: Uint8Array, prefix: Uint8Array | null = null): string {
  const start = prefix?.length ?? 0
  const end = start + rest.length
  const bytes = new Uint8Array(end + checksumBytes)
  if (prefix !== null) bytes.set(prefix)
  bytes.set(rest, start)
  writeInt32(bytes, end, crc32(0, bytes, 0, end))
  const text = base64Encode(bytes).slice(0, Math.ceil((bytes.length * 4) / 3))
  return formatLetter + text.replaceAll('+', '-').replaceAll('/', '_')
}

/**
 * Parses an option that holds a cursor.
 * @returns null if the option is absent
 * @throws ZooKeeperError CursorInvalid; BadArguments if it is not a string
 */
export function parseCursor(
  text: string | undefined,
  { option, path }: { readonly option: string; readonly path: string },
): Uint8Array | null {
  if (text === undefined) return null
  if (typeof text !== 'string') {
    const message = `The option "${option}" for ${path} must be a string or undefined, but is ${kindOf(text)}.`
    throw new ZooKeeperError('BadArguments', { path, message })
  }
  const bytes = base64UrlDecode(text.slice(formatLetter.length))
  const cursor = bytes.slice(0, -checksumBytes)
  if (cursor.length > 0 && cursorText(cursor) === text) return cursor
  const shown = JSON.stringify(text.slice(0, shownLengthMax))
  const message = `${shown} is not a valid cursor. Pass the whole text, unchanged.`
  throw new ZooKeeperError('CursorInvalid', { path, message })
}

/** Other characters give arbitrary bytes, which do not encode to the same text. */
function base64UrlDecode(text: string): Uint8Array {
  const bytes = new Uint8Array(Math.floor((text.length * 3) / 4))
  let bits = 0
  let bitCount = 0
  let length = 0
  for (let at = 0; at < text.length; at++) {
    bits = (bits << 6) | (alphabet.indexOf(text[at]!) & 63)
    bitCount += 6
    if (bitCount >= 8) bytes[length++] = bits >> (bitCount -= 8)
  }
  return bytes
}
