import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  JuteReader,
  JuteWriter,
  OpCode,
  purePlatform,
  utf8Decode,
  utf8Encode,
} from '@quorate/protocol'
import { Tree, type TreeLoader } from '@quorate/tree'
import { parseImage } from '../image-parser.ts'
import { assertSameTree, emptyTree, freshTree, Leader } from '../tree-fixture.ts'
import { openList } from '../tree-steps.ts'

test('a state of before ZooKeeper 3.5 gets the node of the membership', () => {
  const writer = new JuteWriter()
  const fresh = freshTree()
  fresh.openImage().writeNext(writer, Infinity)
  const tree = emptyTree()
  const loader = tree.loader()
  const withoutConfig: TreeLoader = {
    addSession: (id, timeoutMs) => loader.addSession(id, timeoutMs),
    addAcl: (id, acl) => loader.addAcl(id, acl),
    addNode(bytes, start, end, ...rest) {
      if (utf8Decode(bytes, start, end) !== '/zookeeper/config')
        loader.addNode(bytes, start, end, ...rest)
    },
    finish: (zxid) => loader.finish(zxid),
  }
  parseImage(new JuteReader(writer.copy()), withoutConfig)
  withoutConfig.finish(0)
  assertSameTree(tree, fresh)
  const text = utf8Encode('server.1=a:1:2\nversion=0')
  tree.showMembership(text, 0)
  assert.deepEqual(tree.membership(), text)
})

test('after a fuzzy snapshot, digest mismatches are reported from the first match or once the tree is served', () => {
  const leader = new Leader()
  const txns = [1, 2, 3, 4, 5].map((zxid) => {
    const context = { session: 1n, zxid, timeMs: zxid, identities: [] }
    return leader.prepare({ type: OpCode.create, path: `/${zxid}`, acl: openList }, context)
      .proposed.bytes
  })
  leader.apply(3)
  const writer = new JuteWriter()
  leader.tree.openImage().writeNext(writer, Infinity)
  /** As Apache's leader sends it for the zxid 1. */
  const loaded = (): { readonly tree: Tree; readonly told: number[] } => {
    const told: number[] = []
    const digestMismatched = ({ zxid }: { readonly zxid: number }): void => void told.push(zxid)
    const tree = new Tree({ platform: purePlatform, extendedTypesEnabled: true, digestMismatched })
    const loader = tree.loader()
    parseImage(new JuteReader(writer.copy()), loader)
    loader.finish(1)
    return { tree, told }
  }
  const apply = (tree: Tree, zxid: number, spoils = false): void => {
    const bytes = txns[zxid - 1].slice()
    if (spoils) bytes[bytes.length - 1] ^= 1
    tree.apply(bytes, 0, bytes.length)
  }
  const right = loaded()
  for (const zxid of [2, 3]) apply(right.tree, zxid)
  assert.deepEqual(right.told, [])
  apply(right.tree, 4, true)
  assert.deepEqual(right.told, [4])
  const wrong = loaded()
  for (const zxid of [2, 3, 4]) apply(wrong.tree, zxid, true)
  wrong.tree.showMembership(utf8Encode('version=0'), 0)
  apply(wrong.tree, 5, true)
  assert.deepEqual(wrong.told, [5])
})
