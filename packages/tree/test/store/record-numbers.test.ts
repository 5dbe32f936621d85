import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { pageRecords, RecordNumbers } from '../../src/store/record-numbers.ts'

test('the lowest free number is taken, and every number in use has a page', () => {
  const count = fc.oneof(fc.nat(70), fc.constantFrom(1_024, 32_768, 50_000))
  const step = fc.record({ taken: count, first: count, stride: fc.constantFrom(2, 33, 9_000) })
  fc.assert(
    fc.property(fc.array(step, { maxLength: 4 }), (steps) => {
      const capacities: number[] = []
      const numbers = new RecordNumbers({
        grow: (page, capacity) => void (capacities[page] = capacity),
        drop: (page) => capacities.splice(page, 1, 0).map(() => new Uint8Array(0)),
      })
      const used = new Uint8Array(200_001)
      for (const { taken, first, stride } of steps) {
        for (let i = 0, at = 0; i < taken; i++) {
          at = used.indexOf(0, at)
          assert.equal(numbers.take(), at)
          used[at] = 1
        }
        for (let at = first; at < numbers.end; at++) {
          if (used[at] === 0 || at % stride === 0) continue
          numbers.free(at)
          used[at] = 0
        }
        Array.from(numbers.compact(() => 0))
        for (let at = 0; at < numbers.end; at++) {
          assert.equal(numbers.has(at), used[at] === 1)
          assert.ok(used[at] === 0 || at % pageRecords < capacities[Math.floor(at / pageRecords)])
        }
      }
    }),
    { numRuns: 20 },
  )
})
