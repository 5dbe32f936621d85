import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import fs, { constants, readFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import { afterEach, describe, it, mock } from 'node:test'
import { promisify } from 'node:util'
import type { DiskFile } from '@quorate/log/disk/disk'
import { blockBytes, growPages, reservePages } from '@quorate/log/disk/pages'
import { rethrow } from '@quorate/log/disk/steps'
import { unsyncedBytesMax } from '@quorate/log/txn-log/log-format'
import { LogFileReader } from '@quorate/log/txn-log/log-file-reader'
import { preallocatedZeros } from '@quorate/log/txn-log/preallocation'
import { TxnLog } from '@quorate/log/txn-log/txn-log-writer'
import { OpCode } from '@quorate/protocol/client/op-code'
import * as fc from 'fast-check'
import { NodeDisk } from '../../src/disk/node-disk.ts'
import type { SyncMode } from '../../src/disk/sync-mode.ts'
import { temporaryDirectory } from '../server-fixture.ts'

const directory = temporaryDirectory()
afterEach(() => {
  mock.restoreAll()
  syncBuiltinESMExports()
})

/** A log file, and what it should hold. */
class Log {
  static #count = 0
  readonly path = join(directory, `log.${++Log.#count}`)
  readonly file: DiskFile
  data = Buffer.alloc(0)
  refusedCount = 0
  readonly #pages = reservePages(2 * unsyncedBytesMax)

  constructor(mode: SyncMode) {
    const disk = new NodeDisk({
      chooseSyncMode: () => mode,
      isLogDirect: true,
      onDirectRefused: () => this.refusedCount++,
    })
    this.file = disk.openForWrite(this.path, { truncate: false, isSyncedLog: true })
  }

  async append(bytes: Uint8Array): Promise<void> {
    const start = this.data.length % blockBytes
    growPages(this.#pages, start + bytes.length)
    // The log reuses its pages, so they hold other bytes around the records.
    this.#pages.fill(0xee).set(bytes, start)
    this.file.write(this.#pages, start, start + bytes.length, this.data.length, rethrow)
    this.data = Buffer.concat([this.data, bytes])
    await promisify(this.file.sync.bind(this.file))()
  }

  /** Read through the page cache, as a leader reads for its learners. @returns how many zeros follow the data */
  assertWhole(): number {
    const found = readFileSync(this.path)
    assert.ok(found.length >= this.data.length)
    assert.ok(found.equals(Buffer.concat([this.data], found.length)))
    return found.length - this.data.length
  }

  [Symbol.dispose](): void {
    this.file.close()
  }
}

const lengths = fc.oneof(fc.nat(20_000), fc.constantFrom(1, 4_095, 4_096, 4_097, 8_192))
const steps = fc.array(fc.record({ data: lengths, zeros: lengths, ahead: lengths }))

for (const mode of ['blocking', 'threaded'] as const)
  describe(`a direct log file with ${mode} syncs`, () => {
    it('contains the written data after each fsync, followed only by zeros', async () => {
      const holds = fc.asyncProperty(steps, async (taken) => {
        using log = new Log(mode)
        for (const { data, zeros, ahead } of taken) {
          const synced = log.append(Buffer.concat([randomBytes(data)], data + (zeros % 3) * zeros))
          const size = log.file.size()
          log.file.write(preallocatedZeros, 0, ahead, size, rethrow)
          await synced
          const fileBytes = log.data.length + log.assertWhole()
          assert.ok(fileBytes >= size || log.data.length % blockBytes === 0)
        }
        log.file.truncate(log.data.length)
        assert.ok(log.assertWhole() < 4_096)
      })
      await fc.assert(holds, { numRuns: 50 })
    })

    it('accepts the largest writes, including records that are all zeros', async () => {
      using log = new Log(mode)
      const noise = randomBytes(unsyncedBytesMax)
      const zeros = new Uint8Array(unsyncedBytesMax)
      for (const bytes of [randomBytes(5), noise, zeros, zeros, noise, randomBytes(5)])
        await log.append(bytes)
      log.assertWhole()
    })

    it('finishes an fsync that is in flight when it is closed', async () => {
      const log = new Log(mode)
      const synced = log.append(randomBytes(100_000))
      log.file.close()
      await synced
      log.assertWhole()
    })
  })

function failure(code: string): Error {
  return Object.assign(new Error(code), { code })
}

/** Replaces the next write of this thread. */
function nextWrite(instead: (descriptor: number, bytes: Uint8Array) => number): void {
  mock.method(fs, 'writeSync').mock.mockImplementationOnce(instead as typeof fs.writeSync)
  syncBuiltinESMExports()
}

describe('a direct log file', () => {
  it('uses the page cache on a file system without direct writes', async () => {
    const { openSync } = fs
    mock.method(fs, 'openSync', (path: string, flags: number) => {
      if (flags & constants.O_DIRECT) throw failure('EINVAL')
      return openSync(path, flags)
    })
    const syncs = mock.method(fs, 'fdatasyncSync')
    syncBuiltinESMExports()
    using log = new Log('blocking')
    await log.append(randomBytes(10))
    assert.deepEqual([log.assertWhole(), syncs.mock.callCount()], [0, 1])
  })

  it('continues after a partial write', async () => {
    using log = new Log('blocking')
    const { writeSync } = fs
    nextWrite((descriptor, bytes) => writeSync(descriptor, bytes, 0, 4_096, 0))
    await log.append(randomBytes(10_000))
    log.assertWhole()
  })

  it('says that the disk is full', async () => {
    using log = new Log('blocking')
    nextWrite(() => assert.fail(failure('ENOSPC')))
    await assert.rejects(log.append(randomBytes(10)), { code: 'ENOSPC' })
  })
})

describe('a direct log file on Linux', { skip: process.platform !== 'linux' }, () => {
  it('stays direct until a write is refused, and as durable after that', async () => {
    const opens = mock.method(fs, 'openSync')
    syncBuiltinESMExports()
    using log = new Log('blocking')
    const { O_DIRECT, O_DSYNC } = constants
    const flags = (): number[] =>
      opens.mock.calls
        .filter((call) => call.arguments[0] === log.path)
        .map((call) => Number(call.arguments[1]) & (O_DIRECT | O_DSYNC))
    await log.append(randomBytes(5_000))
    assert.deepEqual(flags(), [O_DIRECT | O_DSYNC])
    nextWrite(() => assert.fail(failure('EINVAL')))
    await log.append(randomBytes(5_000))
    assert.deepEqual(flags(), [O_DIRECT | O_DSYNC, O_DSYNC])
    assert.equal(log.refusedCount, 1)
    log.assertWhole()
  })

  it('skips preallocation when the disk is full', async () => {
    using log = new Log('blocking')
    await log.append(Uint8Array.of(1))
    log.file.write(preallocatedZeros, 0, 65_536, 1, rethrow)
    nextWrite(() => assert.fail(failure('ENOSPC')))
    await log.append(Uint8Array.of(2))
    assert.equal(log.assertWhole(), 4_094)
  })

  it('leaves the bytes after records that end with a block, and preallocates later', async () => {
    using log = new Log('blocking')
    await log.append(Uint8Array.of(1))
    log.file.write(preallocatedZeros, 0, 65_536, 1, rethrow)
    await log.append(randomBytes(blockBytes - 1))
    assert.equal(log.assertWhole(), 0)
    await log.append(Uint8Array.of(2))
    assert.equal(log.assertWhole(), 65_535)
  })

  it('takes every batch of a log directly: small, split, oversized, and after a failed roll', () => {
    const folder = temporaryDirectory()
    const onDirectRefused = mock.fn()
    const disk = new NodeDisk({
      chooseSyncMode: () => 'blocking',
      isLogDirect: true,
      onDirectRefused,
    })
    const log = new TxnLog(disk, folder)
    const txns: Buffer[] = []
    const write = (...txnLengths: number[]): void => {
      for (const length of txnLengths) {
        const txn = randomBytes(length)
        txn.writeBigInt64BE(BigInt(txns.push(txn)), 12)
        txn.writeInt32BE(OpCode.setData, 28)
        log.append(txns.length, txn)
      }
      log.sync(rethrow)
    }
    write(100, 5_000)
    write(100)
    write(3 * unsyncedBytesMax, unsyncedBytesMax, 100, 4 * unsyncedBytesMax + 1, 100)
    mock.method(disk, 'list', () => [])
    mock.method(disk, 'openForWrite', () => assert.fail(failure('ENOENT')))
    log.roll()
    write(100, unsyncedBytesMax)
    log.close(rethrow)
    const reader = new LogFileReader(disk, join(folder, 'log.1'))
    for (const txn of txns)
      assert.ok(reader.next() && txn.equals(reader.bytes.subarray(reader.start, reader.end)))
    reader.close()
    assert.equal(onDirectRefused.mock.callCount(), 0)
  })

  it('refuses to overwrite data, or to write during an fsync', async () => {
    using log = new Log('threaded')
    const synced = log.append(Uint8Array.of(1, 2))
    assert.throws(() => log.file.write(Uint8Array.of(3), 0, 1, 2, rethrow), /follow an fsync/)
    await synced
    assert.throws(() => log.file.write(Uint8Array.of(0), 0, 1, 1, rethrow), /only appended/)
    log.assertWhole()
  })
})
