import assert from 'node:assert/strict'
import { it } from 'node:test'
import * as fc from 'fast-check'
import {
  type FiringRecord,
  firingsMax,
  formatRecord,
  mayBeForgotten,
  parseFirings,
  parseRecord,
} from '../../src/firing/firing-record.ts'
import { withFiring } from '../../src/firing/forgetting.ts'

function isFree(record: FiringRecord, key: string): boolean {
  return !record.firings.some((one) => one.key === key) && !mayBeForgotten(record, key)
}

/** @returns the keys that were free at their turn */
function claimAll(keys: readonly string[]): readonly string[] {
  let text = ''
  return keys.filter((key) => {
    const record = parseRecord(text, '/job')
    if (!isFree(record, key)) return false
    const next = withFiring(record, { key, id: 'me', outcome: 'unfinished', claim: key }, 0)
    assert.ok(next.firings.length <= firingsMax)
    text = formatRecord(next)
    return true
  })
}

const counting = Array.from({ length: 3 * firingsMax }, (_, i) => i)

it('never lets a key be claimed twice, in any order', () => {
  const key = fc.oneof(fc.nat(200).map(String), fc.stringMatching(/^[01a-]{1,4}$/))
  fc.assert(
    fc.property(fc.array(key, { minLength: 150, maxLength: 250 }), (keys) => {
      const won = claimAll([...keys, ...keys])
      assert.equal(new Set(won).size, won.length)
    }),
    { numRuns: 15 },
  )
})

it('accepts every key of a slow clock while a fast one is many periods ahead', () => {
  const keys = counting.flatMap((i) => (i % 2 === 0 ? `run ${i + 40}` : `run ${i}`))
  assert.deepEqual(claimAll(keys), keys)
})

it('keeps accepting keys after one from the far future', () => {
  const keys = ['999999', ...counting.map(String)]
  assert.deepEqual(claimAll(keys), keys)
})

it('reads format 1', () => {
  const stored =
    '{"version":1,"forgottenUpTo":"2026-11-15","firings":[{"key":"2027-01-04","id":"web-2:4711","outcome":"succeeded","claim":"0c9a"}]}'
  const record = parseRecord(stored, '/job')
  assert.deepEqual(
    ['2026-11-15', '2027-01-03', '2027-01-04'].map((key) => isFree(record, key)),
    [false, true, false],
  )
  assert.equal(formatRecord(record), stored)
})

it('reads entries of version 2, newest first', () => {
  const stored =
    '{"version":1,"firings":[{"key":"a","id":"old","outcome":"skipped","claim":"0c9a"},{"key":"2027-01-04T03:00:00.012Z_2","everyMs":86400000,"dueMs":1799118000015,"id":"web-2:4711","outcome":"failed","claim":"77e1","v":2,"startedAtMs":1799031600015,"attempts":2,"durationMs":5000,"reason":"timed out","mayBeRunning":true}]}'
  assert.deepEqual(parseFirings(stored, '/job'), [
    {
      key: '2027-01-04T03:00:00.012Z_2',
      id: 'web-2:4711',
      outcome: 'failed',
      startedAt: new Date('2027-01-04T03:00:00.015Z'),
      durationMs: 5_000,
      attempts: 2,
      reason: 'timed out',
    },
    { key: 'a', id: 'old', outcome: 'skipped' },
  ])
  assert.equal(formatRecord(parseRecord(stored, '/job')), stored)
  for (const [right, wrong] of [
    ['"v":2', '"v":3'],
    ['1799031600015', '1e99'],
    ['5000', '"5000"'],
  ])
    assert.throws(() => parseRecord(stored.replace(right, wrong), '/job'), { code: 'InvalidValue' })
})

it('refuses any other value', () => {
  const near = fc.record({
    version: fc.constantFrom(1, 2),
    firings: fc.array(fc.jsonValue(), { minLength: 1 }),
  })
  const text = fc.oneof(
    fc.string({ minLength: 1 }),
    fc.json(),
    near.map((one) => JSON.stringify(one)),
  )
  fc.assert(
    fc.property(text, (value) => {
      assert.throws(() => parseRecord(value, '/job'), { code: 'InvalidValue', path: '/job' })
    }),
  )
  assert.throws(() => parseRecord('{"version":2,"firings":[]}', '/job'), /Upgrade this client/)
})
