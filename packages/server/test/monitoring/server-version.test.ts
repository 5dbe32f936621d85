import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { it } from 'node:test'
import { fileURLToPath } from 'node:url'
import { compileFunction } from 'node:vm'
import { build } from 'esbuild'
import { packageVersion, serverVersion } from '../../src/monitoring/server-version.ts'

it('the version is that of the package', () => {
  const manifest = readFileSync(new URL('../../package.json', import.meta.url), 'utf8')
  assert.equal((JSON.parse(manifest) as { version: string }).version, packageVersion)
})

it('clients find three numbers at its start, and a date in the form of Apache', () => {
  assert.match(serverVersion(), /^3\.9\.7-quorate-\S+, built on \d{4}-\d\d-\d\d \d\d:\d\d UTC$/)
})

it('has the commit of the build, and a date even in a bundle that does not know its file', async () => {
  const { outputFiles } = await build({
    entryPoints: [
      fileURLToPath(new URL('../../src/monitoring/server-version.ts', import.meta.url)),
    ],
    bundle: true,
    platform: 'node',
    plugins: [
      {
        name: 'commit',
        setup: (bundle) =>
          bundle.onLoad({ filter: /build-commit/ }, () => ({
            contents: `export const buildCommit = '0123456789ab'`,
          })),
      },
    ],
    format: 'cjs',
    write: false,
    logLevel: 'silent',
  })
  const module = { exports: { serverVersion } }
  const load = compileFunction(outputFiles[0].text, ['module', 'require'])
  load(module, createRequire(import.meta.url))
  assert.notEqual(module.exports.serverVersion, serverVersion)
  assert.match(
    module.exports.serverVersion(),
    /^3\.9\.7-quorate-[\d.]+(?:-dev)?-0123456789ab, built on \d{4}-\d\d-\d\d \d\d:\d\d UTC$/,
  )
})
