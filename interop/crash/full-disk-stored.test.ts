/** RocksDB storage on a small disk. The log is on another disk, so it is the store whose write fails. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { RocksDirectory } from '@quorate/server/storage/rocksdb/rocks-directory'
import { WriteBatch } from '@quorate/tree/stored/ports/write-batch'
import { startQuorate } from '../../harness/quorate-server.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { SmallDisk } from '../../harness/small-disk.ts'
import { until } from '../../harness/wait.ts'
import { WriteLoad } from '../../harness/write-load.ts'

test(
  'a store on a full disk reports it, resumes and loses nothing',
  { timeout: 180_000 },
  async (t) => {
    const root = scratchDirectory('small-store')
    const dataDirectory = join(root, 'data')
    mkdirSync(dataDirectory)
    using disk = new SmallDisk(dataDirectory, 128)
    const configuration = [
      `dataLogDir=${root}/log`,
      'quorate.storage=rocksdb',
      'quorate.storage.cacheMb=8',
    ]
    await using server = await startQuorate({ dataDirectory, configuration })

    disk.occupy(disk.freeMb - 3)
    await using writer = new ZooKeeper(server.address)
    const load = new WriteLoad('/load', { valueBytes: 100_000, isPlain: true })
    const writing = load
      .write(writer, 200)
      .catch((error: unknown) => t.diagnostic(`The last write failed: ${String(error)}`))
    await server.program.awaitOutput(/STORAGE_FAILED.*No space left[^]*DISK_FULL/)
    await writer.close({ deadlineMs: 0 })
    await writing

    disk.free()
    await server.program.awaitOutput(/DISK_HAS_ROOM/)
    assert.doesNotMatch(server.log(), /STORE_SKIPPED/)
    for (const isKilled of [false, true]) {
      if (isKilled) await server.kill().then(() => server.restart())
      await using zk = new ZooKeeper(server.address)
      await zk.create(`/after-${isKilled}`, '')
      await load.verify(zk)
    }
  },
)

// These batches arrive faster than they are flushed, as they do while a snapshot is installed.
for (const freeMb of [3, 5, 8])
  test(
    `a store that waits for a flush reports a disk with ${freeMb} MiB as full`,
    { timeout: 30_000 },
    async () => {
      const dataDir = scratchDirectory('small-store')
      using disk = new SmallDisk(dataDir, 64)
      disk.occupy(disk.freeMb - freeMb)
      const directory = new RocksDirectory({ dataDir, budgetBytes: 16 * 1_048_576 })
      const store = directory.create()
      const batch = new WriteBatch()
      batch.put(Buffer.from('key'), randomBytes(1_200_000))
      let error: NodeJS.ErrnoException | undefined
      for (let count = 0; count < 100 && error === undefined; count++)
        error = await new Promise((resolve) => store.write(batch, { isDurable: false }, resolve))
      disk.free()
      directory.close()
      assert.equal(error?.code, 'ENOSPC')
    },
  )

test('a store that has met a full disk is not taken for damaged', { timeout: 30_000 }, async () => {
  const dataDir = scratchDirectory('small-store')
  using disk = new SmallDisk(dataDir, 64)
  const directory = new RocksDirectory({ dataDir, budgetBytes: 64 * 1_048_576 })
  const store = directory.create()
  await new Promise((resolve) => directory.replace(store, resolve))
  disk.occupy(disk.freeMb - 1)
  const batch = new WriteBatch()
  batch.put(Buffer.from('key'), randomBytes(2_000_000))
  assert.ok(await new Promise((resolve) => store.write(batch, { isDurable: true }, resolve)))
  directory.close()

  const refusals = new Set<unknown>()
  await until(() => {
    try {
      return directory.open() !== undefined
    } catch (error) {
      if (refusals.size === 0) disk.free()
      refusals.add((error as NodeJS.ErrnoException).code)
      return false
    }
  })
  directory.close()
  assert.deepEqual([...refusals], ['ENOSPC'])
})
