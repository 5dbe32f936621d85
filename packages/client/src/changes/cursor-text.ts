/**
 * The text of a server's cursor, which users keep in files, URLs and command lines.
 *
 *     "c" · base64url(cursor · CRC-32 of the cursor), without padding
 *
 * The letter names the format, and keeps the text from starting with a dash. The checksum rejects text that was truncated or mistyped,
 * which could otherwise name another position.
 */
import { writeInt32 } from '@quorate/protocol/jute/bytes'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import { shortCrc32 } from '@quorate/protocol/platform/short-crc32'
import { fromUint8Array, toUint8Array } from 'js-base64'
import { kindOf } from '../codecs/value-kind.ts'
import { ZooKeeperError } from '../zookeeper-error.ts'

const formatLetter = 'c'
const checksumBytes = 4
const shownLengthMax = 80

/** @param prefix the first bytes of the cursor, if it comes in two parts */
export function cursorText(rest: Uint8Array, prefix: Uint8Array | null = null): string {
  const start = prefix?.length ?? 0
  const end = start + rest.length
  const bytes = new Uint8Array(end + checksumBytes)
  if (prefix !== null) bytes.set(prefix)
  bytes.set(rest, start)
  writeInt32(bytes, end, shortCrc32(0, bytes, 0, end))
  return formatLetter + fromUint8Array(bytes, true)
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
  const bytes = ifReadable(() => toUint8Array(text.slice(formatLetter.length))) ?? new Uint8Array()
  const cursor = bytes.slice(0, -checksumBytes)
  if (cursor.length > 0 && cursorText(cursor) === text) return cursor
  const shown = JSON.stringify(text.slice(0, shownLengthMax))
  const message = `${shown} is not a valid cursor. Pass the whole text, unchanged.`
  throw new ZooKeeperError('CursorInvalid', { path, message })
}
