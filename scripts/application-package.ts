/**
 * Builds `@quorate/client` as applications install it: with the recipes, and without dependencies (ADR 25).
 *
 * 1. A loader that can `require` an ES module gets the ES modules either way, so each class exists once. Others, such as Jest, get CommonJS.
 * 2. The declarations exist once, as CommonJS, which both kinds of module can import.
 * 3. Each entry point is a file at the package's root, where resolvers that ignore `exports` look for it.
 */
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { build, transform } from 'esbuild'
import { compiledModule, relocatedFiles, targetOf } from './assemble-libraries.ts'
import { manifestOf, rootDirectory } from './repository.ts'

const specifierByEntry: Readonly<Record<string, string>> = {
  index: '@quorate/client',
  // Installed under the name `quorate`, the package provides `quorate/client`.
  client: '@quorate/client',
  core: '@quorate/client/core',
  recipes: '@quorate/recipes',
  // The other tarballs import these, and so share the application's classes.
  internal: '@quorate/client/internal',
  'internal-core': '@quorate/client/internal-core',
  'internal-tls': '@quorate/client/internal-tls',
  'internal-recipes': '@quorate/recipes/internal',
}

export async function writeClientPackage(directory: string): Promise<void> {
  const entries = Object.entries(specifierByEntry).map(([out, name]) => ({
    out,
    in: compiledModule(name),
  }))
  const { outputFiles } = await build({
    absWorkingDir: rootDirectory,
    entryPoints: entries,
    outdir: directory,
    outExtension: { '.js': '.mjs' },
    bundle: true,
    splitting: true,
    format: 'esm',
    platform: 'node',
    target: 'node22',
    write: false,
  })
  for (const { path, text } of outputFiles)
    await writeModule(join(directory, basename(path, '.mjs')), withClassNames(text))

  const modules = entries.map((entry) => entry.in)
  for (const [file, text] of relocatedFiles(modules, ['.d.ts'])) write(join(directory, file), text)
  for (const entry of entries) writeTypes(join(directory, entry.out), `./${targetOf(entry.in)}`)

  writeManifest({ directory, name: 'client', entries: Object.keys(specifierByEntry) })
}

/** `@quorate/recipes` only forwards to the recipes in the client's package. */
export async function writeRecipesPackage(directory: string): Promise<void> {
  const targetByEntry = { index: 'recipes', internal: 'internal-recipes' }
  for (const [entry, target] of Object.entries(targetByEntry)) {
    await writeModule(join(directory, entry), `export * from '@quorate/client/${target}'\n`)
    writeTypes(join(directory, entry), `@quorate/client/${target}`)
  }
  writeManifest({ directory, name: 'recipes', entries: Object.keys(targetByEntry) })
}

/** Restores the names of classes that esbuild renamed. Its `keepNames` would also name every closure, at a cost to each call. */
function withClassNames(text: string): string {
  const renamed = /^var (?:\w+ = class _(\w+)|(\w+)2 = class) .*\{$/gm
  return text.replaceAll(renamed, '$&\n  static name = "$1$2";')
}

/** Writes an ES module and its CommonJS equivalent. */
async function writeModule(stem: string, text: string): Promise<void> {
  write(`${stem}.mjs`, text)
  const { code } = await transform(text.replaceAll(/("\.\/[\w-]+)\.mjs"/g, '$1.js"'), {
    format: 'cjs',
    platform: 'node',
    banner: '"use strict";',
    supported: { 'dynamic-import': false },
    // Only `createRequire` reads it, and that also accepts a path.
    define: { 'import.meta.url': '__filename' },
  })
  write(`${stem}.js`, code)
}

function writeTypes(stem: string, specifier: string): void {
  const text = `/// <reference lib="esnext.disposable" />\nexport * from '${specifier}'\n`
  for (const suffix of ['.d.ts', '.d.mts']) write(stem + suffix, text)
}

interface PackageLayout {
  readonly directory: string
  /** The folder in `packages/` that provides the manifest, the licence and the README. */
  readonly name: string
  readonly entries: readonly string[]
}

function writeManifest({ directory, name, entries }: PackageLayout): void {
  const subpaths = entries.map((entry) => [
    entry === 'index' ? '.' : `./${entry}`,
    conditionsOf(`./${entry}`),
  ])
  const manifest = {
    ...manifestOf(name),
    dependencies: name === 'client' ? {} : manifestOf(name).dependencies,
    files: undefined,
    type: 'commonjs',
    main: './index.js',
    types: './index.d.ts',
    exports: { ...Object.fromEntries(subpaths), './package.json': './package.json' },
  }
  write(join(directory, 'package.json'), `${JSON.stringify(manifest, undefined, 2)}\n`)
  for (const file of ['LICENSE', 'README.md'])
    copyFileSync(join(rootDirectory, 'packages', name, file), join(directory, file))
}

/** TypeScript finds the declarations beside each file. */
function conditionsOf(stem: string): object {
  const loaders = ['bun', 'module', 'module-sync', 'import']
  return { ...Object.fromEntries(loaders.map((it) => [it, `${stem}.mjs`])), default: `${stem}.js` }
}

function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
}
