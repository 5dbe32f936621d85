import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { agentIdentity, type Identity, superIdentity } from '../../src/acl/identity.ts'
import { freshTree, Leader } from '../tree-fixture.ts'
import { openList } from '../tree-steps.ts'

for (const skipAcl of [false, true])
  test(`only a superuser can change the registry, whatever its ACL (skipACL=${skipAcl})`, () => {
    const leader = new Leader(freshTree(), { skipAcl })
    let zxid = 0
    const errorOf = (type: number, path: string, ...identities: Identity[]): number => {
      const context = { session: 1n, timeMs: 1, identities, zxid: ++zxid }
      return leader.prepare({ type, path, acl: openList }, context).err
    }
    assert.equal(errorOf(OpCode.create, '/zookeeper/cluster'), ErrorCode.NoAuth)
    assert.equal(errorOf(OpCode.create, '/zookeeper/cluster', agentIdentity), ErrorCode.Ok)
    assert.equal(errorOf(OpCode.create, '/zookeeper/cluster/a', superIdentity), ErrorCode.Ok)
    assert.equal(errorOf(OpCode.create, '/zookeeper/cluster/b'), ErrorCode.NoAuth)
    for (const type of [OpCode.setData, OpCode.setACL, OpCode.delete])
      for (const path of ['/zookeeper/cluster', '/zookeeper/cluster/a'])
        assert.equal(errorOf(type, path), ErrorCode.NoAuth)
    const context = { session: 1n, timeMs: 1, identities: [], zxid: ++zxid }
    leader.prepareMulti([{ type: OpCode.delete, path: '/zookeeper/cluster/a' }], context)
    assert.equal(errorOf(OpCode.delete, '/zookeeper/cluster/a', superIdentity), ErrorCode.Ok)
    for (const path of ['/zookeeper/clusters', '/zookeeper/cluste', '/cluster'])
      assert.equal(errorOf(OpCode.create, path), ErrorCode.Ok)
  })

test('a client cannot occupy the path of the partition table, but can delete a node that is there', () => {
  const leader = new Leader(freshTree())
  let zxid = 0
  const errorOf = (type: number, ...identities: Identity[]): number => {
    const context = { session: 1n, timeMs: 1, identities, zxid: ++zxid }
    return leader.prepare({ type, path: '/zookeeper/partitions', acl: openList }, context).err
  }
  assert.equal(errorOf(OpCode.create), ErrorCode.NoAuth)
  assert.equal(errorOf(OpCode.create, superIdentity), ErrorCode.Ok)
  assert.equal(errorOf(OpCode.delete), ErrorCode.Ok)
})
