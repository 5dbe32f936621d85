import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { RequestCopies } from '../../src/calls/request-copies.ts'

test('a copy keeps its bytes through later copies, failed requests and changes of its source', () => {
  const step = fc.record({
    length: fc.oneof(fc.nat(600), fc.nat(5_000)),
    way: fc.constantFrom('copy', 'serialize', 'fail'),
  })
  const property = fc.property(fc.array(step, { maxLength: 60, size: 'max' }), (steps) => {
    const copies = new RequestCopies()
    const kept = steps.map(({ length, way }, at) => {
      const source = new Uint8Array(length).fill(at + 1)
      let copy: Uint8Array | undefined
      if (way === 'copy') copy = copies.copy(source, 0, length)
      else if (way === 'serialize')
        copy = copies.serialize({ write: (it) => it.writeBytes(source) })
      else
        assert.throws(() =>
          copies.serialize({
            write(writer) {
              writer.writeBytes(source)
              throw new Error('invalid request')
            },
          }),
        )
      source.fill(0)
      return copy
    })
    for (const [at, copy] of kept.entries())
      if (copy !== undefined) assert.deepEqual(copy, new Uint8Array(steps[at].length).fill(at + 1))
  })
  fc.assert(property, { numRuns: 50 })
})
