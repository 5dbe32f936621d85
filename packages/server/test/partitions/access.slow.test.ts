/** Who may move, pin, list and watch the units of a partitioned server. */
import assert from 'node:assert/strict'
import { describe, it, type TestContext } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { type Acl, Perms } from '@quorate/protocol/client/acl'
import { authPacket, setWatchesRequest } from '@quorate/protocol/client/client-records'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { OpCode } from '@quorate/protocol/client/op-code'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { JoinedServers, type Keys } from '../join/joined-servers.ts'
import { placed } from './placed-units.ts'
import { until } from '../../../../harness/wait.ts'
import { RawSession } from '../../../../harness/raw-session.ts'

const acl: Acl[] = [{ perms: Perms.all, id: { scheme: 'auth', id: '' } }]
const quota = '/zookeeper/quota/t/a'
const noAuth = { code: 'NoAuth' }

/** A standalone server whose unit `/t/a` is in group 1, and became private to its owner there. */
async function scene(t: TestContext, keys: Keys = {}) {
  const clients: ZooKeeper[] = []
  t.after(() => Promise.all(clients.map((client) => client.close())))
  const servers = await JoinedServers.create(t, {
    'quorate.advertise': undefined,
    'quorate.joinSecretFile': undefined,
    'quorate.partitions': '/t/*,/u/*/*',
    'quorate.partitions.groups': 1,
    'DigestAuthenticationProvider.superDigest': digestId('root:secret'),
  })
  const server = await servers.start(0, keys)
  const [anyone, owner, root] = [1, 2, 3].map(() => new ZooKeeper(servers.address(0)))
  clients.push(anyone, owner, root)
  await Promise.all([
    owner.addAuth('digest', 'alice:secret'),
    root.addAuth('digest', 'root:secret'),
  ])
  for (const path of ['/t', '/t/a', '/zookeeper/quota/t', quota, `${quota}/x`])
    await owner.create(path, '')
  await placed(server, ['/t/a'])
  await owner.setAcl('/t/a', acl)
  const { placement } = server.parts!.core.partitions!.node
  const returned = () => until(() => placement.units.get('/t/a')?.group === 0)
  return { server, anyone, owner, root, returned }
}

describe('access to units', { concurrency: true, timeout: 60_000 }, () => {
  it('needs ADMIN on the top node for a quota, without requireAdministrator', async (t) => {
    const keys = { 'quorate.partitions.requireAdministrator': false }
    const { anyone, owner, returned } = await scene(t, keys)
    for (const path of [quota, `${quota}/x`])
      await assert.rejects(anyone.create(`${path}/zookeeper_limits`, 'count=5'), noAuth)
    const multi = anyone.transaction().create('/first', '').create(`${quota}/zookeeper_limits`, '')
    await assert.rejects(multi.commit(), noAuth)
    assert.equal(await anyone.exists('/first'), null)
    await Promise.all([
      owner.create('/t/a/before', ''),
      owner.create(`${quota}/zookeeper_limits`, 'count=5'),
      owner.create('/t/a/after', ''),
    ])
    await returned()
  })

  it('needs a superuser for a move or a quota by default', async (t) => {
    const { owner, root, returned } = await scene(t)
    const move = JSON.stringify({ type: 'move', unit: '/t/a', to: 0 })
    await assert.rejects(owner.partitionAdmin(move), noAuth)
    await assert.rejects(owner.create(`${quota}/zookeeper_limits`, 'count=5'), noAuth)
    assert.match(await owner.partitionAdmin('{"type":"units"}'), /\/t\/a/)
    await root.partitionAdmin(move)
    await returned()
    await root.create(`${quota}/zookeeper_limits`, 'count=5')
  })

  it('does not list the units below an unreadable node', async (t) => {
    const { server, anyone, owner, root } = await scene(t)
    await owner.create('/u', '')
    await owner.create('/u/private', '', { acl })
    await owner.create('/u/private/hidden', '')
    await placed(server, ['/u/private/hidden'])
    await root.partitionAdmin(JSON.stringify({ type: 'move', unit: '/u/private/hidden', to: 0 }))
    for (const call of ['{"type":"units"}', '{"type":"overview"}']) {
      assert.doesNotMatch(await anyone.partitionAdmin(call), /hidden/)
      assert.match(await root.partitionAdmin(call), /hidden/)
    }
    assert.match(await owner.partitionAdmin('{"type":"units"}'), /hidden/)
  })

  for (const storage of ['memory', 'rocksdb'])
    it(`${storage}: sends the events of restored watches only after the login`, async (t) => {
      const { server } = await scene(t, { 'quorate.storage': storage })
      const client = await RawSession.open(server.port)
      const eventsUntil = async (xid: number): Promise<string[]> => {
        while ((await client.reply()).xid !== xid);
        return client.notifications.splice(0).map(({ path }) => path)
      }
      const watches = {
        relativeZxid: 0,
        dataWatches: ['/t/a'],
        existWatches: ['/t'],
        childWatches: [],
      }
      assert.deepEqual(
        await eventsUntil(client.send(OpCode.setWatches, setWatchesRequest, watches)),
        ['/t'],
      )
      client.send(OpCode.auth, authPacket, {
        type: 0,
        scheme: 'digest',
        auth: utf8Encode('alice:secret'),
      })
      assert.deepEqual(await eventsUntil(client.sendCreate('/t/a/later', '')), ['/t/a'])
      client.abandon()
    })
})
