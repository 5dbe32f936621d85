/** The lines typed in earlier shells, newest first, as node:readline keeps them. An unusable history file is ignored. */
import { readFileSync, writeFileSync } from 'node:fs'
import { devNull, homedir } from 'node:os'
import { join } from 'node:path'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import { mayContainSecret } from './secrets.ts'

export const historySize = 1000

export function historyPath(environment: NodeJS.ProcessEnv): string {
  const named = environment['QUORATE_HISTORY']
  if (named !== undefined) return named
  // A container's user may have no passwd entry, and so no home directory.
  return ifReadable(() => join(homedir(), '.quorate_history')) ?? devNull
}

export function readHistory(path: string): string[] {
  const text = ifReadable(() => readFileSync(path, 'utf8')) ?? ''
  return text.split('\n').filter((line) => line !== '')
}

/** Lines with credentials are not kept. */
export function writeHistory(path: string, lines: readonly string[]): void {
  const kept = lines.filter((line) => !mayContainSecret(line)).slice(0, historySize)
  try {
    writeFileSync(path, kept.map((line) => `${line}\n`).join(''), { mode: 0o600 })
  } catch {
    // The shell continues even if the history file cannot be written.
  }
}
