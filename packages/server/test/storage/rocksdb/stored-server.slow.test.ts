/** A whole server in this process, on RocksDB. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { test, type TestContext } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { Perms } from '@quorate/protocol/client/acl'
import { JoinDirectory } from '../../../src/join/data-directory.ts'
import { Server } from '../../../src/server.ts'
import { defaultBudgetBytes } from '../../../src/storage/rocksdb/memory-shares.ts'
import { LineLog } from '../../../../../harness/line-log.ts'
import { temporaryRocks } from './store-calls.ts'
import { fourLetterWord } from '../../../../../harness/four-letter-words.ts'
import { standaloneConfig } from '../../server-fixture.ts'
import { resolveLines } from '../../../../config/test/config-fixture.ts'

const limits = { timeout: 120_000 }
const rocksdb = 'quorate.storage=rocksdb\nquorate.storage.cacheMb=1\n'
const paths = Array.from({ length: 300 }, (_, index) => `/node${index}`)
const values = paths.map(() => randomBytes(3_000).toString('hex'))

async function start(dataDir: string, lines: string) {
  const log = new LineLog()
  const server = await Server.start({ config: standaloneConfig(dataDir, lines), log })
  const zk = new ZooKeeper(`127.0.0.1:${server.port}`)
  return {
    server,
    zk,
    read: () => Promise.all(paths.map((path) => zk.get(path))),
    async [Symbol.asyncDispose]() {
      await zk.close()
      await server.stop()
    },
  }
}

/** A stopped server's directory, with more data than the cache holds. */
async function filledDirectory(t: TestContext, lines: string): Promise<string> {
  const { dataDir } = temporaryRocks(t)
  await using running = await start(dataDir, lines)
  await Promise.all(paths.map((path, index) => running.zk.create(path, values[index])))
  return dataDir
}

async function figure(server: Server, word: string, name: string): Promise<string | undefined> {
  return new RegExp(`^${name}:?\\s(.*)$`, 'm').exec(await fourLetterWord(server.port, word))?.[1]
}

test('the data survives a change to RocksDB, a restart and the change back', limits, async (t) => {
  const dataDir = await filledDirectory(t, '')
  for (const mode of ['rocksdb', 'rocksdb', 'memory']) {
    await using running = await start(dataDir, mode === 'rocksdb' ? rocksdb : '')
    assert.deepEqual(await running.read(), values)
    assert.equal(await figure(running.server, 'mntr', 'zk_quorate_storage'), mode)
    assert.equal(existsSync(`${dataDir}/store`), mode === 'rocksdb')
  }
})

test('a stream lists a stored tree, and applies ACLs after a restart', limits, async (t) => {
  const dataDir = await filledDirectory(t, rocksdb)
  let from: string | undefined
  {
    await using running = await start(dataDir, rocksdb)
    const { zk } = running
    using stream = zk.changes('/', { children: true, initial: true })
    const valueByPath = new Map<string, unknown>()
    for await (const { type, path, value } of stream) {
      if (type === 'ready') break
      valueByPath.set(path, value)
    }
    assert.deepEqual(
      paths.map((path) => valueByPath.get(path)),
      values,
    )
    from = stream.cursor
    for (const path of paths.slice(0, 3)) await zk.set(path, 'new')
    const acl = [{ perms: Perms.all, id: { scheme: 'ip', id: '192.0.2.1' } }]
    for (const path of paths.slice(0, 2)) await zk.setAcl(path, acl)
    await zk.delete(paths[0])
  }
  await using restarted = await start(dataDir, rocksdb)
  const lines: string[] = []
  for await (const { type, path, value } of restarted.zk.changes('/', { children: true, from })) {
    lines.push(`${type} ${path} ${value ?? '?'}`)
    if (type === 'deleted') break
  }
  assert.deepEqual(lines, [
    'changed /node2 new',
    'acl /node0 ?',
    'acl /node1 ?',
    'deleted /node0 ?',
  ])
})

test('mntr and dirs report the cache and the store', limits, async (t) => {
  await using running = await start(await filledDirectory(t, rocksdb), rocksdb)
  await running.read()
  const value = async (name: string): Promise<number> =>
    Number(await figure(running.server, 'mntr', `zk_quorate_storage_${name}`))
  assert.equal(await value('budget_bytes'), 1_048_576)
  for (const name of ['cache_hits', 'cache_evictions', 'store_memory_bytes', 'store_disk_bytes'])
    assert.ok((await value(name)) > 0, name)
  const { inspection } = running.server.parts.core
  assert.ok(
    (await inspection.measureDirectories()).dataDirBytes > (await value('store_disk_bytes')),
  )
})

test('a requested snapshot replaces the previous one outside version-2', limits, async (t) => {
  const dataDir = await filledDirectory(t, rocksdb)
  await using running = await start(dataDir, rocksdb)
  for (const path of ['/first', '/second']) {
    await running.zk.create(path, '')
    const outcome = await running.server.parts.core.snapshots.take()
    assert.ok(outcome.type === 'written')
    const files = readdirSync(`${dataDir}/export`).map((name) => `${dataDir}/export/${name}`)
    assert.deepEqual(files, [outcome.path])
    assert.ok(readFileSync(outcome.path).includes(path))
  }
})

test('a failed read stops the server, and the next start repairs the store', limits, async (t) => {
  const dataDir = await filledDirectory(t, rocksdb)
  const store = `${dataDir}/store/tree.1/db`
  {
    await using running = await start(dataDir, rocksdb)
    for (const name of readdirSync(store).filter((each) => each.endsWith('.blob')))
      writeFileSync(`${store}/${name}`, readFileSync(`${store}/${name}`).fill(7, 100, 9_000))
    const reads = running.read().catch((error: { code: string }) => error.code)
    assert.equal((await running.server.failure).code, 'STORAGE_FAILED')
    await running.zk.close({ deadlineMs: 0 })
    assert.notEqual(await reads, 'NoNode')
  }
  await using repaired = await start(dataDir, rocksdb)
  assert.deepEqual(await repaired.read(), values)
})

test('a server that rejoins sets its store aside with its other data', limits, async (t) => {
  const { dataDir } = temporaryRocks(t)
  await (await start(dataDir, rocksdb))[Symbol.asyncDispose]()
  new JoinDirectory({ dataDir, dataLogDir: dataDir }).setDataAside()
  assert.deepEqual(readdirSync(`${dataDir}/retired`), ['store', 'version-2'])
  assert.equal(existsSync(`${dataDir}/store`), false)
})

test('a server that rejoins leaves an unrelated directory named store in place', (t) => {
  const { dataDir } = temporaryRocks(t)
  mkdirSync(`${dataDir}/store`)
  writeFileSync(`${dataDir}/store/notes`, '')
  new JoinDirectory({ dataDir, dataLogDir: dataDir }).setDataAside()
  assert.deepEqual(readdirSync(`${dataDir}/store`), ['notes'])
})

test('the storage keys are checked', () => {
  assert.deepEqual(resolveLines('quorate.storage=rocksdb').config.storage, {
    mode: 'rocksdb',
    cacheBytes: defaultBudgetBytes,
  })
  for (const line of ['quorate.storage=lmdb', 'quorate.storage=rocksdb\nquorate.storage.cacheMb=0'])
    assert.throws(() => resolveLines(line), { code: 'CONFIG_VALUE_INVALID' })
  const { notices } = resolveLines('quorate.storage.cacheMb=64')
  assert.ok(notices.some(({ code }) => code === 'CONFIG_KEY_INERT'))
})
