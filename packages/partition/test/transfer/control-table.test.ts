import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { absent } from '@quorate/tree/store/node-store'
import { Tree } from '@quorate/tree/tree'
import { findNode } from '../../src/rules/unit-pins.ts'
import { GroupTree, requestOf } from './group-tree.ts'

const entries: [string, unknown][] = [
  ['unit//a/100%2F', { group: 1 }],
  ['unit//b', { group: 2 }],
  ['units', 3],
]

test('entries are found by key and by prefix, also after a stored tree is reopened', () => {
  const group = new GroupTree(true).change({ changes: [...entries, ['gone', 1]], zxidOffset: 40 })
  group.change({ changes: [['gone', undefined]] }).apply()
  for (const { control, position } of [group.tree, group.reopened()]) {
    assert.deepEqual(new Map(control.entries('')), new Map(entries))
    assert.deepEqual([...control.entries('unit//a')], [entries[0]])
    assert.equal(control.get('units'), 3)
    assert.equal(position, 42)
  }
})

test('a listener sees the whole transaction, and the digest does not change', () => {
  const group = new GroupTree()
  const { control, digest } = group.tree
  const before = { ...digest }
  const calls: unknown[] = []
  const stop = control.listen((key, value, old) => calls.push([key, value, old, control.get('b')]))
  group.change({ changes: Object.entries({ a: 1, b: 2 }), result: { ok: true } }).apply()
  assert.deepEqual(control.lastResult, { ok: true })
  stop()
  group.change({ changes: [['a', 5]] }).apply()
  assert.deepEqual(calls, [
    ['a', 1, undefined, 2],
    ['b', 2, undefined, 2],
  ])
  assert.deepEqual({ ...digest }, before)
})

test('a superuser may write at the path of the table only until the table is proposed', () => {
  const group = new GroupTree(true).create('/zookeeper/partitions', '/zookeeper/partitions/x')
  assert.equal(group.reopened().control.isObstructed, true)
  group.change({ changes: [['a', 1]] })
  for (const kind of ['create', 'delete', 'setData', 'setACL'] as const)
    assert.equal(group.write({ kind, path: '/zookeeper/partitions/a' }), ErrorCode.NoAuth)
  assert.equal(findNode(group.apply().tree, '/zookeeper/partitions/x'), absent)
})

test('Stats show the offset from the transaction that raises it, and it never falls', () => {
  const group = new GroupTree().change({ zxidOffset: 100 }).change({ zxidOffset: 50 })
  const { tree } = group.create('/a')
  assert.deepEqual(
    [tree.lastZxid, tree.position, tree.znodes.czxid(findNode(tree, '/a'))],
    [3, 103, 103],
  )
})

test('a clean-up deletes the ephemerals in the tree and in flight, and reports their paths', () => {
  const group = new GroupTree().change({ zxidOffset: 100 })
  const paths: string[] = []
  group.tree.observePaths((bytes, start, end) => paths.push(utf8Decode(bytes, start, end)))
  group.write({ kind: 'create', path: '/a', flags: CreateMode.ephemeral })
  group.apply().write({ kind: 'create', path: '/b', flags: CreateMode.ephemeral })
  assert.equal(group.preparer.futureEphemerals(1n as SessionId).length, 2)
  assert.equal(group.change({ cleanUp: 1n as SessionId }).apply().tree.ephemeralCount, 0)
  assert.deepEqual(paths, ['/a', '/b', '/a', '/b'])
})

test('a dry run gives the error of a write and changes nothing', () => {
  const group = new GroupTree().create('/a', '/a/b')
  const dryRun = (path: string): number =>
    group.preparer.dryRun(OpCode.delete, requestOf({ kind: 'delete', path }), group.context())
  assert.deepEqual(['/a/b', '/a/b', '/a'].map(dryRun), [0, 0, ErrorCode.NotEmpty])
  group.create('/a/b/c')
})

test('a tree that refuses partitions throws at a partition transaction', () => {
  const [bytes] = new GroupTree().change({}).log
  const tree = new Tree({
    extendedTypesEnabled: true,
    refusesPartitions: true,
  })
  tree.createSystemNodes()
  assert.throws(() => tree.apply(bytes, 0, bytes.length), { code: 'TREE_PARTITIONED' })
})
