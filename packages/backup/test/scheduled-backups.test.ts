import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isOverdue } from '../src/schedule/scheduled-backups.ts'

const minuteMs = 60_000

for (const [situation, age, logAge, running, expected] of [
  ['an idle ensemble just before its next backup', 360, 1.2, 5_000, false],
  ['a first backup that is still being taken', 9, 9, 9, false],
  ['a first backup that is stuck', 11, 11, 11, true],
  ['one missed backup', 729, 0, 5_000, false],
  ['uploads that are stuck while the log is archived', 731, 0, 5_000, true],
  ['an archive that is stuck', 60, 11, 5_000, true],
  ['a start after a long downtime', 5_000, 5_000, 1, false],
  ['no progress since a long downtime', 5_000, 5_000, 11, true],
] as const)
  test(`backups are ${expected ? '' : 'not '}overdue with ${situation}`, () => {
    const ages = {
      ageMs: age * minuteMs,
      logAgeMs: logAge * minuteMs,
      intervalMs: 360 * minuteMs,
      runningMs: running * minuteMs,
    }
    assert.equal(isOverdue(ages), expected)
  })
