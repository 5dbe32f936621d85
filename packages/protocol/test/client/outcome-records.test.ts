import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { outcomesRequest } from '../../src/client/outcome-records.ts'
import { decode, encode } from '../../src/jute/codec.ts'
import type { SessionId } from '../../src/txn/zxid.ts'

test('an outcome query keeps its session and its proofs, each of which is optional', () => {
  const bytes = fc.option(fc.uint8Array({ maxLength: 20 }))
  const id = fc.bigInt(1n, 2n ** 64n - 1n).map((value) => value as SessionId)
  const request = fc.record(
    {
      questions: fc.array(fc.record({ xid: fc.nat(), after: fc.nat() })),
      ended: fc.record({ id, passwd: bytes }),
      proofs: fc.array(bytes),
    },
    { requiredKeys: ['questions'] },
  )
  fc.assert(
    fc.property(request, (value) =>
      assert.deepEqual(
        decode(outcomesRequest, encode(outcomesRequest, value)),
        structuredClone(value),
      ),
    ),
    { seed: 1 },
  )
})
