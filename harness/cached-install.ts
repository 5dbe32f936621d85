/** Installs npm packages that a test needs and the workspace does not depend on. They are installed once, under node_modules/.cache. */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { repositoryRoot } from './repository.ts'

export interface CachedInstall {
  /** The name of the directory. It must include everything that the result depends on. */
  readonly name: string
  /** As `name@version`. */
  readonly packages: readonly string[]
  /** Further arguments of `npm install`. */
  readonly args: readonly string[]
  readonly environment?: NodeJS.ProcessEnv
  /** The prerequisites, for the error message. */
  readonly wants: string
}

/** By default, npm retries an unreachable registry for minutes. With these flags it gives up after seconds. */
export const impatient: readonly string[] = [
  '--fetch-retries=1',
  '--fetch-retry-mintimeout=1000',
  '--fetch-timeout=30000',
]

const timeoutMs = 240_000

/** @returns the `node_modules` directory. @throws Error with npm's output if the installation fails */
export function installOnce(install: CachedInstall): string {
  const cache = join(repositoryRoot, 'node_modules', '.cache')
  const directory = join(cache, install.name)
  const modules = join(directory, 'node_modules')
  if (existsSync(directory)) return modules
  mkdirSync(cache, { recursive: true })
  const unfinished = mkdtempSync(`${directory}-`)
  try {
    writeFileSync(join(unfinished, 'package.json'), '{ "private": true }\n')
    installIn(unfinished, install)
    renameSync(unfinished, directory)
  } catch (error) {
    rmSync(unfinished, { recursive: true, force: true })
    // A test file that runs in parallel may have finished the same installation first.
    if (!existsSync(directory)) throw error
  }
  return modules
}

function installIn(directory: string, { packages, args, environment, wants }: CachedInstall): void {
  const { status, stdout, stderr, error } = spawnSync(
    'npm',
    ['install', '--no-audit', '--no-fund', ...args, ...packages],
    { cwd: directory, env: environment ?? process.env, encoding: 'utf8', timeout: timeoutMs },
  )
  if (status === 0) return
  const said = `${stdout ?? ''}${stderr ?? ''}`.trim().split('\n').slice(-15).join('\n')
  throw new Error(`npm can't install ${packages.join(' and ')} (it needs ${wants}):\n${said}`, {
    cause: error,
  })
}
