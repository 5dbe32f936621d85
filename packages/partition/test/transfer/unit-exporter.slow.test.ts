import assert from 'node:assert/strict'
import { test } from 'node:test'
import { UnitDigest } from '../../src/transfer/unit-digest.ts'
import { UnitExporter } from '../../src/transfer/unit-exporter.ts'
import { unitSize } from '../../src/transfer/unit-size.ts'
import { openAcl, readAcl } from '@quorate/protocol/client/acl'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import * as fc from 'fast-check'
import { GroupTree, nodeAt, type Operation, subtreeAt } from './group-tree.ts'

const unit = '/t/u'

// "a-" sorts between "a" and "a/…" as a path, but after all of "a" in the walk.
const path = fc
  .tuple(
    fc.constantFrom(unit, unit, unit, unit, '/t/u2'),
    fc.array(fc.constantFrom('/a', '/a-', '/ü'), { maxLength: 3 }),
  )
  .map(([top, names]) => top + names.join(''))
const operation: fc.Arbitrary<Operation> = fc
  .record({
    kind: fc.constantFrom('create', 'create', 'create', 'delete', 'delete', 'setData', 'setACL'),
    path,
    data: fc.option(fc.uint8Array({ maxLength: 8 })),
    acl: fc.constantFrom(openAcl, readAcl),
    flags: fc.constantFrom(0, 0, 0, CreateMode.ephemeral, CreateMode.container, 2),
    session: fc.constantFrom(1, 2),
  })
  .filter((each) => each.kind !== 'delete' || each.path !== unit)
const step = fc.oneof(
  { weight: 6, arbitrary: operation },
  { weight: 2, arbitrary: fc.constantFrom('page', 'apply', 'own write') },
  { weight: 1, arbitrary: fc.constantFrom(1, 2) },
)

function digestByWalk(group: GroupTree): string {
  const digest = new UnitDigest(group.tree, unit)
  for (;;) {
    const value = digest.advance(3)
    if (value !== undefined) return (digest.close(), value)
  }
}

function copy(exporter: UnitExporter, target: GroupTree): void {
  while (!exporter.isDrained) target.change({ page: { unit, bytes: exporter.nextPage() } })
  target.apply()
}

test('a copy that is made while the unit changes ends equal to it, with the same digest', () => {
  const scenario = fc.record({
    before: fc.array(operation, { minLength: 20, maxLength: 60 }),
    during: fc.array(step, { minLength: 30, maxLength: 120 }),
    pageBytesMax: fc.constantFrom(1, 250, 10_000),
    stored: fc.tuple(fc.boolean(), fc.boolean()),
  })
  fc.assert(
    fc.property(scenario, ({ before, during, pageBytesMax, stored }) => {
      const source = new GroupTree(stored[0]).change({}).create('/t', unit, '/t/u2')
      const target = new GroupTree(stored[1]).change({ zxidOffset: 7 }).create('/own')
      for (const each of before) source.write(each)
      const exporter = new UnitExporter(source.apply().tree, unit, { pageBytesMax })
      const followed = new UnitDigest(target.tree, unit)
      for (const each of during) {
        if (each === 'page') target.change({ page: { unit, bytes: exporter.nextPage() } })
        else if (each === 'apply') target.apply(2)
        else if (each === 'own write') target.write({ kind: 'setData', path: '/own' })
        else if (typeof each === 'number') {
          source.change({ cleanUp: BigInt(each) as SessionId })
          target.closeSession(each)
          // A closed session creates nothing more, so the copy has to catch up before the id is used again.
          while (source.apply().tree.lastZxid > 0 && !exporter.isDrained)
            target.change({ page: { unit, bytes: exporter.nextPage() } })
        } else source.write(each)
        source.apply()
      }
      copy(exporter, target)
      assert.deepEqual(subtreeAt(target.tree, unit), subtreeAt(source.tree, unit))
      assert.equal(exporter.digest, digestByWalk(source))
      assert.equal(followed.advance(0), exporter.digest)
      assert.equal(digestByWalk(target), exporter.digest)
      target.write({ kind: 'setData', path: '/own' })
      assert.equal(target.apply().log.at(-1)!.length, 60, 'transactions carry a digest again')
    }),
    { numRuns: 120, seed: 1 },
  )
})

test('the digest covers data, Stat and ACL', () => {
  const digests = [
    { kind: 'setData', data: utf8Encode('x') },
    { kind: 'setData', data: utf8Encode('y') },
    { kind: 'setACL', acl: openAcl },
    { kind: 'setACL', acl: readAcl },
    { kind: 'create' },
  ].map((change) => {
    const group = new GroupTree().create('/t', unit)
    group.write({ ...change, path: unit } as Operation)
    return digestByWalk(group.apply())
  })
  assert.equal(new Set(digests).size, digests.length)
})

test('a node with many children is exported in bounded pages', () => {
  const children = Array.from({ length: 1_300 }, (_, i) => `${unit}/n${i}`)
  const source = new GroupTree().create('/t', unit, ...children)
  const target = new GroupTree()
  copy(new UnitExporter(source.tree, unit, { pageBytesMax: 70_000 }), target)
  assert.deepEqual(
    target.log.map((txn) => txn.length < 70_100),
    [true, true, true],
  )
  assert.deepEqual(unitSize(target.tree, unit), unitSize(source.tree, unit))
})

test('an export with too many changed paths is lost', () => {
  const source = new GroupTree().create('/t', unit)
  const exporter = new UnitExporter(source.tree, unit, { dirtyCountMax: 2 })
  exporter.nextPage()
  source.create(`${unit}/a`, `${unit}/b`)
  assert.deepEqual([exporter.isLost, exporter.isDrained, exporter.digest], [true, false, undefined])
})

test('a unit that leaves the root and returns keeps its parent exact, and is counted by its new quota', () => {
  const root = new GroupTree().create('/t', unit, `${unit}/a`, `${unit}/a/b`)
  const group = new GroupTree()
  const parent = nodeAt(root.tree, '/t')
  const original = subtreeAt(root.tree, unit)
  copy(new UnitExporter(root.tree, unit), group)
  root.change({ purge: { unit, keepsTop: true } }).apply()
  assert.deepEqual(unitSize(root.tree, unit), { nodeCount: 1, dataBytes: 0 })
  assert.deepEqual(nodeAt(root.tree, '/t'), parent)

  const quota = `/zookeeper/quota${unit}`
  root.create('/zookeeper/quota/t', quota, `${quota}/zookeeper_stats`)
  root.write({ kind: 'create', path: `${quota}/zookeeper_limits`, data: utf8Encode('count=9') })
  copy(new UnitExporter(group.tree, unit), root)
  assert.deepEqual(subtreeAt(root.tree, unit), original)
  assert.deepEqual(nodeAt(root.tree, '/t'), parent)
  assert.partialDeepStrictEqual(nodeAt(root.tree, `${quota}/zookeeper_stats`), {
    data: utf8Encode('count=3,bytes=18'),
  })
})

test('purge slices delete the same nodes on every replica, and the last one deletes the placeholders', () => {
  const names = ['/c', '/a', '/c/y', '/b', '/a/x', '/c/x'].map((name) => unit + name)
  const source = new GroupTree().create('/t', unit, ...names)
  const groups = [new GroupTree(), new GroupTree(true)]
  for (const group of groups) copy(new UnitExporter(source.tree, unit), group)
  const purge = { unit, keepsTop: false, countMax: 2 }
  for (let slice = 0; slice < 2; slice++) {
    const trees = [source, ...groups].map((each) => each.change({ purge }).apply().tree)
    for (const tree of trees) assert.deepEqual(subtreeAt(tree, unit), subtreeAt(source.tree, unit))
  }
  for (const group of groups) {
    const { tree } = group.change({ purge }).apply()
    assert.equal(subtreeAt(tree, '/t').size, 0)
    assert.ok(new GroupTree().tree.digest.low === tree.digest.low)
  }
})
