/**
 * Builds the libraries of the root package, which must work without the `@quorate/*` packages. The compiled modules and declarations
 * that `quorate/client` and the other subpaths need are copied to `dist/`, and their imports of `@quorate/*` become relative paths.
 * Every module exists once, so a class is the same class through every subpath.
 */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join, posix } from 'node:path'
import { exists, manifestOf, readText, rootDirectory } from './repository.ts'

/** A line that is not part of a comment. */
const codeLine = /^(?!\s*(?:\/?\*|\/\/)).*$/gm
const specifier = /\b(from |import |import\()(['"])((?:@quorate\/|\.{1,2}\/)[^'"]+)\2/g
const sourceMapComment = /^\/\/# sourceMappingURL=.*$/m

export function assembleLibraries(): void {
  rmSync(join(rootDirectory, 'dist'), { recursive: true, force: true })
  const entries = Object.values(manifestOf('cli').exports)
  const modules = new Set(entries.map((entry) => posix.join('packages/cli', entry['default']!)))
  // No module imports the entry point of a thread or a process.
  modules.add('packages/admin/dist/v1/undo/undo-worker.js')
  modules.add('packages/server/dist/backup/backup-worker.js')
  modules.add('packages/config/dist/reload/config-worker.js')
  modules.add('packages/server/dist/partitions/group-worker.js')
  modules.add('packages/server/dist/storage/file-check/scan-worker.js')
  modules.add('packages/server/dist/storage/undo/search-worker.js')
  modules.add('packages/server/dist/tracing/trace-worker.js')
  for (const [file, text] of relocatedFiles(modules, ['.js', '.d.ts'])) {
    const target = join(rootDirectory, file)
    mkdirSync(dirname(target), { recursive: true })
    writeFileSync(target, text)
  }
}

/** Yields the new path and text of these modules' files, and of all that those files import. */
export function* relocatedFiles(
  entries: Iterable<string>,
  suffixes: readonly string[],
): Generator<readonly [path: string, text: string]> {
  // A Set also iterates over the entries that are added meanwhile.
  const modules = new Set(entries)
  for (const module of modules) {
    for (const file of suffixes.map((suffix) => module.replace(/\.js$/, suffix))) {
      const text = rewriteImports(readText(file), (name) => {
        const imported = compiledModule(name, module)
        if (!exists(imported))
          throw new Error(`${file} imports ${name}, but ${imported} is missing.`)
        modules.add(imported)
        const path = posix.relative(posix.dirname(targetOf(module)), targetOf(imported))
        return path.startsWith('.') ? path : `./${path}`
      })
      yield [targetOf(file), text.replace(sourceMapComment, '')]
    }
  }
}

/** Replaces the specifiers of Quorate's own modules. Examples in comments stay as they are. */
function rewriteImports(text: string, replace: (name: string) => string): string {
  return text.replaceAll(codeLine, (line) =>
    line.replaceAll(
      specifier,
      (_, keyword: string, quote: string, name: string) => keyword + quote + replace(name) + quote,
    ),
  )
}

/** @returns the compiled module that `name` refers to. Declarations name the `.ts` file. */
export function compiledModule(name: string, importer = ''): string {
  if (name.startsWith('.')) return posix.join(posix.dirname(importer), name.replace(/\.ts$/, '.js'))
  const [, packageName, ...subpath] = name.split('/')
  const entry = manifestOf(packageName!).exports[['.', ...subpath].join('/')]!
  return posix.join('packages', packageName!, entry['default']!)
}

export function targetOf(file: string): string {
  return file.replace(/^packages\/([^/]+)\/dist\//, 'dist/$1/')
}
