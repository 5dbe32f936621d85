import assert from 'node:assert/strict'
import { it } from 'node:test'
import * as fc from 'fast-check'
import { describeStrayCharacters } from '../src/values/stray-characters.ts'

it('names each kind of stray character', () => {
  for (const [secret, finding] of [
    ['walnut ', 'ends with a space'],
    ['\twalnut\r', 'starts with a tab and ends with a carriage return'],
    ['walnut\n', 'ends with an extra line break'],
    ['walnut\n# note', 'has more than one line'],
    ['"walnut"', 'is enclosed in quotes'],
    ['“walnut”', 'contains a typographic quote'],
    ['walnut\u00a0', 'contains a no-break space'],
    ['wal\u200bnut', 'contains a zero-width character'],
    ['walnut\u3000', 'contains a non-ASCII space'],
    ['\ufeffwalnut', 'contains a byte order mark'],
    ['walnut\0', 'contains a control character'],
  ] as const)
    assert.equal(
      describeStrayCharacters('It', secret),
      `It ${finding}, which counts as part of it.`,
    )
})

it('finds nothing in words of any script', () => {
  const word = fc.string({ unit: fc.constantFrom(...'aZ9äж漢€+/=#'.split('')), minLength: 1 })
  fc.assert(
    fc.property(
      fc.array(word, { minLength: 1 }),
      (words) => describeStrayCharacters('It', words.join(' ')) === undefined,
    ),
  )
})
