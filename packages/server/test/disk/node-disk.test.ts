import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import type { DiskFile } from '@quorate/log/disk/disk'
import { StateSpool } from '@quorate/log/transfer/state-spool'
import { NodeDisk, whenDone } from '../../src/disk/node-disk.ts'
import type { SyncMode } from '../../src/disk/sync-mode.ts'
import { runWithFileLimit, temporaryDirectory } from '../server-fixture.ts'

const directory = temporaryDirectory()

function diskOf(mode: SyncMode, onSynced?: (ms: number) => void): NodeDisk {
  return new NodeDisk({ chooseSyncMode: () => mode, ...(onSynced && { onSynced }) })
}

async function writeAndSync(file: DiskFile, bytes: Uint8Array, position: number): Promise<void> {
  await whenDone((done) => file.write(bytes, 0, bytes.length, position, done))
  await whenDone((done) => file.sync(done))
}

for (const mode of ['blocking', 'threaded'] as const) {
  describe(`NodeDisk, ${mode} syncs`, () => {
    const durations: number[] = []
    const disk = diskOf(mode, (ms) => durations.push(ms))

    it('writes at a position, reads back, truncates', async () => {
      const path = join(directory, `${mode}-a`)
      const file = disk.openForWrite(path, { truncate: false })
      await writeAndSync(file, Uint8Array.of(1, 2, 3, 4), 6)
      assert.equal(file.size(), 10)
      const target = new Uint8Array(8)
      assert.equal(file.read(target, 2, 8, 5), 5)
      assert.deepEqual(target, Uint8Array.of(0, 0, 0, 1, 2, 3, 4, 0))
      file.truncate(7)
      assert.equal(file.size(), 7)
      file.close()
      const reopened = disk.openForRead(path)
      assert.equal(reopened.size(), 7)
      reopened.close()
      assert.equal(durations.length, 1)
    })

    it('keeps a file open until its sync is done', async () => {
      const file = disk.openForWrite(join(directory, `${mode}-b`), { truncate: true })
      await whenDone((done) => {
        file.sync(done)
        file.close()
      })
      assert.throws(() => file.size(), { code: 'EBADF' })
    })

    const sync = (path: string): Promise<void> => whenDone((done) => disk.syncNames(path, done))

    it('makes names durable, and hands a failure to its callback', async () => {
      await sync(directory)
      await assert.rejects(sync(join(directory, 'missing')), { code: 'ENOENT' })
    })

    it('hands a failed write to its callback', async () => {
      const readOnly = disk.openForRead(join(directory, `${mode}-a`))
      await assert.rejects(writeAndSync(readOnly, Uint8Array.of(1), 0), { code: 'EBADF' })
      readOnly.close()
    })
  })
}

describe('NodeDisk', () => {
  const disk = diskOf('blocking')

  it('lists, renames and removes names', () => {
    const folder = join(directory, 'x/y')
    assert.deepEqual(disk.list(folder), [])
    disk.makeDirectory(folder)
    disk.makeDirectory(folder)
    disk.openForWrite(join(folder, 'one'), { truncate: true }).close()
    disk.rename(join(folder, 'one'), join(folder, 'two'))
    disk.syncNames(folder, assert.ifError)
    assert.deepEqual(disk.list(folder), ['two'])
    disk.remove(join(folder, 'two'))
    assert.deepEqual(disk.list(folder), [])
  })

  it('fails with ENOENT where there is nothing', () => {
    assert.throws(() => disk.openForRead(join(directory, 'missing')), { code: 'ENOENT' })
    assert.throws(() => disk.list(join(directory, 'blocking-a')), { code: 'ENOTDIR' })
  })

  it('opens files when connections have taken all descriptors that the process may have', () => {
    const folder = mkdtempSync(join(directory, 'full-'))
    const program = join(import.meta.dirname, 'exhausted-descriptors.ts')
    runWithFileLimit(96, program, folder)
    assert.equal(disk.list(folder).length, 41)
  })
})

it('a received snapshot is complete when thousands of chunks arrive during one fsync', async () => {
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  const disk = diskOf('threaded')
  const spool = new StateSpool({ disk, directory, zxid: 1, attempt: 1, failed: reject })
  // The start of a state with a million sessions.
  const stream = randomBytes(7_000_000)
  stream.writeInt32BE(1_000_000)
  spool.push(stream, 0, 5_000_000)
  for (let at = 5_000_000; at < stream.length; at += 100) spool.push(stream, at, at + 100)
  spool.onDrained = resolve
  await promise
  assert.ok(readFileSync(spool.path).subarray(-stream.length).equals(stream))
  spool.abort()
})
