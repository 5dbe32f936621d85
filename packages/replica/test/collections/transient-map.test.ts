import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TransientMap } from '../../src/collections/transient-map.ts'
import * as fc from 'fast-check'

test('a transient map is a map in which a value can only delete itself', () => {
  const values = [{ name: 'a' }, { name: 'b' }]
  const step = fc.record({ isSet: fc.boolean(), key: fc.nat(3), value: fc.constantFrom(...values) })
  fc.assert(
    fc.property(fc.array(step, { size: 'medium' }), (steps) => {
      const map = new TransientMap<number, object>()
      const model = new Map<number, object>()
      for (const { isSet, key, value } of steps) {
        map[isSet ? 'set' : 'delete'](key, value)
        if (isSet) model.set(key, value)
        else if (model.get(key) === value) model.delete(key)
        assert.equal(map.get(key), model.get(key))
        assert.deepEqual([map.size, ...map.values()], [model.size, ...model.values()])
      }
    }),
  )
})
