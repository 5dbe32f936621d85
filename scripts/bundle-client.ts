/**
 * Bundles the client commands a second time, as scripts without the server; see docs/adr/0009. Such a command runs for a few
 * milliseconds, so its time is that of loading. V8 can restore a script's bytecode from a cache, and each module is initialized on demand.
 */
import { hash } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { basename, join, posix } from 'node:path'
import {
  build,
  type BuildOptions,
  type Metafile,
  type OnResolveResult,
  type Plugin,
  transform,
} from 'esbuild'
import { withDisposalFixed } from './bundle-disposal.ts'
import { rootDirectory } from './repository.ts'

const source = 'packages/cli/src'

interface Script {
  readonly name: string
  /** Matches the modules of its commands, as `commands.ts` imports them. */
  readonly modules: RegExp
  /** Undefined for all other commands that `bin/quorate` lists as client commands. */
  readonly commands: readonly string[] | undefined
}

/** Even code that does not run takes time to load, so the commands that are called most often have smaller scripts. */
const scripts: readonly Script[] = [
  {
    name: 'nodes',
    modules: /^\.\/scripting\/(read|write)-/,
    commands: ['get', 'ls', 'stat', 'set', 'create', 'delete'],
  },
  { name: 'lock', modules: /^\.\/scripting\/lock\//, commands: ['lock', 'elect'] },
  { name: 'status', modules: /^\.\/status\//, commands: ['status'] },
  {
    name: 'subtrees',
    modules: /^\.\/(apply|export|import|undo)\//,
    commands: ['apply', 'export', 'import', 'undo'],
  },
  {
    name: 'admin',
    modules: /^\.\/(access|maintenance|traffic)\//,
    commands: 'top sessions locks du limits users grants reload transfer-leader drain'.split(' '),
  },
  {
    name: 'others',
    // Completion reads the options of the frequent commands from here.
    modules: /^\.\/(access|completion|scripting|shell|status|traffic)\//,
    commands: undefined,
  },
]

/** Completion needs the options of every command, and takes those of the other commands from their chunks of the main bundle. */
function otherCommandsFrom({ outputs }: Metafile, ownModules: RegExp): Plugin {
  const chunkByModule = new Map(
    Object.entries(outputs).map(([chunk, { entryPoint }]) => [entryPoint, basename(chunk)]),
  )
  const chunkOf = (module: string): OnResolveResult => ({
    path: `./${chunkByModule.get(posix.join(source, module))!}`,
    external: true,
  })
  return {
    name: 'other-commands',
    setup(bundle) {
      bundle.onResolve({ filter: /-commands?\.ts$/ }, ({ path, importer }) => {
        if (importer !== join(rootDirectory, source, 'commands.ts')) return undefined
        return ownModules.test(path) ? undefined : chunkOf(path)
      })
      // Only `quorate undo --from` needs these, and the launcher runs that from the main bundle.
      bundle.onResolve({ filter: /\/(backup-source|bucket-location)\.ts$/ }, ({ path }) =>
        chunkOf(posix.join('undo', path)),
      )
    },
  }
}

/**
 * Loads these modules of Node when one of their exports is first used. They take 5 to 20 ms, and a plaintext connection needs none of them.
 * The proxy is the prototype because esbuild copies only the own properties of a CommonJS module, and keeps its prototype.
 */
const builtinsOnDemand: Plugin = {
  name: 'builtins-on-demand',
  setup(bundle) {
    const namespace = 'on-demand'
    bundle.onResolve({ filter: /^node:(crypto|fs\/promises|https|tls)$/ }, ({ path }) => ({
      path,
      namespace,
    }))
    bundle.onLoad({ filter: /./, namespace }, ({ path }) => ({
      contents: `const get = (_, name) => process.getBuiltinModule('${path}')[name]
        module.exports = Object.create(new Proxy({}, { get }))`,
    }))
  },
}

/** esbuild leaves other characters in regular expressions. */
function asAscii(code: string): string {
  return code.replaceAll(
    /[\u0080-\uffff]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}

async function bundleScript(
  { name, modules, commands }: Script,
  options: BuildOptions,
  main: Metafile,
) {
  const { outputFiles, metafile } = await build({
    ...options,
    entryPoints: { [`client-${name}`]: `${source}/launch/command-line.ts` },
    outExtension: { '.js': '.cjs' },
    format: 'iife',
    globalName: 'bundle',
    banner: { js: `(function (require, importMeta) {\n'use strict';` },
    footer: { js: 'return bundle;\n})' },
    define: { 'import.meta': 'importMeta' },
    // A script has no module loader, so external modules are loaded with `require`.
    supported: { 'dynamic-import': false },
    plugins: [otherCommandsFrom(main, modules), builtinsOnDemand, ...(options.plugins ?? [])],
    sourcemap: false,
    metafile: true,
    write: false,
  })
  const { path, text } = outputFiles[0]!
  // Names stay, for stack traces. Node prints the source line of an uncaught error, so lines must be short.
  const compact = await transform(withDisposalFixed(text), {
    minifyWhitespace: true,
    lineLimit: 200,
  })
  const code = asAscii(compact.code)
  writeFileSync(path, code)
  const description = { file: basename(path), hash: hash('sha256', code).slice(0, 16), commands }
  return { description, metafile }
}

/**
 * @param options those of the main bundle
 * @param main describes the main bundle
 */
export async function bundleClient(
  options: BuildOptions,
  main: Metafile,
): Promise<readonly Metafile[]> {
  const built = await Promise.all(scripts.map((script) => bundleScript(script, options, main)))
  await build({
    ...options,
    entryPoints: [`${source}/launch/client-main.ts`],
    outExtension: { '.js': '.cjs' },
    format: 'cjs',
    define: { clientScripts: JSON.stringify(built.map(({ description }) => description)) },
    sourcemap: false,
  })
  return built.map(({ metafile }) => metafile)
}
