import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Tree } from '@quorate/tree/tree'
import { CleanableScan } from '../../src/cold/cleanable-scan.ts'

test('a tree in memory is scanned in pages, and new containers do not prolong the pass', (t) => {
  const tree = new Tree({ extendedTypesEnabled: true })
  const containers = new Set(Array.from({ length: 10_000 }, (_, i) => i))
  t.mock.method(tree.znodes, 'cleanableCount', () => containers.size)
  t.mock.method(tree.znodes, 'cleanableNodes', () => containers)
  const scan = new CleanableScan({ tree, cold: undefined }, ['container'], () => {})
  const counts: number[] = []
  while (!scan.isComplete) {
    let count = 0
    scan.advance(() => count++)
    counts.push(count)
    containers.add(containers.size)
  }
  assert.deepEqual(counts, [4_096, 4_096, 1_808])
})
