/**
 * Loads a module in short slices. Node loads a module and all that it imports without returning to the event loop, which takes seconds
 * on an overloaded machine. Loading the imports first, a few per event-loop iteration, leaves little to do for each module.
 *
 * This only fills Node's module cache. The real import that follows loads whatever was missed here, and reports any error.
 */
import { readFileSync, statSync } from 'node:fs'
import { createRequire, isBuiltin } from 'node:module'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { fileURLToPath, pathToFileURL } from 'node:url'

/** Elapsed time, so that a server with little CPU does less in each slice. */
const sliceMs = 1
/** Larger files are the bundled core of the server, which is loaded already. Reading one would take several slices. */
const scannedBytesMax = 400_000

/** An indented `require` is conditional or inside a function, and may never run. */
const topLevelRequire = /^(?![\s/*]).*?\brequire\(['"]([^'"]+)['"]\)/gm
const staticImport = /^(?:import |(?:import|export) (?!type )[\w$\s,{}*]+ from )['"]([^'"]+)['"]/gm

/** Shared by all calls, as Node's module cache is. */
const loadedPaths = new Set<string>()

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
  /** The visited modules that are not loaded yet, in the order of their visits. */
  readonly #waitingPaths: string[] = []
  #sliceEndMs = 0

  /**
   * Loads a module after its imports. The modules of a cycle depend on their order, so they are left to the one that was visited first,
   * as in Tarjan's algorithm for strongly connected components.
   * @returns the lowest index of a waiting module that this one needs, or Infinity
   */
  async visit(find: () => Module): Promise<number> {
    await this.#yieldIfDue()
    let module: Module
    let source = ''
    try {
      module = find()
      if (this.#waitingPaths.includes(module.path)) return this.#waitingPaths.indexOf(module.path)
      if (loadedPaths.has(module.path)) return Infinity
      if (!isBuiltin(module.path) && statSync(module.path).size <= scannedBytesMax)
        source = readFileSync(module.path, 'utf8')
    } catch {
      return Infinity
    }
    const index = this.#waitingPaths.push(module.path) - 1
    let lowest = index
    for (const next of importsOf(module.path, source))
      lowest = Math.min(lowest, await this.visit(next))
    if (lowest < index) return lowest
    await this.#yieldIfDue()
    try {
      await module.load()
    } catch {}
    for (const path of this.#waitingPaths.splice(index)) loadedPaths.add(path)
    return Infinity
  }

  async #yieldIfDue(): Promise<void> {
    if (performance.now() < this.#sliceEndMs) return
    await nextIteration()
    this.#sliceEndMs = performance.now() + sliceMs
  }
}

function* importsOf(path: string, source: string): Generator<() => Module> {
  for (const [, specifier = ''] of source.matchAll(staticImport))
    yield () => imported(specifier, path)
  for (const [, specifier = ''] of source.matchAll(topLevelRequire))
    yield () => required(specifier, path)
}

function required(specifier: string, importerPath: string): Module {
  const require = createRequire(importerPath)
  return { path: require.resolve(specifier), load: (): unknown => require(specifier) }
}

/** Node resolves a package name only from the calling module. It finds the same copy for this package's dependencies and their peers. */
function imported(specifier: string, importerPath: string): Module {
  if (isBuiltin(specifier)) return required(specifier, importerPath)
  const isRelative = specifier.startsWith('.')
  const url = isRelative
    ? new URL(specifier, pathToFileURL(importerPath)).href
    : import.meta.resolve(specifier)
  return { path: fileURLToPath(url), load: () => import(url) }
}
