import assert from 'node:assert/strict'
import { it } from 'node:test'
import type { OlderLog } from '@quorate/consensus/engine/engine-ports'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { rethrow } from '@quorate/log/disk/steps'
import { LogPlaces } from '@quorate/log/txn-log/log-places'
import { TxnLog } from '@quorate/log/txn-log/txn-log-writer'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { txn } from '@quorate/protocol/txn/txn-records'
import { makeZxid, type SessionId } from '@quorate/protocol/txn/zxid'
import { DeferredDisk } from '../../../log/test/disk/deferred-disk.ts'
import { FetchedLogReader } from '../../src/persistence/fetched-log-reader.ts'
import { indexLedgerLog } from '../../src/persistence/ledger-log-reader.ts'
import {
  fetchLogPage,
  type LogCursor,
  type LogPage,
  readLogPage,
} from '../../src/persistence/log-page.ts'
import { proposals, started } from './disk-ledger-fixture.ts'

/** A log that has the zxids 3 to 9. */
function filesOf({ time = 0, dataBytes = 1, rolls = false, paddingBytes = 0 }) {
  const disk = new MemoryDisk()
  disk.makeDirectory('/log')
  const writer = new TxnLog(disk, '/log')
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
    plain: disk,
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

it('ends the log for a learner at once if it does not reach back', () => {
  const files = filesOf({ rolls: true })
  files.plain.remove('/log/log.3')
  assert.deepEqual(zxidsForLearner(files), [])
})

it('ends the log for a learner before a file that is purged meanwhile', () => {
  const files = filesOf({ rolls: true })
  const purge = () => files.disk.background.call(['remove', '/log/log.7'], () => {})
  assert.deepEqual(zxidsForLearner(files, purge), [4, 5, 6])
})

it('tells the end, a pending place, the start of an epoch and a wiped history apart', () => {
  const disk = new MemoryDisk()
  const member = started(disk)
  const logged = [...proposals(2, [1, 2]), ...proposals(4, [1, 2])]
  member.log(logged)
  const [first, second, , last] = logged.map(({ zxid }) => zxid)
  for (const [after, committedZxid, expected] of [
    [{ zxid: last }, last, last],
    [{ zxid: last, checksum: 1 }, last, 'foreign'],
    [{ zxid: last + 1 }, last + 1, 'pending'],
    [{ zxid: makeZxid(5, 0) }, last, makeZxid(5, 0)],
    [{ zxid: makeZxid(4, 0), checksum: 1 }, last, last],
    [{ zxid: first }, makeZxid(4, 0), second],
    [{ zxid: makeZxid(1, 1) }, last, 'foreign'],
    [{ zxid: makeZxid(1, 0) }, last, 'gap'],
    [{ zxid: second + 1 }, last, 'gap'],
  ] as const) {
    const { head } = readLogPage(member.ledger, { after, committedZxid })
    const outcome = head.type === 'records' ? head.tail.zxid : head.type
    assert.deepEqual(['isPending' in head ? 'pending' : outcome, disk.openCount], [expected, 1])
  }
})

it('ends a page at a gap, and reports the gap next', () => {
  const files = filesOf({ rolls: true })
  files.disk.background.call(['remove', '/log/log.6'], () => {})
  const heads: LogPage['head'][] = []
  for (const zxid of [3, 5]) {
    fetchLogPage(files, { after: { zxid }, committedZxid: 9, durableZxid: 9 }, (page) =>
      heads.push(page!.head),
    )
    files.disk.finish()
  }
  assert.deepEqual([tailOf(heads[0]).zxid, heads[1].type], [5, 'gap'])
})

it('indexes a large file one slice at a time, and a small one not at all', () => {
  const { plain: disk, ...rest } = filesOf({ dataBytes: 1_200_000, paddingBytes: 63_000_000 })
  const files = { ...rest, disk }
  assert.deepEqual(
    [3, 8].map((zxid) => indexLedgerLog(files, zxid)),
    [true, false],
  )
  assert.deepEqual([files.places.find('/log/log.3', Infinity)?.zxid, disk.openCount], [7, 0])
})

it('surveys the log in the background, and wakes only an open reader', () => {
  const disk = new MemoryDisk()
  const backgroundDisk = new DeferredDisk(disk)
  const member = started(disk, { backgroundDisk })
  member.log(proposals(0, [1, 2]))
  const logs: OlderLog[] = []
  member.ledger.surveyAfter(1, (log) => logs.push(log))
  backgroundDisk.finish()
  const readers = [logs[0].readAfter(1)!, logs[0].readAfter(1)!]
  const woken: number[] = []
  for (const index of [0, 1, 1]) assert.ok(readers[index].waitsForDisk!(() => woken.push(index)))
  readers[0].close()
  backgroundDisk.finish()
  assert.deepEqual(woken, [1])
})
