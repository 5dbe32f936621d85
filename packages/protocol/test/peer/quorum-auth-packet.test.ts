/** The packet that carries SASL tokens between servers. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  decodeQuorumAuthHeader,
  encodeQuorumAuthPacket,
  quorumAuthTokenLengthMax,
} from '../../src/peer/quorum-auth-packet.ts'
import * as fc from 'fast-check'

/** Apache's constant, as Java evaluates it. */
const magic = BigInt.asIntN(64, -0xa0dbcafecafe1234n)

function header(status: number, length: number, start = magic): Uint8Array {
  const view = new DataView(new ArrayBuffer(16))
  view.setBigInt64(0, start)
  view.setInt32(8, status)
  view.setInt32(12, length)
  return new Uint8Array(view.buffer)
}

test('a packet has the magic number, the status and the token', () => {
  assert.deepEqual(encodeQuorumAuthPacket('success', undefined), header(1, -1))
  assert.deepEqual(encodeQuorumAuthPacket('error', new Uint8Array(0)), header(-1, 0))
  assert.deepEqual(
    encodeQuorumAuthPacket('in-progress', Uint8Array.of(7, 8)),
    Uint8Array.of(...header(0, 2), 7, 8),
  )
})

test('a header is accepted exactly if its magic number, status and length are valid', () => {
  const statuses = fc.oneof(fc.integer({ min: -2, max: 2 }), fc.integer())
  const lengths = fc.oneof(fc.constantFrom(-2, -1, 0, 65_536, 65_537), fc.integer())
  const starts = fc.constantFrom(magic, magic ^ 1n, magic ^ (1n << 40n))
  fc.assert(
    fc.property(statuses, lengths, starts, (code, length, start) => {
      const decoded = decodeQuorumAuthHeader(header(code, length, start))
      const status = ['error', 'in-progress', 'success'][code + 1]
      const isBounded = length >= -1 && length <= quorumAuthTokenLengthMax
      if (start === magic && status !== undefined && isBounded)
        assert.deepEqual(decoded, { status, tokenLength: Math.max(0, length) })
      else assert.equal(typeof decoded, 'string')
    }),
    { seed: 22, numRuns: 500 },
  )
})
