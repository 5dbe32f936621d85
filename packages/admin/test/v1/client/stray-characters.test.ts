import assert from 'node:assert/strict'
import { it } from 'node:test'
import * as fc from 'fast-check'
import { trimStrays, withStraysNamed } from '../../../src/v1/client/stray-characters.ts'

it('names invisible characters, and spaces at either end of a name', () => {
  assert.equal(withStraysNamed('/ a /b\u200Bc '), '/‹SPACE›a‹SPACE›/b‹U+200B›c‹SPACE›')
  assert.equal(withStraysNamed('/заказы\u200D'), '/заказы‹U+200D›')
  assert.equal(withStraysNamed('x509:CN=my\u00A0app'), 'x509:CN=my‹U+00A0›app')
})

it('accepts inner spaces, escaped spaces and the spelling of other scripts', () => {
  for (const text of ['/my app', String.raw`x509:CN=a\ `, '/می\u200Cرود', '/注文\u3000一覧']) {
    assert.equal(withStraysNamed(text), text)
    assert.equal(trimStrays(text), text)
  }
})

it('trims whatever invisible characters surround a name', () => {
  const padding = fc.string({ unit: fc.constantFrom(' ', '\t', '\u00A0', '\u200B', '\uFEFF') })
  const name = fc.stringMatching(/^(?:[\w/]+(?: \w)?)?$/)
  fc.assert(
    fc.property(padding, name, padding, (before, text, rest) => {
      assert.equal(trimStrays(before + text + rest), text)
    }),
    { seed: 1 },
  )
})
