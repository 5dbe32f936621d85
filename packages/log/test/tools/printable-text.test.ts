import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import * as fc from 'fast-check'
import { printableJson, printableText } from '../../src/tools/printable-text.ts'

const hazards = '\0\t\n\r\u001b\u007f\u0085\u009b\u061c\u200f\u2028\u2029\u202e\u2066'.split('')
const texts = fc.string({ unit: fc.constantFrom(...hazards, ...'\\\\nrtu001b"é'.split('')) })
const seeded = { seed: 1, numRuns: 2_000 }

function unescaped(text: string): string {
  return text.replace(/\\([\\nrt]|u[0-9a-f]{4})/g, (found) => JSON.parse(`"${found}"`) as string)
}

describe('printableText', () => {
  it('escapes line breaks, terminal controls and bidirectional controls', () => {
    assert.equal(
      printableText('a\r\n\t\u001b[31m\u007f\u009b\u2028\u202e'),
      String.raw`a\r\n\t\u001b[31m\u007f\u009b\u2028\u202e`,
    )
  })

  it('leaves ordinary text unchanged', () => {
    const text = String.raw`{"name":"Zoë \"日本\" 👩‍💻","pattern":"\d+"}`
    assert.equal(printableText(text), text)
  })

  it('leaves no control character, and loses nothing', () => {
    fc.assert(
      fc.property(texts, (text) => {
        const printed = printableText(text)
        assert.ok(!hazards.some((hazard) => printed.includes(hazard)))
        assert.equal(unescaped(printed), text)
      }),
      seeded,
    )
  })
})

describe('printableJson', () => {
  it('leaves no control character, and parses to the same value', () => {
    fc.assert(
      fc.property(texts, (text) => {
        const printed = printableJson({ text })
        assert.ok(!hazards.some((hazard) => printed.includes(hazard)))
        assert.deepEqual(JSON.parse(printed), { text })
      }),
      seeded,
    )
  })
})
