import assert from 'node:assert/strict'
import { it } from 'node:test'
import * as fc from 'fast-check'
import { timeOfKey } from '../../src/firing/key-time.ts'

const nowMs = Date.parse('2027-01-08T03:00:00Z')

it('reads a key as a stretch of time that gives the same key', () => {
  const key = fc.oneof(
    fc.string(),
    fc.stringMatching(/^a?2[01]\d\d[-01\dT:.Z]{0,20}$/),
    fc.nat().map(String),
  )
  const property = fc.property(key, (text) => {
    const time = timeOfKey(text, nowMs)
    assert.equal(time?.keyAt(time.startMs) ?? text, text)
  })
  fc.assert(property, { numRuns: 1_000, seed: 1 })
})

it('reads dates, and counts since 1970 in any common unit', () => {
  const counts = [1, 1_000, 60_000, 3_600_000].map((unitMs) => String(nowMs / unitMs))
  for (const key of ['2027-01-08 03:00', 'a-2027010803', '20270108T030000Z', ...counts])
    assert.equal(timeOfKey(key, nowMs)?.startMs, nowMs, key)
})

it('reads no time in other keys', () => {
  for (const key of [
    '0300',
    '030000',
    '270108',
    '2027-13-01',
    '2027-008',
    '2027-02-30',
    '17',
    'Mon',
  ])
    assert.equal(timeOfKey(key, nowMs), undefined, key)
})
