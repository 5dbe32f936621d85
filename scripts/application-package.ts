/**
 * Builds `@quorate/client` as applications install it: with the recipes, and without dependencies (ADR 25). Builds
 * `@quorate/testkit` in the same way, with the server, to be installed beside it.
 *
 * 1. A loader that can `require` an ES module gets the ES modules either way, so each class exists once. Others, such as Jest, get CommonJS.
 * 2. The declarations exist once, as CommonJS, which both kinds of module can import.
 * 3. Each entry point is a file at the package's root, where resolvers that ignore `exports` look for it.
 * 4. Only the documented entry points exist. The test kit imports the client's classes through those, and has its own copy of the
 *    client's files that it imports by path.
 */
import { copyFileSync, cpSync, mkdirSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, relative, sep } from 'node:path'
import { build, type Plugin, transform } from 'esbuild'
import {
  compiledModule,
  relocatedFiles,
  targetOf,
  withRealTime,
  workerModules,
} from './assemble-libraries.ts'
import { externalLibraries, librariesIn, licenseTexts } from './bundled-libraries.ts'
import { librariesOf, type Manifest, manifestOf, readText, rootDirectory } from './repository.ts'

const specifierByEntry: Readonly<Record<string, string>> = {
  index: '@quorate/client',
  // Installed under the name `quorate`, the package provides `quorate/client`.
  client: '@quorate/client',
  core: '@quorate/client/core',
  recipes: '@quorate/recipes',
}

export async function writeClientPackage(directory: string): Promise<void> {
  const entries = Object.entries(specifierByEntry).map(([out, name]) => ({
    out,
    in: compiledModule(name),
  }))
  await writeBundle(directory, entries, { libraries: [], entryOf: () => undefined })
  const modules = entries.map((entry) => entry.in)
  for (const [file, text] of relocatedFiles(modules, ['.d.ts'])) write(join(directory, file), text)
  for (const entry of entries) writeTypes(join(directory, entry.out), `./${targetOf(entry.in)}`)

  writeManifest({
    directory,
    name: 'client',
    entries: Object.keys(specifierByEntry),
    dependencies: {},
  })
}

/** The client's package provides the client and the recipes, so that the test kit shares the application's classes and types. */
function inClientPackage(specifier: string): string | undefined {
  const entry = Object.keys(specifierByEntry).find((it) => specifierByEntry[it] === specifier)
  return entry === 'index' ? specifier : entry && `@quorate/client/${entry}`
}

export async function writeTestkitPackage(directory: string): Promise<void> {
  const index = compiledModule('@quorate/testkit')
  // The admin server finds these chunks by their names, to load their imports in slices.
  const sliced = ['create-app', 'json-api'].map((name) => `packages/admin/dist/app/${name}.js`)
  const entries = [index, ...sliced, ...workerModules].map((it) => ({
    in: it,
    out: basename(it, '.js'),
  }))
  const externals = { libraries: externalLibraries, entryOf: inClientPackage }
  const bundled = await writeBundle(directory, entries, externals)
  for (const [file, text] of relocatedFiles([index], ['.d.ts'], inClientPackage))
    write(join(directory, file), text)
  writeTypes(join(directory, 'index'), `./${targetOf(index)}`)
  cpSync(join(rootDirectory, 'packages/admin/dist/console'), join(directory, 'console'), {
    recursive: true,
  })

  // Test servers take no backups and rarely export traces, and those libraries are large.
  const needed = Object.entries(librariesOf('testkit'))
    .filter(([name]) => !/^@(?:aws-sdk|opentelemetry)\//.test(name))
    .filter(([name]) => !bundled.includes(`node_modules/${name}`))
  const dependencies = Object.fromEntries(needed)
  writeManifest({ directory, name: 'testkit', entries: ['index'], dependencies })
}

/** What a bundle imports instead of containing it. */
interface Externals {
  readonly libraries: readonly string[]
  /** The entry point of another package that provides one of Quorate's modules. */
  readonly entryOf: (specifier: string) => string | undefined
}

/** @returns the directories of the libraries that it contains */
async function writeBundle(
  directory: string,
  entryPoints: { readonly in: string; readonly out: string }[],
  externals: Externals,
): Promise<readonly string[]> {
  const workspaces: Plugin = {
    name: 'workspaces',
    setup(bundle) {
      bundle.onResolve({ filter: /^@quorate\// }, ({ path }) => {
        const external = externals.entryOf(path)
        return external === undefined ? undefined : { path: external, external: true }
      })
      bundle.onLoad({ filter: /\.js$/ }, ({ path }) => {
        const file = relative(rootDirectory, path).replaceAll(sep, '/')
        if (file.includes('node_modules/')) return undefined
        return { contents: withRealTime(file, readText(file)) }
      })
    },
  }
  const { outputFiles, metafile } = await build({
    absWorkingDir: rootDirectory,
    entryPoints,
    outdir: directory,
    outExtension: { '.js': '.mjs' },
    bundle: true,
    splitting: true,
    format: 'esm',
    platform: 'node',
    target: 'node22',
    external: [...externals.libraries],
    plugins: [workspaces],
    write: false,
    metafile: true,
  })
  for (const { path, text } of outputFiles)
    await writeModule(join(directory, basename(path, '.mjs')), withClassNames(text))
  const libraries = librariesIn(metafile)
  write(join(directory, 'THIRD-PARTY-LICENSES'), licenseTexts(libraries))
  return libraries
}

/** `@quorate/recipes` only forwards to the recipes in the client's package. */
export async function writeRecipesPackage(directory: string): Promise<void> {
  await writeModule(join(directory, 'index'), "export * from '@quorate/client/recipes'\n")
  writeTypes(join(directory, 'index'), '@quorate/client/recipes')
  writeManifest({ directory, name: 'recipes', entries: ['index'], dependencies: {} })
}

/** Restores the names of classes that esbuild renamed. Its `keepNames` would also name every closure, at a cost to each call. */
function withClassNames(text: string): string {
  const renamed = /^var (?:\w+ = class _(\w+)|(\w+)2 = class) .*\{$/gm
  return text.replaceAll(renamed, '$&\n  static name = "$1$2";')
}

/** Writes an ES module and its CommonJS equivalent. */
async function writeModule(stem: string, text: string): Promise<void> {
  write(`${stem}.mjs`, text)
  // Node itself loads a worker, under any test runner.
  if (stem.endsWith('-worker')) return write(`${stem}.js`, `import('./${basename(stem)}.mjs')\n`)
  const meta = `const importMeta = { url: require('node:url').pathToFileURL(__filename).href, filename: __filename, dirname: __dirname };`
  const { code } = await transform(text.replaceAll(/("\.\/[\w-]+)\.mjs"/g, '$1.js"'), {
    format: 'cjs',
    // This second copy is compact, to keep the package small. Its names are unchanged.
    minifyWhitespace: true,
    lineLimit: 160,
    platform: 'node',
    banner: `"use strict";${text.includes('import.meta') ? meta : ''}`,
    supported: { 'dynamic-import': false },
    define: { 'import.meta': 'importMeta' },
  })
  write(`${stem}.js`, code)
}

function writeTypes(stem: string, specifier: string): void {
  const text = `/// <reference lib="esnext.disposable" />\nexport * from '${specifier}'\n`
  for (const suffix of ['.d.ts', '.d.mts']) write(stem + suffix, text)
}

interface PackageLayout {
  readonly directory: string
  /** The folder in `packages/` that provides the manifest and the README. */
  readonly name: string
  readonly entries: readonly string[]
  /** They omit the client, because npm would ask the registry for it even if its tarball is on the same command line. */
  readonly dependencies: Manifest['dependencies']
}

function writeManifest({ directory, name, entries, dependencies }: PackageLayout): void {
  const subpaths = entries.map((entry) => [
    entry === 'index' ? '.' : `./${entry}`,
    conditionsOf(`./${entry}`),
  ])
  const manifest = {
    ...manifestOf(name),
    private: undefined,
    publishConfig: { access: 'public' },
    dependencies,
    devDependencies: undefined,
    type: 'commonjs',
    main: './index.js',
    types: './index.d.ts',
    exports: { ...Object.fromEntries(subpaths), './package.json': './package.json' },
  }
  write(join(directory, 'package.json'), `${JSON.stringify(manifest, undefined, 2)}\n`)
  copyFileSync(join(rootDirectory, 'LICENSE'), join(directory, 'LICENSE'))
  copyFileSync(join(rootDirectory, 'packages', name, 'README.md'), join(directory, 'README.md'))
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
