/** Outcome queries and recursive deletes of Quorate's client on a partitioned server. */
import assert from 'node:assert/strict'
import { describe, it, type TestContext } from 'node:test'
import { ZooKeeper, type ZooKeeperOptions } from '@quorate/client'
import { type Acl, Perms } from '@quorate/protocol/client/acl'
import { JoinedServers, type Keys } from '../join/joined-servers.ts'
import { placed } from './placed-units.ts'
import { TcpProxy } from '../../../../harness/tcp-proxy.ts'
import { until } from '../../../../harness/wait.ts'

const units = ['/t/a', '/t/b']
const recursive = { recursive: true }
const withParents = { createParents: true }

function aclOf(perms: number): Acl[] {
  return [{ perms: perms | Perms.admin, id: { scheme: 'world', id: 'anyone' } }]
}

/** A standalone server with two units in data groups. `zk` connects through the proxy. */
async function scene(t: TestContext, keys: Keys = {}) {
  const clients: ZooKeeper[] = []
  t.after(() => Promise.all(clients.map((client) => client.close({ deadlineMs: 0 }))))
  const servers = await JoinedServers.create(t, {
    'quorate.advertise': undefined,
    'quorate.joinSecretFile': undefined,
    'quorate.partitions': '/t/*',
    'quorate.partitions.requireAdministrator': false,
    'quorate.partitions.groups': 2,
    maxSessionTimeout: 30_000,
  })
  const server = await servers.start(0, keys)
  const proxy = await TcpProxy.start(server.port)
  t.after(() => proxy.close())
  const connect = (address: string, options: ZooKeeperOptions<'utf8'> = {}): ZooKeeper =>
    clients[clients.push(new ZooKeeper(address, { timeout: 30_000, ...options })) - 1]
  const zk = connect(proxy.address)
  const other = connect(servers.address(0))
  for (const path of ['/t', ...units]) await other.create(path, '')
  await placed(server, units)
  await zk.exists('/')
  /** Cuts the connection once the call's last write has taken effect. */
  const withLostReply = async <T>(call: () => Promise<T>, isDone: () => Promise<boolean>) => {
    proxy.dropReplies()
    const result = call()
    await until(isDone)
    proxy.cut()
    return result
  }
  const has = (path: string) => async () => (await other.exists(path)) !== null
  return { server, proxy, zk, other, connect, withLostReply, has }
}

describe('the outcome of an interrupted write', { concurrency: true, timeout: 60_000 }, () => {
  it('is its result, in every group and after a move', async (t) => {
    const { server, zk, other, withLostReply, has } = await scene(t)
    const { placement } = server.parts!.core.partitions!.node
    await other.setAcl('/t/b', aclOf(Perms.create))
    const [stat, ...paths] = await withLostReply(
      () =>
        Promise.all([
          zk.set('/t/a', 'once'),
          ...['/t/b/n-', '/t/a/n-'].map((path) => zk.create(path, '', { sequential: true })),
        ]),
      async () => {
        if (!(await has('/t/a/n-0000000000')())) return false
        // A quota moves its unit to the root group.
        await other.create('/zookeeper/quota/t/a/zookeeper_limits', 'count=9', withParents)
        await until(() => placement.units.get('/t/a')?.group === 0)
        return true
      },
    )
    assert.deepEqual(paths, ['/t/b/n-0000000000', '/t/a/n-0000000000'])
    assert.deepEqual([stat.version, stat.mzxid], [1, (await other.exists('/t/a'))!.mzxid])
  })

  it('hides a sequence number from a client that has lost its access to the parent', async (t) => {
    // With a secret password, the client would have proved that the session is its own.
    const { zk, other, withLostReply, has } = await scene(t, { 'quorate.sessionProtection': 'off' })
    const created = withLostReply(
      () => zk.create('/t/a/n-', '', { sequential: true }),
      async () => (await has('/t/a/n-0000000000')()) && !!(await other.setAcl('/t/a', aclOf(0))),
    )
    await assert.rejects(created, { code: 'ConnectionLoss', applied: 'unknown' })
  })

  it('is known for a client that writes much between two checkpoints', async (t) => {
    const { proxy, zk } = await scene(t)
    const writes = () => Promise.all(Array.from({ length: 600 }, () => zk.set('/t/a', '')))
    await writes()
    proxy.dropRequests()
    const resent = writes()
    setImmediate(() => proxy.cut())
    assert.equal((await resent).at(-1)!.version, 1_200)
  })

  it("is not that of the previous owner's write with the same xid", async (t) => {
    const { proxy, zk, other, connect } = await scene(t)
    for (let count = 0; count < 9; count++) await zk.set('/t/a', 'old')
    const heir = connect(proxy.address, { session: await zk.handOver() })
    await heir.exists('/t/a')
    proxy.dropRequests()
    const resent = heir.set('/t/a', 'new')
    setImmediate(() => proxy.cut())
    assert.equal((await resent).version, 10)
    assert.equal(await other.get('/t/a'), 'new')
  })

  it('lets a session be taken over whose timeout is shorter than the checkpoint interval', async (t) => {
    const keys = { 'quorate.partitions.checkpointIntervalMs': 8_000, minSessionTimeout: 2_000 }
    const { proxy, connect } = await scene(t, keys)
    const owner = connect(proxy.address, { timeout: 2_000 })
    await owner.set('/t/a', 'old')
    const heir = connect(proxy.address, { session: await owner.handOver(), timeout: 2_000 })
    const states: string[] = []
    heir.on('state', ({ state }) => states.push(state))
    assert.equal((await heir.set('/t/a', 'new')).version, 2)
    assert.deepEqual(states, ['connecting', 'connected'])
  })
})

describe('a recursive delete', { concurrency: true, timeout: 60_000 }, () => {
  for (const storage of ['memory', 'rocksdb'])
    it(`works within a unit, of a unit and above the units, in ${storage}`, async (t) => {
      const { server, zk, other } = await scene(t, { 'quorate.storage': storage })
      for (const path of ['/t/a/d/x', '/t/a/d/y', '/t/a/e', '/t/b/x', '/t/b/y', '/t/c/x'])
        await other.create(path, '', withParents)
      const steps = async (path: string, batchSize: number): Promise<number[]> => {
        const counts: number[] = []
        await zk.delete(path, {
          ...recursive,
          batchSize,
          onProgress: ({ deleted }) => counts.push(deleted),
        })
        assert.equal(await other.exists(path), null)
        return counts.filter((count) => count > 0)
      }
      assert.deepEqual(await steps('/t/a/d', 2), [2, 3])
      assert.deepEqual(await steps('/t/a', 9), [2])
      await assert.rejects(zk.delete('/t', { ...recursive, version: 1 }), { code: 'BadVersion' })
      assert.equal((await steps('/t', 9)).at(-1), 6)
      assert.equal(server.parts!.core.partitions!.node.gateway.counters.refusedMultis, 0)
    })

  it('names the node for which a permission is missing', async (t) => {
    const { zk, other } = await scene(t)
    await other.create('/t/a/x', '', { acl: aclOf(0) })
    await other.delete('/t/b')
    const unreadable = { code: 'NoAuth', op: 'getChildren', path: '/t/a/x' }
    for (const path of ['/t/a', '/t']) await assert.rejects(zk.delete(path, recursive), unreadable)
    await other.setAcl('/t/a/x', aclOf(Perms.read))
    await other.setAcl('/t', aclOf(Perms.read))
    const refused = { code: 'NoAuth', op: 'multi', path: '/t/a' }
    await assert.rejects(zk.delete('/t/a', recursive), { ...refused, applied: 'no' })
    await assert.rejects(zk.delete('/t', recursive), { ...refused, applied: 'unknown' })
  })

  it('continues after the reply to a step in a unit is lost', async (t) => {
    const { proxy, zk, other, has } = await scene(t)
    for (const unit of units) await other.create(`${unit}/x`, '')
    let isMuted = false
    const onProgress = (): void => {
      if (!isMuted) proxy.dropReplies()
      isMuted = true
    }
    const deleted = zk.delete('/t', { ...recursive, onProgress })
    await until(async () => !(await has('/t/a/x')()) || !(await has('/t/b/x')()))
    proxy.cut()
    await deleted
    assert.equal(await other.exists('/t'), null)
  })
})
