import assert from 'node:assert/strict'
import { test } from 'node:test'
import { WriteBatch } from '../../../src/stored/ports/write-batch.ts'
import * as fc from 'fast-check'

test('a batch returns its changes in order, whatever chunks they fall into', () => {
  const valueLength = fc.option(fc.oneof(fc.nat(300), fc.constant(300_000)), { nil: undefined })
  const change = fc.record({ key: fc.uint8Array({ minLength: 1 }), valueLength })
  const property = fc.property(fc.array(change), (changes) => {
    const batch = new WriteBatch()
    const expected = changes.map(({ key, valueLength: length }, index) => {
      const value = length === undefined ? undefined : new Uint8Array(length).fill(index + 1)
      if (value === undefined) batch.delete(key)
      else if (index % 2 === 0) batch.put(key, value)
      else batch.reserve(key, value.length).set(value)
      assert.deepEqual([batch.keys[index], batch.values[index]], [key, value])
      return { key, value }
    })
    assert.deepEqual([...batch.changes()], expected)
    const bytes = expected.reduce((sum, it) => sum + it.key.length + (it.value?.length ?? 0), 0)
    assert.deepEqual([batch.count, batch.bytes], [expected.length, bytes])
  })
  fc.assert(property, { seed: 1, numRuns: 30 })
})
