/** The calls that use ClickHouse Keeper's operations, against real servers with and without `quorate.keeperApi`. */
import assert from 'node:assert/strict'
import { tracingChannel } from 'node:diagnostics_channel'
import { after, before, beforeEach, describe, it } from 'node:test'
import { startServer, type TestServer } from '@quorate/testkit'
import { TcpProxy } from '../../../../harness/tcp-proxy.ts'
import { Perms, ZooKeeper } from '../../src/node/index.ts'

const timeout = 30_000
const unreadable = [{ perms: Perms.all & ~Perms.read, id: { scheme: 'world', id: 'anyone' } }]

async function counted<T>(call: () => Promise<T>): Promise<[result: T, requests: number]> {
  const { start } = tracingChannel('quorate.client.call')
  let requests = 0
  const listener = (): void => void requests++
  start.subscribe(listener)
  try {
    return [await call(), requests]
  } finally {
    start.unsubscribe(listener)
  }
}

for (const keeperApi of [true, false])
  describe(`with quorate.keeperApi=${keeperApi}`, { timeout }, () => {
    let server: TestServer
    let client: ZooKeeper
    /** A view with a new chroot for each test. */
    let zk: ZooKeeper
    let root = ''
    let count = 0

    before(async () => {
      const settings = { 'quorate.keeperApi': `${keeperApi}`, extendedTypesEnabled: 'true' }
      server = await startServer({ settings })
      client = new ZooKeeper(server.connectString)
    })
    after(async () => {
      await client.close()
      await server.close()
    })
    beforeEach(async () => {
      root = await client.create(`/test${++count}`)
      zk = client.chroot(root)
    })

    it('createIfAbsent reports whether it created the node', async () => {
      assert.equal(await zk.createIfAbsent('/a/b', 'old', { createParents: true }), true)
      assert.deepEqual(await counted(() => zk.createIfAbsent('/a/b', 'new')), [false, 1])
      assert.equal(await zk.get('/a/b'), 'old')
      await assert.rejects(zk.createIfAbsent('/none/b'), { code: 'NoNode' })
    })

    it('createIfAbsent rejects options that change the name', async () => {
      const refusal = { code: 'BadArguments', message: /sequential or protected/ }
      await assert.rejects(zk.createIfAbsent('/a', '', { protected: true } as object), refusal)
      const sequential: object = { sequential: true }
      assert.throws(() => zk.transaction().createIfAbsent('/a', '', sequential), refusal)
    })

    it('deleteIfExists ignores only a missing node', async () => {
      await zk.create('/a/b', '', { createParents: true })
      await assert.rejects(zk.deleteIfExists('/a'), { code: 'NotEmpty' })
      await assert.rejects(zk.deleteIfExists('/a/b', { version: 7 }), { code: 'BadVersion' })
      assert.equal(await zk.deleteIfExists('/a', { recursive: true }), true)
      assert.equal(await zk.deleteIfExists('/a', { recursive: true }), false)
      assert.equal(await zk.deleteIfExists('/a'), false)
    })

    it('a transaction creates only the absent nodes', async () => {
      await zk.create('/a', 'old')
      const transaction = zk
        .transaction()
        .createIfAbsent('/a', 'new')
        .createIfAbsent('/a/b', { k: 1 }, { codec: 'json' })
        .createIfAbsent('/a/b', 'again')
        .create('/c')
      assert.deepEqual(await counted(() => transaction.commit()), [
        [undefined, undefined, undefined, '/c'],
        keeperApi ? 1 : 3,
      ])
      assert.deepEqual([await zk.get('/a'), await zk.get('/a/b')], ['old', '{"k":1}'])
    })

    it('a transaction creates absent nodes of every type', async () => {
      const transaction = zk
        .transaction()
        .createIfAbsent('/ephemeral', '', { ephemeral: true })
        .createIfAbsent('/container', '', { container: true })
        .createIfAbsent('/ttl', '', { ttl: 60_000 })
      await transaction.commit()
      await transaction.commit()
      for (const type of ['ephemeral', 'container', 'ttl'])
        assert.equal((await zk.nodeType(`/${type}`)).type, type)
    })

    it('a transaction with createIfAbsent fails as a whole', async () => {
      await zk.create('/a')
      const start = () => zk.transaction().createIfAbsent('/a').createIfAbsent('/b')
      await assert.rejects(start().create('/a').commit(), { code: 'NodeExists', index: 2 })
      await assert.rejects(start().createIfAbsent('/none/c').commit(), {
        code: 'NoNode',
        index: 2,
        message: /The parent of \/none\/c/,
      })
      assert.deepEqual(await zk.children('/'), ['a'])
    })

    it('a transaction keeps the values of its commit, even if the client closes', async () => {
      await zk.create('/a')
      const brief = new ZooKeeper(server.connectString + root, { codec: 'bytes' })
      const value = Buffer.from('first')
      const committed = brief.transaction().createIfAbsent('/a').create('/b', value).commit()
      value.fill(0)
      await Promise.all([committed, brief.close()])
      assert.equal(await zk.get('/b'), 'first')
    })

    it('a transaction whose reply is lost is applied once', async () => {
      await using proxy = await TcpProxy.start(server.port)
      await using cut = new ZooKeeper(proxy.address + root)
      // The server discloses paths below an unreadable node only to a client that proves that it asked for them.
      await cut.create('/p', '', { acl: unreadable })
      await zk.create('/p/a')
      const existing = keeperApi ? '/p/a' : '/p/new'
      await using created = await zk.existsAndWatch('/p/b')
      proxy.dropReplies()
      const transaction = cut.transaction().createIfAbsent(existing).createIfAbsent('/p/b')
      const committed = transaction.set('/p/a', 'x').commit()
      await created.changed
      proxy.cut()
      assert.equal((await committed)[2].version, 1)
    })

    it('childrenWithValues returns sorted, decoded children', async () => {
      await zk.create('/b', '[2]')
      await zk.create('/a', null, { codec: 'bytes' })
      await zk.create('/c', '3', { ephemeral: true })
      const expected = await Promise.all(
        ['a', 'b', 'c'].map(async (name) => {
          const path = `/${name}`
          return { name, path, ...(await zk.getWithStat(path, { codec: 'json' })) }
        }),
      )
      for (const read of ['local', 'linearizable'] as const)
        assert.deepEqual(await counted(() => zk.childrenWithValues('/', { codec: 'json', read })), [
          expected,
          keeperApi ? 1 : 2,
        ])
    })

    it('childrenWithValues names the node that it cannot read', async () => {
      await assert.rejects(zk.childrenWithValues('/a'), { code: 'NoNode', op: 'getChildren' })
      await zk.create('/a', '{')
      const undecodable = zk.childrenWithValues('/', { codec: 'json' })
      await assert.rejects(undecodable, { code: 'InvalidValue', path: '/a' })
      await zk.create('/b', '', { acl: unreadable })
      await assert.rejects(zk.childrenWithValues('/'), { code: 'NoAuth', path: '/b' })
    })

    it('childrenWithValues splits a reply that is too large', async () => {
      await using small = new ZooKeeper(server.connectString + root, { replyBytesMax: 1500 })
      await Promise.all(['/a', '/b'].map((path) => small.create(path, 'x'.repeat(1000))))
      assert.deepEqual(await small.childrenWithValues('/'), await zk.childrenWithValues('/'))
    })

    if (keeperApi) {
      it('checkAbsent fails a transaction if the node exists', async () => {
        const transaction = zk.transaction().checkAbsent('/none/a').checkAbsent('/a').create('/a')
        assert.deepEqual(await transaction.commit(), [undefined, undefined, '/a'])
        await assert.rejects(transaction.commit(), { code: 'NodeExists', path: '/a', index: 1 })
      })

      it('deleteIfExists in a transaction ignores only a missing node', async () => {
        await zk.create('/a/b', '', { createParents: true })
        const start = () => zk.transaction().deleteIfExists('/none', { version: 3 })
        for (const [version, code] of [
          [-1, 'NotEmpty'],
          [0, 'NotEmpty'],
          [7, 'BadVersion'],
        ] as const) {
          const committed = start().deleteIfExists('/a', { version }).commit()
          await assert.rejects(committed, { code, path: '/a', index: 1 })
        }
        const transaction = start().deleteIfExists('/a/b').deleteIfExists('/a', { version: 0 })
        const results = await transaction.create('/c').commit()
        assert.deepEqual(results, [undefined, undefined, undefined, '/c'])
        assert.deepEqual(await zk.children('/'), ['c'])
      })

      it('a kept node is not recreated after deleteIfExists in a transaction', async () => {
        await using owner = new ZooKeeper(server.connectString + root, { onExpired: 'renew' })
        await owner.createIfAbsent('/a', '', { ephemeral: true, keep: true })
        await owner.createIfAbsent('/b', '', { ephemeral: true, keep: true })
        await owner.transaction().deleteIfExists('/a').commit()
        const renewed = new Promise((resolve) => owner.on('renewed', resolve))
        await server.expire(owner)
        await renewed
        assert.deepEqual(await owner.children('/'), ['b'])
      })
    } else
      it('a transaction without a fallback is not sent', async () => {
        const refusal = { code: 'Unimplemented', applied: 'no', index: 1, message: /keeperApi/ }
        for (const method of ['checkAbsent', 'deleteIfExists'] as const) {
          const transaction = zk.transaction().create('/a')[method]('/b')
          const [, requests] = await counted(() => assert.rejects(transaction.commit(), refusal))
          assert.equal(requests, 0)
        }
      })
  })
