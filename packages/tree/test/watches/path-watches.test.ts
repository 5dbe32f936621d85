import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import * as fc from 'fast-check'
import { pathHash } from '../../src/store/path-hash.ts'
import { PathWatches, WatchMode } from '../../src/watches/path-watches.ts'

function span(path: string): [Uint8Array, number, number] {
  const bytes = utf8Encode(path)
  return [bytes, 0, bytes.length]
}

/** A table beside a list of its watches in registration order. */
class Fixture {
  readonly table = new PathWatches<number>()
  model: { path: string; watcher: number; modes: number }[] = []

  add(path: string, watcher: number, modes: number): void {
    const known = this.model.find((it) => it.path === path && it.watcher === watcher)
    const isNew = ((known?.modes ?? 0) & modes) === 0
    assert.equal(this.table.add(...span(path), watcher, modes), isNew)
    if (known === undefined) this.model.push({ path, watcher, modes })
    else known.modes |= modes
  }

  close(watcher: number): void {
    this.table.removeAllOf(watcher)
    this.model = this.model.filter((it) => it.watcher !== watcher)
  }

  fire(path: string): void {
    const above = this.model.filter(
      (it) => it.modes >= WatchMode.recursive && path.startsWith(`${it.path}/`),
    )
    const own = this.model.filter((it) => it.path === path)
    const expected = new Set([...above, ...own].map((it) => it.watcher))
    assert.deepEqual([...(this.table.fire(...span(path), undefined) ?? [])], [...expected])
    for (const watch of own) watch.modes &= ~WatchMode.standard
    this.model = this.model.filter((it) => it.modes !== 0)
  }

  check(): void {
    const { table, model } = this
    const byWatcher = Map.groupBy(model, (it) => it.watcher)
    assert.deepEqual([table.watchCount, table.watcherCount], [model.length, byWatcher.size])
    for (const [watcher, watches] of byWatcher) {
      const listed = Array.from(table.watchesOf(watcher), ([path, modes]) => ({
        path: utf8Decode(path),
        watcher,
        modes,
      }))
      assert.deepEqual(listed, watches)
      for (const { path, modes } of watches)
        assert.equal(table.modesOf(...span(path), watcher), modes)
    }
    const byPath = Map.groupBy(model, (it) => it.path)
    const paths = [...table.watchersByPath()]
    for (const [path, watchers] of paths)
      assert.deepEqual(
        watchers,
        byPath.get(utf8Decode(path))?.map((it) => it.watcher),
      )
    assert.deepEqual([paths.length, table.countPaths()], [byPath.size, byPath.size])
  }
}

test('watches that wait to be swept are invisible', () => {
  const step = fc.record({
    kind: fc.constantFrom('add', 'add', 'close', 'fire', 'sweep'),
    watcher: fc.nat(2),
    mode: fc.constantFrom(1, 1, 2, 4),
    first: fc.nat(20),
    count: fc.nat(70),
  })
  fc.assert(
    fc.property(fc.array(step, { maxLength: 25, size: 'max' }), (steps) => {
      const f = new Fixture()
      for (const { kind, watcher, mode, first, count } of steps) {
        if (kind === 'close') f.close(watcher)
        if (kind === 'sweep') f.table.sweep(count)
        for (let i = first; i < first + count; i++) {
          if (kind === 'add') f.add(`/${i}`, watcher, mode)
          if (kind === 'fire') f.fire(watcher === 0 ? `/${i}/below` : `/${i}`)
        }
      }
      f.check()
      for (const watcher of f.table.watchers()) f.close(watcher)
      assert.deepEqual([f.table.countPaths(), f.table.memoryBytes], [0, 0])
    }),
    { numRuns: 60 },
  )
})

test('paths with the same hash are told apart', () => {
  const f = new Fixture()
  const pathsByHash = new Map<number, string>()
  for (let i = 0; f.model.length === 0; i++) {
    const path = `/${Math.imul(i, 0x61c88647).toString(36)}`
    const hash = pathHash(...span(path))
    const twin = pathsByHash.get(hash)
    pathsByHash.set(hash, path)
    if (twin === undefined) continue
    for (const watcher of [0, 1]) for (const each of [twin, path]) f.add(each, watcher, 1)
    f.check()
    f.fire(path)
  }
  f.check()
})

test('closing a watcher frees only its long paths at once, and additions free the rest', () => {
  const table = new PathWatches<number>()
  const fill = (watcher: number): void => {
    for (let i = 0; i < 1_000; i++) table.add(...span(`/${watcher}/${i}`.padEnd(80)), watcher, 1)
  }
  fill(0)
  const { memoryBytes } = table
  assert.ok(memoryBytes < 140_000)
  table.add(...span('/'.padEnd(2_000)), 0, 1)
  table.removeAllOf(0)
  assert.deepEqual([table.watchCount, table.longPathBytes], [0, 0])
  assert.ok(table.memoryBytes > 0.99 * memoryBytes)
  fill(1)
  assert.equal(table.memoryBytes, memoryBytes)
})

test('scattered watches survive compaction, also while they change and are listed', () => {
  const f = new Fixture()
  const bytes = new Uint8Array(480)
  for (let i = 0; i < 50_000; i++) {
    bytes.set([i, i >>> 8])
    f.table.add(bytes, 0, bytes.length, 9, 1)
    if (i % 200 === 0)
      for (const watcher of [0, 1]) f.add(`/${i}`.padEnd(480), watcher, watcher + 1)
  }
  const paths = [...new Set(f.model.map((it) => it.path))]
  const listings = [f.table.watchesOf(1), f.table.watchersByPath()]
  const listed: string[][] = [[], []]
  f.close(9)
  let freedBytes = 0
  let sliceCount = 0
  for (const array of f.table.reclaim()) {
    if (array !== undefined) freedBytes += new Uint8Array(array.buffer).fill(0xee).length
    f.fire(paths[++sliceCount])
    f.add(paths.at(-sliceCount)!, 2, 1)
    listings.forEach((listing, i) => listed[i].push(utf8Decode(listing.next().value[0])))
  }
  listings.forEach((listing, i) => {
    for (const [path] of listing) listed[i].push(utf8Decode(path))
    assert.deepEqual(listed[i].toSorted(), paths.toSorted())
  })
  f.check()
  assert.ok(freedBytes > 20e6 && sliceCount > 25, `${freedBytes} bytes in ${sliceCount} slices`)
})

test('a listing continues when its next watch fires', () => {
  const f = new Fixture()
  for (const path of ['/a', '/b', '/c', '/d']) f.add(path, 0, 1)
  const listing = f.table.watchesOf(0)
  listing.next()
  for (const path of ['/a', '/b', '/d']) f.fire(path)
  f.add('/other', 1, 1)
  assert.deepEqual([...listing], [[utf8Encode('/c'), 1]])
})
