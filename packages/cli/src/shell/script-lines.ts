/**
 * Splits a script into lines while it is read. Scripts may be in UTF-8 or UTF-16, with or without a byte order mark. Lines end at LF, CRLF
 * or CR, as in zkCli. Unlike node:readline, U+2028 and U+2029 do not end a line, because values may contain them.
 */
import { constants, isUtf8 } from 'node:buffer'
import { encodingOf } from '@quorate/config/sources/text-encoding'
import { isComment } from './words.ts'

/** A line that can be run, or the message that explains why it cannot. */
export type ScriptLine = { readonly text: string } | { readonly problem: string }

export async function* scriptLines(
  input: AsyncIterable<Buffer | string>,
  lineBytesMax: number = constants.MAX_STRING_LENGTH,
): AsyncGenerator<ScriptLine> {
  const splitter = new LineSplitter(lineBytesMax)
  try {
    for await (const chunk of asUtf8(input)) yield* splitter.push(chunk)
    yield splitter.endLine()
  } catch (error) {
    if (!(error instanceof EncodingError)) throw error
    yield { problem: error.message }
  }
}

class EncodingError extends Error {}

const carriageReturn = 0x0d
const lineFeed = 0x0a

class LineSplitter {
  readonly #bytesMax: number
  #parts: Buffer[] = []
  #length = 0
  #lineNumber = 0
  #isAfterCarriageReturn = false

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  *push(chunk: Buffer): Generator<ScriptLine> {
    let start = 0
    for (let at = 0; at < chunk.length; at++) {
      const byte = chunk[at]
      const endsCrLf = byte === lineFeed && this.#isAfterCarriageReturn
      this.#isAfterCarriageReturn = byte === carriageReturn
      if (byte !== lineFeed && byte !== carriageReturn) continue
      this.#append(chunk.subarray(start, at))
      start = at + 1
      if (!endsCrLf) yield this.endLine()
    }
    this.#append(chunk.subarray(start))
  }

  endLine(): ScriptLine {
    const length = this.#length
    const bytes = Buffer.concat(this.#parts)
    const line = `Line ${++this.#lineNumber}`
    this.#parts = []
    this.#length = 0
    if (length > this.#bytesMax)
      return {
        problem: `${line} was not run: it has ${length} bytes, and the limit is ${this.#bytesMax}. Use the client library for values of this size.`,
      }
    // Concatenated files have a byte order mark in the middle, and some Windows tools end a file with Ctrl-Z.
    const text = bytes.toString().replace(/^\uFEFF+/, '')
    if (text === '\u001A') return { text: '' }
    if (isUtf8(bytes) || isComment(text)) return { text }
    // The bytes do not show which legacy encoding was used, and a wrong guess would store a wrong value.
    return {
      problem: `${line} is not valid UTF-8 and was not run. Save the script as UTF-8, or convert it: iconv -f WINDOWS-1252 -t UTF-8`,
    }
  }

  #append(part: Buffer): void {
    this.#length += part.length
    if (this.#length > this.#bytesMax) this.#parts = []
    else this.#parts.push(part)
  }
}

/** Enough to tell UTF-32 from UTF-16, and shorter than any line with a command that needs a server. */
const signatureBytes = 4

type Transcoder = (chunk: Buffer, isLast: boolean) => Buffer

async function* asUtf8(input: AsyncIterable<Buffer | string>): AsyncGenerator<Buffer> {
  let head = Buffer.alloc(0)
  let transcode: Transcoder | undefined
  for await (const chunk of input) {
    const bytes = typeof chunk === 'string' ? Buffer.from(chunk) : chunk
    if (transcode !== undefined) {
      yield transcode(bytes, false)
      continue
    }
    head = Buffer.concat([head, bytes])
    if (head.length < signatureBytes) continue
    transcode = transcoderFor(head)
    yield transcode(head, false)
  }
  yield transcode === undefined ? transcoderFor(head)(head, true) : transcode(Buffer.alloc(0), true)
}

function transcoderFor(head: Buffer): Transcoder {
  if (/^(fffe0000|0000feff|..000000|000000..)$/.test(head.toString('hex', 0, signatureBytes)))
    throw new EncodingError('The script is in UTF-32 and was not run. Save it as UTF-8.')
  const encoding = encodingOf(head)
  if (encoding === 'utf-8') return (chunk) => chunk
  const decoder = new TextDecoder(encoding, { fatal: true })
  return (chunk, isLast) => {
    try {
      return Buffer.from(decoder.decode(chunk, { stream: !isLast }))
    } catch {
      throw new EncodingError(
        'The script starts as UTF-16 but contains invalid UTF-16. The remaining lines were not run. Save it as UTF-8.',
      )
    }
  }
}
