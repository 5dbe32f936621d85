import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { EngineError } from '@quorate/consensus/engine/engine-error'
import { hardStateFileName, memberHardState } from '@quorate/consensus/engine/hard-state'
import { writeFileAtomically } from '@quorate/log/disk/epoch-files'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { DisklessLedger } from '../../src/persistence/diskless-ledger.ts'
import { folder, ledgerOptions, started, TestLedger } from './disk-ledger-fixture.ts'

const state = memberHardState({ engine: 'raft', clusterId: '0123456789abcdef', epoch: 7 })
const withoutEpochs = { keepsEpochFiles: false }

function diskWithState(): MemoryDisk {
  const disk = new MemoryDisk()
  started(disk, withoutEpochs).ledger.writeHardState(state, () => {})
  return disk
}

test('the hard state in memory changes only when its file is durable', () => {
  const disk = new MemoryDisk({ isQueued: true })
  const { ledger } = new TestLedger(disk, withoutEpochs)
  ledger.start(() => {})
  while (disk.completeNext());
  let isDone = false
  ledger.writeHardState(state, () => (isDone = true))
  disk.completeNext()
  assert.deepEqual([ledger.hardState, isDone], [undefined, false])
  while (disk.completeNext());
  assert.deepEqual([ledger.hardState, isDone], [state, true])
  disk.crash()
  const restarted = new TestLedger(disk, withoutEpochs).ledger
  restarted.start(() => {})
  while (disk.completeNext());
  assert.deepEqual(restarted.hardState, state)
})

test('the hard state is written after the memberships that precede it', () => {
  const disk = new MemoryDisk()
  const { ledger, membershipWrites } = started(disk, withoutEpochs)
  const steps: (() => void)[] = []
  membershipWrites.add(
    (done) => void steps.push(done),
    () => {},
  )
  ledger.writeHardState(state, () => {})
  assert.deepEqual(disk.list(folder), ['snapshot.0'])
  steps[0]()
  assert.deepEqual(ledger.hardState, state)
})

test('a failed write of the hard state fails the history and is never confirmed', () => {
  let isBroken = false
  const member = started(new MemoryDisk({ failsSync: () => isBroken }), withoutEpochs)
  isBroken = true
  member.ledger.writeHardState(state, () => assert.fail('the write was confirmed'))
  assert.deepEqual([member.failures.length, member.ledger.hardState], [1, undefined])
})

test('Zab leaves no epoch files in a directory that has a hard state', () => {
  const disk = diskWithState()
  started(disk)
  assert.deepEqual(disk.list(folder).toSorted(), [hardStateFileName, 'snapshot.0'])
})

test('a damaged hard state fails the start', () => {
  const disk = diskWithState()
  writeFileAtomically(disk, `${folder}/${hardStateFileName}`, utf8Encode('format=1\n'), () => {})
  const { ledger, failures } = new TestLedger(disk, withoutEpochs)
  ledger.start(() => assert.fail('the history started'))
  assert.equal((failures[0] as EngineError).code, 'HARD_STATE_BAD')
})

test('a member with a full disk reads its hard state, and not the epoch files', () => {
  const disk = diskWithState()
  writeFileAtomically(disk, `${folder}/currentEpoch`, utf8Encode('not a number'), () => {})
  const ledger = new DisklessLedger({ ...ledgerOptions(disk), ...withoutEpochs })
  ledger.start(() => {})
  assert.deepEqual(ledger.hardState, state)
})
