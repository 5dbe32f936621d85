/** Runs `quorate debug`, and unpacks its archive with the system's tar. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { scratchDirectory } from '../../../../harness/scratch.ts'
import { run } from '../../src/debug/debug-command.ts'
import { runTool } from '../tool-run.ts'

/** Several test files of one process use it. */
const scratch = scratchDirectory('debug')

/** A search path on which these shell scripts replace the machine's programs. */
export function pathWith(scriptsByProgram: Readonly<Record<string, string>>): string {
  const directory = mkdtempSync(join(scratch, 'bin-'))
  for (const [name, script] of Object.entries(scriptsByProgram))
    writeFileSync(join(directory, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
  return directory + delimiter + process.env['PATH']
}

export const withoutUnit = { systemctl: 'echo "No files found for $3.service." >&2; exit 1' }

export function archivePath(): string {
  return join(mkdtempSync(join(scratch, 'run-')), 'debug.tar.gz')
}

/** Runs the command in this process, as on a machine without a unit. */
export async function debug(...args: readonly string[]) {
  const path = archivePath()
  const { PATH } = process.env
  process.env['PATH'] = pathWith(withoutUnit)
  using _ = { [Symbol.dispose]: () => void (process.env['PATH'] = PATH) }
  const result = await runTool(run, ['--timeout', '1m', '--output', path, ...args])
  const archive = unpack(path)
  return { ...result, ...archive, path, everything: archive.everything + result.output }
}

export function unpack(path: string) {
  const directory = dirname(path)
  execFileSync('tar', ['-xzf', path, '-C', directory, '--strip-components=1'])
  const folderOf = (member: string): string => join(directory, member.replaceAll(/[: ]/g, '_'))
  return {
    everything: gunzipSync(readFileSync(path)).toString(),
    summary: readFileSync(join(directory, 'summary.txt'), 'utf8'),
    namesOf: (member: string) => readdirSync(folderOf(member)).toSorted(),
    read: (member: string, name: string) => readFileSync(join(folderOf(member), name), 'utf8'),
  }
}
