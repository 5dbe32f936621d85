import assert from 'node:assert/strict'
import { test } from 'node:test'
import { formatAge, formatDuration } from '../../src/platform/message-parts.ts'

test('a duration changes its unit where rounding would overflow it', () => {
  assert.deepEqual(
    [0, 0.1234, 999.4, 999.6, 59_940, 59_990, 61_000, 3_599_900, 90_000_000].map(formatDuration),
    ['0 ms', '0.123 ms', '999 ms', '1 s', '59.9 s', '1 min', '1 min 1 s', '1 h', '1 d 1 h'],
  )
})

test('an age is rounded down, and is never negative', () => {
  const ages = [-5, 999, 59_999, 119_999, 5_400_000].map(formatAge)
  assert.deepEqual(ages, ['0 s', '0 s', '59 s', '1 min', '1 h 30 min'])
})
