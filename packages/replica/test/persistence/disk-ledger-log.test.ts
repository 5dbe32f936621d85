import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { SnapshotWriter, writeSnapshot } from '@quorate/log/snapshot/snapshot-writer'
import { TxnLog } from '@quorate/log/txn-log/txn-log-writer'
import { makeZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import type { DiskLedger } from '../../src/persistence/disk-ledger.ts'
import type { SnapshotImage } from '@quorate/tree/snapshot/snapshot-image'
import { range } from '../../../log/test/log-builder.ts'
import { folder, holdSyncs, proposal, proposals, started, treeOf } from './disk-ledger-fixture.ts'

test('the log can be read from any of its transactions, across all of its files', () => {
  const member = started(new MemoryDisk())
  const all = [...proposals(1, range(1, 6)), ...proposals(3, range(1, 4))]
  member.log(all.slice(0, 4))
  member.ledger.roll()
  member.log(all.slice(4))
  for (const [index, { zxid }] of all.entries()) {
    assert.deepEqual(read(member.ledger, zxid), zxidsOf(all.slice(index + 1)))
  }
  assert.deepEqual(read(member.ledger, 0), zxidsOf(all), 'snapshot.0 is what the log goes on from')
})

/** A log of a hundred long transactions. @returns how many bytes are read to reach those after a counter */
function longLog({ countPerSync = 100, isIndexed = true }): (counter: number) => number {
  const disk = new MemoryDisk()
  const { ledger } = started(disk)
  for (let counter = 1; counter <= 100; counter++) {
    const { zxid, bytes } = proposal(makeZxid(1, counter))
    const long = new Uint8Array(100_000)
    long.set(bytes)
    ledger.append({ zxid, bytes: long })
    if (counter % countPerSync === 0) ledger.sync(() => {})
  }
  if (!isIndexed) ledger.backgroundFiles.places!.clear()
  let readBytes = 0
  const openForRead = disk.openForRead.bind(disk)
  disk.openForRead = (path) => {
    const file = openForRead(path)
    const readFile = file.read.bind(file)
    file.read = (...part) => {
      const count = readFile(...part)
      readBytes += count
      return count
    }
    return file
  }
  return (counter) => {
    readBytes = 0
    const after = makeZxid(1, counter)
    assert.deepEqual(
      read(ledger, after),
      range(counter + 1, 100).map((it) => makeZxid(1, it)),
    )
    return readBytes
  }
}

test('records before a transaction are not read for the first learner if this process wrote them', () => {
  for (const countPerSync of [2, 100]) assert.ok(longLog({ countPerSync })(95) < 4_000_000)
})

test('records before a transaction are not read again for the next learner', () => {
  const readFrom = longLog({ isIndexed: false })
  assert.ok(readFrom(95) > 9_000_000)
  for (const counter of [95, 99, 90]) assert.ok(readFrom(counter) < 4_000_000)
})

test('a reader returns the bytes that were appended', () => {
  const member = started(new MemoryDisk())
  const all = proposals(1, range(1, 3))
  member.log(all)
  const reader = member.ledger.readAfter(makeZxid(1, 1))!
  assert.ok(reader.next())
  assert.deepEqual(reader.bytes.slice(reader.start, reader.end), all[1]?.bytes)
})

test('a zxid that the history does not hold is not read from', () => {
  const member = started(new MemoryDisk())
  member.log([...proposals(1, range(1, 3)), ...proposals(3, range(1, 2))])
  const strangers = [makeZxid(0, 5), makeZxid(1, 4), makeZxid(2, 0), makeZxid(2, 1), makeZxid(3, 3)]
  for (const after of strangers) assert.equal(member.ledger.readAfter(after), undefined)
})

test('reading can start at the first zxid of an epoch if the log has the epoch’s first transaction', () => {
  const member = started(new MemoryDisk())
  member.log([...proposals(1, range(1, 3)), ...proposals(3, range(1, 2))])
  assert.deepEqual(read(member.ledger, makeZxid(3, 0)), [makeZxid(3, 1), makeZxid(3, 2)])
})

test('after a snapshot from a leader, the log can be read from its zxid but not from before', () => {
  const member = started(new MemoryDisk())
  member.log(proposals(1, range(1, 3)))
  member.replace(treeOf(proposals(1, range(1, 9))))
  member.log(proposals(1, [10, 11]))
  assert.equal(member.ledger.readAfter(makeZxid(1, 3)), undefined)
  assert.equal(member.ledger.readAfter(makeZxid(1, 8)), undefined)
  assert.deepEqual(read(member.ledger, makeZxid(1, 9)), [makeZxid(1, 10), makeZxid(1, 11)])
})

test('what is not durable yet is not read', () => {
  const member = started(new MemoryDisk())
  member.log(proposals(1, [1, 2]))
  member.ledger.append(proposal(makeZxid(1, 3)))
  assert.deepEqual(read(member.ledger, makeZxid(1, 1)), [makeZxid(1, 2)])
  assert.equal(member.ledger.readAfter(makeZxid(1, 3)), undefined)
})

test('a gap inside a log file ends the read', () => {
  const disk = new MemoryDisk()
  started(disk)
  const log = new TxnLog(disk, folder)
  for (const { zxid, bytes } of proposals(1, [1, 2, 5, 6])) log.append(zxid, bytes)
  log.close((error) => assert.ifError(error))
  const { ledger } = started(disk)
  const reader = ledger.readAfter(makeZxid(1, 1))!
  assert.ok(reader.next())
  assert.equal(reader.next(), false)
  assert.equal(reader.zxid, makeZxid(1, 2))
  assert.deepEqual(read(ledger, makeZxid(1, 5)), [makeZxid(1, 6)])
  assert.deepEqual(
    ledger.recent.map(({ zxid }) => zxid),
    [makeZxid(1, 5), makeZxid(1, 6)],
  )
})

test('a read does not cross a gap that only a snapshot covers, even if a new epoch starts there', () => {
  // A power failure leaves this if snapshots are fsynced and the log is not (forceSync=no, and Apache ZooKeeper).
  const disk = new MemoryDisk()
  started(disk).log(proposals(1, [1, 2]))
  const image = treeOf(proposals(1, range(1, 4))).openImage()
  writeSnapshot(new SnapshotWriter(disk, folder, image), (error) => assert.ifError(error))
  const member = started(disk)
  assert.equal(member.ledger.lastZxid, makeZxid(1, 4))
  member.log(proposals(2, [1, 2]))
  assert.deepEqual(read(member.ledger, makeZxid(1, 1)), [makeZxid(1, 2)])
  assert.equal(member.ledger.readAfter(makeZxid(1, 3)), undefined)
  assert.deepEqual(read(member.ledger, makeZxid(1, 4)), [makeZxid(2, 1), makeZxid(2, 2)])
})

test('a read does not cross a snapshot at the start of an epoch, which may hold transactions that the log lacks', () => {
  // An Apache ZooKeeper server that was ahead and received a snapshot leaves this, because it keeps its old log.
  const disk = new MemoryDisk()
  started(disk).log(proposals(1, range(1, 5)))
  const tree = treeOf([...proposals(1, range(1, 3)), ...proposals(2, [1, 2])]).openImage()
  const image: SnapshotImage = {
    zxid: makeZxid(3, 0),
    digest: tree.digest,
    outcomes: undefined,
    writeNext: (writer, lengthTarget) => tree.writeNext(writer, lengthTarget),
    close: () => tree.close(),
  }
  writeSnapshot(new SnapshotWriter(disk, folder, image), (error) => assert.ifError(error))
  const member = started(disk)
  member.log(proposals(3, [1, 2]))
  assert.deepEqual(read(member.ledger, makeZxid(1, 4)), [makeZxid(1, 5)])
  assert.deepEqual(read(member.ledger, makeZxid(3, 0)), [makeZxid(3, 1), makeZxid(3, 2)])
})

test('a file that is purged while the log is read ends the reading', () => {
  const disk = new MemoryDisk()
  const member = started(disk)
  member.log(proposals(1, [1, 2]))
  member.ledger.roll()
  member.log(proposals(1, [3]))
  const reader = member.ledger.readAfter(makeZxid(1, 1))!
  disk.remove(`${folder}/log.100000003`)
  assert.ok(reader.next())
  assert.equal(reader.next(), false)
  assert.equal(reader.zxid, makeZxid(1, 2))
})

test('the sizes are those of the newest snapshot and of the log files after the one with the transaction', () => {
  const disk = new MemoryDisk()
  const member = started(disk, { logOptions: { preallocateBytes: 0 } })
  member.log(proposals(1, range(1, 4)))
  member.snapshot(disk)
  member.log(proposals(1, range(5, 8)))
  const sizeOf = (name: string): number => disk.contents(`${folder}/${name}`).length
  const snapshotBytes = sizeOf('snapshot.100000004')
  const logBytes = sizeOf('log.100000005')
  assert.deepEqual(member.ledger.sizesAfter(makeZxid(1, 2)), { snapshotBytes, logBytes })
  assert.deepEqual(member.ledger.sizesAfter(makeZxid(1, 4)), { snapshotBytes, logBytes: 0 })
})

test('a snapshot that another process removes meanwhile has size 0', () => {
  const disk = new MemoryDisk()
  const member = started(disk)
  const openForRead = disk.openForRead.bind(disk)
  disk.openForRead = (path) => {
    disk.remove(path)
    return openForRead(path)
  }
  assert.deepEqual(member.ledger.sizesAfter(0), { snapshotBytes: 0, logBytes: 0 })
  assert.deepEqual(member.failures, [])
})

test('a read does not start at a snapshot that another process removes meanwhile', () => {
  const disk = new MemoryDisk()
  const member = started(disk)
  member.log(proposals(1, [1, 2]))
  const openForRead = disk.openForRead.bind(disk)
  disk.openForRead = (path) => {
    if (path.includes('/snapshot.')) disk.remove(path)
    return openForRead(path)
  }
  assert.equal(member.ledger.readAfter(0), undefined)
  assert.deepEqual(member.failures, [])
})

function read(ledger: DiskLedger, after: Zxid): Zxid[] {
  const reader = ledger.readAfter(after)
  assert.ok(reader)
  const zxids: Zxid[] = []
  while (reader.next()) zxids.push(reader.zxid)
  return zxids
}

function zxidsOf(all: readonly { readonly zxid: Zxid }[]): Zxid[] {
  return all.map(({ zxid }) => zxid)
}

test('a zxid is not searched for in more than 64 MiB without an indexed offset', () => {
  const { ledger } = started(new MemoryDisk())
  const long = new Uint8Array(1_048_576)
  for (const { zxid, bytes } of proposals(1, range(1, 68))) {
    long.set(bytes)
    ledger.append({ zxid, bytes: long })
    if (zxid >= makeZxid(1, 65)) ledger.sync(() => {})
    if (zxid === makeZxid(1, 65)) ledger.backgroundFiles.places!.clear()
  }
  assert.equal(ledger.readAfter(makeZxid(1, 64)), undefined)
  assert.deepEqual(read(ledger, makeZxid(1, 67)), [makeZxid(1, 68)])
})

test('a reader ends where the log was durable, and leaves no file open', () => {
  const disk = new MemoryDisk()
  const member = started(disk)
  const { ledger } = member
  const syncs = holdSyncs(disk)
  assert.deepEqual(read(ledger, 0), [])
  member.log(proposals(1, [1, 2]))
  syncs.shift()!()
  member.log(proposals(1, [3]))
  assert.deepEqual(read(ledger, makeZxid(1, 1)), [makeZxid(1, 2)])
  for (const after of [5, makeZxid(1, 3)]) assert.equal(ledger.readAfter(after), undefined)
  const closed = ledger.readAfter(0)!
  closed.close()
  assert.deepEqual([closed.next(), disk.openCount], [false, 1])
})

test('a zxid just before the oldest log is not read from, because it cannot be compared', () => {
  const disk = new MemoryDisk()
  const member = started(disk)
  member.log([proposal(1)])
  member.ledger.roll()
  member.log([proposal(2)])
  disk.remove(`${folder}/log.1`)
  assert.equal(member.ledger.readAfter(1), undefined)
})

test('the offsets of truncated records are forgotten', () => {
  for (const isApplied of [true, false]) {
    const member = started(new MemoryDisk())
    const { ledger } = member
    for (const one of proposals(1, [1, 2, 3], 'a'.repeat(1_048_576))) {
      ledger.append(one)
      ledger.sync(() => isApplied && ledger.apply(one))
    }
    ledger.truncate(0, assert.ok)
    member.log(proposals(1, [1, 2, 3, 4, 5]))
    assert.deepEqual(read(ledger, makeZxid(1, 4)), [makeZxid(1, 5)])
  }
})

test('a directory that cannot be listed fails the history', () => {
  const disk = new MemoryDisk()
  const { ledger, failures } = started(disk)
  disk.list = () => assert.fail('unreadable')
  assert.deepEqual([ledger.sizesAfter(0), failures.length], [{ snapshotBytes: 0, logBytes: 0 }, 1])
})
