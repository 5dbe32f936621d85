import assert from 'node:assert/strict'
import { it } from 'node:test'
import * as fc from 'fast-check'
import { duration, durationOr } from '../../src/arguments/duration.ts'
import { whole } from '../../src/arguments/values.ts'

const read = (text: string): number => duration({ minMs: 0 })(text, '--wait')
const timeout = (text: string): number => durationOr(whole())(text, '--timeout')

it('a duration needs a unit, unless it is 0', () => {
  const texts = ['0', '250ms', '1.5s', '2m', '1h', '1d']
  assert.deepEqual(texts.map(read), [0, 250, 1_500, 120_000, 3_600_000, 86_400_000])
  assert.throws(() => read('10'), /with the unit/)
  assert.throws(() => read('25d'), /from 0ms to 24d/)
})

it('any text gives a delay that a timer can hold, or an error that names the option', () => {
  const property = fc.property(fc.stringMatching(/^[-\d.e]{0,12}[msdhx]{0,2}$/), (text) => {
    try {
      return read(text) === (read(text) & 0x7fff_ffff)
    } catch (error) {
      return (error as Error).message.startsWith('Invalid --wait')
    }
  })
  fc.assert(property, { seed: 1 })
})

it('an option that takes a bare number takes a unit too', () => {
  assert.deepEqual(['250', '250ms', '2s'].map(timeout), [250, 250, 2_000])
  assert.throws(() => timeout('2sec'), /with the unit/)
})
