import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { txn, txnHeader } from '@quorate/protocol/txn/txn-records'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { MemoryDisk } from '../../src/disk/memory-disk.ts'
import { rethrow } from '../../src/disk/steps.ts'
import { LogFileReader } from '../../src/txn-log/log-file-reader.ts'
import { settleTail } from '../../src/txn-log/torn-tail.ts'
import { TxnLogReader } from '../../src/txn-log/txn-log-reader.ts'
import { TxnLog } from '../../src/txn-log/txn-log-writer.ts'
import { createTxn, directory, fixture, range, readZxids, writeLog } from '../log-builder.ts'
import { unsyncedBytesMax } from '../../src/txn-log/log-format.ts'

const paddedLog = fixture('log.1.from-3.9.6')

test('logs of Apache are read to their end', () => {
  const cases = [
    ['log.1.from-3.9.6', range(1, 11), 'padding'],
    ['log.100000001.from-3.8.0', [0x1_0000_0001, 0x1_0000_0002], 'padding'],
    ['log.100000001.truncated-by-TRUNC.from-3.8.0', [0x1_0000_0001, 0x1_0000_0002], 'clean'],
  ] as const
  for (const [name, zxids, tail] of cases) {
    const disk = new MemoryDisk()
    disk.install(`${directory}/log.1`, fixture(name))
    const reader = new LogFileReader(disk, `${directory}/log.1`)
    const read: number[] = []
    while (reader.next()) read.push(reader.zxid)
    assert.deepEqual(read, zxids, name)
    assert.equal(reader.tail?.kind, tail, name)
  }
})

test('reading starts in the file that holds the zxid', () => {
  const disk = new MemoryDisk()
  writeLog(disk, [[1, 2, 3]])
  writeLog(disk, [[4, 5, 6]])
  writeLog(disk, [[7]])
  assert.deepEqual(readZxids(disk, 0), range(1, 7))
  assert.deepEqual(readZxids(disk, 4), [5, 6, 7])
  assert.deepEqual(readZxids(disk, 6), [7])
  assert.deepEqual(readZxids(disk, 9), [])
})

test('a gap between files, or after the requested zxid, is refused', () => {
  const disk = new MemoryDisk()
  writeLog(disk, [[1, 2]])
  writeLog(disk, [[4, 5]])
  assert.throws(() => readZxids(disk), { code: 'LOG_HOLE', message: /from zxid 0x2 to 0x4/ })
  assert.deepEqual(readZxids(disk, 3), [4, 5])
  const late = new MemoryDisk()
  writeLog(late, [[4, 5]])
  assert.throws(() => readZxids(late, 2), { code: 'LOG_HOLE' })
})

test('the start of a later epoch continues the log, its middle does not', () => {
  const disk = new MemoryDisk()
  writeLog(disk, [[1, 2]])
  writeLog(disk, [[0x3_0000_0001]])
  assert.deepEqual(readZxids(disk), [1, 2, 0x3_0000_0001])
  writeLog(disk, [[0x4_0000_0002]])
  assert.throws(() => readZxids(disk), { code: 'LOG_HOLE' })
})

test('an empty file is the end of the log, but only as the last one', () => {
  const disk = new MemoryDisk()
  writeLog(disk, [[1]])
  disk.install(`${directory}/log.2`, new Uint8Array(0))
  assert.deepEqual(readZxids(disk), [1])
  writeLog(disk, [[3]])
  assert.throws(() => readZxids(disk), { code: 'LOG_CUT' })
})

test('a torn record in an earlier file is accepted if the next file continues from there', () => {
  const whole = new MemoryDisk()
  writeLog(whole, [[1, 2, 3]])
  const bytes = whole.contents(`${directory}/log.1`)
  const cut = bytes.subarray(0, -20)
  assert.deepEqual(readFollowed(cut, [3, 4]), [1, 2, 3, 4])
  assert.deepEqual(readFollowed(cut, [0x1_0000_0001]), [1, 2, 0x1_0000_0001])
  assert.throws(() => readFollowed(cut, [4]), { code: 'LOG_CUT' })
  const flipped = bytes.slice()
  flipped[flipped.length - 20] ^= 4
  assert.throws(() => readFollowed(flipped, [0x1_0000_0001]), { code: 'LOG_CUT' })
  const long = new Uint8Array(cut.length + unsyncedBytesMax).fill(0x7f)
  long.set(cut)
  assert.throws(() => readFollowed(long, [0x1_0000_0001]), { code: 'LOG_CUT' })
})

test('ZOOKEEPER-2623: intact but invalid records are refused with their offset', () => {
  const header = { clientId: 1n as SessionId, cxid: 1, zxid: 2, time: 1 }
  const cases: readonly [string, Uint8Array][] = [
    ['LOG_UNKNOWN_TYPE', encode(txnHeader, { ...header, type: 99 })],
    ['LOG_UNKNOWN_TYPE', encode(txnHeader, { ...header, type: OpCode.check })],
    ['LOG_BAD_RECORD', new Uint8Array(31)],
    ['LOG_BAD_RECORD', createTxn(2).fill(0x7f, 12, 20)],
    ['LOG_ORDER', createTxn(1, new Uint8Array(8))],
  ]
  for (const [code, bytes] of cases) {
    const disk = new MemoryDisk()
    const log = new TxnLog(disk, directory)
    log.append(1, createTxn(1))
    log.append(2, bytes)
    log.close(rethrow)
    const place = { file: `${directory}/log.1`, offset: 16 + 13 + createTxn(1).length }
    assert.throws(() => readZxids(disk), { code, ...place })
  }
})

test('a createTTL without a time to live, which kills Apache, is read', () => {
  const disk = new MemoryDisk()
  const log = new TxnLog(disk, directory)
  const type = OpCode.createTTL
  const body = { type, path: '/x', data: null, acl: [], parentCVersion: 1, ttl: -1 }
  const header = { clientId: 1n as SessionId, cxid: 1, zxid: 1, time: 1, type }
  log.append(1, encode(txn, { header, body, digest: undefined }))
  log.close(rethrow)
  assert.deepEqual(readZxids(disk), [1])
})

test('a log cut at any byte is read to its last whole record, and settled there', () => {
  const whole = new MemoryDisk()
  writeLog(whole, [range(1, 5)])
  const bytes = whole.contents(`${directory}/log.1`)
  const recordLength = 13 + createTxn(1).length
  for (let length = 0; length < bytes.length; length++) {
    const disk = new MemoryDisk()
    disk.install(`${directory}/log.1`, bytes.subarray(0, length))
    const count = Math.max(0, Math.floor((length - 16) / recordLength))
    const reader = new TxnLogReader({ disk, directory, after: 0 })
    while (reader.next());
    assert.equal(reader.zxid, count)
    settleTail(disk, directory, reader.tails[0], rethrow)
    disk.crash()
    if (count === 0) assert.deepEqual(disk.list(directory), [])
    else assert.equal(disk.contents(`${directory}/log.1`).length, 16 + count * recordLength)
  }
})

test('a record that a crash has cut is torn, though its data hold a record of a log', () => {
  const other = new MemoryDisk()
  writeLog(other, [range(90, 99)])
  const data = new Uint8Array(9_000).fill(0x42)
  data.set(other.contents(`${directory}/log.5a`).subarray(16), 100)
  const disk = new MemoryDisk()
  const log = new TxnLog(disk, directory)
  log.append(1, createTxn(1))
  log.append(2, createTxn(2, data))
  log.close(rethrow)
  const bytes = disk.contents(`${directory}/log.1`)
  disk.install(`${directory}/log.1`, bytes.subarray(0, -20))
  assert.deepEqual(readZxids(disk), [1])
})

test('a record whose length is damaged is not torn when another follows', () => {
  const disk = new MemoryDisk()
  writeLog(disk, [range(1, 3)])
  // The second record seems to reach beyond the third.
  disk.flip(`${directory}/log.1`, 16 + 13 + createTxn(1).length + 10, 1)
  assert.throws(() => readZxids(disk), { code: 'LOG_DAMAGED' })
})

test('a log with any byte flipped yields a prefix or is refused, never another record', () => {
  const small = paddedLog.subarray(0, paddedLog.length - 3_000)
  const clean = new MemoryDisk()
  clean.install(`${directory}/log.1`, small)
  const expected = readRecords(clean)
  const dataEnd = small.findLastIndex((byte) => byte !== 0) + 1
  const lastStart = expected.at(-1)!.offset
  for (let at = 0; at < dataEnd; at++) {
    for (const mask of [1, 0x80, 0xff]) {
      const disk = new MemoryDisk()
      disk.install(`${directory}/log.1`, small)
      disk.flip(`${directory}/log.1`, at, mask)
      const outcome = attempt(() => readRecords(disk))
      if (outcome instanceof Error) continue
      assert.deepEqual(outcome, expected.slice(0, outcome.length))
      const isHeaderDetail = at >= 4 && at < 16
      assert.equal(outcome.length, isHeaderDetail ? expected.length : expected.length - 1)
      if (!isHeaderDetail) assert.ok(at >= lastStart, `damage at ${at} was taken for a torn tail`)
    }
  }
})

test('a flipped bit is damage, though zeros of the record look like a lost sector', () => {
  const disk = new MemoryDisk()
  const zeros = createTxn(2, new Uint8Array(1_500))
  const log = new TxnLog(disk, directory)
  for (const [zxid, bytes] of [createTxn(1), zeros, createTxn(3)].entries()) {
    log.append(zxid + 1, bytes)
    log.sync(rethrow)
  }
  log.close(rethrow)
  const path = `${directory}/log.1`
  const start = 16 + 13 + createTxn(1).length
  for (let at = start; at < start + 13 + zeros.length; at++) {
    const mask = 1 << (at % 8)
    disk.flip(path, at, mask)
    assert.throws(() => readZxids(disk), { code: 'LOG_DAMAGED' }, `byte ${at - start}`)
    disk.flip(path, at, mask)
  }
  assert.deepEqual(readZxids(disk), [1, 2, 3])
})

test('zeros in the place of the first of several records are torn only near the end', () => {
  const large = createTxn(2, new Uint8Array(4_000).fill(9))
  const damage = (recordsBehind: number): MemoryDisk => {
    const disk = new MemoryDisk()
    const log = new TxnLog(disk, directory)
    log.append(1, createTxn(1))
    log.append(2, large)
    for (let i = 0; i < recordsBehind; i++) {
      log.append(3 + i, createTxn(3 + i, new Uint8Array(100_000).fill(9)))
    }
    log.close(rethrow)
    const bytes = disk.contents(`${directory}/log.1`)
    disk.install(`${directory}/log.1`, bytes.fill(0, 1_024, 1_536))
    return disk
  }
  assert.deepEqual(readZxids(damage(3)), [1])
  assert.throws(() => readZxids(damage(100)), { code: 'LOG_DAMAGED' })
})

/** The zxids read from a first file and from a second one with these records. */
function readFollowed(first: Uint8Array, zxids: readonly number[]): readonly number[] {
  const disk = new MemoryDisk()
  disk.install(`${directory}/log.1`, first)
  writeLog(disk, [zxids])
  return readZxids(disk)
}

function readRecords(disk: MemoryDisk): { offset: number; bytes: Uint8Array }[] {
  const reader = new TxnLogReader({ disk, directory, after: 0 })
  const records = []
  while (reader.next()) {
    const { offset } = reader.place
    records.push({ offset, bytes: reader.bytes.slice(reader.start, reader.end) })
  }
  return records
}

function attempt<T>(read: () => T): T | Error {
  try {
    return read()
  } catch (error) {
    assert.match((error as { code: string }).code, /^LOG_(DAMAGED|BAD_HEADER)$/)
    return error as Error
  }
}
