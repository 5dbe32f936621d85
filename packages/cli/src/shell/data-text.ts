/** Values of nodes as text on a terminal. */
// A byte order mark is a part of the value.
const decoder = new TextDecoder('utf-8', { ignoreBOM: true })
const encoder = new TextEncoder()

export function dataText(data: Uint8Array | null): string {
  return data === null ? 'null' : decoder.decode(data)
}

export function dataBytes(text: string): Uint8Array {
  return encoder.encode(text)
}

/** Bytes as a table of hexadecimal numbers and characters, sixteen in a row. */
const header = [
  '         +-------------------------------------------------+',
  '         |  0  1  2  3  4  5  6  7  8  9  a  b  c  d  e  f |',
]
const rule = '+--------+-------------------------------------------------+----------------+'
const rowLength = 16

/** The table in pieces, without a final line end. Empty data has no table. */
export function* hexDump(bytes: Uint8Array): Generator<string> {
  if (bytes.length === 0) return
  yield `${[...header, rule].join('\n')}\n`
  for (let at = 0; at < bytes.length; at += rowLength)
    yield `${row(at, bytes.subarray(at, at + rowLength))}\n`
  yield rule
}

function row(at: number, bytes: Uint8Array): string {
  const numbers = Array.from(bytes, (byte) => ` ${byte.toString(16).padStart(2, '0')}`).join('')
  const characters = Array.from(bytes, (byte) =>
    byte > 0x1f && byte < 0x7f ? String.fromCharCode(byte) : '.',
  ).join('')
  const offset = at.toString(16).padStart(8, '0')
  return `|${offset}|${numbers.padEnd(rowLength * 3)} |${characters.padEnd(rowLength)}|`
}
