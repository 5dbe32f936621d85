/** Bundles the web console into static files. The names in `assets/` carry a hash of their content, so browsers may cache them. */
import { copyFileSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { build } from 'esbuild'
import { rootDirectory } from './repository.ts'

const consoleDirectory = join(rootDirectory, 'packages/console')
export const bundledLibraries: readonly string[] = [
  'preact',
  '@preact/signals',
  '@preact/signals-core',
  'uplot',
  'bytes',
  'diff',
  'lowlight',
  'devlop',
  'highlight.js',
]

/** Replaces the content of `outdir` with the console. */
export async function buildConsole(outdir: string): Promise<void> {
  const { outputFiles } = await build({
    entryPoints: [join(consoleDirectory, 'src/main.ts')],
    outdir: join(outdir, 'assets'),
    entryNames: '[name]-[hash]',
    bundle: true,
    splitting: true,
    minify: true,
    format: 'esm',
    target: ['chrome123', 'firefox124', 'safari17.5'],
    write: false,
    logLevel: 'warning',
  })
  rmSync(outdir, { recursive: true, force: true })
  mkdirSync(join(outdir, 'assets'), { recursive: true })
  let page = readFileSync(join(consoleDirectory, 'static/index.html'), 'utf8')
  for (const { path, contents } of outputFiles) {
    const name = basename(path)
    const isEntry = name.startsWith('main-')
    // The style sheet of the entry point includes those of all pages.
    if (name.endsWith('.css') && !isEntry) continue
    writeFileSync(path, contents)
    if (isEntry) page = page.replace(`"${name.replace(/-\w+/, '')}"`, `"assets/${name}"`)
  }
  writeFileSync(join(outdir, 'index.html'), page)
  writeFileSync(join(outdir, 'licenses.txt'), bundledLibraries.map(licenseOf).join('\n'))
  copyFileSync(join(consoleDirectory, 'static/favicon.svg'), join(outdir, 'favicon.svg'))
}

function licenseOf(library: string): string {
  const directory = join(rootDirectory, 'node_modules', library)
  const file = readdirSync(directory).find((name) => name.toUpperCase() === 'LICENSE')
  if (file === undefined)
    throw new Error(`${library} has no license file, so the console cannot bundle it.`)
  const text = readFileSync(join(directory, file), 'utf8')
  return `${library}\n\n${text.trim()}\n`
}
