import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { it } from 'node:test'
import { pathToFileURL } from 'node:url'
import { temporaryDirectory } from '../../../server/test/server-fixture.ts'
import { preload } from '../../src/app/preload.ts'

/** Preloads `main.cjs`. @returns the names of the modules in the order in which they began to run */
async function preloaded(sourceByName: Readonly<Record<string, string>>): Promise<unknown> {
  const directory = temporaryDirectory()
  writeFileSync(join(directory, 'order.json'), '[]')
  for (const [name, source] of Object.entries(sourceByName))
    writeFileSync(
      join(directory, `${name}.cjs`),
      `  require('./order.json').push('${name}')\n${source}`,
    )
  const main = join(directory, 'main.cjs')
  await preload([pathToFileURL(main).href])
  return createRequire(main)('./order.json')
}

it('loads imports before their importer, and leaves out those that may never be needed', async () => {
  const main =
    "require('./used.cjs')\n// require('./unused.cjs')\nif (false)\n  require('./unused.cjs')"
  assert.deepEqual(await preloaded({ main, used: '', unused: '' }), ['used', 'main'])
})

it('keeps the order of the modules in a cycle', async () => {
  const order = await preloaded({
    main: "require('./first.cjs')",
    first: "require('./second.cjs')",
    second: "require('./first.cjs')\nrequire('./leaf.cjs')",
    leaf: '',
  })
  assert.deepEqual(order, ['leaf', 'first', 'second', 'main'])
})

it('leaves a missing module for the real import to report', async () => {
  assert.deepEqual(await preloaded({ main: "require('./absent.cjs')" }), ['main'])
})

it('loads one module per event-loop iteration if the process gets little CPU time', async (t) => {
  let nowMs = 0
  t.mock.method(performance, 'now', () => (nowMs += 10))
  const leaf = "setImmediate(() => require('./order.json').push('iteration'))"
  const main = "require('./first.cjs')\nrequire('./second.cjs')"
  const order = await preloaded({ main, first: leaf, second: leaf })
  assert.deepEqual(order, ['first', 'iteration', 'second', 'iteration', 'main'])
})
