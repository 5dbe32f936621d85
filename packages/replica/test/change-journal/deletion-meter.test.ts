import assert from 'node:assert/strict'
import { test } from 'node:test'
import { statLength } from '@quorate/protocol'
import { DeletionMeter } from '../../src/change-journal/deletion-meter.ts'
import { journalSettingsOf } from '../../src/change-journal/journal-settings.ts'

test('slow deletes and bursts are kept, and a sustained load is not', () => {
  const meter = new DeletionMeter(journalSettingsOf({ keepsDeletedValues: true }))
  let nowMs = 0
  const kept = (intervalMs: number): number =>
    Array.from({ length: 500 }).filter(() =>
      meter.add((1 << 20) - statLength, (nowMs += intervalMs)),
    ).length
  assert.equal(kept(0), 128)
  assert.deepEqual([kept(100), meter.hasRoomSoon(nowMs)], [0, false])
  nowMs += 34_000
  assert.deepEqual([meter.hasRoomSoon(nowMs), kept(250)], [true, 500])
})

test('by default only short values are kept, and long ones take no room from them', () => {
  const meter = new DeletionMeter(journalSettingsOf({}))
  const kept = [129, 1 << 30, 128, -1].map((bytes) => meter.add(bytes, 0))
  assert.deepEqual([kept, meter.hasRoomSoon(0)], [[false, false, true, true], false])
})
