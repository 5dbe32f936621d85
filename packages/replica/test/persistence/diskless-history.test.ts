import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { DiskError } from '@quorate/log/disk/memory-file'
import { makeZxid } from '@quorate/protocol/txn/zxid'
import type { HistoryObserver } from '../../src/composition/server-driver.ts'
import { DisklessHistory } from '../../src/persistence/diskless-history.ts'
import { range } from '../../../log/test/log-builder.ts'
import {
  contentsOf,
  folder,
  historyOptions,
  proposals,
  started,
  stateOf,
  streamOf,
  treeOf,
} from './disk-history-fixture.ts'
import { quietObserver } from '../basic-driver.ts'

const logged = proposals(1, range(1, 20))

/** Starts a diskless history on a disk that holds {@link logged}. */
function fixture(disk = new MemoryDisk()) {
  if (disk.list(folder).length === 0) started(disk).log(logged)
  const failures: Error[] = []
  const causes: string[] = []
  let abortCount = 0
  const observer: HistoryObserver = {
    ...quietObserver,
    appended: () => causes.push('appended'),
    synced: () => causes.push('synced'),
    loaded: (_tree, cause) => causes.push(cause),
  }
  const history = new DisklessHistory({
    ...historyOptions(disk),
    recentCountMax: 7,
    failed: (error) => failures.push(error),
    abortSnapshot: () => abortCount++,
    observer,
  })
  let isStarted = false
  history.start(() => (isStarted = true))
  assert.ok(isStarted)
  return { disk, history, failures, causes, aborted: () => abortCount }
}

test('it starts on a disk that refuses even to overwrite existing data', () => {
  // A full copy-on-write file system, such as btrfs or ZFS, behaves like this.
  const disk = new MemoryDisk()
  started(disk).log(logged)
  const open = disk.openForWrite.bind(disk)
  disk.openForWrite = (path, options) => ({
    ...open(path, options),
    write: (_source, _start, _end, _position, done) => done(new DiskError('ENOSPC', 'it is full')),
  })
  const { history, failures } = fixture(disk)
  assert.deepEqual(failures, [])
  assert.equal(stateOf(history.tree), stateOf(treeOf(logged)))
})

test('it starts from the disk, and keeps later transactions and epochs in memory', () => {
  const { disk, history, failures, causes } = fixture()
  assert.equal(stateOf(history.tree), stateOf(treeOf(logged)))
  assert.deepEqual(history.recent, logged.slice(-7))
  const before = contentsOf(disk)
  const more = proposals(2, range(1, 5))
  for (const one of more) history.append(one)
  history.sync(() => {
    for (const one of more) history.apply(one)
  })
  for (const name of ['acceptedEpoch', 'currentEpoch'] as const)
    history.writeEpoch(name, 2, () => {})
  assert.equal(history.lastZxid, makeZxid(2, 5))
  assert.deepEqual([history.acceptedEpoch, history.currentEpoch], [2, 2])
  assert.equal(stateOf(history.tree), stateOf(treeOf([...logged, ...more])))
  let isClosed = false
  history.close(() => (isClosed = true))
  assert.ok(isClosed)
  assert.deepEqual(contentsOf(disk), before)
  assert.deepEqual(causes, ['held'])
  assert.deepEqual(failures, [])
  const { history: back } = started(disk)
  assert.equal(stateOf(back.tree), stateOf(treeOf(logged)))
  assert.deepEqual([back.acceptedEpoch, back.currentEpoch], [1, 0])
})

test('it refuses a truncation, and receives a snapshot in parts without writing it', () => {
  const { disk, history, failures, causes, aborted } = fixture()
  const before = contentsOf(disk)
  let isCut: boolean | undefined
  history.truncate(makeZxid(1, 10), (isDone) => (isCut = isDone))
  assert.deepEqual([isCut, history.lastZxid], [false, makeZxid(1, 20)])
  const tree = treeOf([...logged.slice(0, 10), ...proposals(3, range(1, 3_000), 'b')])
  const stream = streamOf(tree)
  const receiver = history.receiveState(tree.lastZxid)
  for (let at = 0; at < stream.length; at += 1_000)
    receiver.push(stream, at, Math.min(at + 1_000, stream.length))
  assert.equal(stateOf(history.tree), stateOf(treeOf(logged)))
  let isInstalled = false
  receiver.install(() => (isInstalled = true))
  assert.ok(isInstalled)
  assert.equal(aborted(), 1)
  assert.equal(stateOf(history.tree), stateOf(tree))
  assert.equal(history.lastZxid, tree.lastZxid)
  assert.deepEqual(history.recent, [])
  assert.deepEqual(causes, ['held', 'held'])
  assert.deepEqual(contentsOf(disk), before)
  assert.deepEqual(failures, [])
})

test('an incomplete snapshot leaves the previous state', () => {
  const { history, failures } = fixture()
  const stream = streamOf(treeOf(logged))
  const receiver = history.receiveState(makeZxid(1, 20))
  receiver.push(stream, 0, stream.length - 1)
  assert.throws(() => receiver.install(() => {}), /is incomplete/)
  receiver.abort()
  assert.equal(stateOf(history.tree), stateOf(treeOf(logged)))
  assert.deepEqual(failures, [])
})

test('it reports a skipped snapshot, and a stop ends its load', () => {
  const { disk } = fixture()
  disk.crash()
  disk.install(`${folder}/snapshot.100000001`, Uint8Array.of(1))
  const types: string[] = []
  new DisklessHistory({ ...historyOptions(disk), reported: ({ type }) => types.push(type) }).start(
    () => {},
  )
  const history = new DisklessHistory({
    ...historyOptions(disk),
    loadSliceBytes: 1,
    pauseLoad() {},
  })
  history.start(() => {})
  history.close(() => {})
  assert.deepEqual([types, disk.openCount], [['snapshotFailed'], 0])
})
