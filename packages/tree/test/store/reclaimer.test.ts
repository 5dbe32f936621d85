import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openAcl } from '@quorate/protocol/client/acl'
import { OpCode } from '@quorate/protocol/client/op-code'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { threadHooks } from '@quorate/protocol/platform/thread-hooks'
import { Tree } from '../../src/tree.ts'
import { assertSameTree, findNode, Leader, nodeStoreOf } from '../tree-fixture.ts'
import { people, sessions } from '../tree-steps.ts'

test('a tree frees the memory of deleted nodes while it changes and a snapshot is open', (t) => {
  let freedBytes = 0
  t.mock.method(threadHooks, 'discard', ({ buffer, byteOffset, byteLength }: ArrayBufferView) => {
    freedBytes += new Uint8Array(buffer, byteOffset, byteLength).fill(0xee).length
  })
  const trees = [0, 1].map(() => new Tree({ extendedTypesEnabled: true }))
  const [tree, twin] = trees
  for (const each of trees) each.createSystemNodes()
  const leaders = trees.map((each) => new Leader(each))
  const context = () => ({
    session: sessions[0],
    zxid: twin.lastZxid + 1,
    timeMs: 1,
    identities: people[0],
  })
  const write = (type: number, path: string, flags = 0): void => {
    const op = { type, path, flags, acl: openAcl, data: utf8Encode(path.padEnd(500)) }
    for (const leader of leaders) {
      assert.equal(leader.prepare(op, context()).err, 0)
      leader.apply()
    }
  }
  for (const leader of leaders) {
    leader.prepareCreateSession(4_000, context())
    leader.apply()
  }
  // Only one of the trees ever has these nodes, which scatter the others.
  const nodes = nodeStoreOf(tree)
  const value = new Uint8Array(500)
  const fillers = Array.from({ length: 48_000 }, (_, i) => {
    if (i % 80 === 0) write(OpCode.createContainer, `/${i / 80}`, 4)
    if (i % 800 === 0) write(OpCode.create, `/${i / 80}/ephemeral`, 1)
    const path = utf8Encode(`/zookeeper/${i}`)
    const node = nodes.add(1, path, 0, path.length)
    nodes.setData(node, value, 0, value.length)
    return node
  })
  for (const node of fillers) nodes.remove(node)
  tree.znodes.childNames(0, undefined, 1)
  const snapshots = trees.map((each) => ({ image: each.openImage(), writer: new JuteWriter() }))
  for (const { image, writer } of snapshots) image.writeNext(writer, 200_000)

  const timers: (() => void)[] = []
  tree.reclaimer.run({ after: (_, run) => timers.push(run) })
  for (const [i, run] of timers.entries()) {
    write(OpCode.setData, `/${599 - i}`)
    write(OpCode.create, `/new${i}`)
    run()
  }

  assert.ok(
    freedBytes > 20e6 && timers.length > 20,
    `${freedBytes} bytes in ${timers.length} slices`,
  )
  assert.ok(findNode(tree, '/590/ephemeral') < 4_096)
  for (const { image, writer } of snapshots) image.writeNext(writer, Infinity)
  assert.equal(Buffer.compare(snapshots[0].writer.written(), snapshots[1].writer.written()), 0)
  assert.deepEqual(
    tree.znodes.childNames(0, undefined, 999),
    twin.znodes.childNames(0, undefined, 999),
  )
  assertSameTree(tree, twin)
})

function filledTree(valueBytes: number) {
  const tree = new Tree({ extendedTypesEnabled: true })
  tree.createSystemNodes()
  const nodes = nodeStoreOf(tree)
  const value = new Uint8Array(valueBytes)
  const added = Array.from({ length: 80e6 / valueBytes }, (_, i) => {
    const path = utf8Encode(`/${i}`)
    const node = nodes.add(0, path, 0, path.length)
    nodes.setData(node, value, 0, valueBytes)
    return node
  })
  /** Returns the number of slices. */
  const tick = (): number => {
    const timers: (() => void)[] = []
    tree.reclaimer.run({ after: (_, run) => timers.push(run) })
    for (let i = 0; i < 1_000; i++) timers[i]?.()
    return timers.length
  }
  return { nodes, added, tick }
}

for (const valueBytes of [3_000, 24_000, 100_000, 900_000, 1_400_000])
  test(`one tick frees the gaps between values of ${valueBytes} bytes, and compaction then ends`, () => {
    const { nodes, added, tick } = filledTree(valueBytes)
    tick()
    const { reservedBytes } = nodes.slab
    for (const node of added) if (node % 5 < 2) nodes.remove(node)
    tick()
    const share = nodes.slab.reservedBytes / reservedBytes
    assert.ok(share < 0.7, `${share} of the memory is left`)
    assert.equal(tick(), 0)
  })
