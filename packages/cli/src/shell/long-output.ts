/** Prints values and lists in pieces, because a reply may be longer than the longest JavaScript string. */
import type { ShellOutput } from './command.ts'

const blockLength = 1024 * 1024

/** Prints the pieces as one line. */
export function printPieces(output: ShellOutput, pieces: Iterable<string>): void {
  let block = ''
  for (const piece of pieces) {
    if (block.length >= blockLength) {
      output.print(block)
      block = ''
    }
    block += piece
  }
  output.line(block)
}

/** A list as Java prints it: `[a, b]`. */
export function* listPieces(items: readonly string[]): Generator<string> {
  yield '['
  for (const [i, item] of items.entries()) yield i === 0 ? item : `, ${item}`
  yield ']'
}

export function* textPieces(bytes: Uint8Array): Generator<string> {
  // A byte order mark is part of the value.
  const decoder = new TextDecoder('utf-8', { ignoreBOM: true })
  for (let at = 0; at < bytes.length; at += blockLength)
    yield decoder.decode(bytes.subarray(at, at + blockLength), { stream: true })
  yield decoder.decode()
}

export function* base64Pieces(bytes: Uint8Array): Generator<string> {
  // With a multiple of three bytes, only the last piece is padded.
  const step = 3 * (blockLength / 4)
  for (let at = 0; at < bytes.length; at += step)
    yield Buffer.from(bytes.subarray(at, at + step)).toString('base64')
}
