import assert from 'node:assert/strict'
import { after, before, describe, it, type TestContext } from 'node:test'
import { Perms } from '@quorate/client'
import { ZooKeeper } from '@quorate/client/core'
import type { TestServer } from '@quorate/testkit'
import type { DeletedNodes, TreeNode, WrittenNode } from '../../../src/v1/contract/nodes.ts'
import { startAdminServer } from '../../admin-fixture.ts'
import { alice, aliceOnly, text, TreeClient } from './tree-client.ts'

const partitions = { 'quorate.partitions': '/t/*', 'quorate.partitions.groups': 1 }

for (const [name, settings] of Object.entries({ plain: {}, partitioned: partitions }))
  describe(`a write with a czxid on a ${name} server`, () => {
    let server: TestServer
    let zk: Awaited<ReturnType<TestServer['client']>>
    let api: TreeClient
    before(async () => {
      server = await startAdminServer({ ...settings, 'jute.maxbuffer': 200_000 })
      zk = await server.client()
      await zk.addAuth('digest', alice)
      api = new TreeClient(server)
    })
    after(() => server[Symbol.asyncDispose]())

    /** @returns the query that names the new node */
    async function plant(path: string, ...children: string[]) {
      await zk.create(path, 'first', { createParents: true })
      for (const child of children) await zk.create(`${path}/${child}`)
      const { czxid } = (await api.ok<TreeNode>('GET node', { path })).stat
      return { path, czxid, version: 0 }
    }

    /** Replaces the node just after the admin server has read its Stat. */
    function replaceAfterCheck(t: TestContext, path: string, ...children: string[]): void {
      const { mock } = t.mock.method(
        ZooKeeper.prototype,
        'exists',
        async function (this: ZooKeeper, checked: string) {
          mock.restore()
          const stat = await this.exists(checked)
          await zk.delete(path, { recursive: true })
          await plant(path, ...children)
          return stat
        },
      )
    }

    it('does not set the value of a replacement', async (t) => {
      const { path, ...expected } = await plant('/t/value')
      replaceAfterCheck(t, path)
      const body = { ...expected, value: text('second') }
      const { status, text: answer } = await api.send('PUT node', { path }, body)
      assert.deepEqual([status, await zk.get(path)], [409, 'first'])
      assert.match(answer, /deleted and created again/)
    })

    it('does not delete a replacement or its children', async (t) => {
      for (const children of [[], ['a', 'b']]) {
        const query = await plant(`/t/gone${children.length}`, ...children)
        replaceAfterCheck(t, query.path, ...children)
        const recursive = children.length > 0
        assert.equal(await api.failure('DELETE node', { ...query, recursive }), '409 BAD_VERSION')
        assert.deepEqual((await zk.children(query.path)).toSorted(), children)
      }
    })

    it('does not delete a replacement that the user cannot read', async () => {
      const query = await plant('/t/hidden')
      await zk.delete(query.path)
      await zk.create(query.path, 'second', { acl: aliceOnly })
      assert.equal(await api.failure('DELETE node', query), '403 NO_AUTH')
      assert.equal(await zk.get(query.path), 'second')
    })

    it('reports an ACL that a replacement has received', async (t) => {
      const { path, czxid } = await plant('/t/acl')
      replaceAfterCheck(t, path)
      const acl = [{ scheme: 'world', id: 'anyone', permissions: ['read'] }]
      const body = { acl, czxid, aversion: 0 }
      assert.equal(await api.failure('PUT acl', { path }, body), '504 OUTCOME_UNKNOWN')
    })

    it('writes the same node, also with a large value or without READ', async () => {
      const { path, czxid } = await plant('/t/same')
      const put = async (data: string, version: number): Promise<void> => {
        const body = { value: text(data), version, czxid }
        const { stat } = await api.ok<WrittenNode>('PUT node', { path }, body)
        assert.deepEqual([stat.version, stat.dataLength], [version + 1, data.length])
      }
      await put('second', 0)
      await put('x'.repeat(199_950), 1)
      const anyone = { scheme: 'world', id: 'anyone' }
      await zk.setAcl(path, [{ perms: Perms.write | Perms.admin, id: anyone }])
      await put('third', 2)
      await api.ok('DELETE node', { path, czxid, version: 3 })
    })

    it('deletes the same subtree, in several transactions and units', async () => {
      const query = { ...(await plant('/t/big')), recursive: true }
      await Promise.all(Array.from({ length: 1_100 }, (_, at) => zk.create(`/t/big/${at}`)))
      assert.equal(await api.failure('DELETE node', { ...query, version: 1 }), '409 BAD_VERSION')
      assert.equal(await zk.allChildrenNumber('/t/big'), 1_100)
      assert.equal((await api.ok<DeletedNodes>('DELETE node', query)).deletedCount, 1_101)
      await zk.delete('/t', { recursive: true })
      const top = { ...(await plant('/t', 'a', 'a/x', 'b', 'b/x')), recursive: true }
      assert.equal((await api.ok<DeletedNodes>('DELETE node', top)).deletedCount, 5)
    })
  })
