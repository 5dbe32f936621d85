import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { PendingIndex } from '../../src/prepare/pending-index.ts'
import { PendingNode } from '../../src/prepare/pending-node.ts'

test('pending nodes are found until they are removed, whatever hashes they share', () => {
  const names = fc.array(fc.nat(255), { minLength: 300, maxLength: 600 })
  fc.assert(
    fc.property(names, fc.integer(), (steps, factor) => {
      const index = new PendingIndex()
      const model = new Map<number, PendingNode>()
      for (const name of steps) {
        const path = [Math.imul(name >> 2, factor), Uint8Array.of(name), 0, 1] as const
        const node = model.get(name) ?? new PendingNode()
        assert.equal(index.find(...path), model.get(name))
        if (model.delete(name)) index.remove(node)
        else {
          node.setPath(...path)
          model.set(name, node)
          index.add(node)
        }
      }
      assert.equal(index.all().length, model.size)
      assert.deepEqual(new Set(index.all()), new Set(model.values()))
    }),
  )
})
