import assert from 'node:assert/strict'
import { it } from 'node:test'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { PathCodecs } from '../../src/codecs/codecs-by-path.ts'
import type { CodecChoice } from '../../src/index.ts'

const bytes = new Uint8Array([1, 2])

function codecs(choice: CodecChoice): PathCodecs {
  return new PathCodecs(choice)
}

function text(data: Uint8Array | null): string {
  return Buffer.from(data!).toString()
}

/** Like a zod schema, it has `encode` and `decode` beside `parse`, and a codec must not use them. */
const port = {
  parse(value: unknown): { port: number } {
    const { port: number } = value as { port?: unknown }
    if (typeof number !== 'number') throw new Error('port: expected a number')
    return { port: number }
  },
  decode: (): never => assert.fail('decode is for something else'),
}

it('writes and reads strings by default', () => {
  const codec = codecs('utf8')
  assert.equal(codec.decode('/a', codec.encode('/a', 'grün 🌲')), 'grün 🌲')
  assert.equal(codec.decode('/a', null), '')
  assert.throws(() => codec.encode('/a', 5), {
    code: 'InvalidValue',
    path: '/a',
    message:
      'InvalidValue: Cannot encode the value of /a: the utf8 codec requires a string, but the value is of type number',
  })
  assert.throws(() => codec.encode('/a', bytes), {
    message: /the value is a Uint8Array\. .* codec: 'bytes'$/,
  })
})

it('gives bytes as a copy, and null for none', () => {
  const codec = codecs('bytes')
  const decoded = codec.decode('/a', bytes) as Uint8Array
  assert.deepEqual(decoded, bytes)
  assert.notEqual(decoded.buffer, bytes.buffer)
  assert.equal(codec.decode('/a', null), null)
  assert.throws(() => codec.encode('/a', 'text'), { code: 'InvalidValue' })
})

it('writes and reads JSON', () => {
  const codec = codecs('json')
  assert.deepEqual(codec.decode('/a', codec.encode('/a', { x: [1] })), { x: [1] })
  assert.equal(codec.decode('/a', null), null)
  assert.equal(codec.decode('/a', new Uint8Array(0)), null)
  assert.throws(() => codec.decode('/a', utf8Encode('{')), { code: 'InvalidValue', path: '/a' })
  assert.throws(() => codec.encode('/a', undefined), { code: 'InvalidValue' })
})

it('takes a codec of the user', () => {
  const codec = codecs({
    encode: (value: Date) => utf8Encode(value.toISOString()),
    decode: (data) => new Date(text(data)),
  })
  const date = new Date(0)
  assert.deepEqual(codec.decode('/a', codec.encode('/a', date)), date)
})

it('checks values by a schema, when they are written and when they are read', () => {
  const codec = codecs(port)
  const data = codec.encode('/a', { port: 80, unknown: true })
  assert.equal(text(data), '{"port":80}')
  assert.deepEqual(codec.decode('/a', data), { port: 80 })
  assert.throws(() => codec.encode('/a', { port: '80' }), {
    code: 'InvalidValue',
    message: /Cannot encode the value of \/a: port: expected a number$/,
  })
  assert.throws(() => codec.decode('/a', utf8Encode('{"port":"80"}')), {
    code: 'InvalidValue',
    message: /Cannot decode the value of \/a: port: expected a number$/,
  })
  assert.throws(() => codec.decode('/a', null), { code: 'InvalidValue' })
})

it('writes what a schema with two directions encodes', () => {
  const codec = codecs({
    parse: (value: unknown) => new Date(value as string),
    encode: (value: Date) => value.toISOString(),
  })
  const date = new Date(0)
  assert.equal(text(codec.encode('/a', date)), '"1970-01-01T00:00:00.000Z"')
  assert.deepEqual(codec.decode('/a', codec.encode('/a', date)), date)
})

it('refuses a schema that answers later', () => {
  const codec = codecs({ parse: (value) => Promise.resolve(value) })
  assert.throws(() => codec.encode('/a', 1), { code: 'InvalidValue', message: /a promise/ })
  assert.throws(() => codec.decode('/a', null), { code: 'InvalidValue', message: /a promise/ })
})

it('refuses what is no codec', () => {
  for (const choice of ['utf-8', {}, { encode() {} }, null, 7])
    assert.throws(() => codecs(choice as never), {
      code: 'BadArguments',
      message: /^BadArguments: A codec must be 'utf8'/,
    })
})

it('refuses to read malformed UTF-8 as text, and names the bytes codec', () => {
  // A long, a truncated character, an overlong form, a surrogate, and a real U+FFFD before a stray byte.
  for (const hex of ['00000000000000c8', 'f09f8c', 'c080', 'eda080', 'efbfbdff'])
    for (const choice of ['utf8', 'json', { parse: String }] as const) {
      const quoted = Buffer.from(`22${hex}22`, 'hex')
      assert.throws(() => new PathCodecs(choice).decode('/a', quoted), {
        code: 'InvalidValue',
        path: '/a',
        message: /not valid UTF-8.* codec: 'bytes'$/,
      })
    }
})

it('keeps a real U+FFFD, a byte order mark and NUL', () => {
  for (const value of ['\ufffd', '\ufeffa', 'a\0\ufffd🌲'.repeat(100)])
    for (const choice of ['utf8', 'json'] as const) {
      const codec = new PathCodecs(choice)
      assert.equal(codec.decode('/a', codec.encode('/a', value)), value)
    }
})

it('refuses a lone surrogate as UTF-8, and escapes it in JSON', () => {
  const half = '🌲'.slice(0, 1)
  assert.throws(() => codecs('utf8').encode('/a', half), {
    code: 'InvalidValue',
    message: /lone surrogate/,
  })
  const json = codecs('json')
  assert.equal(json.decode('/a', json.encode('/a', half)), half)
})
