/**
 * Loads a module in short slices. Node loads a module and all that it imports without returning to the event loop, which takes seconds
 * on an overloaded machine. Loading the imports first, a few per event-loop iteration, leaves little to do for each module.
 *
 * This only fills Node's module cache. The real import that follows loads whatever was missed here, and reports any error.
 */
import { readFileSync } from 'node:fs'
import { createRequire, isBuiltin } from 'node:module'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { fileURLToPath, pathToFileURL } from 'node:url'

/** A few milliseconds of work. */
const sliceBytes = 16_384
/** Finding and opening a file takes about as long as compiling this much code. */
const fileCostBytes = 4_096

/** An indented `require` is conditional or inside a function, and may never run. */
const topLevelRequire = /^(?![\s/*]).*?\brequire\(['"]([^'"]+)['"]\)/gm
const staticImport = /^(?:import |(?:import|export) (?!type )[\w$\s,{}*]+ from )['"]([^'"]+)['"]/gm

interface Module {
  readonly path: string
  load(): unknown
}

/** @param specifiers as an import in this directory would name the modules */
export async function preload(specifiers: readonly string[]): Promise<void> {
  const preloader = new Preloader()
  for (const specifier of specifiers)
    await preloader.visit(() => imported(specifier, import.meta.filename))
  await nextIteration()
}

class Preloader {
  readonly #visitedPaths = new Set<string>()
  /** The visited modules that are not loaded yet, in the order of their visits. */
  readonly #waitingPaths: string[] = []
  #spentBytes = 0

  /**
   * Loads a module after its imports. The modules of a cycle depend on their order, so they are left to the one that was visited first,
   * as in Tarjan's algorithm for strongly connected components.
   * @returns the lowest index of a waiting module that this one needs, or Infinity
   */
  async visit(find: () => Module): Promise<number> {
    let module: Module
    let source: string
    try {
      module = find()
      if (this.#waitingPaths.includes(module.path)) return this.#waitingPaths.indexOf(module.path)
      if (this.#visitedPaths.has(module.path)) return Infinity
      source = readFileSync(module.path, 'utf8')
    } catch {
      return Infinity
    }
    this.#visitedPaths.add(module.path)
    const index = this.#waitingPaths.push(module.path) - 1
    let lowest = index
    for (const next of importsOf(module.path, source))
      lowest = Math.min(lowest, await this.visit(next))
    if (lowest < index) return lowest
    this.#waitingPaths.length = index
    await this.#spend(source.length + fileCostBytes)
    try {
      await module.load()
    } catch {}
    return Infinity
  }

  async #spend(bytes: number): Promise<void> {
    this.#spentBytes += bytes
    if (this.#spentBytes <= sliceBytes) return
    this.#spentBytes = bytes
    await nextIteration()
  }
}

function* importsOf(path: string, source: string): Generator<() => Module> {
  for (const [, specifier = ''] of source.matchAll(staticImport))
    if (!isBuiltin(specifier)) yield () => imported(specifier, path)
  const require = createRequire(path)
  for (const [, specifier = ''] of source.matchAll(topLevelRequire))
    if (!isBuiltin(specifier))
      yield () => ({ path: require.resolve(specifier), load: (): unknown => require(specifier) })
}

/** Node resolves a package name only from the calling module. It finds the same copy for this package's dependencies and their peers. */
function imported(specifier: string, importerPath: string): Module {
  const isRelative = specifier.startsWith('.')
  const url = isRelative
    ? new URL(specifier, pathToFileURL(importerPath)).href
    : import.meta.resolve(specifier)
  return { path: fileURLToPath(url), load: () => import(url) }
}
