/** Temporary directories that are removed when the process exits. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const directories: string[] = []

export function scratchDirectory(name: string): string {
  if (directories.length === 0)
    process.on('exit', () => {
      for (const each of directories) rmSync(each, { recursive: true, force: true })
    })
  directories.push(mkdtempSync(join(tmpdir(), `quorate-${name}-`)))
  return directories.at(-1)!
}
