import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readEpoch } from '@quorate/log/disk/epoch-files'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import type { LogError } from '@quorate/log/log-error'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { makeZxid } from '@quorate/protocol/txn/zxid'
import { folder, proposals, started, TestLedger } from './disk-ledger-fixture.ts'

test('an epoch in memory changes when the file is durable, not before', () => {
  const disk = new MemoryDisk({ isQueued: true })
  const { ledger } = new TestLedger(disk)
  ledger.start(() => {})
  while (disk.completeNext());
  let isDone = false
  ledger.writeEpoch('acceptedEpoch', 4, () => (isDone = true))
  disk.completeNext()
  assert.deepEqual([ledger.acceptedEpoch, isDone], [0, false])
  while (disk.completeNext());
  assert.deepEqual([ledger.acceptedEpoch, isDone], [4, true])
  disk.crash()
  assert.equal(readEpoch(disk, folder, 'acceptedEpoch'), 4)
})

test('an epoch write from a previous role completes before the next one begins', () => {
  const disk = new MemoryDisk({ isQueued: true })
  const { ledger } = new TestLedger(disk)
  ledger.start(() => {})
  while (disk.completeNext());
  const done: number[] = []
  ledger.writeEpoch('acceptedEpoch', 4, () => done.push(4))
  ledger.writeEpoch('acceptedEpoch', 5, () => done.push(5))
  while (disk.completeNext());
  assert.deepEqual(done, [4, 5])
  assert.equal(ledger.acceptedEpoch, 5)
  assert.equal(readEpoch(disk, folder, 'acceptedEpoch'), 5)
})

test('a failed write leaves the epoch in memory unchanged, and fails the history', () => {
  const syncs = { fail: false }
  const disk = new MemoryDisk({ failsSync: () => syncs.fail })
  const member = started(disk)
  syncs.fail = true
  member.ledger.writeEpoch('currentEpoch', 3, () => assert.fail('it is not durable'))
  assert.equal(member.ledger.currentEpoch, 0)
  assert.equal(member.failures.length, 1)
})

test('ZOOKEEPER-1387: epochs that are missing are those of the last transaction, and are written', () => {
  const disk = new MemoryDisk()
  started(disk).log(proposals(6, [1]))
  disk.remove(`${folder}/currentEpoch`)
  disk.remove(`${folder}/acceptedEpoch`)
  const { ledger } = started(disk)
  assert.deepEqual([ledger.currentEpoch, ledger.acceptedEpoch], [6, 6])
  assert.equal(readEpoch(disk, folder, 'currentEpoch'), 6)
  assert.equal(readEpoch(disk, folder, 'acceptedEpoch'), 6)
})

test('a log that is newer than currentEpoch, as after an interrupted synchronisation, is accepted', () => {
  const disk = new MemoryDisk()
  const member = started(disk)
  member.ledger.writeEpoch('acceptedEpoch', 1, () => {})
  member.ledger.writeEpoch('currentEpoch', 1, () => {})
  member.log([...proposals(1, [1]), ...proposals(2, [1])])
  // Left by a crash before the rename, torn or not.
  for (const text of ['2', '', 'x']) {
    disk.install(`${folder}/currentEpoch.tmp`, utf8Encode(text))
    const { ledger } = started(disk)
    assert.equal(ledger.currentEpoch, 1)
    assert.equal(ledger.acceptedEpoch, 2, 'epoch 2 may not be promised again')
    assert.equal(ledger.lastZxid, makeZxid(2, 1))
  }
})

test('an accepted epoch below the current one is refused', () => {
  const disk = new MemoryDisk()
  started(disk)
  disk.install(`${folder}/currentEpoch`, utf8Encode('5'))
  disk.install(`${folder}/acceptedEpoch`, utf8Encode('4'))
  const { ledger, failures } = new TestLedger(disk)
  ledger.start(() => assert.fail('it may not start'))
  assert.equal((failures[0] as LogError).code, 'EPOCH_ORDER')
})
