import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { WaitingOutput } from '../../../src/network/sockets/waiting-output.ts'

test('waiting output keeps its order, and is packed into few blocks', () => {
  const pieces = fc.array(fc.uint8Array({ maxLength: 40_000, size: 'max' }), { maxLength: 20 })
  fc.assert(
    fc.property(fc.array(pieces, { maxLength: 3 }), (rounds) => {
      const waiting = new WaitingOutput()
      for (const round of rounds) {
        for (const piece of round) waiting.append(piece, 0, piece.length)
        const whole = Buffer.concat(round)
        assert.equal(waiting.length, whole.length)
        const blocks = waiting.take()
        assert.ok(Buffer.concat(blocks).equals(whole))
        assert.ok(blocks.length <= Math.ceil(whole.length / 16_384))
        assert.equal(waiting.length, 0)
      }
    }),
    { numRuns: 50 },
  )
})
