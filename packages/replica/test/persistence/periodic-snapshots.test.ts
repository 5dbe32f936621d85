import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Disk } from '@quorate/log/disk/disk'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { SnapshotWriter, writeSnapshot } from '@quorate/log/snapshot/snapshot-writer'
import { makeZxid } from '@quorate/protocol/txn/zxid'
import { replicaDefaults, type ReplicaOptions } from '../../src/replica-options.ts'
import type { SnapshotImage } from '@quorate/tree/snapshot/snapshot-image'
import { range } from '../../../log/test/log-builder.ts'
import { PeriodicSnapshots } from '../../src/persistence/periodic-snapshots.ts'
import { folder, holdSyncs, proposals, started, type TestLedger } from './disk-ledger-fixture.ts'
import { StoredMachine } from './stored-fixture.ts'

/** A disk on which the fsyncs of the log can be delayed. */
class SlowLog extends MemoryDisk {
  isSlow = false
  readonly #waiting = holdSyncs(this, (path) => this.isSlow && path.includes('/log.'))

  catchUp(): void {
    this.isSlow = false
    for (const sync of this.#waiting.splice(0)) sync()
  }
}

function snapshotsOf({ ledger }: TestLedger, disk: Disk): PeriodicSnapshots {
  const driver = {
    writeSnapshot: (image: SnapshotImage, ended: () => void) =>
      writeSnapshot(new SnapshotWriter(disk, folder, image), ended),
    abortSnapshot: () => {},
  }
  const options = { ...replicaDefaults, snapCount: 2, random: () => 0 }
  return new PeriodicSnapshots(options, driver, ledger)
}

/** A member that has applied 1:1 to 1:4, of which its own log has only 1:1 and 1:2 on its disk; a snapshot is due. */
function lagging(ledgerChanges: (snapshots: PeriodicSnapshots) => void = () => {}): {
  slow: SlowLog
  member: TestLedger
  snapshots: PeriodicSnapshots
} {
  const slow = new SlowLog()
  let snapshots: PeriodicSnapshots | undefined
  const abortSnapshot = (): void => {
    if (snapshots !== undefined) ledgerChanges(snapshots)
  }
  const member = started(slow, { abortSnapshot })
  snapshots = snapshotsOf(member, slow)
  const all = proposals(1, range(1, 4))
  member.log(all.slice(0, 2))
  slow.isSlow = true
  for (const one of all.slice(2)) member.ledger.append(one)
  member.ledger.sync(() => {})
  for (const one of all.slice(2)) {
    // A quorum of other servers has logged them.
    member.ledger.apply(one)
    snapshots.txnApplied(one.bytes.length)
  }
  snapshots.takeDue()
  return { slow, member, snapshots }
}

test('a snapshot is not written before the log has all of its transactions', () => {
  // Otherwise a power failure leaves a gap in the log before the snapshot, which is undetectable if a new epoch starts there.
  const { slow } = lagging()
  slow.crash()
  slow.isSlow = false
  const { ledger } = started(slow)
  assert.equal(ledger.lastZxid, makeZxid(1, 2))
})

test('a snapshot is written as soon as the log has caught up', () => {
  const { slow, snapshots } = lagging()
  assert.equal(snapshots.state, 'awaiting-log')
  slow.catchUp()
  assert.ok(slow.list(folder).includes('snapshot.100000004'))
})

test('a snapshot that waits for the log is aborted when its history changes', () => {
  const { slow, member, snapshots } = lagging()
  snapshots.abort()
  slow.catchUp()
  assert.ok(!slow.list(folder).includes('snapshot.100000004'))
  let isOpen = false
  member.ledger.openImage((image) => {
    isOpen = true
    image.close()
  })
  assert.ok(isOpen, 'its image is closed')
})

test('a snapshot that becomes due during a history change does not bring back dropped transactions', () => {
  const { slow, member, snapshots } = lagging((ledger) => {
    ledger.abort()
    // An event-loop iteration ends before the log is closed.
    ledger.takeDue()
  })
  for (const { zxid, bytes } of proposals(1, range(5, 8))) {
    member.ledger.append({ zxid, bytes })
    member.ledger.apply({ zxid, bytes })
    snapshots.txnApplied(bytes.length)
  }
  member.ledger.truncate(makeZxid(1, 2), (isDone) => assert.ok(isDone))
  slow.catchUp()
  assert.equal(member.ledger.lastZxid, makeZxid(1, 2))
  assert.deepEqual(
    slow.list(folder).filter((name) => name.startsWith('snapshot.')),
    ['snapshot.0'],
  )
})

/** Snapshots whose writes end when the test says so. */
function manual(options: Partial<ReplicaOptions> = {}, member = started(new MemoryDisk())) {
  const writes: (() => void)[] = []
  const driver = {
    writeSnapshot: (image: SnapshotImage, ended: () => void) =>
      writes.push(() => (image.close(), ended())),
    abortSnapshot: () => void writes.splice(0),
  }
  const snapshots = new PeriodicSnapshots(
    { ...replicaDefaults, random: () => 0, ...options },
    driver,
    member.ledger,
  )
  const ends: unknown[] = []
  const request = (isCommitted = true): void =>
    snapshots.request({ isCommitted: () => isCommitted, ended: (zxid) => ends.push(zxid) })
  return { member, snapshots, writes, ends, request }
}

test('a snapshot is due beyond half of either limit, and a replayed log counts', () => {
  const logged = proposals(1, [1, 2])
  const { length } = logged[0].bytes
  for (const limits of [
    { snapCount: 6, snapSizeLimitBytes: 0 },
    { snapSizeLimitBytes: 6 * length },
  ]) {
    const disk = new MemoryDisk()
    started(disk).log(logged)
    const { snapshots, writes } = manual(limits, started(disk))
    snapshots.started()
    const taken = range(3, 12).filter(() => {
      snapshots.txnApplied(length)
      snapshots.takeDue()
      return writes.splice(0).map((end) => end()).length > 0
    })
    assert.deepEqual(taken, [4, 8, 12])
  }
})

test('a request gets a snapshot of committed state that is no older than the request', () => {
  const disk = new MemoryDisk()
  const { member, snapshots, writes, ends, request } = manual({}, started(disk))
  member.log(proposals(1, [1]))
  snapshots.advance()
  member.log(proposals(1, [2]))
  assert.ok(disk.has(`${folder}/log.100000002`), 'a snapshot starts a new log')
  request()
  request(false)
  writes.shift()!()
  assert.deepEqual([snapshots.state, ends], ['saving', [undefined]])
  snapshots.advance()
  writes.shift()!()
  assert.deepEqual([snapshots.state, ends], ['idle', [undefined, makeZxid(1, 2)]])
})

test('an abort ends the write, the wait for an image and every request', () => {
  for (const isWaiting of [false, true]) {
    const { member, snapshots, writes, ends, request } = manual()
    let other: SnapshotImage | undefined
    if (isWaiting) member.ledger.openImage((image) => (other = image))
    request()
    request()
    snapshots.abort()
    other?.close()
    assert.deepEqual([snapshots.state, writes, ends], ['idle', [], [undefined, undefined]])
  }
})

test('a stored tree gets a checkpoint, and a snapshot only on request', () => {
  const { snapshots, writes, request } = manual({}, new StoredMachine().start())
  snapshots.advance()
  assert.deepEqual([snapshots.state, writes.length], ['saving', 0])
  request()
  assert.equal(writes.length, 1)
})
