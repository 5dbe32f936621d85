import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import * as fc from 'fast-check'
import { cursorText, parseCursor } from '../../src/changes/cursor-text.ts'

const cursors = fc.uint8Array({ minLength: 1, maxLength: 80 })
const seeded = { seed: 607, numRuns: 200 }

function parse(text: string): Uint8Array | null {
  return parseCursor(text, { option: 'from', path: '/a' })
}

describe('the text of a cursor', () => {
  it('is URL-safe, never starts with a dash, and gives its bytes back', () => {
    fc.assert(
      fc.property(cursors, fc.nat(80), (bytes, cut) => {
        const text = cursorText(bytes.subarray(cut), bytes.subarray(0, cut))
        assert.match(text, /^c[\w-]+$/)
        assert.deepEqual(parse(text), bytes)
      }),
      seeded,
    )
  })

  it('keeps its format, because users store it', () => {
    assert.equal(cursorText(Uint8Array.of(0xfb, 0xff, 1)), 'c-_8BovOIxw')
  })

  it('is refused if it is truncated, extended or mistyped', () => {
    const letters = fc.string({ unit: 'binary', minLength: 1, maxLength: 1 })
    fc.assert(
      fc.property(cursors, fc.nat(), letters, (bytes, place, letter) => {
        const text = cursorText(bytes)
        const at = place % text.length
        const mistyped = text.slice(0, at) + letter + text.slice(at + 1)
        for (const other of [text.slice(0, at), text + letter, mistyped])
          if (other !== text) assert.throws(() => parse(other), { code: 'CursorInvalid' })
      }),
      seeded,
    )
  })
})
