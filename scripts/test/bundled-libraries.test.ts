import assert from 'node:assert/strict'
import { test } from 'node:test'
import { build } from 'esbuild'
import { librariesIn, licenseTexts } from '../bundled-libraries.ts'
import { readText, rootDirectory } from '../repository.ts'

test('the licences of a bundle cover indirect libraries, and omit external ones', async () => {
  const { metafile } = await build({
    absWorkingDir: rootDirectory,
    stdin: { contents: "export * from '@preact/signals'", resolveDir: rootDirectory },
    external: ['preact'],
    bundle: true,
    write: false,
    metafile: true,
  })
  const libraries = librariesIn(metafile)
  assert.deepEqual(libraries, ['node_modules/@preact/signals', 'node_modules/@preact/signals-core'])
  assert.ok(licenseTexts(libraries).includes(readText(`${libraries[1]}/LICENSE`)))
})

test('a library without a licence file cannot be bundled', () => {
  assert.throws(() => licenseTexts(['node_modules/abstract-logging']), /has no licence file/)
})
