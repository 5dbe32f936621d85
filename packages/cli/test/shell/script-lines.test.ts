import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { it } from 'node:test'
import * as fc from 'fast-check'
import { type ScriptLine, scriptLines } from '../../src/shell/script-lines.ts'

function linesOf(bytes: Buffer, chunkBytes: number, bytesMax?: number): Promise<ScriptLine[]> {
  const chunks = Array.from({ length: Math.ceil(bytes.length / chunkBytes) }, (_, i) =>
    bytes.subarray(i * chunkBytes, (i + 1) * chunkBytes),
  )
  return Readable.from(scriptLines(Readable.from(chunks), bytesMax)).toArray()
}

const encodings: readonly ((text: string) => Buffer)[] = [
  (text) => Buffer.from(text),
  (text) => Buffer.from(text, 'utf16le'),
  (text) => Buffer.from(text, 'utf16le').swap16(),
]

it('gives the same lines for every encoding, line end and chunk size', async () => {
  const value = fc.string({ unit: fc.constantFrom('a', ' ', 'é', '\u0A0D', '\u2028', '😀') })
  await fc.assert(
    fc.asyncProperty(
      fc.array(value, { minLength: 1 }),
      fc.constantFrom(...encodings),
      fc.constantFrom('', '\uFEFF'),
      fc.constantFrom('\n', '\r\n', '\r'),
      fc.integer({ min: 1, max: 9 }),
      async (values, encode, mark, end, chunkBytes) => {
        const lines = values.map((text) => `set /a ${text}`)
        assert.deepEqual(
          await linesOf(encode(mark + lines.join(end)), chunkBytes),
          lines.map((text) => ({ text })),
        )
      },
    ),
    { seed: 19 },
  )
})

it('never throws, whatever the bytes are', async () => {
  await fc.assert(
    fc.asyncProperty(fc.uint8Array(), async (bytes) => {
      assert.ok((await linesOf(Buffer.from(bytes), 3)).length > 0)
    }),
    { seed: 19 },
  )
})

it('skips a line above the limit and reads the next one', async () => {
  const lines = await linesOf(Buffer.from('set /a 0123456789\nls /'), 4, 10)
  assert.match(JSON.stringify(lines[0]), /Line 1 was not run: it has 17 bytes/)
  assert.deepEqual(lines[1], { text: 'ls /' })
})

it('reports UTF-32, and does not run a truncated line of UTF-16', async () => {
  const utf32 = await linesOf(Buffer.from('fffe00006c000000', 'hex'), 8)
  assert.match(JSON.stringify(utf32), /^\[{"problem":"The script is in UTF-32[^}]*}\]$/)
  const truncated = await linesOf(Buffer.from('delete /ab', 'utf16le').subarray(0, -1), 8)
  assert.match(JSON.stringify(truncated), /^\[{"problem":"[^}]*invalid UTF-16[^}]*}\]$/)
})
