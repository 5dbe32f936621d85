import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { openAcl } from '@quorate/protocol/client/acl'
import { ChangeType } from '@quorate/protocol/client/change-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { stat } from '@quorate/protocol/client/stat'
import { decode } from '@quorate/protocol/jute/codec'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import type { TxnBody } from '@quorate/protocol/txn/txn-records'
import { makeZxid, type SessionId } from '@quorate/protocol/txn/zxid'
import { Prng } from '../../../simulator/src/prng.ts'
import type { ChangeJournal } from '../../src/change-journal/change-journal.ts'
import { DyingDisk, root, treeOf } from '../persistence/disk-ledger-fixture.ts'
import { StoredMachine } from '../persistence/stored-fixture.ts'
import {
  aclOf,
  assertExact,
  changesOf,
  create,
  extended,
  JournalServer,
  proposalOf,
  remove,
  set,
  setAcl,
  startMs,
  textOf,
} from './journal-fixture.ts'

const nameByType = new Map(Object.entries(ChangeType).map(([name, type]) => [type as number, name]))
const failed: TxnBody = { type: OpCode.error, err: -101 }
const dayMs = 24 * 3_600_000

/** Type, path, value and, if it is recorded, the previous value. */
function shown(journal: ChangeJournal, afterZxid = journal.begin.zxid): string[] {
  return changesOf(journal.readAfter(afterZxid), (change) => {
    const { bytes, previousValueStart, previousValueEnd } = change
    const path = textOf(bytes, change.pathStart, change.pathEnd)
    const line = `${nameByType.get(change.type)} ${path} ${textOf(bytes, change.valueStart, change.valueEnd)}`
    if (change.previousStatAt < 0) return line
    return `${line} was ${textOf(bytes, previousValueStart, previousValueEnd)}`
  })
}

function deletedAclOf({ journal }: JournalServer, path: string, czxid: number): unknown {
  return journal.deletedAclOf(utf8Encode(path), 0, path.length, czxid)
}

function writes(count: number, length = 100): TxnBody[] {
  return Array.from({ length: count }, (_, at) => set('/a', `${at}`.padEnd(length), at + 1))
}

function multi(...txns: TxnBody[]): TxnBody {
  return { type: OpCode.multi, txns }
}

function ephemeral(path: string): TxnBody {
  return { ...create(path), ephemeral: true } as TxnBody
}

function partition(key: string, zxidOffset: number): TxnBody {
  const fields = { cleanUp: 0n as SessionId, unit: '', page: null, purgeCount: 0, keepsTop: false }
  return {
    type: OpCode.partition,
    changes: [{ key, json: '1' }],
    zxidOffset,
    result: '0',
    ...fields,
  }
}

test('a multi is one entry, and a failed one is none', () => {
  const server = new JournalServer()
  server.commit(multi(create('/a'), set('/a', 'b'), remove('/a')), multi(create('/b'), failed))
  assert.deepEqual(shown(server.journal), ['created /a a', 'changed /a b', 'deleted /a null'])
  const reader = server.journal.readAfter(0)
  assert.ok(reader.nextEntry())
  assert.deepEqual([reader.zxid, reader.session, reader.timeMs], [1, 7n, startMs])
  assert.equal(reader.nextEntry(), false)
  assert.deepEqual([server.journal.lastEntryZxid, server.journal.end.zxid], [1, 2])
})

test('the end of a session deletes its ephemerals in one order, however the tree was loaded', () => {
  const [live, reloaded] = [false, true].map((reloads) => {
    const server = new JournalServer()
    const pair = multi(ephemeral('/z'), ephemeral('/d/b'))
    const before = server.commit(create('/d'), pair, ephemeral('/d/a'))
    if (reloads) server.snapshot()
    server.killAndStart()
    server.commit({ type: OpCode.closeSession, paths2Delete: undefined })
    return shown(server.journal, before.zxid).map((line) => line.split(' ', 2).join(' '))
  })
  assert.deepEqual(live, ['deleted /d/b', 'deleted /z', 'deleted /d/a'])
  assert.deepEqual(reloaded, live)
})

test('a change has the ACL of the parent or the earlier one of the node', () => {
  const server = new JournalServer()
  const parent = aclOf('parent')
  const first = aclOf('first')
  const second = aclOf('second')
  server.commit(create('/p', '', parent), create('/p/a', '', first), setAcl('/p/a', second))
  server.commit(set('/p/a', ''), remove('/p/a'))
  assert.deepEqual(
    changesOf(server.journal.readAfter(0), ({ otherAcl }) => otherAcl),
    [openAcl, parent, first, second, parent],
  )
})

test('the last ACL of a deleted node is known until its deletion expires, also after a restart or a copy', () => {
  const server = new JournalServer()
  const secret = aclOf('secret')
  const bodies = [create('/a'), setAcl('/a', secret), remove('/a'), create('/a'), remove('/a')]
  server.commit(...bodies)
  server.snapshot()
  server.killAndStart()
  const copy = new JournalServer()
  copy.test.replace(treeOf(bodies.map((body, at) => proposalOf(at + 1, body))))
  copy.journal.termStarting(copy.test.ledger.tree)
  copy.journal.keepsGaps = true
  copy.fillFrom(server)
  for (const each of [server, copy]) {
    assert.deepEqual(
      [deletedAclOf(each, '/a', 1), deletedAclOf(each, '/a', 4)],
      [secret, undefined],
    )
    each.wallMs += 8 * dayMs
    each.journal.ticked()
    assert.equal(deletedAclOf(each, '/a', 1), undefined)
  }
})

test('a deletion that is truncated leaves no last ACL', () => {
  const server = new JournalServer()
  server.commit(create('/a'), setAcl('/a', aclOf('secret')), remove('/a'))
  server.test.ledger.truncate(2, assert.ok)
  assert.equal(deletedAclOf(server, '/a', 1), undefined)
})

test('a deletion exactly at the retention boundary is delivered, with the value that has expired', () => {
  const server = new JournalServer()
  const older = server.commit(create('/a', 'first'))
  const boundary = server.commit(set('/a', 'last'))
  server.wallMs += dayMs
  server.journal.ticked()
  server.commit(remove('/a'))
  server.wallMs += 6.5 * dayMs
  server.journal.ticked()
  assert.deepEqual([server.journal.begin, server.journal.beginMs], [boundary, startMs])
  assert.deepEqual([server.journal.check(older), server.journal.check(boundary)], ['expired', 'ok'])
  assert.deepEqual(shown(server.journal), ['deleted /a null was last'])
  assert.equal(server.journal.status().oldestMs, startMs + dayMs)
  assert.deepEqual(server.codes, [])
})

test('copied changes expire on time, and the oldest that remains has its previous value', () => {
  const server = new JournalServer()
  const copy = new JournalServer()
  const proposals = [create('/a', 'first'), set('/a', 'second'), set('/a', 'third', 2)].map(
    (body, at) => {
      server.wallMs = startMs + 3 * at * dayMs
      server.journal.ticked()
      server.commit(body)
      return proposalOf(at + 1, body, server.wallMs)
    },
  )
  copy.wallMs = server.wallMs
  copy.test.replace(treeOf(proposals))
  copy.journal.termStarting(copy.test.ledger.tree)
  copy.journal.keepsGaps = true
  copy.fillFrom(server)
  assert.equal(copy.journal.begin.zxid, 0)
  copy.wallMs += 2 * dayMs
  copy.journal.ticked()
  assert.deepEqual(shown(copy.journal), [
    'changed /a second was first',
    'changed /a third was second',
  ])
})

test('changes that are dropped to bound the index of deleted nodes are reported', () => {
  const server = new JournalServer({ chunkBytes: 100_000 })
  const acl = Array.from({ length: 1_000 }, () => openAcl[0])
  for (let count = 0; count < 330; count++)
    server.commit(create('/a'), setAcl('/a', acl), remove('/a'))
  server.wallMs += dayMs
  server.journal.ticked()
  assert.deepEqual([server.codes, shown(server.journal)], [['CHANGES_DROPPED'], []])
})

test('the end of a large session may wait for the disk, but a backlog of as many bytes is dropped', () => {
  const disk = new MemoryDisk({ isQueued: true })
  const server = new JournalServer({ disk, bytesMax: 32 * 1_048_576 })
  const creates = Array.from({ length: 90 }, (_, at) => ({
    ...create(`/${at}`.padEnd(100_000, 'x')),
    ephemeral: true,
  }))
  for (const body of [...creates, { type: OpCode.closeSession, paths2Delete: [] }]) {
    server.commit(body)
    server.journal.ticked()
    while (disk.completeNext());
  }
  assert.deepEqual([server.codes.length, server.journal.begin.zxid], [0, 0])
  server.commit(...creates)
  assert.ok(server.codes.includes('CHANGES_DROPPED'))
})

test('the newest position stays valid when every change has expired, also after restarts', () => {
  const server = new JournalServer()
  const newest = server.commit(create('/a'))
  for (let week = 0; week < 3; week++) {
    server.commit(failed)
    server.snapshot()
    server.wallMs += 8 * dayMs
    server.journal.ticked()
    server.killAndStart()
    assert.equal(server.journal.check(newest), 'ok')
  }
  assert.deepEqual([server.journal.begin, shown(server.journal)], [newest, []])
  assert.ok(server.journal.status().diskBytes < 500)
})

test("a history that resumes at a Raft leader's undated entry does not claim to begin in 1970", () => {
  const server = new JournalServer()
  server.commit(create('/a'))
  server.snapshot()
  server.test.log([proposalOf(makeZxid(2, 1), failed, 0)])
  for (const path of server.files) server.disk.remove(path)
  server.killAndStart()
  assert.deepEqual([server.journal.begin.zxid, server.journal.beginMs], [1, startMs])
})

test('a replay does not bring back changes that have expired', () => {
  const server = new JournalServer({ bytesMax: 8_000 })
  server.commit(create('/a'), ...writes(200))
  const { begin } = server.journal
  server.killAndStart()
  assert.ok(begin.zxid > 150)
  assert.deepEqual(server.journal.begin, begin)
})

test('a load does not cache the chunks that it compares with the log', () => {
  const server = new JournalServer({ cacheBytes: 10_000_000 })
  for (const write of [create('/a'), ...writes(600)]) server.commit(write)
  server.killAndStart()
  const { diskBytes, memoryBytes } = server.journal.status()
  assert.ok(memoryBytes < diskBytes / 2, `${memoryBytes} of ${diskBytes} bytes`)
})

test('the files and the memory stay within their limits', () => {
  const server = new JournalServer({ bytesMax: 32_000 })
  server.commit(create('/a'))
  for (const write of writes(600)) {
    server.commit(write)
    assert.ok(server.journal.status().diskBytes <= 32_000)
  }
  assert.ok(shown(server.journal).length > 60)
  const { diskBytes, memoryBytes } = server.journal.status()
  assert.equal(
    diskBytes,
    server.files.reduce((sum, path) => sum + server.disk.contents(path).length, 0),
  )
  assert.ok(memoryBytes < 5_000)
})

test('a position of another history is foreign, and a later one is ahead', () => {
  const server = new JournalServer()
  const other = new JournalServer()
  const own = server.commit(create('/a', 'ours'), failed)
  assert.equal(server.journal.check(other.commit(create('/a', 'theirs'))), 'foreign')
  assert.equal(server.journal.check({ ...own, zxid: 3 }), 'ahead')
  assert.equal(server.journal.check({ ...own, zxid: makeZxid(1, 0) }), 'ok')
})

test('a restore invalidates every position, even if it brings the same nodes', () => {
  const server = new JournalServer()
  const before = server.commit(create('/a'))
  server.test.replace(treeOf([proposalOf(1, create('/a')), proposalOf(makeZxid(1_000, 1), failed)]))
  server.journal.termStarting(server.test.ledger.tree)
  assert.equal(server.journal.check(before), 'expired')
  server.journal.ticked()
  assert.deepEqual(server.codes, ['CHANGES_DROPPED'])
  assert.equal(server.files.length, 1)
})

test('the files of a history whose log and snapshots are gone are removed', () => {
  const server = new JournalServer()
  const before = server.commit(create('/a', 'secret'))
  server.snapshot()
  for (const path of server.disk.pathsBelow(`${root}/version-2`)) server.disk.remove(path)
  server.killAndStart()
  server.journal.ticked()
  assert.equal(server.journal.check(before), 'ahead')
  for (const path of server.files)
    assert.ok(!Buffer.from(server.disk.contents(path)).includes('secret'))
})

test('nothing is recorded over a fuzzy snapshot until the tree is exact', () => {
  const server = new JournalServer()
  const first = proposalOf(1, create('/a'))
  const second = proposalOf(2, create('/b'))
  const fuzzy = treeOf([first, second])
  Object.defineProperty(fuzzy, 'lastZxid', { value: 1 })
  server.test.replace(fuzzy)
  server.test.log([second])
  server.journal.termStarting(server.test.ledger.tree)
  server.commit(remove('/b'))
  assert.deepEqual([server.journal.begin.zxid, shown(server.journal).length], [2, 1])
})

test('a member that is killed soon after a received snapshot keeps the changes that follow it', (t) => {
  const server = new JournalServer()
  const received = treeOf([proposalOf(1, create('/a'))])
  // A snapshot that ends with a transaction without a digest cannot show that it is exact.
  t.mock.getter(Object.getPrototypeOf(received), 'isExact', () => false)
  server.test.replace(received)
  server.journal.termStarting(server.test.ledger.tree)
  server.test.log([proposalOf(2, create('/b'))])
  server.killAndStart()
  assert.deepEqual([server.journal.begin.zxid, shown(server.journal).length], [1, 1])
})

test('a member keeps those changes too if only its leader had told it that the snapshot is exact', (t) => {
  const server = new JournalServer()
  const received = treeOf([proposalOf(1, create('/a'))])
  let isExact = false
  t.mock.getter(Object.getPrototypeOf(received), 'isExact', () => isExact)
  server.test.replace(received)
  isExact = true
  server.test.log([proposalOf(2, create('/b'))])
  server.journal.termStarting(server.test.ledger.tree)
  server.test.log([proposalOf(3, create('/c'))])
  isExact = false
  server.killAndStart()
  assert.deepEqual([server.journal.begin.zxid, shown(server.journal).length], [2, 1])
})

test('notes survive a kill after a tick, although the transactions are replayed', () => {
  const server = new JournalServer()
  server.commit(create('/a'))
  server.journal.addNote(Uint8Array.of(1, 2))
  server.journal.ticked()
  server.killAndStart()
  assert.deepEqual(server.journal.notesAt(1), [Uint8Array.of(1, 2)])
})

test('markers have the zxid that Stats show, and survive a restart', () => {
  const server = new JournalServer(
    {},
    { group: { isRecorded: () => true, markerOf: (_, changes) => changes[0][0] } },
  )
  const position = server.commit(partition('arrived', 100))
  server.snapshot()
  server.killAndStart()
  assert.equal(position.zxid, 101)
  assert.deepEqual(server.journal.markers, [{ position, timeMs: startMs, text: 'arrived' }])
  assert.deepEqual(shown(server.journal), [])
})

test('long previous values are read from a store only within a budget', () => {
  const machine = new StoredMachine()
  const server = new JournalServer({}, { ...machine.options(), disk: machine.disk })
  const paths = Array.from({ length: 40 }, (_, at) => `/n${at}`)
  const { zxid } = server.commit(...paths.map((path) => create(path, 'x'.repeat(600))))
  server.test.ledger.close(() => server.start())
  server.wallMs += 1_000
  server.commit(...paths.map((path) => set(path, 'short')))
  assert.equal(shown(server.journal, zxid).filter((line) => line.includes(' was x')).length, 32)
})

test('a stored tree records the values of deleted nodes only up to a budget', () => {
  const machine = new StoredMachine()
  const server = new JournalServer({}, { ...machine.options(), disk: machine.disk })
  const paths = Array.from({ length: 40 }, (_, at) => `/n${at}`)
  const { zxid } = server.commit(...paths.map((path) => create(path, 'x'.repeat(600))))
  server.test.ledger.close(() => server.start())
  server.commit(...paths.map((path) => remove(path)))
  assert.equal(shown(server.journal, zxid).filter((line) => line.includes(' was x')).length, 32)
})

test('deleted values do not cost the history while they wait for the disk', () => {
  const disk = new MemoryDisk({ isQueued: true })
  const limits = { bytesMax: 32 << 20, cacheBytes: 1 << 20, heavyBytesPerSecond: 1e12 }
  const server = new JournalServer({ disk, ...limits })
  const paths = Array.from({ length: 40 }, (_, at) => `/n${at}`)
  const body = create('/', 'x'.repeat(250_000))
  for (const path of paths) {
    server.commit({ ...body, path } as TxnBody)
    while (disk.completeNext());
  }
  server.wallMs += dayMs
  server.journal.ticked()
  while (disk.completeNext());
  const before = server.journal.end
  server.commit({ type: OpCode.multi, txns: paths.map((path) => remove(path)) }, create('/next'))
  assert.deepEqual([server.codes, server.journal.check(before)], [[], 'ok'])
})

test('the time of the last change survives a restart that replays nothing', () => {
  const machine = new StoredMachine()
  const server = new JournalServer({}, { ...machine.options(), disk: machine.disk })
  server.wallMs += 1_000
  server.commit(create('/a'))
  server.test.ledger.close(() => server.start())
  assert.equal(server.journal.lastTxnMs, startMs + 1_000)
})

test('on a full disk the journal removes its files, keeps the newest changes, and later writes again', () => {
  const space = { capacityBytes: 5_000 }
  const disk = new MemoryDisk(space)
  const server = new JournalServer({ disk })
  const first = server.commit(create('/a'))
  const firstState = () => (server.journal.begin.zxid > first.zxid ? 'dropped' : 'kept')
  server.report = ({ code }) => void server.codes.push(`${code}: ${firstState()}`)
  const recent = server.commit(...writes(30))
  server.commit(set('/a', 'latest'))
  assert.deepEqual(server.codes, ['CHANGES_DISK_FAILED: kept', 'CHANGES_DROPPED: dropped'])
  assert.deepEqual([disk.usedBytes(), disk.openCount], [0, 0])
  assert.deepEqual([server.journal.check(first), server.journal.check(recent)], ['expired', 'ok'])
  server.monotonicMs += 60_000
  server.journal.ticked()
  assert.ok(disk.usedBytes() > 0)
})

test('the journal shrinks as the free disk space does', () => {
  let allowedBytes = Infinity
  const server = new JournalServer({ allowedBytes: () => allowedBytes, bytesMax: 8 << 20 })
  server.commit(create('/a'), ...writes(30, 100_000))
  server.journal.ticked()
  assert.equal(server.journal.begin.zxid, 0)
  allowedBytes = 1.25 * 2 ** 20
  server.journal.ticked()
  assert.ok(server.journal.status().diskBytes < 1.4 * 2 ** 20)
  assert.deepEqual(server.codes, ['CHANGES_DROPPED'])
})

test('an error at any operation of its disk neither stops the server nor leaves the journal wrong', () => {
  const steps = extended([], 1, 20, new Prng('disk errors'))
  for (let left = 0; left < 12; left++) {
    const disk = new DyingDisk()
    const server = new JournalServer({ disk, bytesMax: 16_000 })
    disk.left = left
    server.apply(steps.slice(0, 14))
    server.snapshot()
    disk.left = Infinity
    server.apply(steps.slice(14))
    assertExact(server.journal, steps)
    assert.deepEqual([server.test.failures, server.codes[0]], [[], 'CHANGES_DISK_FAILED'])
  }
})

test('files that cannot be created do not count as disk space', () => {
  const disk = new MemoryDisk()
  disk.openForWrite = () => {
    throw new Error('EACCES')
  }
  const server = new JournalServer({ disk })
  server.commit(create('/a'), ...writes(10))
  server.journal.ticked()
  assert.deepEqual([server.codes, server.journal.status().diskBytes], [['CHANGES_DISK_FAILED'], 0])
})

test('a store is not flushed before the journal is written', () => {
  const machine = new StoredMachine()
  const disk = new MemoryDisk({ isQueued: true })
  const server = new JournalServer({ disk }, { ...machine.options(), disk: machine.disk })
  const storedZxid = (): number => server.test.ledger.storeStatus()!.storedZxid
  server.commit(create('/a'))
  assert.equal(storedZxid(), 0)
  while (disk.completeNext());
  assert.equal(storedZxid(), 1)
})

test('a segment of format version 1 is read whole', () => {
  const secret = aclOf('secret')
  const bodies = [set('/a', 'new'), setAcl('/a', secret), create('/b', null), remove('/a')]
  const group = { isRecorded: () => true, markerOf: () => 'moved' }
  const server = new JournalServer({}, { group })
  server.commit(create('/a', 'old'))
  server.test.ledger.close(() => server.start())
  server.commit(...bodies)
  server.journal.addNote(utf8Encode('writer'))
  server.commit(partition('key', 0))
  server.snapshot()
  for (const path of server.files) server.disk.remove(path)
  const fixture = readFileSync(new URL('../fixtures/changes-1/segment.1', import.meta.url))
  server.disk.install(`${root}/changes/segment.1`, new Uint8Array(fixture))
  server.killAndStart()
  assert.deepEqual(shown(server.journal), [
    'created /a old',
    'changed /a new was old',
    'acl /a new',
    'created /b null',
    'deleted /a null',
  ])
  const stats = changesOf(server.journal.readAfter(4), ({ bytes, statAt }) =>
    decode(stat, bytes.subarray(statAt)),
  )
  assert.deepEqual(
    stats.map(({ czxid, mzxid, aversion }) => [czxid, mzxid, aversion]),
    [[1, 2, 1]],
  )
  assert.deepEqual(deletedAclOf(server, '/a', 1), secret)
  assert.deepEqual(server.journal.notesAt(5), [utf8Encode('writer')])
  assert.deepEqual(
    server.journal.markers.map(({ text }) => text),
    ['moved'],
  )
})
