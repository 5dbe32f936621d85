import assert from 'node:assert/strict'
import { it } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { toolDisk } from '@quorate/data-tools/files/tool-disk'
import { listSnapshots, versionDirectory } from '@quorate/log/disk/data-directories'
import { resolveConfig } from '@quorate/config/server-config'
import { startServer } from '@quorate/server/lifecycle/start-server'
import { run as convert } from '../../src/convert/convert-command.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { runTool } from '../tool-run.ts'

const dataDir = scratchFolder()

/** Every load counts as heavy, so the server leaves the values of its change history in the log. */
async function running<T>(storage: string, work: (zk: ZooKeeper) => Promise<T>): Promise<T> {
  const lines = [
    `dataDir=${dataDir}`,
    'clientPort=0',
    'clientPortAddress=127.0.0.1',
    'snapCount=2',
    'quorate.history.allowAnonymous=true',
    'preAllocSize=0',
    `quorate.storage=${storage}`,
  ]
  const { config } = resolveConfig({ file: { path: 'zoo.cfg', text: lines.join('\n') } })
  const history = { ...config.history, heavyBytesPerSecond: 0 }
  const server = await startServer({ config: { ...config, history }, log: { write() {} } })
  const zk = new ZooKeeper(`127.0.0.1:${server.port}`)
  try {
    return await work(zk)
  } finally {
    await zk.close()
    await server.stop()
  }
}

const changesOf = async (zk: ZooKeeper) => (await zk.history('/a', { limit: 1_000 })).entries

it('keeps the changes whose values are only in the log', { timeout: 60_000 }, async () => {
  const before = await running('memory', async (zk) => {
    await zk.create('/a', '')
    const snapshots = new Set<number>()
    for (let count = 0; snapshots.size < 5; count++) {
      await zk.set('/a', `value ${count} `.repeat(80))
      snapshots.add(listSnapshots(toolDisk, versionDirectory(dataDir))[0].zxid)
    }
    return await changesOf(zk)
  })
  for (const storage of ['rocksdb', 'memory']) {
    assert.equal((await runTool(convert, ['--storage', storage, '--yes', dataDir])).code, 0)
    assert.deepEqual(await running(storage, changesOf), before)
  }
})
