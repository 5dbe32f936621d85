/** Converts between the bytes of a value and the text in an editor, without changing a byte. */
import type { NodeValue } from '@quorate/admin/v1/contract/nodes'
import { jsonProblem } from './json-text.ts'

export type Format = 'text' | 'json' | 'hex'

/** A text area holds only line feeds, so the value's own line ending is kept beside its text. */
export interface ValueText {
  readonly format: Format
  readonly text: string
  readonly lineEnding: '\n' | '\r\n'
}

export type Parsed =
  | { readonly bytes: Uint8Array; readonly problem?: undefined }
  | { readonly bytes?: undefined; readonly problem: string }

const bytesPerLine = 16

export function bytesOf(value: NodeValue): Uint8Array {
  if (value?.encoding !== 'base64') return new TextEncoder().encode(value?.data ?? '')
  return Uint8Array.from(atob(value.data), (character) => character.charCodeAt(0))
}

export function valueOf(bytes: Uint8Array): NodeValue {
  const data = btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''))
  return { encoding: 'base64', data }
}

/** @returns undefined unless the bytes are UTF-8 */
export function textOf(bytes: Uint8Array): string | undefined {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes)
  } catch {
    return undefined
  }
}

export function preferredFormat(text: string | undefined): Format {
  if (text === undefined || text.includes('\0')) return 'hex'
  return /^\s*[{[]/.test(text) && jsonProblem(text) === undefined ? 'json' : 'text'
}

/** @returns the value as hex if a text area would change it: it is not UTF-8, or mixes line endings */
export function toValueText(bytes: Uint8Array, format: Format): ValueText {
  const text = format === 'hex' ? undefined : textOf(bytes)
  if (text !== undefined) {
    const lineEnding = text.includes('\r\n') ? '\r\n' : '\n'
    const plain = text.replaceAll(/\r\n?/g, '\n')
    if (plain.replaceAll('\n', lineEnding) === text) return { format, text: plain, lineEnding }
  }
  return { format: 'hex', text: linesOf(bytes).map(hexOf).join('\n'), lineEnding: '\n' }
}

export function parseValueText({ format, text, lineEnding }: ValueText): Parsed {
  if (format === 'hex') return parseHex(text)
  if (!text.isWellFormed())
    return { problem: 'The text has an unpaired surrogate, which UTF-8 cannot encode. Remove it.' }
  return { bytes: new TextEncoder().encode(text.replaceAll('\n', lineEnding)) }
}

/** Offsets, bytes and printable ASCII characters. @param start the offset of the first byte */
export function hexDump(bytes: Uint8Array, start = 0): string {
  const lines = linesOf(bytes).map((line, index) => {
    const offset = (start + index * bytesPerLine).toString(16).padStart(6, '0')
    const ascii = String.fromCharCode(...line).replaceAll(/[^ -~]/g, '·')
    return `${offset}  ${hexOf(line).padEnd(bytesPerLine * 3)} ${ascii}`
  })
  return lines.join('\n')
}

function parseHex(text: string): Parsed {
  const wrong = /[^\s\da-f]/iu.exec(text)?.[0]
  if (wrong !== undefined) return { problem: `"${wrong}" is not a hexadecimal digit.` }
  if (text.split(/\s+/).some((group) => group.length % 2 === 1))
    return { problem: 'A byte is incomplete. Write two hexadecimal digits for each byte.' }
  return { bytes: Uint8Array.from(text.match(/\S\S/g) ?? [], (pair) => Number.parseInt(pair, 16)) }
}

function linesOf(bytes: Uint8Array): Uint8Array[] {
  return Array.from({ length: Math.ceil(bytes.length / bytesPerLine) }, (_, line) =>
    bytes.subarray(line * bytesPerLine, (line + 1) * bytesPerLine),
  )
}

function hexOf(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join(' ')
}
