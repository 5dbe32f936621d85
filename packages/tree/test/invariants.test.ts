/** Internal misuse that would corrupt the tree or a snapshot fails an assertion. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { PendingChanges } from '../src/prepare/pending-changes.ts'
import { ByteSlab } from '../src/store/byte-slab.ts'
import { absent, rootNode } from '../src/store/node-store.ts'
import { TreeState } from '../src/store/tree-state.ts'
import { PathWatches } from '../src/watches/path-watches.ts'
import { freshTree, nodeStoreOf } from './tree-fixture.ts'

function violates(message: RegExp): object {
  return { code: 'INVARIANT_VIOLATED', message }
}

const path = utf8Encode('/a')
const quotaPath = utf8Encode('/zookeeper/quota')

test('a node with children cannot be removed from the store', () => {
  const nodes = nodeStoreOf(freshTree())
  const parent = nodes.findParent(quotaPath, 0, quotaPath.length)
  assert.throws(() => nodes.remove(parent), violates(/only a leaf/))
  assert.throws(() => nodes.remove(rootNode), violates(/only a leaf/))
})

test('a second node without a parent cannot be added', () => {
  const nodes = nodeStoreOf(freshTree())
  assert.throws(() => nodes.add(absent, path, 0, path.length), violates(/has a parent/))
})

test('a block of a page that is already free cannot be freed', () => {
  const slab = new ByteSlab()
  const ref = slab.allocate(10)
  slab.free(ref, 10)
  assert.throws(() => slab.free(ref, 10), violates(/page in use/))
})

test('a second snapshot can be opened only after the first is closed', () => {
  const tree = freshTree()
  const first = tree.openImage()
  assert.throws(() => tree.openImage(), violates(/one open snapshot/))
  first.close()
  tree.openImage().close()
})

test('a snapshot that has missed a node is not completed', () => {
  const tree = freshTree()
  const image = tree.openImage()
  nodeStoreOf(tree).remove(tree.znodes.find(quotaPath, 0, quotaPath.length))
  assert.throws(() => image.writeNext(new JuteWriter(1_024), Infinity), violates(/exactly once/))
})

test('a pending node cannot be edited by an earlier proposal', () => {
  const changes = new PendingChanges(new TreeState(true))
  const node = changes.editNew(path, 0, path.length, { zxid: 2, aclId: -1 })
  assert.throws(() => changes.edit(node, 1), violates(/zxid order/))
})

test('a watch without a mode cannot be added', () => {
  const watches = new PathWatches<string>()
  assert.throws(() => watches.add(path, 0, path.length, 'watcher', 0), violates(/one mode/))
})
