import assert from 'node:assert/strict'
import { it } from 'node:test'
import * as fc from 'fast-check'
import { terminalText } from '../../src/scripting/node-text.ts'

it('a value on a terminal keeps its lines, tabs and backslashes', () => {
  assert.equal(terminalText(Buffer.from('a\t"\\n"\n\u001B[2Jb\n')), 'a\t"\\n"\n\\u001b[2Jb')
})

it('no value can control a terminal', () => {
  const text = fc.string({ unit: 'binary-ascii' }).map((each) => Buffer.from(`${each}\u009B`))
  const property = fc.property(
    fc.oneof(fc.uint8Array(), text),
    (value) => !/(?![\n\t])\p{Cc}/u.test(terminalText(value)),
  )
  fc.assert(property, { seed: 1 })
})
