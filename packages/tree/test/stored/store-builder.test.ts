/** Snapshots go into a store and come out again unchanged, and the store's totals are those of the tree. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { OpCode } from '@quorate/protocol/client/op-code'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import type { OutcomeImage } from '../../src/outcomes/outcome-walk.ts'
import { SnapshotCheck } from '../../src/snapshot/snapshot-check.ts'
import type { SnapshotImage, TreeLoader } from '../../src/snapshot/snapshot-image.ts'
import { StoreBuilder } from '../../src/stored/build/store-builder.ts'
import { readTreeRecord, treeRecordKey } from '../../src/stored/format/tree-record.ts'
import { scanAll } from '../../src/stored/ports/key-order.ts'
import type { KeyValueStore } from '../../src/stored/ports/key-value-store.ts'
import { MemoryStoreDirectory } from '../../src/stored/ports/memory-store-directory.ts'
import { WriteBatch } from '../../src/stored/ports/write-batch.ts'
import { readStoredTree } from '../../src/stored/read-stored-tree.ts'
import { StoredImage } from '../../src/stored/stored-image.ts'
import type { Tree } from '../../src/tree.ts'
import * as fc from 'fast-check'
import { readNode } from '../../src/stored/format/node-record.ts'
import { outcomesIn } from '../../src/stored/format/outcome-records.ts'
import { decodeOwned, ownedRange } from '../../src/stored/format/owner-index.ts'
import { readSessions } from '../../src/stored/format/session-records.ts'
import { parseImage } from '../image-parser.ts'
import {
  assertSameTree,
  digestOf,
  emptyTree,
  freshTree,
  Leader,
  picture,
  take,
} from '../tree-fixture.ts'
import { openList, step } from '../tree-steps.ts'

const options = { extendedTypesEnabled: true, pageNodes: 2 }

function bytesOf(image: SnapshotImage | OutcomeImage): Uint8Array {
  const writer = new JuteWriter()
  while (image.writeNext(writer, 100));
  return writer.copy()
}

function load(image: SnapshotImage, loader: TreeLoader): void {
  parseImage(new JuteReader(bytesOf(image)), loader)
  loader.loadOutcomes?.(image.outcomes!, outcomesIn(bytesOf(image.outcomes!)))
  loader.finish(image.zxid, image.zxid)
  image.close()
}

function build(fill: (builder: StoreBuilder) => void): KeyValueStore {
  const store = new MemoryStoreDirectory().create()
  const builder = new StoreBuilder(store, options)
  fill(builder)
  const results: unknown[] = []
  builder.drain((error) => results.push(error))
  assert.equal(results.length, 1)
  if (results[0] instanceof Error) throw results[0]
  return store
}

function assertHolds(store: KeyValueStore, tree: Tree): void {
  const viaImage = emptyTree()
  load(new StoredImage(store.openView()), viaImage.loader())
  assertSameTree(viaImage, tree)
  const direct = emptyTree()
  Array.from(readStoredTree(store, direct.loader()))
  assertSameTree(direct, tree)
  for (const { outcomes } of [viaImage, direct]) assert.equal(outcomes.count, tree.outcomes.count)
  const nodes = [...picture(tree)]
  for (const [path, { data }] of nodes) {
    const prefix = path === '/' ? path : `${path}/`
    const below = nodes.filter(([other]) => other !== path && other.startsWith(prefix))
    const { childCount, descendantCount, subtreeBytes } = readNode(store, utf8Encode(path))!
    assert.deepEqual(
      { childCount, descendantCount, subtreeBytes },
      {
        childCount: below.filter(([other]) => !other.includes('/', prefix.length)).length,
        descendantCount: below.length,
        subtreeBytes: below.reduce(
          (sum, [, node]) => sum + (node.data?.length ?? 0),
          data?.length ?? 0,
        ),
      },
    )
  }
  const owned = Array.from(scanAll(store, ownedRange), (entry) =>
    Buffer.from(decodeOwned(entry).path).toString(),
  )
  const expectedOwned = nodes.filter(([, { owner }]) => owner !== 0n).map(([path]) => path)
  assert.equal(owned.length, expectedOwned.length)
  assert.deepEqual(new Set(owned), new Set(expectedOwned))
  const record = readTreeRecord(store)
  assert.equal(digestOf(record.digest), digestOf(tree.digest))
  assert.equal(record.contentBytes, tree.znodes.contentBytes)
  assert.deepEqual(
    [record.containerCount, record.ttlCount],
    [tree.znodes.cleanableCount('container'), tree.znodes.cleanableCount('ttl')],
  )
  const ephemeralCount = [...readSessions(store)].reduce(
    (sum, [, session]) => sum + session.ephemeralCount,
    0,
  )
  assert.equal(ephemeralCount, tree.ephemeralCount)
}

function treeOf(paths: readonly string[], dataLength = 0): Tree {
  const leader = new Leader()
  for (const [at, path] of paths.entries()) {
    const op = {
      type: OpCode.create,
      path,
      acl: openList,
      data: new Uint8Array(dataLength).fill(at),
    }
    assert.equal(
      leader.prepare(op, { session: 1n, zxid: at + 1, timeMs: at, identities: [] }).err,
      0,
    )
  }
  leader.apply()
  return leader.tree
}

/** Loads a tree, but adds each node as often as `copiesOf` says. */
function loadEdited(tree: Tree, target: TreeLoader, copiesOf: (path: string) => number): void {
  load(tree.openImage(), {
    addSession: (id, timeoutMs) => target.addSession(id, timeoutMs),
    addAcl: (id, acl) => target.addAcl(id, acl),
    addNode(...node) {
      for (let copies = copiesOf(utf8Decode(node[0], node[1], node[2])); copies > 0; copies--)
        target.addNode(...node)
    },
    finish: (zxid) => target.finish(zxid),
  })
}

test('a random tree survives a store, even if it changes while its snapshot is written', () => {
  const steps = fc.array(step, { maxLength: 80, size: 'max' })
  const property = fc.property(steps, steps, (before, meanwhile) => {
    const leader = new Leader()
    let zxid = 0
    for (const one of before) take(leader, one, ++zxid)
    leader.apply()
    const expected = emptyTree()
    load(leader.tree.openImage(), expected.loader())
    const image = leader.tree.openImage()
    for (const one of meanwhile) take(leader, one, ++zxid)
    leader.apply()
    assertHolds(
      build((builder) => load(image, builder)),
      expected,
    )
    const check = new SnapshotCheck(1_000)
    load(expected.openImage(), check)
    assert.equal(digestOf(check.digest), digestOf(expected.digest))
  })
  fc.assert(property, { seed: 25, numRuns: 40 })
})

test('long paths, deep paths and long data survive a store', () => {
  const long = `/${'n'.repeat(5_000)}`
  const chain = Array.from({ length: 300 }, (_, depth) => '/d'.repeat(depth + 1))
  const tree = treeOf([long, `${long}2`, `${long}/a`, `${long}2/a`, long + long, ...chain], 600)
  assertHolds(
    build((builder) => load(tree.openImage(), builder)),
    tree,
  )
})

for (const [name, zxid] of [
  ['snapshot.a.from-3.9.6', 0xa],
  ['snapshot.100000002.from-3.8.0', 0x1_0000_0002],
] as const) {
  test(`${name} gives the same tree in a store as in memory`, () => {
    const file = new Uint8Array(readFileSync(new URL(`../fixtures/${name}`, import.meta.url)))
    const fill = (loader: TreeLoader): void => {
      parseImage(new JuteReader(file, 16), loader)
      loader.finish(zxid)
    }
    const tree = emptyTree()
    fill(tree.loader())
    const store = build(fill)
    assertHolds(store, tree)
    assert.equal(readTreeRecord(store).exactZxid, Infinity)
    assert.equal(readTreeRecord(store).outcomes.isExact, false)
  })
}

test('a snapshot from before ZooKeeper 3.5 gets the node of the membership', () => {
  const store = build((builder) =>
    loadEdited(freshTree(), builder, (path) => (path === '/zookeeper/config' ? 0 : 1)),
  )
  assertHolds(store, freshTree())
})

test('the usage of a quota is counted again', () => {
  const quota = [
    '/zookeeper/quota/a',
    '/zookeeper/quota/a/zookeeper_limits',
    '/zookeeper/quota/a/zookeeper_stats',
  ]
  const source = treeOf(['/a', '/a/b', '/a/c', ...quota], 10)
  const fill = (loader: TreeLoader): void =>
    loadEdited(source, loader, (path) => (path === '/a/c' ? 0 : 1))
  const tree = emptyTree()
  fill(tree.loader())
  const store = build(fill)
  assert.deepEqual(readNode(store, utf8Encode(quota[2]))!.data, utf8Encode('count=2,bytes=20'))
  assertHolds(store, tree)
})

test('a duplicate node and a missing parent are refused', () => {
  for (const [copies, message] of [
    [2, /twice/],
    [0, /parent/],
  ] as const) {
    const fill = (loader: TreeLoader): void =>
      loadEdited(treeOf(['/a', '/a/b']), loader, (path) => (path === '/a' ? copies : 1))
    assert.throws(() => build(fill), { code: 'TREE_CORRUPT', message })
    assert.throws(() => fill(new SnapshotCheck()), { code: 'TREE_CORRUPT', message })
  }
})

test('a store is not a tree until its last write, and a failed write is reported', () => {
  const full = new Error('no space left')
  const steps: (() => void)[] = []
  let writesLeft = 3
  const store = new MemoryStoreDirectory({
    defer: (each) => steps.push(each),
    fault: (operation) => (operation === 'write' && --writesLeft < 0 ? full : undefined),
  }).create()
  const builder = new StoreBuilder(store, options)
  load(treeOf(['/a', '/b', '/c', '/a/b']).openImage(), builder)
  const results: unknown[] = []
  builder.drain((error) => results.push(error))
  while (steps.length > 0) steps.shift()!()
  assert.deepEqual(results, [full])
  assert.throws(() => new StoredImage(store.openView()), { code: 'TREE_STORE_CORRUPT' })
})

test('a store of a newer format is refused, with the remedy', () => {
  const store = build((builder) => load(freshTree().openImage(), builder))
  const batch = new WriteBatch()
  batch.put(treeRecordKey, store.get(treeRecordKey)!.with(7, 2))
  store.write(batch, { isDurable: true }, assert.ifError)
  assert.throws(() => readTreeRecord(store), {
    code: 'TREE_STORE_VERSION',
    message: /version 2.*convert --storage memory/,
  })
})
