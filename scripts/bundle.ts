/**
 * The last step of the build. It bundles the `quorate` command into a few files, because a server starts twice as fast from these as
 * from some two hundred modules. Each command is a separate chunk. It then assembles the libraries of the root package.
 */
import { cpSync, globSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { build, type BuildOptions, type Plugin } from 'esbuild'
import { assembleLibraries } from './assemble-libraries.ts'
import { buildConsole } from './build-console.ts'
import { bundleClient } from './bundle-client.ts'
import { withDisposalFixed } from './bundle-disposal.ts'
import { oneCoreChunk, restoreConstants } from './bundle-speed.ts'
import { externalLibraries, librariesIn, licenseTexts } from './bundled-libraries.ts'
import { rootDirectory } from './repository.ts'
import { sourceCommit } from './source-commit.ts'

const source = join(rootDirectory, 'packages/cli/src')
const outdir = join(rootDirectory, 'packages/cli/dist/bundle')

// The compiler is incremental and does not notice a new commit, so every build writes this module.
const commitModule = `export const buildCommit = ${JSON.stringify(sourceCommit(rootDirectory))}\n`
writeFileSync(join(rootDirectory, 'packages/server/dist/monitoring/build-commit.js'), commitModule)

const buildCommit: Plugin = {
  name: 'build-commit',
  setup: (bundle) =>
    bundle.onLoad({ filter: /[\\/]build-commit\.ts$/ }, () => ({ contents: commitModule })),
}

/** An ES module has no `require` for the CommonJS libraries in it. */
const requiredBuiltins: Plugin = {
  name: 'required-builtins',
  setup(bundle) {
    const namespace = 'builtin'
    bundle.onResolve({ filter: /^node:/ }, ({ path, kind }) =>
      kind === 'require-call' ? { path, namespace } : undefined,
    )
    bundle.onLoad({ filter: /./, namespace }, ({ path }) => ({
      contents: `module.exports = process.getBuiltinModule('${path}')`,
    }))
  },
}

// Names carry hashes: without this, bundles of earlier builds would stay.
rmSync(outdir, { recursive: true, force: true })

const common: BuildOptions = {
  absWorkingDir: rootDirectory,
  outdir,
  bundle: true,
  format: 'esm',
  platform: 'node',
  target: 'node22',
  conditions: ['source'],
  sourcemap: true,
  logLevel: 'warning',
}

// This process counts against the server's memory budget, and the shared chunks would double its size.
const backupWorker = await build({
  ...common,
  entryPoints: [join(rootDirectory, 'packages/server/src/features/backup/backup-worker.ts')],
  external: ['@aws-sdk/client-s3'],
  metafile: true,
})

// A chunk loads in one event-loop iteration of a serving server. Entry points divide the API's schemas and routes into small chunks.
const api = join(rootDirectory, 'packages/admin/src/v1')
const apiParts = globSync(['contract/*.ts', '*/routes.ts'], { cwd: api })
  .toSorted()
  .map((file) => [`api-${file.slice(0, -3).replace(/[\\/]/, '-')}`, join(api, file)] as const)

const zodParts = ['core/schemas', 'core/compile', 'classic/schemas'].map(
  (file) => [`zod-${file.replace('/', '-')}`, `./node_modules/zod/v4/${file}.js`] as const,
)

const { metafile } = await build({
  ...common,
  entryPoints: {
    main: join(source, 'main.ts'),
    // The admin server finds these two chunks by their names, to load their imports in slices.
    'create-app': join(rootDirectory, 'packages/admin/src/app/create-app.ts'),
    'json-api': join(rootDirectory, 'packages/admin/src/app/json-api.ts'),
    ...Object.fromEntries([...apiParts, ...zodParts]),
    'config-worker': join(rootDirectory, 'packages/config/src/reload/config-worker.ts'),
    'group-worker': join(rootDirectory, 'packages/server/src/partitions/group-worker.ts'),
    'load-worker': join(source, 'bench/load-worker.ts'),
    'scan-worker': join(rootDirectory, 'packages/server/src/storage/file-check/scan-worker.ts'),
    'search-worker': join(rootDirectory, 'packages/server/src/storage/undo/search-worker.ts'),
    'seed-worker': join(rootDirectory, 'packages/simulator/src/node/seed-worker.ts'),
    'subtree-worker': join(rootDirectory, 'packages/admin/src/v1/subtree/subtree-worker.ts'),
    'trace-worker': join(rootDirectory, 'packages/server/src/features/tracing/trace-worker.ts'),
    'undo-worker': join(rootDirectory, 'packages/admin/src/v1/undo/undo-worker.ts'),
    'watchdog-process': join(source, 'shadow/watchdog-process.ts'),
  },
  splitting: true,
  // From `node_modules`, Zod is a hundred files, most of them translations, for which the first request to the API would wait.
  external: externalLibraries.filter((name) => !name.endsWith('zod')),
  plugins: [oneCoreChunk, buildCommit, requiredBuiltins],
  metafile: true,
})
restoreConstants(metafile)
const client = await bundleClient(
  { ...common, external: [...externalLibraries], plugins: [buildCommit] },
  metafile,
)
const libraries = librariesIn(metafile, backupWorker.metafile, ...client)
writeFileSync(join(outdir, 'THIRD-PARTY-LICENSES'), licenseTexts(libraries))

for (const file of Object.keys(metafile.outputs).filter((name) => name.endsWith('.js')))
  writeFileSync(file, withDisposalFixed(readFileSync(file, 'utf8')))

assembleLibraries()

// The admin server looks for the console beside its own code.
const consoleFiles = join(rootDirectory, 'packages/admin/dist/console')
await buildConsole(consoleFiles)
for (const directory of [outdir, join(rootDirectory, 'dist/admin')])
  cpSync(consoleFiles, join(directory, 'console'), { recursive: true })
