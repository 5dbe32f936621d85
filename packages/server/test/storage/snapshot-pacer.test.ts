import assert from 'node:assert/strict'
import { it } from 'node:test'
import { snapshotWriterDefaults } from '@quorate/log/snapshot/snapshot-writer'
import { SnapshotPacer } from '../../src/storage/snapshot-pacer.ts'

it('a snapshot is paced from a transaction until the server has been idle for a while', () => {
  const image = { zxid: 7, treeZxid: 7 }
  const pacer = new SnapshotPacer(image)
  assert.equal(pacer.isPacing(0), false)
  image.treeZxid++
  assert.deepEqual(
    [1, 100, 1_000].map((nowMs) => pacer.isPacing(nowMs)),
    [true, true, false],
  )
})

it('a snapshot is not paced while a learner waits for the tree', () => {
  const image = { zxid: 7, treeZxid: 8, isAwaited: false }
  const pacer = new SnapshotPacer(image)
  assert.equal(pacer.isPacing(0), true)
  image.isAwaited = true
  assert.equal(pacer.isPacing(1), false)
})

it('slices grow with the pause, so that a busy event loop does not starve the snapshot', () => {
  const pacer = new SnapshotPacer({ zxid: 0 })
  const sliceAfter = (pausedMs: number): number => pacer.limitsAfter(pausedMs).sliceBytes
  assert.equal(sliceAfter(0), sliceAfter(1))
  assert.equal(sliceAfter(3), 3 * sliceAfter(1))
  assert.equal(sliceAfter(60_000), snapshotWriterDefaults.sliceBytes)
})
