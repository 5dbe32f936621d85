/** Packs workspaces and their dependencies as tarballs, and installs those in a project. */
import { execFile } from 'node:child_process'
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import {
  writeClientPackage,
  writeRecipesPackage,
  writeTestkitPackage,
} from './application-package.ts'
import { type Manifest, rootDirectory } from './repository.ts'

export interface Tarball {
  readonly workspace: string
  readonly manifest: Manifest
  readonly path: string
  readonly files: readonly string[]
}

/** The output of `npm pack --json` for one package. */
interface PackReport {
  readonly name: string
  readonly filename: string
  readonly files: readonly { readonly path: string }[]
}

/** On Windows, `npm` is a batch file, which needs a shell. An npm script knows the JavaScript file behind it. */
const npmScript = process.env['npm_execpath']
const [npm, npmArgs] = npmScript === undefined ? ['npm', []] : [process.execPath, [npmScript]]

/** @param directory where the tarballs are put */
export async function packTarballs(
  workspaces: readonly string[],
  directory: string,
): Promise<readonly Tarball[]> {
  const staging = mkdtempSync(join(directory, 'staging-'))
  try {
    return await packFolders(await stage(workspaces, staging), { staging, directory })
  } finally {
    rmSync(staging, { recursive: true })
  }
}

async function packFolders(
  manifestByWorkspace: ReadonlyMap<string, Manifest>,
  { staging, directory }: { readonly staging: string; readonly directory: string },
): Promise<readonly Tarball[]> {
  const folders = [...manifestByWorkspace.keys()].map((workspace) => join(staging, workspace))
  const args = ['pack', '--ignore-scripts', '--json', '--pack-destination', directory, ...folders]
  const { stdout } = await promisify(execFile)(npm, [...npmArgs, ...args], {
    cwd: rootDirectory,
    maxBuffer: 64 * 1_048_576,
  })
  const reports = Object.values(JSON.parse(stdout) as Readonly<Record<string, PackReport>>)
  return [...manifestByWorkspace].map(([workspace, manifest]) => {
    const { filename, files } = reports.find(({ name }) => name === manifest.name)!
    return {
      workspace,
      manifest,
      path: join(directory, filename),
      files: files.map(({ path }) => path),
    }
  })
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

/**
 * Writes the packages and all that they need to `staging`. Their manifests do not name each other, because npm asks the registry for
 * such a dependency even if its tarball is on the same command line.
 */
async function stage(
  workspaces: readonly string[],
  staging: string,
): Promise<ReadonlyMap<string, Manifest>> {
  const manifestByWorkspace = new Map<string, Manifest>()
  const needed = new Set(workspaces)
  for (const workspace of needed) {
    const folder = join(staging, workspace)
    if (workspace === 'client') await writeClientPackage(folder)
    else if (workspace === 'recipes') await writeRecipesPackage(folder)
    else if (workspace === 'testkit') await writeTestkitPackage(folder)
    else cpSync(join(rootDirectory, 'packages', workspace), folder, { recursive: true })
    const file = join(folder, 'package.json')
    const manifest = JSON.parse(readFileSync(file, 'utf8')) as Manifest
    const dependencies: Record<string, string> = {}
    for (const [name, version] of Object.entries(manifest.dependencies ?? {})) {
      if (name.startsWith('@quorate/')) needed.add(name.slice('@quorate/'.length))
      else dependencies[name] = version
    }
    manifestByWorkspace.set(workspace, { ...manifest, dependencies })
    writeFileSync(file, JSON.stringify(manifestByWorkspace.get(workspace), undefined, 2))
  }
  return manifestByWorkspace
}
