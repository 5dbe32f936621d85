import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fileSize } from '../../src/disk/data-directories.ts'
import type { Disk } from '../../src/disk/disk.ts'
import { writeFileAtomically } from '../../src/disk/epoch-files.ts'
import { MemoryDisk } from '../../src/disk/memory-disk.ts'
import { rethrow } from '../../src/disk/steps.ts'
import { findPurgeable } from '../../src/recovery/purge.ts'
import { whenDiskIdle } from '../../src/disk/background.ts'
import { FetchedDisk, whenRead } from '../../src/disk/fetched-disk.ts'
import { findDataEnd } from '../../src/txn-log/torn-tail.ts'
import { DeferredDisk } from './deferred-disk.ts'

/** By default, the files end as a complete snapshot does. */
function diskWith(
  count: number,
  bytes: Uint8Array = Buffer.from('.....\0\0\0\u0001/'),
): DeferredDisk {
  const files = new MemoryDisk()
  files.makeDirectory('/d')
  for (let i = 0; i < count; i++) writeFileAtomically(files, `/d/snapshot.${i}`, bytes, rethrow)
  return new DeferredDisk(files)
}

function outcomeOf(disk: DeferredDisk, read: (view: Disk) => unknown) {
  const outcome = { result: undefined as unknown, attemptCount: 0 }
  const counted = (view: Disk) => {
    outcome.attemptCount++
    return read(view)
  }
  whenRead(disk, counted, (error, result) => (outcome.result = error ?? result))
  disk.finish()
  return outcome
}

test('a result that rests on a caught miss is discarded', () => {
  const outcome = outcomeOf(diskWith(1), (view) => fileSize(view, '/d/snapshot.0'))
  assert.deepEqual(outcome, { result: 10, attemptCount: 2 })
})

test('an error of the disk ends the read', () => {
  const { result } = outcomeOf(diskWith(0), (view) => view.openForRead('/d/none').size())
  assert.equal((result as NodeJS.ErrnoException).code, 'ENOENT')
})

test('many misses are fetched a few at a time, and the disk is idle only afterwards', () => {
  const disk = diskWith(50)
  const events: unknown[] = []
  whenRead(
    disk,
    (view) => view.list('/d').reduce((sum, name) => sum + fileSize(view, `/d/${name}`), 0),
    (_error, bytes) => events.push(bytes),
  )
  whenDiskIdle(disk, () => events.push('idle'))
  disk.pending.shift()!()
  assert.equal(disk.pending.length, 8)
  disk.finish()
  assert.deepEqual(events, [500, 'idle'])
})

test('the attempts of a purge do not grow with the number of retained snapshots', () => {
  const options = { dataDirectory: '/d', logDirectory: '/d', retainCount: 40 }
  const outcome = outcomeOf(diskWith(50), (disk) => findPurgeable({ ...options, disk }).length)
  assert.deepEqual(outcome, { result: 10, attemptCount: 4 })
})

test('the padding of a log is scanned once', () => {
  const size = 4_000_000
  const outcome = outcomeOf(diskWith(1, new Uint8Array(size)), (view) =>
    findDataEnd(view.openForRead('/d/snapshot.0'), 7, size),
  )
  assert.deepEqual(outcome, { result: 7, attemptCount: 2 })
})

test('a view forgets only the bytes that are no longer read', () => {
  const disk = diskWith(1)
  const view = new FetchedDisk(disk)
  const readAt = (position: number) =>
    view.attempt(() => view.openForRead('/d/snapshot.0').read(new Uint8Array(1), 0, 1, position))
  assert.deepEqual([readAt(0), readAt(1)], ['missed', 'missed'])
  view.fetch(() => view.forgetUnused())
  disk.finish()
  readAt(0)
  view.forgetUnused()
  assert.deepEqual([readAt(0), readAt(1)], [1, 'missed'])
})
