import assert from 'node:assert/strict'
import { it } from 'node:test'
import * as fc from 'fast-check'
import { readTime } from '../../src/arguments/time.ts'

const timeMs = Date.UTC(2026, 2, 1, 14, 30)
const read = (text: string): number => readTime(text, '--to-time')

it('reads the times that common programs print', () => {
  for (const text of [
    '2026-03-01T14:30Z',
    '2026-03-01T20:00:00+0530',
    '2026-03-01 09:30:00-05',
    '2026-03-01 14:30:00 UTC',
    '2026/03/01 20:00:00 +05:30',
    '2026-03-01 15:30:00 +0100 CET',
    '2026-03-01T15:30+01:00[Europe/Paris]',
    'Sun 2026-03-01 14:30:00 UTC',
    'Sun Mar  1 14:30:00 UTC 2026\n',
    'Sun Mar  1 02:30:00 PM UTC 2026',
    'Sun  1 Mar 14:30:00 GMT 2026',
    'Sun 01 Mar 2026 12:30:00 PM -02',
    'Sun Mar 1 14:30:00 2026 +0000',
    'Sun, 01 Mar 2026 14:30:00 +0000',
    '01/Mar/2026:14:30:00 +0000',
    `@${timeMs / 1_000}`,
  ])
    assert.equal(read(text), timeMs, text)
})

it('rounds a fraction down to milliseconds', () => {
  for (const text of [
    '2026-03-01 14:30:00.123999+00',
    '2026-03-01T14:30:00,123456789+00:00',
    '20260301T143000123Z',
    `${timeMs + 123}`,
    `${timeMs + 123}999`,
    `${timeMs / 1_000}.1239`,
  ])
    assert.equal(read(text), timeMs + 123, text)
})

it('refuses a time that is ambiguous or does not exist', () => {
  for (const text of ['', '2026-03-01', '2026-03-01 14:30', '2026-03-01 14:30 IST', '2026030114'])
    assert.throws(() => read(text), /with its zone/, text)
  for (const text of ['02-29 14:30', '13-01 14:30', '03-01 24:01', '03-01 14:60', '03-01 14:30 AM'])
    assert.throws(() => read(`2026-${text} UTC`), /no such date/, text)
})

it('reads what a Date prints', () => {
  const agrees = fc.property(fc.integer({ min: 1e11, max: 4e12 }), (each) => {
    const date = new Date(each)
    assert.equal(read(date.toISOString()), each)
    assert.equal(read(date.toUTCString()), each - (each % 1_000))
    assert.equal(read(date.toString()), each - (each % 1_000))
  })
  fc.assert(agrees, { seed: 1, numRuns: 200 })
})
