import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Acl, Perms } from '@quorate/protocol/client/acl'
import { OpCode } from '@quorate/protocol/client/op-code'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { PendingChanges } from '../../src/prepare/pending-changes.ts'
import { TreeState } from '../../src/store/tree-state.ts'
import { parseImage } from '../image-parser.ts'
import { freshTree, Leader } from '../tree-fixture.ts'

function acl(user: number): readonly Acl[] {
  return [{ perms: Perms.all, id: { scheme: 'digest', id: `user${user}:hash` } }]
}

/** Writes names into one buffer, as the preparer does with sequential ones. */
class SharedBuffer {
  readonly bytes = new Uint8Array(64)

  write(path: string): number {
    this.bytes.fill(0)
    this.bytes.set(utf8Encode(path))
    return path.length
  }
}

test('a multi that is rolled back leaves no node, even if the buffers of its names are reused', () => {
  const state = new TreeState(true)
  const changes = new PendingChanges(state)
  const buffer = new SharedBuffer()
  const aclId = state.acls.intern(acl(1))
  changes.beginMulti()
  for (const path of ['/a/x-0000000000', '/b/longer-0000000000']) {
    const end = buffer.write(path)
    changes.commit(changes.editNew(buffer.bytes, 0, end, { zxid: 1, aclId }))
  }
  changes.rollBackMulti()
  assert.deepEqual([...changes.edited()], [])
  assert.equal(changes.removedCount, changes.queuedCount)
  assert.deepEqual([changes.digest.high, changes.digest.low], [0, 0])
})

test('an ACL that only a rolled-back multi used is released', () => {
  const state = new TreeState(true)
  const changes = new PendingChanges(state)
  const buffer = new SharedBuffer()
  for (let i = 0; i < 100; i++) {
    const aclId = state.acls.intern(acl(i))
    changes.beginMulti()
    for (const path of ['/a', '/b']) {
      const end = buffer.write(path)
      changes.commit(changes.editNew(buffer.bytes, 0, end, { zxid: 1, aclId }))
    }
    changes.rollBackMulti()
  }
  assert.ok(state.acls.size <= 32, `${state.acls.size} lists are kept`)
})

test('the ACLs of proposals in flight at the end of a term are released in the next term', () => {
  const tree = freshTree()
  const identities = [{ scheme: 'ip', id: '127.0.0.1' }]
  for (let term = 1; term <= 100; term++) {
    const leader = new Leader(tree)
    for (const [counter, type] of [OpCode.create, OpCode.delete].entries()) {
      const context = { session: 1n, zxid: 2 * term + counter, timeMs: 1_000, identities }
      leader.prepare({ type, path: '/a', acl: acl(term) }, context)
    }
    // The logged transactions are applied after the term has ended.
    for (const { bytes } of leader.inFlight) tree.apply(bytes, 0, bytes.length)
  }
  const image = tree.openImage()
  const writer = new JuteWriter()
  while (image.writeNext(writer, 10_000));
  image.close()
  const { acls } = parseImage(new JuteReader(writer.copy()))
  assert.ok(acls.length < 40, `${acls.length} lists are kept`)
})

test('reused objects do not retain megabyte-sized names', () => {
  const state = new TreeState(true)
  const changes = new PendingChanges(state)
  const long = new Uint8Array(1_000_000).fill(0x61)
  changes.beginRequest()
  const node = changes.editNew(long, 0, long.length, { zxid: 1, aclId: -1 })
  changes.commit(node)
  changes.applied(1)
  changes.beginRequest()
  const next = changes.editNew(long, 0, 1, { zxid: 2, aclId: -1 })
  assert.ok(next.bytes.length < 10_000)
})
