import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { test } from 'node:test'
import { deflateSync } from 'node:zlib'
import { adler32 } from '@quorate/protocol/platform/checksums'
import { vectorAdler32 } from '../../src/platform/vector-adler32.ts'
import { runScript } from '../server-fixture.ts'

const vector = vectorAdler32()

test('the routine is compiled, and gives the checksum that zlib ends a stream with', () => {
  assert.notEqual(vector, adler32)
  const bytes = randomBytes(1_000_003)
  assert.equal(vector(1, bytes, 0, bytes.length), deflateSync(bytes).subarray(-4).readUInt32BE())
})

test('it equals the scalar version for every length and seed, up to the largest sums', () => {
  for (const bytes of [randomBytes(9_000), Buffer.alloc(9_000, 0xff)])
    for (const seed of [1, 0xfff0_fff0])
      for (let length = 8_300; length >= 0; length--) {
        const span = [bytes, length % 17, (length % 17) + length] as const
        assert.equal(vector(seed, ...span), adler32(seed, ...span), `${length} bytes`)
      }
})

test('a process without WebAssembly has the same checksums', () => {
  const program = `
    import { vectorAdler32 } from '${import.meta.resolve('../../src/platform/vector-adler32.ts')}'
    delete globalThis.WebAssembly
    console.log(String(vectorAdler32()(1, Buffer.alloc(500, 7), 0, 500)))`

  assert.equal(Number(runScript(program).stdout), vector(1, Buffer.alloc(500, 7), 0, 500))
})
