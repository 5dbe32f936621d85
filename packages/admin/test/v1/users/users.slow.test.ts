import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { it } from 'node:test'
import { Perms, ZooKeeper } from '@quorate/client'
import { startEnsemble } from '@quorate/testkit'
import type { WhoAmI } from '../../../src/v1/contract/identity.ts'
import type { TreeNode, WrittenNode } from '../../../src/v1/contract/nodes.ts'
import { administratorLogin, startAdminServer } from '../../admin-fixture.ts'
import { alice, text, TreeClient } from '../tree/tree-client.ts'
import { temporaryDirectory } from '../../../../server/test/server-fixture.ts'

it('applies enforce.auth, ip ACLs, quotas and the audit log', async () => {
  const directory = temporaryDirectory()
  const auditFile = join(directory, 'audit.log')
  {
    await using server = await startAdminServer({
      'enforce.auth.enabled': 'true',
      'enforce.auth.schemes': 'digest',
      enforceQuota: 'true',
      'audit.enable': 'true',
      'quorate.audit.file': auditFile,
    })
    for (const route of ['GET whoami', 'GET node'])
      assert.equal(await new TreeClient(server).failure(route), '401 AUTHENTICATION_REQUIRED')
    const api = new TreeClient(server, alice)
    assert.deepEqual(await api.ok('GET whoami'), {
      identities: [
        { scheme: 'ip', id: '127.0.0.1' },
        { scheme: 'digest', id: 'alice' },
      ],
      isAdministrator: false,
      isReadOnly: false,
    })
    const mistaken = await new TreeClient(server, 'super:wrong').ok<WhoAmI>('GET whoami')
    assert.deepEqual([mistaken.isAdministrator, mistaken.isPasswordWrong], [false, true])
    await using zk = new ZooKeeper(server.connectString)
    await zk.addAuth('digest', alice)
    for (const id of ['127.0.0.1', '127.0.0.2'])
      await zk.create(`/${id}`, '', { acl: [{ perms: Perms.all, id: { scheme: 'ip', id } }] })
    await api.ok('POST node', { path: '/127.0.0.1/by-http' }, {})
    assert.equal(await api.failure('GET node', { path: '/127.0.0.2' }), '403 NO_AUTH')
    await new TreeClient(server, administratorLogin).ok('GET node', { path: '/127.0.0.2' })
    await zk.create('/q')
    const limits = 'count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=1'
    await zk.create('/zookeeper/quota/q/zookeeper_limits', limits, { createParents: true })
    await zk.create('/zookeeper/quota/q/zookeeper_stats', 'count=0,bytes=0')
    assert.equal(await api.failure('POST node', { path: '/q/a' }, {}), '409 QUOTA_EXCEEDED')
  }
  assert.match(readFileSync(auditFile, 'utf8'), /alice.*127\.0\.0\.1.*create.*by-http/)
})

it('reads in read-only mode without writing to the log, and stops with a stream open', async () => {
  await using server = await startAdminServer({ 'quorate.admin.readOnly': 'true' })
  const api = new TreeClient(server)
  assert.equal(await api.failure('POST node', { path: '/a' }, {}), '403 ADMIN_READ_ONLY')
  const stream = api.watch('/')
  await stream.next()
  const zk = await server.client()
  await zk.exists('/')
  const before = zk.lastZxid
  for (const route of ['GET node', 'GET children', 'GET locks']) await api.ok(route, { path: '/' })
  await zk.exists('/')
  assert.equal(zk.lastZxid, before)
  const ended = stream.next().then(
    ({ value }) => value?.type ?? 'end',
    () => 'end',
  )
  await server.stop()
  assert.equal(await ended, 'end')
})

it('works on a leader, a follower and an observer', async () => {
  await using ensemble = await startEnsemble(2, { observers: 1, admin: true })
  assert.equal(ensemble.members.length, 3)
  const query = { path: '/shared' }
  const clients = ensemble.members.map((member) => new TreeClient(member, alice))
  const acl = [{ scheme: 'auth', id: '', permissions: ['read', 'write'] }]
  const { czxid } = (await clients[0].ok<WrittenNode>('POST node', query, { acl })).stat
  for (const [version, member] of ensemble.members.entries()) {
    const edit = { value: text(`v${version}`), version, czxid }
    assert.equal(await new TreeClient(member).failure('PUT node', query, edit), '403 NO_AUTH')
    await clients[version].ok('PUT node', query, edit)
    assert.deepEqual((await clients[version].ok<TreeNode>('GET node', query)).value, edit.value)
  }
})
