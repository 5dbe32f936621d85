import assert from 'node:assert/strict'
import { it } from 'node:test'
import { LogPlaces, MemoryDisk, rethrow, TxnLog } from '@quorate/log'
import { encode, OpCode, purePlatform, type SessionId, txn } from '@quorate/protocol'
import { DeferredDisk } from '../../../log/test/disk/deferred-disk.ts'
import { FetchedLogReader } from '../../src/persistence/fetched-log-reader.ts'
import { fetchLogPage, type LogCursor, type LogPage } from '../../src/persistence/log-page.ts'

/** A checksum that is quick for large records. */
function sumOfHeader(_seed: number, bytes: Uint8Array, start: number): number {
  return purePlatform.adler32(1, bytes, start, start + 32)
}

/** A log that has the zxids 3 to 9. */
function filesOf({ time = 0, dataBytes = 1, rolls = false, paddingBytes = 0 }) {
  const [disk, platform] = [new MemoryDisk(), { ...purePlatform, adler32: sumOfHeader }]
  disk.makeDirectory('/log')
  const writer = new TxnLog(disk, '/log', { platform })
  for (let zxid = 3; zxid <= 9; zxid++) {
    const body = { type: OpCode.setData, path: '/a', data: new Uint8Array(dataBytes), version: 1 }
    const header = { clientId: 1n as SessionId, cxid: 0, zxid, time, type: body.type }
    writer.append(zxid, encode(txn, { header, body, digest: undefined }))
    if (rolls) writer.roll()
  }
  writer.close(rethrow)
  const open = disk.openForRead.bind(disk)
  disk.openForRead = (path) => {
    const file = open(path)
    return { ...file, size: () => file.size() + paddingBytes }
  }
  return {
    disk: new DeferredDisk(disk),
    platform,
    dataDirectory: '/log',
    logDirectory: '/log',
    places: new LogPlaces(),
  }
}

function readerOf({ time = 0, durableZxid = 9, dataBytes = 1, paddingBytes = 0 } = {}) {
  const files = filesOf({ time, dataBytes, paddingBytes })
  return (after: LogCursor, committedZxid: number) => {
    let page: LogPage | undefined
    fetchLogPage(files, { after, committedZxid, durableZxid }, (fetched) => (page = fetched))
    files.disk.finish()
    return page!.head
  }
}

function tailOf(head: ReturnType<ReturnType<typeof readerOf>>): LogCursor {
  assert.equal(head.type, 'records')
  return head.tail
}

it('ends a page before transactions that are not committed, not durable or too many', () => {
  assert.equal(tailOf(readerOf()({ zxid: 3 }, 6)).zxid, 6)
  assert.equal(tailOf(readerOf({ durableZxid: 5 })({ zxid: 3 }, 6)).zxid, 5)
  assert.equal(tailOf(readerOf({ durableZxid: 5 })({ zxid: 6 }, 7)).zxid, 6)
  assert.equal(tailOf(readerOf({ dataBytes: 300_000 })({ zxid: 3 }, 9)).zxid, 5)
})

it('reports a log that no longer has the next transaction', () => {
  assert.deepEqual(readerOf()({ zxid: 1 }, 9), { type: 'gap' })
})

it('finds a transaction in a large file after several slices', () => {
  const read = readerOf({ dataBytes: 1_200_000, paddingBytes: 64_000_000 })
  const pending = { type: 'records', tail: { zxid: 8 }, committedZxid: 9, isPending: true }
  assert.deepEqual(read({ zxid: 8 }, 9), pending)
  const later = Array.from({ length: 2 }, () => tailOf(read({ zxid: 8 }, 9)).zxid)
  assert.equal(later.at(-1), 9)
})

it('does not continue the log of another history', () => {
  const tail = tailOf(readerOf()({ zxid: 3 }, 6))
  assert.equal(tailOf(readerOf()(tail, 9)).zxid, 9)
  assert.deepEqual(readerOf({ time: 1 })(tail, 9), { type: 'foreign' })
  assert.deepEqual(readerOf()(tail, 5), { type: 'foreign' })
})

function zxidsForLearner(files: ReturnType<typeof filesOf>, afterEach = () => {}): number[] {
  const reader = new FetchedLogReader(files, { after: 3, upTo: 9 })
  const zxids: number[] = []
  for (; ; afterEach()) {
    while (reader.waitsForDisk(() => {})) files.disk.finish()
    if (!reader.next()) return zxids
    zxids.push(reader.zxid)
  }
}

it('reads large records for a learner across files, in the background', () => {
  assert.deepEqual(
    zxidsForLearner(filesOf({ dataBytes: 1_500_000, rolls: true })),
    [4, 5, 6, 7, 8, 9],
  )
})

it('ends the log for a learner before a file that is purged meanwhile', () => {
  const files = filesOf({ rolls: true })
  const purge = () => files.disk.background.call(['remove', '/log/log.7'], () => {})
  assert.deepEqual(zxidsForLearner(files, purge), [4, 5, 6])
})
