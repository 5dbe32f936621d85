import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import zlib from 'node:zlib'
import { digestId } from '../../src/client/digest-auth.ts'
import { adler32 } from '../../src/platform/adler32.ts'
import { crc32 } from '../../src/platform/crc32.ts'
import { crcAfterInt, crcAfterLong } from '../../src/platform/short-crc32.ts'
import { vectorChecksums } from '../../src/platform/vector-checksums.ts'
import * as fc from 'fast-check'

/** Lengths around the block sizes and thresholds of the algorithms are drawn more often than others. */
const anyBytes = fc.oneof(
  fc.uint8Array({ maxLength: 300 }),
  fc
    .tuple(fc.constantFrom(47, 48, 49, 319, 320, 4_095, 4_096, 4_097, 8_192, 9_000), fc.nat(255))
    .map(([length, byte]) => new Uint8Array(length).fill(byte)),
)

const cut = fc
  .tuple(anyBytes, fc.double({ min: 0, max: 1, noNaN: true }))
  .map(([whole, share]) => ({ whole, at: Math.floor(whole.length * share) }))

/** Adler-32 as RFC 1950 defines it, one byte after the other. */
function plainAdler32(data: Uint8Array): number {
  let a = 1
  let b = 0
  for (const byte of data) {
    a = (a + byte) % 65_521
    b = (b + a) % 65_521
  }
  return b * 65_536 + a
}

test('CRC-32 is zlib’s, whole and continued', () => {
  fc.assert(
    fc.property(cut, ({ whole, at }) => {
      const expected = zlib.crc32(whole)
      assert.equal(crc32(0, whole, 0, whole.length), expected)
      assert.equal(crc32(crc32(0, whole, 0, at), whole, at, whole.length), expected)
    }),
  )
})

test('CRC-32 continues over a long and an int as over their big-endian bytes', () => {
  fc.assert(
    fc.property(fc.integer(), fc.integer(), fc.integer(), fc.integer(), (seed, high, low, int) => {
      const bytes = Buffer.alloc(12)
      bytes.writeInt32BE(high, 0)
      bytes.writeInt32BE(low, 4)
      bytes.writeInt32BE(int, 8)
      const register = crcAfterInt(crcAfterLong(~seed, high, low), int)
      assert.equal(~register >>> 0, zlib.crc32(bytes, seed >>> 0))
    }),
  )
})

test('Adler-32 is that of RFC 1950, whole and continued, and the one at the end of zlib streams', () => {
  fc.assert(
    fc.property(cut, ({ whole, at }) => {
      const expected = plainAdler32(whole)
      assert.equal(adler32(1, whole, 0, whole.length), expected)
      assert.equal(adler32(adler32(1, whole, 0, at), whole, at, whole.length), expected)
      assert.equal(
        zlib.deflateSync(whole).readUInt32BE(zlib.deflateSync(whole).length - 4),
        expected,
      )
    }),
  )
})

test('Adler-32 of the largest sums does not overflow', () => {
  const whole = new Uint8Array(200_000).fill(255)
  assert.equal(adler32(0xfff0_fff0, whole, 0, whole.length) >>> 0, continued(0xfff0, whole))
})

function continued(start: number, data: Uint8Array): number {
  let a = start
  let b = start
  for (const byte of data) {
    a = (a + byte) % 65_521
    b = (b + a) % 65_521
  }
  return b * 65_536 + a
}

test('the id of the digest scheme is the one that Apache ZooKeeper computed', () => {
  assert.equal(digestId('bob:secret'), 'bob:fyVmFCwVbTJYrznoSu1koqYEYF0=')
  assert.equal(digestId('bob:se:cret').split(':')[0], 'bob')
  assert.equal(digestId('nobody').split(':').length, 2)
})

test('Adler-32 is the same byte by byte and in vectors, at every alignment and for the greatest sums', () => {
  const bytes = new Uint8Array(70_000).fill(0xff)
  for (let start = 0; start < 5; start++) {
    for (const length of [0, 1, 127, 128, 129, 143, 4_095, 1_000, 1_281, 65_536, 69_000]) {
      let expected = 1
      for (let at = start; at < start + length; at++)
        expected = adler32(expected, bytes, at, at + 1)
      assert.equal(
        adler32(1, bytes, start, start + length),
        expected,
        `${length} bytes from ${start}`,
      )
    }
  }
})

test('the vector routines compile', () => {
  assert.notEqual(vectorChecksums(), null)
})

function lengthsFrom(first: number, count: number): number[] {
  return Array.from({ length: count }, (_, index) => first + index)
}

test('both checksums are right for every length of remainder and around the ends of blocks', () => {
  const bytes = fc.sample(fc.uint8Array({ minLength: 34_000, maxLength: 34_000 }), 1)[0]
  const lengths = [lengthsFrom(0, 700), lengthsFrom(16_380, 280), lengthsFrom(33_020, 10)].flat()
  for (const length of lengths)
    for (const margin of [0, 3, 256, 257]) {
      const end = margin + length
      const around = bytes.subarray(0, end + margin)
      const span = bytes.subarray(margin, end)
      assert.equal(crc32(0xfedc_ba98, around, margin, end), zlib.crc32(span, 0xfedc_ba98))
      assert.equal(adler32(1, around, margin, end), plainAdler32(span))
    }
})

test('a process without WebAssembly computes the same checksums', () => {
  const program = `
    import { adler32 } from '${import.meta.resolve('../../src/platform/adler32.ts')}'
    import { crc32 } from '${import.meta.resolve('../../src/platform/crc32.ts')}'
    const bytes = Buffer.alloc(9_000, 255)
    delete globalThis.WebAssembly
    console.log(JSON.stringify([adler32(1, bytes, 0, 9_000), crc32(0, bytes, 0, 9_000)]))`
  const output = execFileSync(process.execPath, ['--input-type=module', '--eval', program])
  const bytes = Buffer.alloc(9_000, 255)
  assert.deepEqual(JSON.parse(String(output)), [plainAdler32(bytes), zlib.crc32(bytes)])
})
