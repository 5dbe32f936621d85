import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { txn, type TxnBody, txnType } from '@quorate/protocol/txn/txn-records'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import { MemoryDisk } from '../../src/disk/memory-disk.ts'
import { rethrow } from '../../src/disk/steps.ts'
import { LogFileReader } from '../../src/txn-log/log-file-reader.ts'
import { settleTail } from '../../src/txn-log/torn-tail.ts'
import { TxnLogReader } from '../../src/txn-log/txn-log-reader.ts'
import { TxnLog } from '../../src/txn-log/txn-log-writer.ts'
import { createTxn, directory, randomOf, range, readZxids, writeLog } from '../log-builder.ts'

const recordLength = 13 + createTxn(1).length
const headerLength = 16

/** A log with these records, whatever their order, as Apache appends them. */
function logOf(zxids: readonly Zxid[], path = `${directory}/log.${zxids[0].toString(16)}`) {
  const disk = new MemoryDisk()
  const parts = zxids.map((zxid) => {
    const single = new MemoryDisk()
    writeLog(single, [[zxid]])
    const bytes = single.contents(`${directory}/log.${zxid.toString(16)}`)
    return {
      header: bytes.subarray(0, headerLength),
      record: bytes.subarray(headerLength, headerLength + 13 + createTxn(zxid).length),
    }
  })
  disk.install(path, Buffer.concat([parts[0].header, ...parts.map(({ record }) => record)]))
  return disk
}

test('ZOOKEEPER-4541: records that an Apache follower logged twice are read once', () => {
  assert.deepEqual(readZxids(logOf([1, 2, 3, 1, 2, 3, 4])), [1, 2, 3, 4])
  assert.deepEqual(readZxids(logOf([1, 2, 3, 2, 3, 2, 3, 4, 5, 4])), [1, 2, 3, 4, 5])
  assert.deepEqual(readZxids(logOf([1, 2, 2, 3, 1, 2, 3])), [1, 2, 3])
})

test('a file that repeats records of the previous file is read from after them', () => {
  const disk = logOf([1, 2, 3, 4])
  disk.install(`${directory}/log.3`, logOf([3, 4, 5]).contents(`${directory}/log.3`))
  assert.deepEqual(readZxids(disk), [1, 2, 3, 4, 5])
  assert.deepEqual(readZxids(disk, 3), [4, 5])
})

function filesOf(...files: readonly Zxid[][]) {
  const disk = new MemoryDisk()
  for (const zxids of files) {
    const path = `${directory}/log.${zxids[0].toString(16)}`
    disk.install(path, logOf(zxids).contents(path))
  }
  return disk
}

test('a repetition may reach back into any earlier file', () => {
  const disk = filesOf([1, 2], [3, 4, 5, 1, 2, 3], [4, 5, 6, 1, 2, 3, 4], [5, 6, 7])
  for (let after = 0; after < 7; after++)
    assert.deepEqual(readZxids(disk, after), range(after + 1, 7))
})

test('the first copy of a record in the snapshot may have been purged', () => {
  assert.deepEqual(readZxids(filesOf([4, 5, 2, 3, 4, 5, 6]), 3), [4, 5, 6])
})

test('a tool reads one file without those that it repeats', () => {
  const reader = new LogFileReader(filesOf([4, 5, 2, 3, 4, 5, 6]), `${directory}/log.4`)
  const zxids = []
  while (reader.next()) zxids.push(reader.zxid)
  assert.deepEqual(zxids, [4, 5, 6])
})

test('the newest records are found in a file that is not the last by its name', () => {
  assert.deepEqual(readZxids(filesOf([1, 2, 3], [4, 5, 1], range(2, 8)), 6), [7, 8])
})

test('a file that a kill has torn within a repetition leaves no gap', () => {
  const disk = filesOf([1, 2, 3, 4, 5, 1], [2, 3, 4], [6, 7])
  disk.install(`${directory}/log.2`, disk.contents(`${directory}/log.2`).slice(0, -20))
  assert.deepEqual(readZxids(disk), range(1, 7))
})

test('an older record that no earlier file has is refused', () => {
  const later = 0x1_0000_0001
  assert.throws(() => readZxids(filesOf([1, 2], [later, 3])), { code: 'LOG_ORDER' })
  assert.throws(() => readZxids(filesOf([later, 3]), 2), { code: 'LOG_ORDER' })
  assert.throws(() => readZxids(filesOf([1, 2, later], [3])), { code: 'LOG_ORDER' })
})

/** A follower that synchronises several times from what it has applied, and rolls its log at random. It may stop at any point. */
function interruptedFollower(random: () => number) {
  const below = (limit: number) => Math.floor(random() * limit)
  const files: Zxid[][] = [[]]
  let applied = 0
  let last = 0
  for (let runsLeft = 1 + below(5); runsLeft > 0; runsLeft--) {
    const end = applied + 1 + below(16)
    for (const zxid of range(applied + 1, end)) {
      const mayRoll = files[0].length > 0 && files.every(([first]) => first !== zxid)
      if (mayRoll && random() < 0.2) files.push([])
      files.at(-1)!.push(zxid)
    }
    last = Math.max(last, end)
    if (end === last && random() < 0.3) applied += below(end - applied + 1)
  }
  return { files, applied, last }
}

test('whatever a follower repeats, recovery reads each record once, and later readers miss none', () => {
  for (let seed = 1; seed <= 120; seed++) {
    const { files, last } = interruptedFollower(randomOf(seed))
    const disk = filesOf(...files)
    const reader = new TxnLogReader({ disk, directory, after: 0 })
    const zxids = []
    while (reader.next()) zxids.push(reader.zxid)
    assert.deepEqual(zxids, range(1, last), JSON.stringify(files))
    for (const tail of reader.tails) settleTail(disk, directory, tail, rethrow)
    for (let after = 0; after < last; after++)
      assert.deepEqual(
        readZxids(disk, after),
        range(after + 1, last),
        `${JSON.stringify(files)} after ${after}`,
      )
  }
})

test('a log that Apache ZooKeeper replays completely after a snapshot is read completely', () => {
  for (let seed = 1; seed <= 120; seed++) {
    const { files, applied, last } = interruptedFollower(randomOf(seed))
    const start = Math.max(0, ...files.map(([first]) => first).filter((first) => first <= applied))
    const readByApache = files
      .filter(([first]) => first >= start)
      .toSorted(([a], [b]) => a - b)
      .flat()
    const replayed = [...new Set(readByApache)].filter((zxid) => zxid > applied)
    if (replayed.join() !== range(applied + 1, last).join()) continue
    const later = [[], [[last + 1]], [[0x1_0000_0001]]][seed % 3]
    const reader = new TxnLogReader({
      disk: filesOf(...files, ...later),
      directory,
      after: applied,
      mayOverlap: true,
    })
    const zxids = []
    while (reader.next()) zxids.push(reader.zxid)
    assert.deepEqual(
      zxids,
      [...replayed, ...later.flat()],
      `${JSON.stringify(files)} after ${applied}`,
    )
  }
})

test('a record with a lower zxid that is not a repetition is refused with its offset', () => {
  const disk = logOf([1, 2, 4, 3])
  const offset = headerLength + 3 * recordLength
  assert.throws(() => readZxids(disk), { code: 'LOG_ORDER', file: `${directory}/log.1`, offset })
})

test('another record under the same zxid is refused', () => {
  const disk = new MemoryDisk()
  const log = new TxnLog(disk, directory)
  log.append(1, createTxn(1))
  log.append(2, createTxn(2))
  log.append(3, createTxn(2, new Uint8Array(8).fill(8)))
  log.close(rethrow)
  assert.throws(() => readZxids(disk), { code: 'LOG_ORDER' })
})

/** A multi that deletes a node, and whose second operation is `last`. */
function multi(last: TxnBody): Buffer {
  const header = { clientId: 1n as SessionId, cxid: 9, zxid: 1, time: 1_000, type: OpCode.multi }
  const txns = [{ type: OpCode.delete, path: '/a' } as const, last]
  return Buffer.from(encode(txn, { header, body: { type: OpCode.multi, txns }, digest: undefined }))
}

function withFirstOperationAsError(bytes: Buffer): Buffer {
  const changed = Buffer.from(bytes)
  changed.writeInt32BE(OpCode.error, 36)
  return changed
}

function readCopies(...copies: readonly Uint8Array[]): Zxid[] {
  const disk = new MemoryDisk()
  const log = new TxnLog(disk, directory)
  for (const [at, bytes] of copies.entries()) log.append(at + 1, bytes)
  log.close(rethrow)
  return readZxids(disk)
}

test('a failed multi is the same before and after Apache ZooKeeper has applied it', () => {
  const failed = multi({ type: OpCode.error, err: -103 })
  assert.deepEqual(readCopies(failed, withFirstOperationAsError(failed)), [1])
  assert.deepEqual(readCopies(withFirstOperationAsError(failed), failed), [1])
  const succeeded = multi({ type: OpCode.delete, path: '/b' })
  assert.throws(() => readCopies(succeeded, withFirstOperationAsError(succeeded)), {
    code: 'LOG_ORDER',
  })
})

test('a copy may lack the digest, but not have another', () => {
  const plain = multi({ type: OpCode.delete, path: '/b' })
  const [one, other] = [1, 2].map((byte) => Buffer.concat([plain, Buffer.alloc(12, byte)]))
  assert.deepEqual(readCopies(one, plain), [1])
  assert.throws(() => readCopies(one, other), { code: 'LOG_ORDER' })
})

/** What Apache 3.9 logs of a create whose bytes end too early, under the zxid that it gave last. */
function unreadableWrite(lastZxid: Zxid): Uint8Array {
  return encode(txn, {
    header: { clientId: 1n as SessionId, cxid: 9, zxid: lastZxid, time: 1_000, type: OpCode.error },
    body: { type: OpCode.error, err: -5 },
    digest: undefined,
  })
}

test('the error that Apache 3.9 logs for an unreadable write under a used zxid is skipped', () => {
  const disk = new MemoryDisk()
  const log = new TxnLog(disk, directory)
  log.append(1, createTxn(1))
  log.append(2, createTxn(2))
  log.append(3, unreadableWrite(2))
  log.append(4, unreadableWrite(2))
  log.append(5, createTxn(3))
  log.close(rethrow)
  assert.deepEqual(readZxids(disk), [1, 2, 3])
})

test('such a refusal may begin a file', () => {
  const disk = withRefusalFirst()
  assert.deepEqual(readZxids(disk), [1, 2, 3])
  assert.deepEqual(readZxids(disk, 2), [3])
})

test('a refusal at the beginning of a file does not hide the transaction that has its zxid', () => {
  const disk = withRefusalFirst()
  // Apache goes on with a new file while it writes a snapshot of what it has applied, which is less than the log has.
  const reader = new TxnLogReader({ disk, directory, after: 1 })
  assert.ok(reader.next())
  assert.equal(txnType(reader.bytes, reader.start), OpCode.create)
  assert.ok(reader.next())
  assert.equal(reader.zxid, 3)
  reader.close()
})

test('an unreadable write that has a zxid of its own is a transaction, wherever it stands', () => {
  const disk = twoFiles([3, unreadableWrite(3)], [4, createTxn(4)])
  assert.deepEqual(readZxids(disk), [1, 2, 3, 4])
  assert.deepEqual(readZxids(disk, 2), [3, 4])
})

/** A second file that begins with the refusal of a write, under the zxid of the transaction before. */
function withRefusalFirst(): MemoryDisk {
  return twoFiles([2, unreadableWrite(2)], [3, createTxn(3)])
}

/** Transactions 1 and 2, and these in a second file. */
function twoFiles(...records: readonly (readonly [zxid: number, bytes: Uint8Array])[]): MemoryDisk {
  const disk = new MemoryDisk()
  writeLog(disk, [[1, 2]])
  const log = new TxnLog(disk, directory)
  for (const [zxid, bytes] of records) log.append(zxid, bytes)
  log.close(rethrow)
  return disk
}
