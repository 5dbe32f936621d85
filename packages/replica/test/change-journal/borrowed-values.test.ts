import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { test } from 'node:test'
import { purge } from '../../../log/test/recovery/purge-files.ts'
import { LogFileReader } from '@quorate/log/txn-log/log-file-reader'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { TxnBody } from '@quorate/protocol/txn/txn-records'
import { MemoryStoreDirectory } from '@quorate/tree/stored/ports/memory-store-directory'
import type { ChangeJournal } from '../../src/change-journal/change-journal.ts'
import type { Chunk } from '../../src/change-journal/chunk.ts'
import {
  type LendingLog,
  LogLoans,
  type LogLoansParts,
} from '../../src/change-journal/log-loans.ts'
import type { DiskLedgerOptions } from '../../src/persistence/disk-ledger-options.ts'
import { folder, root, treeOf } from '../persistence/disk-ledger-fixture.ts'
import {
  aclOf,
  changesOf,
  create,
  JournalServer,
  proposalOf,
  set,
  setAcl,
  textOf,
} from './journal-fixture.ts'

const heavy = { heavyBytesPerSecond: 0 }
const texts = Array.from({ length: 12 }, (_, at) => `value ${at} `.repeat(80))

function valuesOf(journal: ChangeJournal): unknown[] {
  const reader = journal.readAfter(journal.begin.zxid, () => true)
  return changesOf(reader, (it) => textOf(it.valueBytes, it.valueStart, it.valueEnd))
}

function bytesBelow({ disk }: JournalServer, directory: string): number {
  return disk.pathsBelow(directory).reduce((sum, path) => sum + disk.contents(path).length, 0)
}

/** Writes the texts, with a snapshot after each. */
function loadedServer(options = {}): JournalServer {
  const server = new JournalServer(heavy, options)
  for (const [at, text] of texts.entries()) {
    server.commit(at === 0 ? create('/a', text) : set('/a', text))
    server.snapshot()
  }
  return server
}

function purgeLog({ disk }: JournalServer, keptZxid?: number): void {
  purge({ disk, dataDirectory: folder, logDirectory: folder, retainCount: 3, keptZxid })
}

function passLogHold(server: JournalServer): void {
  server.wallMs += 120_000
  for (let tick = 0; tick < 3; tick++) server.journal.ticked()
}

for (const [valueBytes, ratioMax] of [
  [1_000, 1.25],
  [10_000, 1.04],
  [100_000, 1.01],
])
  test(`a heavy load of ${valueBytes}-byte values writes at most ${ratioMax} bytes per byte stored`, () => {
    const server = new JournalServer({ bytesMax: 32 << 20, chunkBytes: 16_384 })
    const write = (): number => {
      server.commit(...Array(600_000 / valueBytes).fill(set('/a', 'x'.repeat(valueBytes))))
      server.test.ledger.roll()
      server.commit(set('/a', ''))
      return bytesBelow(server, root)
    }
    server.commit(create('/a'))
    const before = write()
    const ratio = (write() - before) / 600_000
    assert.ok(ratio > 1 && ratio <= ratioMax, `${ratio}`)
  })

test('a light load, or one whose changes are read, needs nothing from the log', () => {
  const light = new JournalServer({ heavyBytesPerSecond: 2_000 })
  const read = new JournalServer(heavy)
  read.journal.stopBorrowing()
  for (const server of [light, read])
    for (const [at, text] of texts.entries()) {
      server.monotonicMs += 500
      server.commit(create(`/${at}`, text))
      assert.equal(server.journal.neededLogZxid, Infinity)
    }
})

test('a purge keeps borrowed values until they have been copied', () => {
  const server = loadedServer()
  for (const neededZxid of [1, Infinity]) {
    server.killAndStart()
    assert.equal(server.journal.neededLogZxid, neededZxid)
    purgeLog(server, neededZxid)
    assert.deepEqual(valuesOf(server.journal), texts)
    passLogHold(server)
  }
  assert.ok(!server.disk.list(folder).includes('log.2'))
  assert.deepEqual(server.codes, [])
  server.wallMs += 8 * 24 * 3_600_000
  server.journal.ticked()
  assert.doesNotMatch(server.files.join(), /values/)
})

test('a log that someone has removed costs those changes, with a warning', () => {
  for (const notice of [(server: JournalServer) => valuesOf(server.journal), passLogHold]) {
    const server = loadedServer()
    purgeLog(server)
    notice(server)
    assert.deepEqual([...new Set(server.codes)], ['CHANGES_DROPPED'])
    assert.equal(server.journal.locate(1), 'expired')
  }
})

test('a copy that fails is repeated', (t) => {
  const server = loadedServer()
  const rename = t.mock.method(server.disk, 'rename', () => assert.fail('EIO'))
  passLogHold(server)
  rename.mock.restore()
  assert.equal(server.journal.neededLogZxid, 1)
  server.monotonicMs += 10_000
  passLogHold(server)
  purgeLog(server)
  assert.deepEqual(valuesOf(server.journal), texts)
})

test('a value at the end of a long group commit is found without reading all of it', (t) => {
  const server = loadedServer()
  const { lastZxid } = server.test.ledger
  const body = set('/a', 'x'.repeat(100_000))
  server.test.log(Array.from({ length: 60 }, (_, at) => proposalOf(lastZxid + 1 + at, body)))
  const next = t.mock.method(LogFileReader.prototype, 'next')
  assert.ok(server.journal.readBefore(Infinity, () => true).nextEntry())
  assert.ok(next.mock.callCount() > 0 && next.mock.callCount() < 16, `${next.mock.callCount()}`)
})

test('a reader waits for the fsync of a value that was applied before it', () => {
  const {
    journal,
    test: { ledger },
  } = loadedServer()
  const proposal = proposalOf(ledger.lastZxid + 1, set('/a', texts[0]))
  ledger.append(proposal)
  ledger.apply(proposal)
  let values: unknown
  journal.whenRead(
    () => valuesOf(journal),
    (read) => (values = read),
  )
  assert.deepEqual(values, [...texts, texts[0]])
})

test('repeated ACL changes store a long value once', () => {
  const server = new JournalServer({ chunkBytes: 16_384 })
  const text = 'x'.repeat(20_000)
  server.commit(
    create('/a', text),
    ...Array.from({ length: 50 }, (_, at) => setAcl('/a', aclOf('a'), at)),
  )
  server.snapshot()
  server.killAndStart()
  assert.ok(bytesBelow(server, `${root}/changes`) < 2.5 * text.length)
  assert.deepEqual(valuesOf(server.journal), Array(51).fill(text))
})

test('chunks of versions 2 and 3, and their file of values, are read whole', () => {
  const server = new JournalServer({ ...heavy, chunkBytes: 4_096 })
  const aclChanges = [setAcl('/a', aclOf('a')), setAcl('/a', aclOf('b'), 2)]
  const multi = {
    type: OpCode.multi,
    txns: [set('/a', texts[1]), create('/b', texts[2])],
  } as TxnBody
  for (const bodies of [
    [create('/a', texts[0]), ...aclChanges],
    [multi, ...aclChanges],
  ]) {
    server.commit(...bodies)
    server.snapshot()
  }
  const fixtures = new URL('../fixtures/changes-3/', import.meta.url)
  for (const names of [['segment.1'], readdirSync(fixtures)]) {
    for (const path of server.files) server.disk.remove(path)
    for (const name of names)
      server.disk.install(
        `${root}/changes/${name}`,
        new Uint8Array(readFileSync(new URL(name, fixtures))),
      )
    server.killAndStart()
    assert.equal(server.journal.neededLogZxid, names.length === 1 ? 3 : Infinity)
    assert.deepEqual(
      valuesOf(server.journal),
      [0, 0, 0, 1, 2, 1, 1].map((at) => texts[at]),
    )
  }
})

test('a conversion keeps borrowed values only if the journal shows that their log has no gap', () => {
  const { journal } = loadedServer()
  assert.equal(journal.neededLogZxidBefore(journal.end.zxid), 1)
  assert.equal(journal.neededLogZxidBefore(journal.end.zxid + 1), Infinity)
})

test('a conversion keeps the log that a group borrows from, whatever its offset', () => {
  const { journal } = loadedServer()
  const { live } = (journal as unknown as { chunks: { live: Chunk[] } }).chunks
  for (const chunk of live)
    Object.assign(chunk, { from: { ...chunk.from, zxid: chunk.from.zxid + 1_000 } })
  assert.equal(journal.neededLogZxidBefore(journal.end.zxid), 1)
})

test('a conversion to memory keeps borrowed values when it is repeated after a crash', () => {
  const options: Partial<DiskLedgerOptions> = {}
  const server = loadedServer(options)
  const directory = new MemoryStoreDirectory()
  // Each start finds the store again, as if the last one had crashed before it removed it.
  directory.remove = (done) => done()
  for (const migratesToMemory of [false, true, true]) {
    Object.assign(options, { store: { directory, cacheBytes: 1 << 20, migratesToMemory } })
    directory.crash()
    server.killAndStart()
    assert.deepEqual(valuesOf(server.journal), texts)
  }
})

test('a start offers no change whose values were in a log that is gone', () => {
  const server = loadedServer()
  purgeLog(server)
  server.killAndStart()
  const { zxid } = server.journal.begin
  assert.ok(zxid > 0 && zxid < texts.length)
  assert.deepEqual(valuesOf(server.journal), texts.slice(zxid))
})

test('a start that completes an installation offers no change from the replaced log', (t) => {
  const server = loadedServer()
  const writes = texts.map((text, at) =>
    proposalOf(at + 1, at ? set('/a', text) : create('/a', text)),
  )
  const remove = t.mock.method(server.disk, 'remove', () => assert.fail('the process has ended'))
  assert.equal(server.test.replace(treeOf(writes)), false)
  remove.mock.restore()
  server.killAndStart()
  assert.ok(server.journal.begin.zxid > 0)
  assert.deepEqual(valuesOf(server.journal), texts.slice(server.journal.begin.zxid))
})

test("a start finds the chunks that borrow from a replaced log, whatever a group's offset", () => {
  const parts = { disk: { list: () => ['log.20'] }, files: { hasValues: () => false } }
  const loans = new LogLoans(parts as unknown as LogLoansParts)
  loans.log = { directory: folder } as LendingLog
  for (const offset of [0, 1_000]) {
    const chunkAfter = (afterZxid: number) => {
      const zxid = afterZxid + offset
      return { from: { zxid }, lastZxid: zxid + 1, loan: { afterZxid } } as Chunk
    }
    const replaced = chunkAfter(0x10)
    const intact = chunkAfter(0x1f)
    assert.deepEqual(loans.orphansAmong([replaced, intact]), [replaced])
  }
})
