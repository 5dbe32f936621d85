import assert from 'node:assert/strict'
import { test } from 'node:test'
import { VolumeWatch } from '../../src/directory/volume-watch.ts'

/** The server has freed 30 bytes of a full volume. */
function afterRemoval() {
  const watch = new VolumeWatch()
  const full = {
    nowMs: 0,
    freeBytes: 0,
    ownBytes: 100,
    loggedBytes: 0,
    unitBytes: 4,
    isShort: true,
  }
  watch.read(full)
  return (now: Partial<typeof full>) => watch.read({ ...full, ownBytes: 70, ...now })
}

test('freed space counts until its report is overdue, and never twice', () => {
  const read = afterRemoval()
  assert.equal(read({ nowMs: 30_000, loggedBytes: 4 }), 30)
  assert.equal(read({ nowMs: 31_000, freeBytes: 30 }), 30)
  assert.equal(read({ nowMs: 40_000, loggedBytes: 1 }), 0)
})

test('a server whose writes need the space keeps giving way to a steady neighbour', () => {
  const read = afterRemoval()
  read({ freeBytes: 28 })
  assert.equal(read({ nowMs: 1_000, freeBytes: 5, loggedBytes: 5 }), 5)
})

test('a server that writes little gives way once, however long a neighbour takes what it frees', () => {
  const read = afterRemoval()
  for (const nowMs of [1_000, 60_000, 3_600_000]) {
    read({ nowMs, freeBytes: 30, isShort: false, loggedBytes: 1 })
    assert.equal(read({ nowMs }), 30)
  }
})

test('small writes add up, also after the neighbour has stopped', () => {
  const read = afterRemoval()
  read({ freeBytes: 30, isShort: false })
  const reckoned = [7, 6, 5, 4].map((freeBytes) => read({ freeBytes, loggedBytes: 1 }))
  assert.deepEqual(reckoned, [30, 30, 30, 4])
})

test('writes that fit into the remaining space are no reason to give way again', () => {
  const read = afterRemoval()
  read({ freeBytes: 30, isShort: false })
  assert.equal(read({ freeBytes: 15, loggedBytes: 10 }), 30)
  assert.equal(read({ freeBytes: 12, loggedBytes: 3 }), 12)
})

test("the growth of the server's own files always counts", () => {
  const read = afterRemoval()
  assert.equal(read({ ownBytes: 90, freeBytes: 10 }), 10)
})
