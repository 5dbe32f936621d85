/** The tables beside the tree take linear time for a path whose ancestors all have entries. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { QuotaTable } from '../../src/quota/quota.ts'
import { WatchTable } from '../../src/watches/watch-table.ts'

const chain = Array.from({ length: 300 }, (_, i) => utf8Encode('/d'.repeat(i + 1)))
const deepest = chain.at(-1)!

/** How often `use` reads each byte of the deepest path, on average. */
function readsPerByte(use: (path: Uint8Array) => void): number {
  let count = 0
  const get = (bytes: Uint8Array, key: string | symbol): unknown => {
    count++
    return Reflect.get(bytes, key)
  }
  use(new Proxy(deepest, { get }))
  return count / deepest.length
}

test('the nearest of many nested quotas is found in a few passes over the path', () => {
  const table = new QuotaTable()
  for (const path of chain) table.setLimits(path, undefined)
  const reads = readsPerByte((path) =>
    assert.deepEqual(table.nearest(path, 0, deepest.length)?.path, deepest),
  )
  assert.ok(reads < 5, `${reads} reads per byte`)
})

test('a client that watches every ancestor is notified after a few passes over the path', () => {
  const table = new WatchTable()
  const watcher = { notify() {} }
  for (const path of chain) table.addPersistentRecursive(path, 0, path.length, watcher)
  const reads = readsPerByte((path) =>
    assert.equal(table.nodeDataChanged(path, 0, deepest.length, 1, -1), 1),
  )
  assert.ok(reads < 5, `${reads} reads per byte`)
})
