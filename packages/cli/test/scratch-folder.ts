/** A folder for one test file, removed at its end. */
import { mkdtempSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after } from 'node:test'

export function scratchFolder(): string {
  const path = realpathSync(mkdtempSync(join(tmpdir(), 'quorate-cli-')))
  after(() => rmSync(path, { recursive: true, force: true }))
  return path
}
