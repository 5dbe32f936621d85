import assert from 'node:assert/strict'
import { test } from 'node:test'
import { formatAgo, formatBytes, formatCount, formatExactTime } from '../../src/format/format.ts'

test('sizes use binary units', () => {
  assert.deepEqual([0, 1_023, 1_536, 2 ** 20].map(formatBytes), [
    '0 B',
    '1,023 B',
    '1.5 KiB',
    '1 MiB',
  ])
})

test('an unknown count is not shown as zero', () => {
  assert.deepEqual([null, 0, 500_000].map(formatCount), ['–', '0', '500,000'])
})

test('a time in the future of a slow clock is shown as just now', () => {
  assert.deepEqual([formatAgo(9_000, 0), formatAgo(0, 130_000)], ['just now', '2 min ago'])
})

test('an exact time has its milliseconds and its zone', (t) => {
  const timeMs = Date.parse('2026-03-01T00:30:00.007Z')
  const texts = [0, -345, 210].map((behindMinutes) => {
    t.mock.method(Date.prototype, 'getTimezoneOffset', () => behindMinutes)
    return formatExactTime(timeMs)
  })
  assert.deepEqual(texts, [
    '2026-03-01T00:30:00.007+00:00',
    '2026-03-01T06:15:00.007+05:45',
    '2026-02-28T21:00:00.007-03:30',
  ])
})
