/** Runs `quorate debug`, and unpacks its archive with the system's tar. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { run } from '../../src/debug/debug-command.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { runTool } from '../tool-run.ts'

const scratch = scratchFolder()

export async function debug(...args: readonly string[]) {
  const directory = mkdtempSync(join(scratch, 'run-'))
  const path = join(directory, 'debug.tar.gz')
  const result = await runTool(run, ['--timeout', '1m', '--output', path, ...args])
  execFileSync('tar', ['-xzf', path, '-C', directory, '--strip-components=1'])
  const folderOf = (address: string): string => join(directory, address.replace(':', '_'))
  return {
    ...result,
    path,
    everything: gunzipSync(readFileSync(path)).toString() + result.output,
    summary: readFileSync(join(directory, 'summary.txt'), 'utf8'),
    namesOf: (address: string) => readdirSync(folderOf(address)).toSorted(),
    read: (address: string, name: string) => readFileSync(join(folderOf(address), name), 'utf8'),
  }
}
