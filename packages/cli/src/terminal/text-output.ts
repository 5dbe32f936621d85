/**
 * Standard output for commands that print whole files. It is written synchronously in blocks, so a listing of any length takes little
 * memory, and a reader that closes the pipe (`| head`) stops the work as well as the printing.
 */
import { writeSync } from 'node:fs'

export interface TextOutput {
  line(text: string): void
  /** Writes a line for the operator to standard error, after flushing the listing. */
  notice(text: string): void
  /** Writes the buffered output. */
  flush(): void
}

/** The reader has closed the output. */
class OutputClosedError extends Error {
  override readonly name = 'OutputClosedError'
}

/** Prints and flushes. A closed pipe neither interrupts the command nor hides its exit code. */
export function printLines(output: TextOutput, lines: Iterable<string>): void {
  unlessClosed(() => {
    for (const line of lines) output.line(line)
    output.flush()
  })
}

export function unlessClosed(print: () => void): void {
  try {
    print()
  } catch (error) {
    if (!isOutputClosed(error)) throw error
  }
}

/** Also checks the error's chain of causes. */
export function isOutputClosed(error: unknown): boolean {
  if (error instanceof OutputClosedError) return true
  return error instanceof Error && error.cause !== undefined && isOutputClosed(error.cause)
}

const blockLength = 65_536
const descriptor = 1
const retryMs = 5

export class StandardOutput implements TextOutput {
  readonly #write: (bytes: Uint8Array) => void
  #text = ''

  /** @param write redirects the output, for example to a file */
  constructor(write: (bytes: Uint8Array) => void = writeOutput) {
    this.#write = write
  }

  line(text: string): void {
    this.#text += `${text}\n`
    if (this.#text.length >= blockLength) this.flush()
  }

  notice(text: string): void {
    this.flush()
    process.stderr.write(`${text}\n`)
  }

  flush(): void {
    const bytes = Buffer.from(this.#text)
    this.#text = ''
    this.#write(bytes)
  }
}

/** Writes bytes to standard output, unbuffered. */
export function writeOutput(bytes: Uint8Array): void {
  for (let at = 0; at < bytes.length;) at += writeSome(bytes, at)
}

function writeSome(bytes: Uint8Array, at: number): number {
  try {
    return writeSync(descriptor, bytes, at)
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code === 'EPIPE') throw new OutputClosedError('the output was closed', { cause: error })
    if (code !== 'EAGAIN') throw error
    // The parent process made the pipe non-blocking, and it is full.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, retryMs)
    return 0
  }
}
