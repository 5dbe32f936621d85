import assert from 'node:assert/strict'
import { test } from 'node:test'
import { prefixRange, scanAll } from '../../../src/stored/ports/key-order.ts'
import type {
  KeyRange,
  KeyValueReader,
  KeyValueStore,
} from '../../../src/stored/ports/key-value-store.ts'
import { MemoryStoreDirectory } from '../../../src/stored/ports/memory-store-directory.ts'
import { WriteBatch } from '../../../src/stored/ports/write-batch.ts'
import * as fc from 'fast-check'

const everything: KeyRange = { start: Uint8Array.of(0), end: Uint8Array.of(0xff) }
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')

function contents(reader: KeyValueReader, range = everything): string[] {
  return Array.from(scanAll(reader, range), ({ key, value }) => `${hex(key)} ${hex(value)}`)
}

function put(store: KeyValueStore, key: number, isDurable: boolean): void {
  const batch = new WriteBatch()
  batch.put(Uint8Array.of(key), Uint8Array.of(key))
  store.write(batch, { isDurable }, assert.ifError)
}

test('a store behaves like a sorted map, and a view keeps its moment', () => {
  const key = fc
    .tuple(fc.nat(3), fc.uint8Array({ maxLength: 1 }))
    .map(([first, rest]) => Uint8Array.of(first, ...rest))
  const change = fc.tuple(key, fc.option(fc.uint8Array({ maxLength: 2 }), { nil: undefined }))
  const batches = fc.array(fc.array(change, { maxLength: 900, size: 'max' }), { maxLength: 4 })
  const property = fc.property(batches, (all) => {
    const store = new MemoryStoreDirectory().create()
    const model = new Map<string, string>()
    const expected = (): string[] => Array.from(model, (entry) => entry.join(' ')).toSorted()
    for (const changes of all) {
      const view = store.openView()
      const before = expected()
      const batch = new WriteBatch()
      for (const [at, value] of changes) {
        if (value === undefined) batch.delete(at)
        else batch.put(at, value)
        if (value === undefined) model.delete(hex(at))
        else model.set(hex(at), hex(value))
      }
      store.write(batch, { isDurable: false }, assert.ifError)
      assert.deepEqual(contents(view), before)
      assert.deepEqual(contents(store), expected())
      assert.deepEqual(
        contents(store, prefixRange(Uint8Array.of(2))),
        expected().filter((line) => line.startsWith('02')),
      )
      for (const [at] of changes) {
        const value = store.get(at)
        assert.equal(value && hex(value), model.get(hex(at)))
      }
    }
  })
  fc.assert(property, { seed: 25, numRuns: 12 })
})

test('a crash loses the writes that were not durable, and a store that was never made current', () => {
  const directory = new MemoryStoreDirectory()
  const store = directory.create()
  put(store, 1, true)
  directory.replace(store, assert.ifError)
  put(store, 2, false)
  put(store, 3, true)
  put(store, 4, false)
  put(directory.create(), 5, true)
  directory.crash()
  assert.throws(() => store.get(Uint8Array.of(1)), /closed/)
  assert.deepEqual(contents(directory.open()!), ['01 01', '02 02', '03 03'])
})

test('a checkpoint can be read and restored, and is removed with its store', () => {
  const directory = new MemoryStoreDirectory()
  const store = directory.create()
  directory.replace(store, assert.ifError)
  for (const zxid of [1, 2]) {
    put(store, zxid, false)
    store.checkpoint(zxid, assert.ifError)
  }
  assert.deepEqual(directory.listCheckpoints(), [2, 1])
  assert.deepEqual(contents(directory.openCheckpoint(2)), ['01 01', '02 02'])
  store.close()
  directory.restoreCheckpoint(1, assert.ifError)
  assert.deepEqual(contents(directory.open()!), ['01 01'])
  directory.replace(directory.create(), assert.ifError)
  assert.deepEqual(directory.listCheckpoints(), [])
})

test('a crash can fall between the effect of a write and its callback', () => {
  const steps: (() => void)[] = []
  const directory = new MemoryStoreDirectory({ defer: (step) => steps.push(step) })
  const store = directory.create()
  directory.replace(store, assert.ifError)
  while (steps.length > 0) steps.shift()!()
  const batch = new WriteBatch()
  batch.put(Uint8Array.of(1), Uint8Array.of(1))
  store.write(batch, { isDurable: true }, () => assert.fail('the process has crashed'))
  steps.shift()!()
  directory.crash()
  steps.shift()!()
  assert.deepEqual(contents(directory.open()!), ['01 01'])
})
