/** Runs the programs that packaging needs, and reports expected failures without a stack trace. */
import { spawnSync, type SpawnSyncOptions } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'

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
    maxBuffer: 2 ** 26,
    encoding: 'utf8',
  })
  if (status !== 0)
    fail(
      'DIST_TOOL_FAILED',
      `${command} ${args.join(' ')} failed:\n${error?.message ?? stderr.trim()}`,
    )
  return stdout
}

/** Runs tar so that its output does not depend on the user, the time or the file system. */
export function tar(args: readonly string[]): void {
  const mtime = `--mtime=@${process.env['SOURCE_DATE_EPOCH']}`
  run('tar', ['--format=gnu', '--sort=name', mtime, '--owner=root:0', '--group=root:0', ...args])
}

/** @param name what `command --version` must print */
export function hasTool(command: string, name: string): boolean {
  return spawnSync(command, ['--version'], { encoding: 'utf8' }).stdout?.includes(name)
}

export function requireTool(command: string, name: string, remedy = 'Install it'): void {
  if (!hasTool(command, name)) fail('DIST_TOOL_MISSING', `${name} is not on the PATH. ${remedy}.`)
}

/** Joins the paths, and creates the parent directory of the result. */
export function placeIn(root: string, path: string): string {
  mkdirSync(dirname(join(root, path)), { recursive: true })
  return join(root, path)
}

/** A directory that is removed when the process exits. */
export function workDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-dist-'))
  process.on('exit', () => rmSync(directory, { recursive: true, force: true }))
  return directory
}
