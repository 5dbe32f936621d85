import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OpCode } from '@quorate/protocol/client/op-code'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { absent, NodeStore } from '../../../src/store/node-store.ts'
import { Tree } from '../../../src/tree.ts'
import { dataKey, nodeKey } from '../../../src/stored/format/keys.ts'
import { WriteBatch } from '../../../src/stored/ports/key-value-store.ts'
import type { NaiveOp } from '../../naive-tree.ts'
import { Leader } from '../../tree-fixture.ts'
import { openList } from '../../tree-steps.ts'
import { CachedTree, childrenOf, find, textOf } from './cached-tree.ts'

const failed = { code: 'TREE_STORE_FAILED', message: /EIO/ }

function contextOf(tree: Tree): Parameters<Leader['prepare']>[1] {
  return { session: 1n, zxid: tree.lastZxid + 1, timeMs: 0, identities: [] }
}

function write({ tree }: CachedTree, op: NaiveOp): void {
  const leader = new Leader(tree)
  assert.equal(leader.prepare({ acl: openList, ...op }, contextOf(tree)).err, 0)
  leader.apply()
}

/** A tree that has these paths in its store and not in its cache. */
function coldTree(paths: readonly string[], cacheBytes = 0): CachedTree {
  const stored = new CachedTree(cacheBytes)
  for (const path of paths) write(stored, { type: OpCode.create, path, data: new Uint8Array(600) })
  stored.reopen()
  return stored
}

function isCached({ storage }: CachedTree, path: string): boolean {
  return storage.isCached(utf8Encode(path), 0, path.length)
}

test('the cache stays within its budget while the tree grows, also when values get larger', () => {
  const budget = 400_000
  const stored = new CachedTree(budget)
  for (let i = 0; i < 3_100; i++) {
    const data = new Uint8Array(i < 3_000 ? 10 : 20_000)
    write(stored, { type: OpCode.create, path: `/n${i}`, data })
    if (stored.storage.isFlushDue) stored.flush()
    stored.storage.endTurn()
    assert.ok(stored.storage.counters.cachedBytes <= 1.05 * budget, `after node ${i}`)
  }
  assert.equal(stored.tree.znodes.count, 3_104)
})

test('changed nodes stay cached until their write has completed', () => {
  const stored = coldTree(['/a', '/b'])
  const { storage } = stored
  write(stored, { type: OpCode.delete, path: '/a' })
  assert.ok(storage.isFlushDue && storage.isFull)
  const frozen = storage.freeze()
  stored.failing = 'write'
  const errors: (string | undefined)[] = []
  frozen.write({ isDurable: true }, (error) => errors.push(error?.message))
  stored.settle()
  storage.endTurn()
  assert.equal(find(stored.tree, '/a'), absent)
  assert.equal(storage.storedZxid, 2)
  stored.failing = undefined
  frozen.write({ isDurable: true }, (error) => errors.push(error?.message))
  stored.settle()
  storage.endTurn()
  assert.deepEqual(errors, ['EIO', undefined])
  assert.equal(storage.storedZxid, 3)
  assert.equal(storage.counters.cachedCount, 1)
  assert.equal(find(stored.tree, '/a'), absent)
})

test('a missing path and a child list are read from the store only once', () => {
  const stored = coldTree(['/a', '/a/b'], 1 << 20)
  const read = (): unknown => [
    find(stored.tree, '/a/x/y'),
    childrenOf(stored.tree, find(stored.tree, '/a')),
  ]
  assert.deepEqual(read(), [absent, ['b']])
  const reads = stored.storage.blockingReads
  assert.deepEqual(read(), [absent, ['b']])
  assert.equal(stored.storage.blockingReads, reads)
})

test('a list that is too long for the cache is kept until the turn ends', () => {
  const stored = coldTree(['/a', '/a/b'])
  const vector = new JuteWriter()
  vector.writeInt(1)
  vector.writeString('b')
  stored.storage.keepChildren(find(stored.tree, '/a'), vector.copy())
  stored.failing = 'scan'
  assert.deepEqual(childrenOf(stored.tree, find(stored.tree, '/a')), ['b'])
  stored.storage.endTurn()
  assert.equal(stored.storage.childrenAreCached(find(stored.tree, '/a')), false)
})

test('prefetched paths need no blocking read, and stay cached until they are released', () => {
  const deep = Array.from({ length: 40 }, (_, i) => '/d'.repeat(i + 1))
  const stored = coldTree(['/a', '/a/b', '/c', '/c/d', ...deep])
  const paths = ['/a/b', '/c/new', deep.at(-1)!]
  let doneCount = 0
  const pin = stored.storage.prefetch(paths.map(utf8Encode), () => doneCount++)
  while (stored.steps.length > 0) {
    stored.steps.shift()!()
    stored.storage.endTurn()
  }
  assert.equal(doneCount, 1)
  stored.failing = 'get'
  assert.equal(stored.tree.znodes.dataLength(find(stored.tree, '/a/b')), 600)
  assert.notEqual(find(stored.tree, deep.at(-1)!), absent)
  write(stored, { type: OpCode.create, path: '/c/new' })
  pin.release()
  stored.storage.endTurn()
  assert.equal(isCached(stored, '/a/b'), false)
})

test('a lookup below a deep chain compares only a few of its ancestors', (t) => {
  const stored = new CachedTree(1 << 30)
  for (let depth = 1; depth <= 500; depth++)
    write(stored, { type: OpCode.create, path: '/d'.repeat(depth) })
  const { mock } = t.mock.method(NodeStore.prototype, 'findHashed')
  assert.equal(find(stored.tree, '/d'.repeat(900)), absent)
  assert.ok(mock.callCount() < 20, `${mock.callCount()} comparisons`)
})

test('long data is read when it is used, and not for a stat, a write or a descendant', () => {
  const stored = coldTree(['/a', '/a/b', '/a/c'], 1 << 20)
  const { tree, storage } = stored
  write(stored, { type: OpCode.delete, path: '/a/c' })
  assert.equal(tree.znodes.dataLength(find(tree, '/a/b')), 600)
  assert.equal(storage.dataIsCached(find(tree, '/a/b')), false)
  write(stored, { type: OpCode.setData, path: '/a/b', data: new Uint8Array(600).fill(1) })
  stored.flush()
  assert.equal(storage.dataIsCached(find(tree, '/a')), false)
  for (const each of [tree, stored.open()]) {
    assert.deepEqual(each.znodes.dataCopy(find(each, '/a')), new Uint8Array(600))
    assert.deepEqual(each.znodes.dataCopy(find(each, '/a/b')), new Uint8Array(600).fill(1))
  }
})

test('a prefetched value is discarded if its node was changed, stored and evicted meanwhile', () => {
  const stored = coldTree(['/a'])
  stored.storage.prefetch([utf8Encode('/a')], assert.ifError)
  const delayed = stored.steps.splice(0)
  write(stored, { type: OpCode.setData, path: '/a', data: utf8Encode('new') })
  stored.flush()
  stored.storage.endTurn()
  assert.equal(isCached(stored, '/a'), false)
  stored.steps.push(...delayed)
  stored.settle()
  assert.equal(stored.storage.counters.discardedPrefetches, 1)
  assert.equal(isCached(stored, '/a'), true)
  assert.equal(textOf(stored.tree.znodes.dataCopy(find(stored.tree, '/a'))!), 'new')
})

test('a failed read is fatal: no later lookup answers, and nothing more is stored', () => {
  const reads = {
    get: (stored: CachedTree) => find(stored.tree, '/a'),
    scan: (stored: CachedTree) => childrenOf(stored.tree, find(stored.tree, '/')),
    prefetch(stored: CachedTree) {
      stored.storage.prefetch([utf8Encode('/a')], assert.ifError)
      stored.settle()
    },
  }
  for (const operation of ['get', 'scan', 'prefetch'] as const) {
    const stored = coldTree(['/a'])
    stored.failing = operation
    assert.throws(() => reads[operation](stored), /could not be read \(EIO\)/)
    stored.failing = undefined
    assert.throws(() => find(stored.tree, '/a'), failed)
    assert.throws(() => stored.storage.freeze(), failed)
  }
})

test('a transaction whose node cannot be read is not skipped', () => {
  const stored = coldTree(['/a'])
  const op = { type: OpCode.delete, path: '/a' }
  const { bytes } = new Leader(stored.open()).prepare(op, contextOf(stored.tree)).proposed
  stored.failing = 'get'
  assert.throws(() => stored.tree.apply(bytes, 0, bytes.length), failed)
  assert.equal(stored.tree.lastZxid, 1)
})

test('a child list that disagrees with the child count is reported as corruption', () => {
  const stored = coldTree(['/a', '/a/b'])
  const batch = new WriteBatch()
  batch.delete(nodeKey(utf8Encode('/a/b')))
  stored.store.write(batch, { isDurable: true }, assert.ifError)
  stored.settle()
  assert.throws(() => childrenOf(stored.tree, find(stored.tree, '/a')), {
    code: 'TREE_STORE_CORRUPT',
  })
})

test('the paths of a transaction are those of its operations, or its session’s ephemerals', () => {
  const { tree } = coldTree([])
  const leader = new Leader(tree)
  const ops = ['/a', '/b'].map((path) => ({ type: OpCode.create, path, acl: openList, flags: 1 }))
  leader.prepareMulti(ops, contextOf(tree))
  leader.prepareCloseSession({ ...contextOf(tree), zxid: 2 })
  leader.prepareCreateSession(4_000, { ...contextOf(tree), zxid: 3 })
  const paths = leader.inFlight.map(({ bytes }) => Tree.pathsOf(bytes, 0, bytes.length).map(textOf))
  assert.deepEqual(paths, [['/a', '/b'], ['/a', '/b'], []])
})

test('a view that cannot be opened is a failure of the store', (t) => {
  const stored = coldTree(['/a'])
  t.mock.method(stored.store, 'openView', () => {
    throw new Error('EIO')
  })
  assert.throws(() => stored.tree.openImage(), failed)
})

test('a flush reuses the memory of the previous batch, unless a view reads it', (t) => {
  const paths = Array.from({ length: 200 }, (_, index) => `/n${index}`)
  const stored = coldTree(paths)
  const { mock } = t.mock.method(stored.store, 'write')
  const setAll = (byte: number): void => {
    const data = new Uint8Array(4_096).fill(byte)
    for (const path of paths) write(stored, { type: OpCode.setData, path, data })
  }
  const flushedBuffers = (): ArrayBufferLike[] => {
    stored.flush()
    return [...mock.calls.at(-1)!.arguments[0].changes()].map(({ key }) => key.buffer)
  }
  setAll(1)
  const first = flushedBuffers()
  setAll(2)
  const view = stored.storage.openView()
  assert.ok(first.includes(flushedBuffers()[0]))
  setAll(3)
  stored.flush()
  for (const path of paths)
    assert.deepEqual(view.get(dataKey(nodeKey(utf8Encode(path)))), new Uint8Array(4_096).fill(2))
  view.close()
})
