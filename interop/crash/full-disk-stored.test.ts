/** RocksDB storage on a small disk. The log is on another disk, so it is the store whose write fails. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { startQuorate } from '../../harness/quorate-server.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { SmallDisk } from '../../harness/small-disk.ts'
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
    for (const isKilled of [false, true]) {
      if (isKilled) await server.kill().then(() => server.restart())
      await using zk = new ZooKeeper(server.address)
      await zk.create(`/after-${isKilled}`, '')
      await load.verify(zk)
    }
  },
)
