import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { describe, test, type TestContext } from 'node:test'
import { keyLengthMax } from '@quorate/tree/stored/ports/key-value-store'
import { MemoryStoreDirectory } from '@quorate/tree/stored/ports/memory-store-directory'
import type { StoreDirectory } from '@quorate/tree/stored/ports/store-directory'
import { WriteBatch } from '@quorate/tree/stored/ports/write-batch'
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
  textOf,
  write,
} from './store-calls.ts'

const directories: Record<string, (t: TestContext) => StoreDirectory> = {
  memory: () => new MemoryStoreDirectory({ defer: (step) => void setImmediate(step) }),
  RocksDB: (t) => temporaryRocks(t).directory,
}

for (const [name, newDirectory] of Object.entries(directories)) {
  describe(`the store contract in ${name}`, () => {
    test('keys and values of every size are read back, and stay valid', async (t) => {
      const entries = {
        '\0': 'zero',
        empty: '',
        ['k'.repeat(keyLengthMax)]: 'long key',
        large: 'x'.repeat(1_100_000),
        '\xff': '\xff\0',
      }
      const directory = newDirectory(t)
      ;(await install(directory, entries)).close()
      const store = directory.open()!
      const keys = [...Object.keys(entries), 'missing']
      const expected = [...Object.values(entries), undefined]
      assert.deepEqual(await prefetch(store, keys), expected)
      assert.deepEqual(keys.map((key) => store.get(bytes(key))).map(textOf), expected)
      assert.deepEqual(contents(store), entries)
      assert.ok(store.statistics().diskBytes > 0)
    })

    test('a scan keeps to its bounds and limit, in the order of unsigned bytes', async (t) => {
      const store = await install(newDirectory(t), {
        a: '',
        b: '',
        'b\0': '',
        'b\x80': '',
        bz: '',
        c: '',
      })
      const scan = (start: string, end: string, limit: number): unknown =>
        store.scan({ start: bytes(start), end: bytes(end) }, limit).map(({ key }) => textOf(key))
      assert.deepEqual(scan('b', 'c', 10), ['b', 'b\0', 'bz', 'b\x80'])
      assert.deepEqual(scan('a\0', 'c', 2), ['b', 'b\0'])
      assert.deepEqual(scan('a', 'c', 0), [])
      assert.deepEqual(scan('b', 'b', 10), [])
      assert.deepEqual(scan('c', 'a', 10), [])
    })

    test('exported files hold every write, and become a store of another directory', async (t) => {
      const source = await install(newDirectory(t), { a: '1' })
      const large = randomBytes(2_200_000).toString('latin1')
      await write(source, { large }, false)
      const directory = newDirectory(t)
      await install(directory, { old: '' })
      const pieces = await exportPieces(source)
      await assert.rejects(importPieces(directory, [{ ...pieces[0], name: 'LOG' }]), /no file/)
      const store = await importPieces(directory, pieces)
      await finished((done) => directory.replace(store, done))
      store.close()
      assert.deepEqual(contents(directory.open()!), { a: '1', large })
    })

    test('the later change of a key in a batch wins', async (t) => {
      const store = await install(newDirectory(t), { old: '1' })
      const batch = new WriteBatch()
      batch.put(bytes('a'), bytes('1'))
      batch.delete(bytes('a'))
      batch.delete(bytes('old'))
      batch.put(bytes('old'), bytes('2'))
      await finished((done) => store.write(batch, { isDurable: false }, done))
      await write(store, {})
      assert.deepEqual(contents(store), { old: '2' })
    })

    test('reads see all of a large batch or none of it', async (t) => {
      const store = await install(newDirectory(t), manyEntries(7_000, 'old'))
      const state = { isWritten: false }
      const written = write(store, manyEntries(7_000, 'new')).then(() => (state.isWritten = true))
      while (!state.isWritten) {
        const view = store.openView()
        assert.equal(textOf(view.get(bytes('key0'))), textOf(view.get(bytes('key6999'))))
        view.close()
        await new Promise(setImmediate)
      }
      await written
      assert.deepEqual(contents(store), manyEntries(7_000, 'new'))
    })

    test('concurrent prefetches each get their own values', async (t) => {
      const entries = Object.fromEntries(Array.from({ length: 200 }, (_, i) => [`k${i}`, `${i}`]))
      const directory = newDirectory(t)
      ;(await install(directory, entries)).close()
      const store = directory.open()!
      const requests = Array.from({ length: 60 }, (_, i) =>
        Object.keys(entries).slice(3 * i, 3 * i + (i % 4)),
      )
      assert.deepEqual(
        await Promise.all(requests.map((keys) => prefetch(store, keys))),
        requests.map((keys) => keys.map((key) => entries[key])),
      )
    })

    test('a view keeps the contents that it was opened on', async (t) => {
      const store = await install(newDirectory(t), { a: '1', b: '1' })
      const view = store.openView()
      await write(store, { a: '2', b: undefined, c: '2' })
      assert.deepEqual(contents(view), { a: '1', b: '1' })
      assert.equal(textOf(view.get(bytes('b'))), '1')
      view.close()
      assert.deepEqual(contents(store), { a: '2', c: '2' })
    })

    test('a closed store fails every read instead of reporting a missing key', async (t) => {
      const store = await install(newDirectory(t), { a: '1' })
      const view = store.openView()
      store.close()
      store.close()
      assert.throws(() => store.get(bytes('a')), /closed/)
      assert.throws(() => contents(store), /closed/)
      assert.throws(() => view.get(bytes('a')), /closed/)
      await assert.rejects(prefetch(store, ['a']), /closed/)
      await assert.rejects(write(store, { a: '2' }), /closed/)
      view.close()
    })

    test('closing at any point of a write keeps the batch whole and calls back', async (t) => {
      const directory = newDirectory(t)
      let store = await install(directory, manyEntries(2_500, 'start'))
      for (let steps = 0; steps < 5; steps++) {
        const settled = Promise.allSettled([
          write(store, manyEntries(2_500, `round ${steps}`)).then(() =>
            finished((done) => store.checkpoint(steps, done)),
          ),
          prefetch(store, ['key1', 'key2000']),
        ])
        for (let step = 0; step < steps; step++) await new Promise(setImmediate)
        store.close()
        const reopened = directory.open()!
        await settled
        store = reopened
        assert.equal(new Set(Object.values(contents(store))).size, 1)
      }
    })

    test('a new store becomes current only by replace', async (t) => {
      const directory = newDirectory(t)
      assert.equal(directory.open(), undefined)
      const abandoned = directory.create()
      await write(abandoned, { a: 'abandoned' })
      assert.equal(directory.hasStore(), false)
      abandoned.close()
      const first = await install(directory, { a: 'first' })
      await finished((done) => first.checkpoint(1, done))
      const second = directory.create()
      const third = directory.create()
      await write(second, { b: 'second' })
      await write(third, { c: 'third' })
      assert.deepEqual(contents(first), { a: 'first' })
      await finished((done) => directory.replace(third, done))
      await finished((done) => directory.replace(second, done))
      assert.throws(() => first.get(bytes('a')), /closed/)
      assert.deepEqual(directory.listCheckpoints(), [])
      second.close()
      assert.deepEqual(contents(directory.open()!), { b: 'second' })
      await finished((done) => directory.remove(done))
      assert.equal(directory.hasStore(), false)
    })

    test('checkpoints are listed, read, replaced, restored and removed', async (t) => {
      const directory = newDirectory(t)
      const store = await install(directory, { a: '1' })
      const late = 0x1_0000_0002
      await finished((done) => store.checkpoint(9, done))
      await finished((done) => store.checkpoint(late, done))
      await write(store, { a: '2', b: 'x'.repeat(5_000) }, false)
      await finished((done) => store.checkpoint(late, done))
      await write(store, { a: '3' })
      assert.deepEqual(directory.listCheckpoints(), [late, 9])
      const view = directory.openCheckpoint(9)
      assert.deepEqual(contents(view), { a: '1' })
      view.close()
      store.close()
      for (const change of ['4', '5']) {
        await finished((done) => directory.restoreCheckpoint(late, done))
        const restored = directory.open()!
        assert.deepEqual(contents(restored), { a: '2', b: 'x'.repeat(5_000) })
        await write(restored, { a: change })
        restored.close()
      }
      directory.removeCheckpoint(9)
      assert.deepEqual(directory.listCheckpoints(), [late])
      assert.throws(() => directory.openCheckpoint(9), /no checkpoint/)
      await assert.rejects(
        finished((done) => directory.restoreCheckpoint(9, done)),
        /no checkpoint/,
      )
    })
  })
}
