/** The source is the directory of a server that goes on writing. Each test replays one race on the files of a real server. */
import assert from 'node:assert/strict'
import * as fs from 'node:fs'
import { it, type TestContext } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { listLogs } from '@quorate/log/disk/data-directories'
import { formatDurableMark, readDurableMark } from '@quorate/log/damage/durable-mark'
import { resolveConfig } from '@quorate/config/server-config'
import { startServer } from '@quorate/server/lifecycle/start-server'
import { scratchDirectory } from '../../../../harness/scratch.ts'
import { toolDisk } from '../../src/files/tool-disk.ts'
import { loadSource } from '../../src/restore/load-source.ts'

const scratch = scratchDirectory('load-source')

async function writtenDirectory(storage = 'memory') {
  const dataDir = fs.mkdtempSync(`${scratch}/data`)
  const text = `dataDir=${dataDir}\nclientPort=0\nclientPortAddress=127.0.0.1\nquorate.storage=${storage}`
  const { config } = resolveConfig({ file: { path: 'zoo.cfg', text } })
  const server = await startServer({ config, log: { write() {} } })
  const zk = new ZooKeeper(`127.0.0.1:${server.port}`)
  for (let i = 0; i < 10; i++) await zk.create(`/node${i}`, '')
  await zk.close()
  await server.stop()
  const folder = `${dataDir}/version-2`
  const mark = readDurableMark(toolDisk, folder)!
  const markAt = (zxid: number): void =>
    fs.writeFileSync(
      `${folder}/durableMark`,
      formatDurableMark({ ...mark, durable: zxid, committed: zxid }),
    )
  const log = listLogs(toolDisk, folder)[0].path
  return { dataDir, folder, markAt, log, bytes: fs.readFileSync(log), lastZxid: mark.durable }
}

/** @param meanwhile runs before each phase of the load */
async function loadedZxid(backup: string, meanwhile = (): void => {}): Promise<number> {
  const startProgress = () => {
    meanwhile()
    return { update() {}, clear() {}, end() {} }
  }
  const { state } = await loadSource(
    { backup, logs: [], toZxid: undefined, toTimeMs: undefined },
    { say() {}, warn() {}, async fetch() {}, startProgress, scratch: undefined },
  )
  return state.tree.lastZxid
}

function afterEachRead(t: TestContext, path: string, change: () => void): void {
  const open = toolDisk.openForRead.bind(toolDisk)
  t.mock.method(toolDisk, 'openForRead', (each: string) => {
    const file = open(each)
    const read: typeof file.read = (...range) => {
      const count = file.read(...range)
      if (each === path) change()
      return count
    }
    return { ...file, read }
  })
}

it('ends before a record that is completed during the read, although the mark passes it', async (t) => {
  const { dataDir, log, bytes, markAt, lastZxid } = await writtenDirectory()
  fs.writeFileSync(log, Buffer.from(bytes).fill(0, bytes.indexOf('/node5')))
  markAt(lastZxid - 6)
  afterEachRead(t, log, () => {
    fs.writeFileSync(log, bytes)
    markAt(lastZxid)
  })
  assert.equal(await loadedZxid(dataDir), lastZxid - 6)
})

for (const storage of ['memory', 'rocksdb'])
  it(`reads files that are purged meanwhile, with ${storage}`, async () => {
    const { dataDir, folder, log, lastZxid } = await writtenDirectory(storage)
    const paths = [`${dataDir}/store`, `${folder}/snapshot.0`, log]
    const purge = (): void =>
      paths.forEach((path) => fs.rmSync(path, { recursive: true, force: true }))
    assert.equal(await loadedZxid(dataDir, purge), lastZxid)
  })

it('refuses a damaged record, even one after the mark', async () => {
  const { dataDir, log, bytes, markAt } = await writtenDirectory()
  bytes[bytes.indexOf('/node5')] ^= 1
  fs.writeFileSync(log, bytes)
  markAt(1)
  await assert.rejects(loadedZxid(dataDir), { code: 'BACKUP_LOG_GAP', message: /accept-loss/ })
})

it('refuses a log that ends before the mark, and advises no loss on a running server', async (t) => {
  const { dataDir, folder, log, markAt, lastZxid } = await writtenDirectory()
  markAt(lastZxid + 1)
  afterEachRead(t, log, () => fs.writeFileSync(`${folder}/snapshot.ff.tmp`, ''))
  await assert.rejects(loadedZxid(dataDir), {
    message: /^(?!.*accept-loss).*had stored.*running server/,
  })
})
