import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { test } from 'node:test'
import { crc32 } from 'node:zlib'
import { vectorCrc32 } from '../../src/platform/vector-crc32.ts'

test('it equals the CRC-32 of zlib for any length, alignment and seed', () => {
  const vector = vectorCrc32()!
  const bytes = createHash('shake256', { outputLength: 70_000 }).digest()
  for (const shortest of [65_000, 16_000, 0])
    for (let length = shortest; length < shortest + 1_100; length++) {
      const start = length % 17
      const seed = bytes.readUInt32BE(length)
      const end = start + length
      const expected = crc32(bytes.subarray(start, end), seed)
      for (const source of [bytes, bytes.subarray(0, end + (length % 300))])
        assert.equal(vector(seed, source, start, end), expected, `${length} bytes`)
    }
})
