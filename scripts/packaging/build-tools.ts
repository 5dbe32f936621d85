/** Runs the programs that packaging needs, and reports expected failures without a stack trace. */
import { spawnSync, type SpawnSyncOptions } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

export function fail(code: `DIST_${string}`, message: string): never {
  console.error(`${message} (${code})`)
  process.exit(1)
}

/** @returns standard output */
export function run(
  command: string,
  args: readonly string[],
  options: SpawnSyncOptions = {},
): string {
  const { status, error, stdout, stderr } = spawnSync(command, args, {
    ...options,
    encoding: 'utf8',
  })
  if (status !== 0)
    fail(
      'DIST_TOOL_FAILED',
      `${command} ${args.join(' ')} failed:\n${error?.message ?? stderr.trim()}`,
    )
  return stdout
}

/** @param name what `command --version` must print */
export function requireTool(command: string, name: string, remedy = 'Install it'): void {
  const { stdout } = spawnSync(command, ['--version'], { encoding: 'utf8' })
  if (!stdout?.includes(name)) fail('DIST_TOOL_MISSING', `${name} is not on the PATH. ${remedy}.`)
}

/** A directory that is removed when the process exits. */
export function workDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-dist-'))
  process.on('exit', () => rmSync(directory, { recursive: true, force: true }))
  return directory
}
