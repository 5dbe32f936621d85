/** The lines typed in earlier shells, newest first, as node:readline keeps them. A file that cannot be used is done without. */
import { readFileSync, writeFileSync } from 'node:fs'
import { devNull, homedir } from 'node:os'
import { join } from 'node:path'
import { mayContainSecret } from './secrets.ts'

export const historySize = 1000

export function historyPath(environment: NodeJS.ProcessEnv): string {
  const named = environment['QUORATE_HISTORY']
  if (named !== undefined) return named
  try {
    return join(homedir(), '.quorate_history')
  } catch {
    // Containers run as users that the system does not know.
    return devNull
  }
}

export function readHistory(path: string): string[] {
  try {
    return readFileSync(path, 'utf8')
      .split('\n')
      .filter((line) => line !== '')
  } catch {
    return []
  }
}

/** Lines with credentials are not kept. */
export function writeHistory(path: string, lines: readonly string[]): void {
  const kept = lines.filter((line) => !mayContainSecret(line)).slice(0, historySize)
  try {
    writeFileSync(path, kept.map((line) => `${line}\n`).join(''), { mode: 0o600 })
  } catch {
    // A home folder that cannot be written to is no reason to stop.
  }
}
