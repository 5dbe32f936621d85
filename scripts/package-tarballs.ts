/** Packs the published packages as tarballs, and installs those in a project. */
import { execFile } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import {
  writeClientPackage,
  writeRecipesPackage,
  writeTestkitPackage,
} from './application-package.ts'
import { type Manifest, type PackageName, rootDirectory } from './repository.ts'

const writerByPackage = {
  '@quorate/client': writeClientPackage,
  '@quorate/recipes': writeRecipesPackage,
  '@quorate/testkit': writeTestkitPackage,
}

export interface Tarball {
  readonly manifest: Manifest
  readonly path: string
  readonly files: readonly string[]
}

/** The output of `npm pack --json` for one package. */
interface PackReport {
  readonly filename: string
  readonly files: readonly { readonly path: string }[]
}

/** On Windows, `npm` is a batch file, which needs a shell. An npm script knows the JavaScript file behind it. */
const npmScript = process.env['npm_execpath']
const [npm, npmArgs] = npmScript === undefined ? ['npm', []] : [process.execPath, [npmScript]]

/**
 * Packs from a built checkout.
 * @param directory where the tarballs are put
 * @returns the tarballs in the order of `names`
 */
export async function packTarballs(
  names: readonly PackageName[],
  directory: string,
): Promise<readonly Tarball[]> {
  const tarballs: Tarball[] = []
  for (const name of names) tarballs.push(await packPackage(name, directory))
  return tarballs
}

async function packPackage(name: PackageName, directory: string): Promise<Tarball> {
  if (name === 'quorate') return await packFolder(rootDirectory, directory)
  const staging = mkdtempSync(join(directory, 'staging-'))
  try {
    await writerByPackage[name](staging)
    return await packFolder(staging, directory)
  } finally {
    rmSync(staging, { recursive: true })
  }
}

async function packFolder(folder: string, directory: string): Promise<Tarball> {
  const args = ['pack', '--ignore-scripts', '--json', '--pack-destination', directory, folder]
  const { stdout } = await promisify(execFile)(npm, [...npmArgs, ...args], {
    cwd: rootDirectory,
    maxBuffer: 64 * 1_048_576,
  })
  const [report] = Object.values(JSON.parse(stdout) as Readonly<Record<string, PackReport>>)
  return {
    manifest: JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Manifest,
    path: join(directory, report!.filename),
    files: report!.files.map(({ path }) => path),
  }
}

export interface Project {
  readonly directory: string
  readonly tarballs: readonly Tarball[]
  /** Further dependencies: a version or location by name. */
  readonly others: Readonly<Record<string, string>>
  /** Further arguments of `npm install`. */
  readonly args: readonly string[]
  readonly timeoutMs: number
}

/**
 * Makes an empty project of ES modules and installs its dependencies.
 * @throws Error with the end of npm's output
 */
export async function installProject(project: Project): Promise<void> {
  const { directory, tarballs, others, timeoutMs } = project
  const ours = tarballs.map(({ manifest: { name }, path }) => [name, `file:${path}`])
  const dependencies = { ...Object.fromEntries(ours), ...others } as Record<string, string>
  const manifest = { name: 'empty', private: true, type: 'module', dependencies }
  writeFileSync(join(directory, 'package.json'), JSON.stringify(manifest))
  const args = ['install', '--ignore-scripts', '--no-audit', '--no-fund', ...project.args]
  try {
    await promisify(execFile)('npm', args, { cwd: directory, timeout: timeoutMs })
  } catch (error) {
    const { killed, stderr = '' } = error as { readonly killed?: boolean; readonly stderr?: string }
    const end = killed === true ? `did not end within ${timeoutMs} ms` : 'failed'
    const said = stderr.trim().split('\n').slice(-15).join('\n')
    throw new Error(`npm ${args.join(' ')} ${end}:\n${said}`, { cause: error })
  }
}
