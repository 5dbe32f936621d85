/**
 * Builds the libraries of the root package, which must work without the `@quorate/*` packages. The compiled modules and declarations
 * that `quorate/client` and the other subpaths need are copied to `dist/`, and their imports of `@quorate/*` become relative paths.
 * Every module exists once, so a class is the same class through every subpath.
 */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join, posix } from 'node:path'
import { transformSync } from 'esbuild'
import { exists, manifestOf, readText, rootDirectory, workspaceFile } from './repository.ts'

/** A line that is not part of a comment. */
const codeLine = /^(?!\s*(?:\/?\*|\/\/)).*$/gm
const specifier = /\b(from |import |import\()(['"])((?:@quorate\/|\.{1,2}\/)[^'"]+)\2/g
const sourceMapComment = /^\/\/# sourceMappingURL=.*$/m

/** No module imports the entry point of a thread or a process. */
export const workerModules: readonly string[] = [
  'packages/admin/dist/v1/subtree/subtree-worker.js',
  'packages/admin/dist/v1/undo/undo-worker.js',
  'packages/server/dist/features/backup/backup-worker.js',
  'packages/config/dist/reload/config-worker.js',
  'packages/server/dist/partitions/group-worker.js',
  'packages/server/dist/storage/file-check/scan-worker.js',
  'packages/server/dist/storage/undo/search-worker.js',
  'packages/server/dist/features/tracing/trace-worker.js',
]

export function assembleLibraries(): void {
  rmSync(join(rootDirectory, 'dist'), { recursive: true, force: true })
  const entries = Object.values(manifestOf('cli').exports)
  const modules = entries.map((entry) => posix.join('packages/cli', entry['default']!))
  for (const [file, text] of relocatedFiles([...modules, ...workerModules], ['.js', '.d.ts'])) {
    const target = join(rootDirectory, file)
    mkdirSync(dirname(target), { recursive: true })
    writeFileSync(target, text)
  }
}

/**
 * Yields the new path and text of these modules' files, and of all that those files import.
 * @param externalOf returns the specifier to write for an import that another package provides
 */
export function* relocatedFiles(
  entries: Iterable<string>,
  suffixes: readonly string[],
  externalOf?: (name: string) => string | undefined,
): Generator<readonly [path: string, text: string]> {
  // A Set also iterates over the entries that are added meanwhile.
  const modules = new Set(entries)
  for (const module of modules) {
    for (const file of suffixes.map((suffix) => module.replace(/\.js$/, suffix))) {
      const text = rewriteImports(withRealTime(file, readText(file)), (name) => {
        const external = externalOf?.(name)
        if (external !== undefined) return external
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

const timers = ['Timeout', 'Interval', 'Immediate'].flatMap((it) => [`set${it}`, `clear${it}`])
const realByGlobal = Object.fromEntries(
  [...timers, 'queueMicrotask', 'performance', 'process.nextTick'].flatMap((name) =>
    [name, `globalThis.${name}`].map((it) => [it, `$realTime.${name.split('.').at(-1)}`]),
  ),
)
const mentionsTime = new RegExp(
  `${Object.keys(realByGlobal).join('|')}|Date.now|timers|hrtime|\\.timeout\\(`,
)
/** `realTime.performance` has only the members that this pattern excludes. */
const unredirected =
  /node:timers[\w/]*|AbortSignal\.timeout|process\.hrtime|(?<=\$realTime\.)performance\.(?!now|eventLoopUtilization|nodeTiming|timeOrigin)\w+/
const promisesImport =
  /^import (\{(?: set(?:Timeout|Immediate)(?: as \w+)?,?)+ \}) from "node:timers\/promises"/gm

/**
 * Makes a compiled module ignore a test runner's fake timers (ADR 89). `Date` stays the test's, except where credentials are checked,
 * because OpenSSL and Kerberos use the real date.
 * @throws Error if the module uses a timer that cannot be redirected
 */
export function withRealTime(file: string, text: string): string {
  if (/\.d\.ts$|\/(?:real-time|node-world)\.js$/.test(file) || !mentionsTime.test(text)) return text
  const checksCredentials = /^packages\/(?:client|gssapi|security)\//.test(file)
  const define = { ...realByGlobal, ...(checksCredentials && { 'Date.now': '$realTime.wallMs' }) }
  const code = transformSync(text, { define }).code.replaceAll(
    promisesImport,
    (_, names: string) => `const ${names.replaceAll(' as ', ': ')} = $realTime.promises`,
  )
  const [other] = unredirected.exec(code) ?? []
  if (other !== undefined)
    throw new Error(
      `${file} uses ${other}, which fake timers can stop. Use the global timers or performance.now().`,
    )
  if (!code.includes('$realTime.')) return text
  return `import { realTime as $realTime } from '@quorate/client/node/real-time'\n${code}`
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
  const module = workspaceFile(name, 'default')
  if (module === undefined) throw new Error(`No workspace exports ${name}.`)
  return module
}

export function targetOf(file: string): string {
  return file.replace(/^packages\/([^/]+)\/dist\//, 'dist/$1/')
}
