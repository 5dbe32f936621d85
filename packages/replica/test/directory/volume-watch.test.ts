import assert from 'node:assert/strict'
import { test } from 'node:test'
import { VolumeWatch } from '../../src/directory/volume-watch.ts'

/** The server has freed 30 bytes of a full volume. */
function afterRemoval() {
  const watch = new VolumeWatch()
  const full = { nowMs: 0, freeBytes: 0, ownBytes: 100, loggedBytes: 0, isShort: true }
  watch.read(full)
  return (now: Partial<typeof full>) => watch.read({ ...full, ownBytes: 70, ...now })
}

test('freed space counts until its report is overdue, and never twice', () => {
  const read = afterRemoval()
  assert.equal(read({ nowMs: 30_000, loggedBytes: 1 }), 30)
  assert.equal(read({ nowMs: 31_000, freeBytes: 30 }), 30)
  assert.equal(read({ nowMs: 40_000, loggedBytes: 1 }), 0)
})

test('a server that writes keeps giving way to a steady neighbour', () => {
  const read = afterRemoval()
  read({ freeBytes: 28 })
  assert.equal(read({ nowMs: 1_000, freeBytes: 5, loggedBytes: 1 }), 5)
})

test('an idle server gives way once, and one that writes does so again', () => {
  for (const [loggedBytes, freeBytes] of [
    [0, 30],
    [1, 0],
  ] as const) {
    const read = afterRemoval()
    read({ freeBytes: 30, isShort: false, loggedBytes })
    assert.equal(read({ nowMs: 3_600_000 }), freeBytes)
  }
})
