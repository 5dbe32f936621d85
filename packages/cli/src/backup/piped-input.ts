/** Input that is read more than once, but may arrive through a pipe. */
import { createReadStream, existsSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { startProgress } from '../terminal/progress.ts'
import { deliverSignals } from '../terminal/signals.ts'
import { PrivateFile } from './private-file.ts'

/**
 * Copies standard input (`-`) or a named pipe to a temporary file, which exists while `work` runs. Any other name is passed on as it is.
 * @throws DataToolError OUTPUT_UNWRITABLE
 */
export async function withInputFile<T>(
  name: string,
  work: (path: string) => Promise<T>,
): Promise<T> {
  if (name !== '-' && !(existsSync(name) && statSync(name).isFIFO())) return await work(name)
  const file = new PrivateFile(tmpdir())
  const progress = startProgress('Reading the input')
  try {
    const input: AsyncIterable<Buffer> = name === '-' ? process.stdin : createReadStream(name)
    let bytes = 0
    for await (const chunk of input) {
      file.write(chunk)
      progress.update({ done: (bytes += chunk.length), unit: 'bytes' })
    }
    file.finish()
    progress.end()
    return await work(file.path)
  } finally {
    progress.end()
    await deliverSignals()
    file.close()
  }
}

/** @throws Error if the name is `-` and standard input is a terminal */
export function checkInputName(name: string): void {
  if (name === '-' && process.stdin.isTTY)
    throw new Error('Standard input is a terminal. Name a file, or pipe one into the command')
}
