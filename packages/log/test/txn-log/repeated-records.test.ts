import assert from 'node:assert/strict'
import { test } from 'node:test'
import { encode, OpCode, type SessionId, txn, txnType, type Zxid } from '@quorate/protocol'
import { MemoryDisk, rethrow, TxnLog, TxnLogReader } from '@quorate/log'
import { createTxn, directory, readZxids, writeLog } from '../log-builder.ts'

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
      record: bytes.subarray(headerLength, headerLength + recordLength),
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
