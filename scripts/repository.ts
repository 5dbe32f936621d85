/** Lists and reads the packages and files of the repository. Paths are relative to its root. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join, relative, sep, posix } from 'node:path'
import { fileURLToPath } from 'node:url'

export const rootDirectory: string = dirname(dirname(fileURLToPath(import.meta.url)))

export type PackageName = `@quorate/${'client' | 'recipes' | 'testkit'}` | 'quorate'

/** The npm packages, each after those that it needs. The other workspaces are bundled into these. */
export const publishedPackages: readonly PackageName[] = [
  '@quorate/client',
  '@quorate/recipes',
  '@quorate/testkit',
  'quorate',
]

/** Names of the packages (`packages/…`), in alphabetical order. */
export function packageNames(): readonly string[] {
  return readdirSync(join(rootDirectory, 'packages'), { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && exists(`packages/${entry.name}/package.json`))
    .map((entry) => entry.name)
    .toSorted()
}

/** Files below `directory` whose name ends with `suffix`, sorted; none when there is no such directory. */
export function filesBelow(directory: string, suffix: string): readonly string[] {
  const absolute = join(rootDirectory, directory)
  if (!existsSync(absolute)) return []
  return readdirSync(absolute, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.name.endsWith(suffix))
    .map((entry) => relative(rootDirectory, join(entry.parentPath, entry.name)))
    .map((path) => path.split(sep).join('/'))
    .filter((path) => !/\/(node_modules|dist)\//.test(path))
    .toSorted()
}

/** The TypeScript sources of all packages, without tests. */
export function sourceFiles(): readonly string[] {
  return packageNames().flatMap((name) => filesBelow(`packages/${name}/src`, '.ts'))
}

export function exists(path: string): boolean {
  return existsSync(join(rootDirectory, path))
}

export function readText(path: string): string {
  return readFileSync(join(rootDirectory, path), 'utf8')
}

/** The fields of a `package.json` that the scripts read. */
export interface Manifest {
  readonly name: string
  readonly version: string
  readonly private?: boolean
  readonly description?: string
  readonly license?: string
  readonly engines?: { readonly node?: string }
  readonly publishConfig?: { readonly access?: string }
  readonly exports: Readonly<Record<string, Readonly<Record<string, string>>>>
  readonly dependencies?: Readonly<Record<string, string>>
  readonly optionalDependencies?: Readonly<Record<string, string>>
  readonly peerDependencies?: Readonly<Record<string, string>>
}

const manifestByName = new Map<string, Manifest>()

export function manifestOf(name: string): Manifest {
  if (!manifestByName.has(name))
    manifestByName.set(name, JSON.parse(readText(`packages/${name}/package.json`)) as Manifest)
  return manifestByName.get(name)!
}

/** The third-party dependencies of a workspace and of all the workspaces that it needs, with their versions. */
export function librariesOf(name: string): Readonly<Record<string, string>> {
  const versionByName: Record<string, string> = {}
  // A Set also iterates over the entries that are added meanwhile.
  const workspaces = new Set([name])
  for (const workspace of workspaces)
    for (const [needed, version] of Object.entries(manifestOf(workspace).dependencies ?? {})) {
      if (needed.startsWith('@quorate/')) workspaces.add(needed.slice('@quorate/'.length))
      else versionByName[needed] ??= version
    }
  return versionByName
}

/** The version of the root package, which every package shares. */
export function currentVersion(): string {
  return (JSON.parse(readText('package.json')) as Manifest).version
}

/**
 * The file that a specifier such as `@quorate/tree/store/node-store` names, relative to the repository's root.
 * @returns undefined if no workspace exports it
 */
export function workspaceFile(
  specifier: string,
  condition: 'source' | 'default',
): string | undefined {
  const [, name, path] = /^@quorate\/([^/]+)(?:\/(.+))?$/.exec(specifier) ?? []
  if (name === undefined || !packageNames().includes(name)) return undefined
  const { exports } = manifestOf(name)
  const entry = path === undefined ? exports['.'] : (exports[`./${path}`] ?? exports['./*'])
  return entry && posix.join('packages', name, entry[condition]!.replace('*', path ?? ''))
}
