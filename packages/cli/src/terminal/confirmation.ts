/** Asks the operator before a change. A script is never asked. */
import { createInterface } from 'node:readline'

export function isAttended(): boolean {
  return process.stderr.isTTY && process.stdin.isTTY
}

/** Any answer but yes declines, and so does the end of the input. @param question already escaped */
export async function confirm(question: string): Promise<boolean> {
  process.stderr.write(`${question} [y/N] `)
  const lines = createInterface({ input: process.stdin })
  const { value = '' } = await lines[Symbol.asyncIterator]().next()
  lines.close()
  return /^\s*y(?:es)?\s*$/i.test(value)
}
