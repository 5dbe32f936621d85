/**
 * Computes the child counts, descendant counts and subtree sizes of a store that was just loaded. A snapshot may list its nodes in any
 * order that puts parents first, so the totals are computed afterwards, one depth at a time from the deepest. Each page of nodes is
 * added to their parents, and siblings are adjacent, so memory does not depend on the size or shape of the tree.
 */
import { lastSlash } from '@quorate/protocol/client/path'
import { bytesEqual } from '@quorate/protocol/jute/bytes'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { TreeError } from '../../tree-error.ts'
import { depthRange, nodeKey } from '../format/keys.ts'
import {
  decodeNode,
  encodeNode,
  type MutableNodeRecord,
  type NodeRecord,
  readNode,
} from '../format/node-record.ts'
import { keyAfter } from '../ports/key-order.ts'
import { type KeyValueReader, WriteBatch } from '../ports/key-value-store.ts'

/**
 * Yields batches. Each must be readable in the store before the next is asked for.
 * @returns the number of nodes, the root included
 * @throws TreeError TREE_CORRUPT if a node has no parent
 */
export function* totalSubtrees(
  store: KeyValueReader,
  depthMax: number,
  pageNodes: number,
): Generator<WriteBatch, number> {
  let count = 1
  for (let depth = depthMax; depth > 0; depth--) {
    let range = depthRange(depth)
    for (let isFull = true; isFull;) {
      const page = store.scan(range, pageNodes)
      if (page.length === 0) break
      yield addToParents(
        store,
        page.map(({ key, value }) => decodeNode(key, value)),
      )
      count += page.length
      isFull = page.length === pageNodes
      range = { start: keyAfter(page.at(-1)!.key), end: range.end }
    }
  }
  return count
}

function addToParents(store: KeyValueReader, nodes: readonly NodeRecord[]): WriteBatch {
  const parents: MutableNodeRecord[] = []
  for (const { path, descendantCount, subtreeBytes } of nodes) {
    const parentPath = path.subarray(0, Math.max(1, lastSlash(path, 0, path.length)))
    let parent = parents.at(-1)
    if (parent === undefined || !bytesEqual(parent.path, parentPath)) {
      parent = readNode(store, parentPath)
      if (parent === undefined) throw missingParent(path)
      parents.push(parent)
    }
    parent.childCount++
    parent.descendantCount += 1 + descendantCount
    parent.subtreeBytes += subtreeBytes
  }
  const batch = new WriteBatch()
  for (const parent of parents) batch.put(nodeKey(parent.path), encodeNode(parent))
  return batch
}

export function missingParent(path: Uint8Array): TreeError {
  return new TreeError(
    'TREE_CORRUPT',
    `the parent of the node "${utf8Decode(path, 0, path.length)}" is missing`,
  )
}
