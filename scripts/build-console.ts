/** Bundles the web console into static files. The names in `assets/` carry a hash of their content, so browsers may cache them. */
import { copyFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { build } from 'esbuild'
import { librariesIn, licenseTexts } from './bundled-libraries.ts'
import { rootDirectory } from './repository.ts'

const consoleDirectory = join(rootDirectory, 'packages/console')

/** Replaces the content of `outdir` with the console. */
export async function buildConsole(outdir: string): Promise<void> {
  const { outputFiles, metafile } = await build({
    absWorkingDir: rootDirectory,
    entryPoints: [join(consoleDirectory, 'src/main.ts')],
    outdir: join(outdir, 'assets'),
    entryNames: '[name]-[hash]',
    bundle: true,
    minify: true,
    format: 'esm',
    target: ['chrome123', 'firefox124', 'safari17.5'],
    write: false,
    metafile: true,
    logLevel: 'warning',
  })
  rmSync(outdir, { recursive: true, force: true })
  mkdirSync(join(outdir, 'assets'), { recursive: true })
  let page = readFileSync(join(consoleDirectory, 'static/index.html'), 'utf8')
  for (const { path, contents } of outputFiles) {
    const name = basename(path)
    writeFileSync(path, contents)
    page = page.replace(`"${name.replace(/-\w+/, '')}"`, `"assets/${name}"`)
  }
  writeFileSync(join(outdir, 'index.html'), page)
  writeFileSync(join(outdir, 'licenses.txt'), licenseTexts(librariesIn(metafile)))
  copyFileSync(join(consoleDirectory, 'static/favicon.svg'), join(outdir, 'favicon.svg'))
}
