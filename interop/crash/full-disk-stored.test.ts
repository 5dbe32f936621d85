/** RocksDB storage on a small disk. The log is on another disk, so it is the store whose write fails. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdirSync, mkdtempSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { eventually } from '../../harness/wait.ts'
import { startQuorate } from '../../harness/quorate-server.ts'

const mebibyte = 1_048_576

test(
  'a store on a full disk reports it, resumes and loses nothing',
  { timeout: 180_000 },
  async (t) => {
    const root = mkdtempSync(join(tmpdir(), 'interop-small-store-'))
    const dataDirectory = join(root, 'data')
    const filler = join(dataDirectory, 'filler')
    mkdirSync(dataDirectory)
    execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${128 * mebibyte}`, 'tmpfs', dataDirectory])
    await using cleanup = new AsyncDisposableStack()
    cleanup.defer(() => {
      execFileSync('umount', [dataDirectory])
      rmSync(root, { recursive: true })
    })
    const configuration = [
      `dataLogDir=${root}/log`,
      'quorate.storage=rocksdb',
      'quorate.storage.cacheMb=8',
    ]
    const server = await startQuorate({ dataDirectory, configuration })
    cleanup.defer(() => server.dispose())
    const logged = (code: RegExp): Promise<unknown> =>
      eventually(
        { what: code.source, timeoutMs: 60_000, explain: () => server.logTail() },
        () => code.exec(server.logTail())?.[0],
      )

    const { bavail, bsize } = statfsSync(dataDirectory)
    writeFileSync(filler, new Uint8Array(bavail * bsize - 3 * mebibyte))
    const writer = cleanup.use(new ZooKeeper(server.address))
    const acknowledged = new Map<string, string>()
    const writing = (async () => {
      for (let index = 0; index < 200; index++) {
        const value = randomBytes(50_000).toString('hex')
        await writer.create(`/n${index}`, value)
        acknowledged.set(`/n${index}`, value)
      }
    })().catch((error: unknown) => t.diagnostic(`The last write failed: ${String(error)}`))
    await logged(/STORAGE_FAILED.*No space left[^]*DISK_FULL/)
    await writer.close({ deadlineMs: 0 })
    await writing
    assert.ok(acknowledged.size > 0)

    rmSync(filler)
    await logged(/DISK_HAS_ROOM/)
    for (const isKilled of [false, true]) {
      if (isKilled) await server.kill().then(() => server.restart())
      await using zk = new ZooKeeper(server.address)
      await zk.create(`/after-${isKilled}`, '')
      for (const [path, value] of acknowledged) assert.ok((await zk.get(path)) === value, path)
    }
  },
)
