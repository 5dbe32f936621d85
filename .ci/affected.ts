/**
 * Finds the suites that a change can affect. See ADR 48.
 *
 * 1. A suite is affected by every file that its tests import or name by its path, and by the other files in their folders.
 * 2. A suite in `paths.ts` starts real processes, whose code no import shows. For the packages' source, only its listed paths count.
 *    With an empty list, no change selects it.
 * 3. A source file that lies beside a listed path, or beside one of its parents, counts as listed. Such a file, like `tree/src/tree.ts`,
 *    connects the folders around it.
 * 4. The fewer imports lie between a test and a changed file, the more relevant its suite is.
 */
import { spawnSync } from 'node:child_process'
import { posix } from 'node:path'
import { ImportGraph } from './imports.ts'
import { pathsBySuite, pathsOfAllSuites } from './paths.ts'
import { widestFirst } from './plan.ts'
import type { Suite } from './suite.ts'

/** These rank among the numbers of imports. */
const Distance = { samePackage: 1, listedPath: 2, anySuite: 100 } as const

/** Includes uncommitted and untracked files. @throws Error if git does not know the commit */
export function changedFiles(commit: string, root = '.'): readonly string[] {
  const git = (...args: string[]): readonly string[] => {
    const { status, stdout, stderr } = spawnSync('git', args, { cwd: root, encoding: 'utf8' })
    if (status === 0) return stdout.split('\0').filter((file) => file !== '')
    throw new Error(`Cannot list the changes since "${commit}": ${stderr.split('\n')[0]}`)
  }
  // If the commit is on another branch, its own changes do not count.
  const changed = git('diff', '-z', '--name-only', '--no-renames', '--merge-base', commit, '--')
  return [...changed, ...git('ls-files', '-z', '--others', '--exclude-standard')]
}

/** The most relevant suite comes first. */
export function affectedSuites(
  suites: readonly Suite[],
  changed: readonly string[],
  graph: ImportGraph = new ImportGraph(),
): readonly Suite[] {
  return suites
    .map((suite) => ({ suite, distance: distanceOf(suite, changed, graph) }))
    .filter(({ distance }) => distance < Infinity)
    .toSorted((a, b) => a.distance - b.distance || widestFirst(a.suite, b.suite))
    .map(({ suite }) => suite)
}

/** The distance to the nearest changed file, or Infinity. */
function distanceOf(suite: Suite, changed: readonly string[], graph: ImportGraph): number {
  const tests = suite.entries ?? suite.files ?? []
  const paths = pathsBySuite[suite.name]
  if (paths?.length === 0) return Infinity
  const imported = graph.distancesFrom(tests, (file) => paths === undefined || !isSource(file))
  const folders = [...new Set(tests.map((test) => posix.dirname(test)))]
  const ownPackages = new Set(tests.map(packageOf))
  const loadedPackages = new Set([...imported.keys()].map(packageOf))

  const distanceTo = (file: string): number => {
    const owner = packageOf(file)
    const distance = imported.get(file)
    if (distance !== undefined)
      return owner && ownPackages.has(owner) ? Math.min(distance, Distance.samePackage) : distance
    if (isWithin(file, paths ?? []) || liesBeside(file, paths ?? [])) return Distance.listedPath
    if (isWithin(file, pathsOfAllSuites)) return Distance.anySuite
    // No import shows who reads a fixture, a manifest or a program in another language.
    if (/\.(?:tsx?|md)$/.test(file)) return Infinity
    if (isWithin(file, folders)) return Distance.listedPath
    if (paths === undefined && owner && loadedPackages.has(owner)) return Distance.anySuite
    return Infinity
  }
  return changed.reduce((nearest, file) => Math.min(nearest, distanceTo(file)), Infinity)
}

function isSource(file: string): boolean {
  return /^packages\/[^/]+\/src\//.test(file)
}

function liesBeside(file: string, paths: readonly string[]): boolean {
  if (!isSource(file)) return false
  return paths.some((path) => path.startsWith(`${posix.dirname(file)}/`))
}

function packageOf(file: string): string | undefined {
  return /^packages\/([^/]+)\//.exec(file)?.[1]
}

function isWithin(file: string, paths: readonly string[]): boolean {
  return paths.some((path) => `${file}/`.startsWith(`${path}/`))
}
