import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import * as fc from 'fast-check'
import { absent } from '../../src/store/node-store.ts'
import { emptyTree } from '../tree-fixture.ts'

function load(paths: readonly string[]) {
  const tree = emptyTree()
  const loader = tree.loader()
  for (const path of paths) {
    const bytes = Uint8Array.of(...new Uint8Array(60), ...utf8Encode(path))
    loader.addNode(bytes, 60, bytes.length, -1, -1, -1, 0)
  }
  loader.finish(1)
  return tree
}

/** Each node is a child of any earlier one, so the order is far from pre-order, and spans several batches of the index. */
const anyOrder = fc.array(fc.nat(), { minLength: 1, maxLength: 200, size: 'max' }).map((picks) => {
  const paths = ['']
  for (const pick of picks) paths.push(`${paths[pick % paths.length]}/n${paths.length}`)
  return paths
})

test('nodes load in any order that has each parent before its children', () => {
  const property = fc.property(anyOrder, (paths) => {
    const { znodes } = load(paths)
    for (const path of paths.slice(1)) {
      const bytes = utf8Encode(path)
      const node = znodes.find(bytes, 0, bytes.length)
      assert.notEqual(node, absent, path)
      const below = paths.filter((other) => other.startsWith(`${path}/`))
      assert.equal(znodes.descendantCount(node), below.length, path)
    }
  })
  fc.assert(property, { seed: 1, numRuns: 20 })
})

test('a repeated node is refused wherever it is', () => {
  const property = fc.property(anyOrder, fc.nat(), fc.nat(), (paths, pick, gap) => {
    const first = 1 + (pick % (paths.length - 1))
    const repeated = paths.toSpliced(first + 1 + (gap % (paths.length - first)), 0, paths[first])
    assert.throws(() => load(repeated), { message: new RegExp(`"${paths[first]}" appears twice`) })
  })
  fc.assert(property, { seed: 1, numRuns: 50 })
})
