import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { isDiskFull } from '../../../src/disk/disk-full.ts'
import { bindingName, bindingVersion } from '../../../src/storage/rocksdb/binding.ts'
import { storeError } from '../../../src/storage/rocksdb/database.ts'
import { memorySharesOf } from '../../../src/storage/rocksdb/memory-shares.ts'
import { RocksDirectory } from '../../../src/storage/rocksdb/rocks-directory.ts'
import {
  bytes,
  contents,
  exportPieces,
  finished,
  importPieces,
  install,
  manyEntries,
  prefetch,
  temporaryRocks,
  write,
} from './store-calls.ts'

const value = (): string => randomBytes(500).toString('latin1')
const source = (path: string): string => JSON.stringify(import.meta.resolve(path))

function randomEntries(count: number, prefix = 'key'): Record<string, string> {
  return Object.fromEntries(Array.from({ length: count }, (_, i) => [`${prefix}${i}`, value()]))
}

test('verification finds a damaged table or blob in imported files, and closing removes them', async (t) => {
  const entries = { ...randomEntries(200), large: randomBytes(9_000).toString('latin1') }
  const pieces = await exportPieces(await install(temporaryRocks(t).directory, entries))
  const { dataDir, directory } = temporaryRocks(t)
  for (const kind of ['.sst', '.blob', 'none']) {
    const damaged = pieces.map((piece) =>
      piece.name.endsWith(kind)
        ? { ...piece, bytes: piece.bytes.slice().fill(7, 5_000, 5_009) }
        : piece,
    )
    const store = await importPieces(directory, damaged)
    if (kind === 'none') Array.from(store.verify!())
    else assert.throws(() => Array.from(store.verify!()), /Corruption/, kind)
    store.close()
    assert.deepEqual(
      readdirSync(`${dataDir}/store`).filter((name) => name.startsWith('tree.')),
      [],
    )
  }
})

test('a killed process keeps its durable batches, whole, and loses its unfinished store', async (t) => {
  const { dataDir, directory } = temporaryRocks(t)
  const script = `
    import { RocksDirectory } from ${source('../../../src/storage/rocksdb/rocks-directory.ts')}
    import { install, manyEntries, write } from ${source('./store-calls.ts')}
    const directory = new RocksDirectory({ dataDir: process.argv[1], budgetBytes: 1_048_576 })
    const store = await install(directory, {})
    await write(directory.create(), { unfinished: '' })
    for (let round = 1; round < 1_000; round++) {
      await write(store, manyEntries(3_000, String(round)), round <= 3)
      if (round === 3) console.log('durable')
    }`
  const flags = ['--conditions=source', '--input-type=module', '--eval', script, dataDir]
  const child = spawn(process.execPath, flags, { stdio: ['ignore', 'pipe', 'inherit'] })
  child.stdout.once('data', () => child.kill('SIGKILL'))
  assert.deepEqual(await once(child, 'exit'), [null, 'SIGKILL'])
  const found = contents(directory.open()!)
  assert.ok(Number(found['key0']) >= 3)
  assert.deepEqual(found, manyEntries(3_000, found['key0']!))
  const names = readdirSync(`${dataDir}/store`).filter((name) => name.startsWith('tree.'))
  assert.deepEqual(names, ['tree.1'])
})

test('a damaged block fails get, prefetch and scan instead of hiding keys', async (t) => {
  const { dataDir, directory } = temporaryRocks(t)
  const entries = randomEntries(200)
  ;(await install(directory, entries)).close()
  const path = `${dataDir}/store/tree.1/db`
  const table = `${path}/${readdirSync(path).find((name) => name.endsWith('.sst'))!}`
  writeFileSync(table, readFileSync(table).fill(0, 50_000, 50_100))
  const store = directory.open()!
  const keys = Object.keys(entries)
  assert.throws(() => keys.map((key) => store.get(bytes(key))), /checksum/)
  await assert.rejects(prefetch(store, keys), /checksum/)
  await assert.rejects(async () => {
    for (const key of keys) await prefetch(store, [key])
  }, /checksum/)
  assert.throws(() => contents(store), /checksum/)
  assert.throws(() => contents(store.openView()), /checksum/)
})

for (const lost of [/^CURRENT$/, /^MANIFEST/, /\.sst$/]) {
  test(`a store without ${lost.source} does not open, and a checkpoint repairs it`, async (t) => {
    const { dataDir, directory } = temporaryRocks(t)
    const store = await install(directory, { a: '1' })
    await finished((done) => store.checkpoint(1, done))
    store.close()
    const path = `${dataDir}/store/tree.1/db`
    for (const name of readdirSync(path)) if (lost.test(name)) rmSync(`${path}/${name}`)
    assert.equal(directory.hasStore(), true)
    assert.throws(
      () => directory.open(),
      (error: NodeJS.ErrnoException) => error.code === undefined,
    )
    await finished((done) => directory.restoreCheckpoint(1, done))
    assert.deepEqual(contents(directory.open()!), { a: '1' })
  })
}

test('a read-only directory changes no file', async (t) => {
  const { dataDir, directory } = temporaryRocks(t)
  const store = await install(directory, { a: '1' })
  await finished((done) => store.checkpoint(1, done))
  store.close()
  mkdirSync(`${dataDir}/store/trash.left`)
  const files = (): string[] =>
    readdirSync(dataDir, { recursive: true, encoding: 'utf8' }).map(
      (name) => `${name} ${statSync(`${dataDir}/${name}`).mtimeMs}`,
    )
  const before = files()
  const readOnly = new RocksDirectory({ dataDir, isReadOnly: true })
  assert.deepEqual(contents(readOnly.open()!.openView()), { a: '1' })
  assert.deepEqual(contents(readOnly.openCheckpoint(1)), { a: '1' })
  readOnly.close()
  assert.deepEqual(files(), before)
})

test('RocksDB stays within its share of the budget on more data than that', async (t) => {
  const store = await install(temporaryRocks(t).directory, {})
  for (let round = 0; round < 20; round++) await write(store, randomEntries(500, `${round}/`))
  assert.equal(Object.keys(contents(store)).length, 10_000)
  const { memoryBytes, diskBytes } = store.statistics()
  const { storeBytes } = memorySharesOf(8 * 1_048_576)
  assert.ok(memoryBytes > 0 && memoryBytes <= storeBytes, `${memoryBytes} bytes in memory`)
  assert.ok(diskBytes > storeBytes)
})

test('a full disk is recognised in the text of an error, and damage is not', () => {
  const full = 'IO error: No space left on device: While appending to file: 000012.sst'
  assert.equal(isDiskFull(storeError(new Error(full))), true)
  assert.equal(isDiskFull(storeError(new Error('IO error: 000012.sst: Disk quota exceeded'))), true)
  assert.equal('code' in storeError(new Error('Corruption: block checksum mismatch')), false)
})

test('the installation advice names the pinned version', () => {
  for (const path of ['../../../package.json', '../../../../../package.json']) {
    const { optionalDependencies } = JSON.parse(
      readFileSync(new URL(path, import.meta.url), 'utf8'),
    ) as { optionalDependencies: Record<string, string> }
    assert.equal(optionalDependencies[bindingName], bindingVersion)
  }
})
