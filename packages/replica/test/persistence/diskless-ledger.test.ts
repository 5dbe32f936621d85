import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { DiskError } from '@quorate/log/disk/memory-file'
import { makeZxid } from '@quorate/protocol/txn/zxid'
import type { LedgerObserver } from '../../src/composition/server-driver.ts'
import { DisklessLedger } from '../../src/persistence/diskless-ledger.ts'
import { range } from '../../../log/test/log-builder.ts'
import {
  contentsOf,
  folder,
  ledgerOptions,
  proposals,
  started,
  stateOf,
  streamOf,
  treeOf,
} from './disk-ledger-fixture.ts'
import { quietObserver } from '../basic-driver.ts'

const logged = proposals(1, range(1, 20))

/** Starts a diskless ledger on a disk that holds {@link logged}. */
function fixture(disk = new MemoryDisk()) {
  if (disk.list(folder).length === 0) started(disk).log(logged)
  const failures: Error[] = []
  const causes: string[] = []
  let abortCount = 0
  const observer: LedgerObserver = {
    ...quietObserver,
    appended: () => causes.push('appended'),
    synced: () => causes.push('synced'),
    loaded: (_tree, cause) => causes.push(cause),
  }
  const ledger = new DisklessLedger({
    ...ledgerOptions(disk),
    recentCountMax: 7,
    failed: (error) => failures.push(error),
    abortSnapshot: () => abortCount++,
    observer,
  })
  let isStarted = false
  ledger.start(() => (isStarted = true))
  assert.ok(isStarted)
  return { disk, ledger, failures, causes, aborted: () => abortCount }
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
  const { ledger, failures } = fixture(disk)
  assert.deepEqual(failures, [])
  assert.equal(stateOf(ledger.tree), stateOf(treeOf(logged)))
})

test('it starts from the disk, and keeps later transactions and epochs in memory', () => {
  const { disk, ledger, failures, causes } = fixture()
  assert.equal(stateOf(ledger.tree), stateOf(treeOf(logged)))
  assert.deepEqual(ledger.recent, logged.slice(-7))
  const before = contentsOf(disk)
  const more = proposals(2, range(1, 5))
  for (const one of more) ledger.append(one)
  ledger.sync(() => {
    for (const one of more) ledger.apply(one)
  })
  for (const name of ['acceptedEpoch', 'currentEpoch'] as const)
    ledger.writeEpoch(name, 2, () => {})
  assert.equal(ledger.lastZxid, makeZxid(2, 5))
  assert.deepEqual([ledger.acceptedEpoch, ledger.currentEpoch], [2, 2])
  assert.equal(stateOf(ledger.tree), stateOf(treeOf([...logged, ...more])))
  let isClosed = false
  ledger.close(() => (isClosed = true))
  assert.ok(isClosed)
  assert.deepEqual(contentsOf(disk), before)
  assert.deepEqual(causes, ['held'])
  assert.deepEqual(failures, [])
  const { ledger: back } = started(disk)
  assert.equal(stateOf(back.tree), stateOf(treeOf(logged)))
  assert.deepEqual([back.acceptedEpoch, back.currentEpoch], [1, 0])
})

test('it refuses a truncation, and receives a snapshot in parts without writing it', () => {
  const { disk, ledger, failures, causes, aborted } = fixture()
  const before = contentsOf(disk)
  let isCut: boolean | undefined
  ledger.truncate(makeZxid(1, 10), (isDone) => (isCut = isDone))
  assert.deepEqual([isCut, ledger.lastZxid], [false, makeZxid(1, 20)])
  const tree = treeOf([...logged.slice(0, 10), ...proposals(3, range(1, 3_000), 'b')])
  const stream = streamOf(tree)
  const receiver = ledger.receiveState(tree.lastZxid)
  for (let at = 0; at < stream.length; at += 1_000)
    receiver.push(stream, at, Math.min(at + 1_000, stream.length))
  assert.equal(stateOf(ledger.tree), stateOf(treeOf(logged)))
  let isInstalled = false
  receiver.install(() => (isInstalled = true))
  assert.ok(isInstalled)
  assert.equal(aborted(), 1)
  assert.equal(stateOf(ledger.tree), stateOf(tree))
  assert.equal(ledger.lastZxid, tree.lastZxid)
  assert.deepEqual(ledger.recent, [])
  assert.deepEqual(causes, ['held', 'held'])
  assert.deepEqual(contentsOf(disk), before)
  assert.deepEqual(failures, [])
})

test('an incomplete snapshot leaves the previous state', () => {
  const { ledger, failures } = fixture()
  const stream = streamOf(treeOf(logged))
  const receiver = ledger.receiveState(makeZxid(1, 20))
  receiver.push(stream, 0, stream.length - 1)
  assert.throws(() => receiver.install(() => {}), /is incomplete/)
  receiver.abort()
  assert.equal(stateOf(ledger.tree), stateOf(treeOf(logged)))
  assert.deepEqual(failures, [])
})

test('it reports a skipped snapshot, and a stop ends its load', () => {
  const { disk } = fixture()
  disk.crash()
  disk.install(`${folder}/snapshot.100000001`, Uint8Array.of(1))
  const types: string[] = []
  new DisklessLedger({ ...ledgerOptions(disk), reported: ({ type }) => types.push(type) }).start(
    () => {},
  )
  const ledger = new DisklessLedger({
    ...ledgerOptions(disk),
    loadSliceBytes: 1,
    pauseLoad() {},
  })
  ledger.start(() => {})
  ledger.close(() => {})
  assert.deepEqual([types, disk.openCount], [['snapshotFailed'], 0])
})
