/** Selects the locked npm packages of one architecture, and unpacks them. Each is checked against the hash in its lockfile. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { readText } from '../repository.ts'
import { fail, run } from './build-tools.ts'

export interface LockedPackage {
  /** The key in the lockfile, such as `node_modules/pino`. */
  readonly path: string
  readonly name: string
  readonly version: string
  readonly license: string
  readonly integrity?: string
  readonly dependencies?: Readonly<Record<string, string>>
  readonly dev?: boolean
  /** A development package that a shipped one names as an optional peer. */
  readonly devOptional?: boolean
  readonly link?: boolean
  readonly os?: string | readonly string[]
  readonly cpu?: string | readonly string[]
  readonly libc?: string | readonly string[]
}

/** The third-party packages of a lockfile that run on Linux with glibc. */
export function lockedPackages(lockfile: string, arch: string): readonly LockedPackage[] {
  const { packages } = JSON.parse(readText(lockfile)) as { packages: Record<string, LockedPackage> }
  const fits = (list: LockedPackage['os'], value: string) => [list ?? value].flat().includes(value)
  return Object.entries(packages)
    .map(([path, entry]) => ({ ...entry, path, name: path.split('node_modules/').at(-1)! }))
    .filter(({ path, link }) => path.includes('node_modules/') && link !== true)
    .filter(({ os, cpu, libc }) => fits(os, 'linux') && fits(cpu, arch) && fits(libc, 'glibc'))
}

/**
 * npm silently skips an optional package that is damaged or meant for another machine. It therefore gets a lockfile in which every
 * package is required and has no platform.
 */
export function unpack(selected: readonly LockedPackage[], directory: string): void {
  const topLevel = selected.filter(({ path, name }) => path === `node_modules/${name}`)
  const manifest = { dependencies: Object.fromEntries(topLevel.map((it) => [it.name, it.version])) }
  const packages: Record<string, object> = { '': manifest }
  for (const { path, version, integrity, dependencies } of selected) {
    if (integrity === undefined)
      fail(
        'DIST_NOT_LOCKED',
        `The lockfile has no hash for ${path}. Add the package again with npm.`,
      )
    packages[path] = { version, integrity, dependencies }
  }
  writeFileSync(join(directory, 'package.json'), JSON.stringify(manifest))
  writeFileSync(
    join(directory, 'package-lock.json'),
    JSON.stringify({ lockfileVersion: 3, packages }),
  )
  run('npm', ['ci', '--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund'], {
    cwd: directory,
  })
}
