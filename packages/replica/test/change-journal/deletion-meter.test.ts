import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DeletionMeter } from '../../src/change-journal/deletion-meter.ts'
import { journalSettingsOf } from '../../src/change-journal/journal-settings.ts'

test('slow deletes and bursts are kept, and a sustained load is not', () => {
  const meter = new DeletionMeter(journalSettingsOf({}))
  let nowMs = 0
  const kept = (intervalMs: number): number =>
    Array.from({ length: 500 }).filter(() => meter.add(1 << 20, (nowMs += intervalMs))).length
  assert.equal(kept(0), 128)
  assert.deepEqual([kept(100), meter.hasRoomSoon(nowMs)], [0, false])
  nowMs += 34_000
  assert.deepEqual([meter.hasRoomSoon(nowMs), kept(250)], [true, 500])
})
