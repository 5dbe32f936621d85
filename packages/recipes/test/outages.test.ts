/** With default options, a client and its recipes work again soon after an outage that outlasts the session timeout, or fail loudly. */
import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { describe, it, type TestContext } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { ZooKeeper as NodeZooKeeper } from '@quorate/client'
import { Perms, type World, ZooKeeper, type ZooKeeperError } from '@quorate/client/core'
import { callerOf } from '@quorate/client/calls/caller'
import { formatLimits, limitsPath } from '@quorate/replica/admission/limits'
import { startInMemoryServer, startServer } from '@quorate/testkit'
import {
  cache,
  config,
  lockingQueue,
  Mutex,
  persistentNode,
  serviceDiscovery,
} from '../src/index.ts'
import { other, server, useInMemoryServer, zk } from './support/in-memory-server.ts'

useInMemoryServer()

const schema = { parse: (value: unknown) => value }

/** `zk` gives its session up, and `other` does not. The server returns with both. */
async function longOutage(): Promise<void> {
  await server.stop()
  await server.advance(15_000)
  await server.start()
  await server.advance(2_000)
}

const ownerOf = async (path: string) => (await other.exists(path))?.ephemeralOwner

/** Collects the rejections that would end the process. */
function unhandledIn(t: TestContext): unknown[] {
  const errors: unknown[] = []
  const listeners = process.listeners('unhandledRejection')
  process
    .removeAllListeners('unhandledRejection')
    .on('unhandledRejection', (error) => errors.push(error))
  t.after(() => {
    process.removeAllListeners('unhandledRejection')
    for (const listener of listeners) process.on('unhandledRejection', listener)
  })
  return errors
}

describe('the abandoned session', () => {
  it('ends as soon as its locks are released', async () => {
    const held = await new Mutex(zk, '/lock').acquire()
    held.lost.addEventListener('abort', () => void held.release())
    await longOutage()
    assert.ok(await new Mutex(zk, '/lock').tryAcquire())
  })

  it('stays while a job runs, and loses only the nodes of finished jobs', async () => {
    const running = await new Mutex(zk, '/running').acquire()
    const finished = await new Mutex(zk, '/finished').acquire()
    finished.lost.addEventListener('abort', () => void finished.release())
    await longOutage()
    assert.equal(await other.exists(finished.path), null)
    assert.notEqual(await other.exists(running.path), null)
    await running.release()
    await server.advance(100)
    assert.equal(await other.exists(running.path), null)
  })

  it('gives the outcome of an interrupted write at once, although a job keeps it', async () => {
    await new Mutex(zk, '/running').acquire()
    server.isolate(zk, { isSilent: true })
    let failure: ZooKeeperError | undefined
    zk.create('/interrupted', '').catch((error: ZooKeeperError) => (failure = error))
    await server.stop()
    await server.advance(9_000)
    await server.start()
    server.heal()
    await server.advance(2_000)
    assert.deepEqual([failure?.code, failure?.applied], ['SessionExpired', 'no'])
  })

  it('expires by itself if a job never ends', async () => {
    const running = await new Mutex(zk, '/running').acquire()
    await longOutage()
    await server.advance(8_000)
    assert.equal(await other.exists(running.path), null)
  })

  it('is left to expire if the servers accept no second connection', async () => {
    const { world } = callerOf(zk).shared
    let dialCount = 0
    let isFull = false
    const transport: World['transport'] = {
      dial(address, listener) {
        dialCount++
        if (!isFull) return world.transport.dial(address, listener)
        world.clock.afterTurn(() => listener.closed(new Error('Too many connections.')))
        return { send() {}, close() {} }
      },
    }
    await using client = new ZooKeeper('in-memory', { timeout: 6_000 }, { ...world, transport })
    await client.create('/kept', '', { ephemeral: true, keep: true })
    client.on('state', ({ state }) => (isFull ||= state === 'connected'))
    await longOutage()
    await server.advance(10_000)
    assert.equal(await ownerOf('/kept'), client.sessionId)
    dialCount = 0
    await server.advance(20_000)
    assert.equal(dialCount, 0)
  })

  it('ends although a limit on sessions refuses its other requests', async () => {
    const superDigest = `super:${hash('sha1', 'super:secret', 'base64')}`
    await using limited = await startInMemoryServer({
      settings: { 'DigestAuthenticationProvider.superDigest': superDigest },
    })
    const admin = await limited.client()
    await admin.addAuth('digest', 'super:secret')
    const limit = { kind: 'path', subject: '/app', isReportOnly: false, sessions: 1 } as const
    await admin.create(limitsPath, formatLimits([limit]), { createParents: true })
    const client = await limited.client({ timeout: 6_000 })
    const held = await new Mutex(client, '/app/lock').acquire()
    held.lost.addEventListener('abort', () => void held.release())
    const running = await new Mutex(client, '/app/running').acquire()
    await client.create('/app/kept', '', { ephemeral: true, keep: true })
    await limited.stop()
    await limited.advance(15_000)
    await limited.start()
    await limited.advance(1_000)
    await running.release()
    await limited.advance(2_000)
    assert.equal((await client.exists('/app/kept'))?.ephemeralOwner, client.sessionId)
  })

  it('returns an item of a queue, and is not held back by a consumed one', async () => {
    const queue = lockingQueue(zk, '/queue')
    for (const value of ['first', 'second']) await queue.put(value)
    await (await queue.take()).consume()
    const item = await queue.take()
    item.lost.addEventListener('abort', () => void item.release())
    await longOutage()
    assert.equal((await queue.tryTake())?.value, 'second')
  })

  it('stays if the application had a plain ephemeral node in it', async () => {
    const renewing = await server.client({ timeout: 6_000, onExpired: 'renew' })
    await renewing.create('/plain', '', { ephemeral: true })
    await longOutage()
    assert.notEqual(await ownerOf('/plain'), renewing.sessionId)
    assert.notEqual(await ownerOf('/plain'), undefined)
  })
})

describe('a maintained node', () => {
  it('moves to the new session without a gap', async () => {
    await serviceDiscovery(zk, '/services').register({ name: 'orders', id: 'one' })
    await zk.create('/services/orders/kept', '', { ephemeral: true, keep: true })
    const changes = cache(other, '/services/orders')
    await changes.ready()
    const types = new Set<string>()
    void (async () => {
      for await (const { type } of changes) types.add(type)
    })()
    await server.stop()
    await server.advance(15_000)
    server.isolate(zk)
    await server.start()
    await server.advance(1_500)
    server.heal()
    await server.advance(2_000)
    assert.deepEqual([...types], ['changed'])
    for (const name of ['one', 'kept'])
      assert.equal(await ownerOf(`/services/orders/${name}`), zk.sessionId)
  })

  it('is created again if the servers refuse to move it', async () => {
    const id = { scheme: 'world', id: 'anyone' }
    await zk.create('/no-delete', '', { acl: [{ perms: Perms.all & ~Perms.delete, id }] })
    const node = persistentNode(zk, '/no-delete/node', '')
    await node.ready()
    await zk.create('/no-delete/kept', '', { ephemeral: true, keep: true })
    await longOutage()
    for (const name of ['node', 'kept'])
      assert.equal(await ownerOf(`/no-delete/${name}`), zk.sessionId)
    assert.equal(node.exists, true)
  })

  it("leaves a successor's node alone", async () => {
    const node = persistentNode(zk, '/node', 'first')
    await node.ready()
    await zk.create('/kept', 'first', { ephemeral: true, keep: true })
    server.isolate(zk)
    await server.advance(15_000)
    for (const path of ['/node', '/kept']) await other.create(path, 'next', { ephemeral: true })
    server.heal()
    await server.advance(2_000)
    assert.deepEqual([await other.get('/node'), await other.get('/kept')], ['next', 'next'])
    assert.equal(node.exists, false)
  })
})

it('a configuration follows changes after the outage', async () => {
  const settings = config(zk, '/settings', { schema, default: 'old' })
  await settings.ready()
  await longOutage()
  await other.create('/settings', '"new"')
  await server.advance(100)
  assert.equal(settings.value, 'new')
})

it('a configuration that is opened during the outage catches up', async () => {
  await other.create('/settings', '"stored"')
  server.isolate(zk)
  await server.advance(15_000)
  const settings = config(zk, '/settings', { schema, default: 'default' })
  const ready = settings.ready()
  await server.advance(30_000)
  server.heal()
  await server.advance(2_000)
  await ready
  assert.equal(settings.value, 'stored')
})

describe('a client with a plain ephemeral node', () => {
  it('ends, so that calls and getters throw', async (t) => {
    const unhandled = unhandledIn(t)
    const settings = config(zk, '/settings', { schema, default: 'old' })
    const node = persistentNode(zk, '/node', '')
    await Promise.all([settings.ready(), node.ready()])
    await zk.transaction().create('/plain-', '', { ephemeral: true, sequential: true }).commit()
    await server.expire(zk)
    await server.advance(1_000)
    await assert.rejects(zk.exists('/'), { code: 'SessionExpired' })
    assert.throws(() => settings.value, { code: 'SessionExpired' })
    assert.throws(() => node.exists, { code: 'SessionExpired' })
    await server.advance(5_000)
    assert.deepEqual(unhandled, [])
  })

  for (const [how, notice] of Object.entries<((client: ZooKeeper) => unknown) | undefined>({
    'does nothing': undefined,
    'listens to the state': (client) => client.on('state', () => {}),
    'has a call rejected': (client) => client.exists('/').catch(() => {}),
    'closes the client': (client) => client.close(),
  }))
    it(`raises ${notice ? 'no' : 'an'} error if the program ${how}`, async (t) => {
      const unhandled = unhandledIn(t)
      // The test kit's own clients have a listener.
      const client = new ZooKeeper('in-memory', { timeout: 6_000 }, callerOf(zk).shared.world)
      await cache(client, '/').ready()
      await client.create('/plain', '', { ephemeral: true })
      await server.stop()
      await server.advance(1_000)
      void notice?.(client)
      await server.advance(15_000)
      await delay(0)
      assert.equal(unhandled.length, notice ? 0 : 1)
      for (const error of unhandled)
        assert.match(String(error), /SessionExpired: The ephemeral node \/plain .*keep: true/)
    })

  for (const [how, remove] of Object.entries({
    delete: () => zk.delete('/app/plain'),
    'a transaction': () => zk.transaction().delete('/app/plain').commit(),
    'a recursive delete': () => zk.delete('/app', { recursive: true }),
  }))
    it(`renews its session once it has removed the node with ${how}`, async () => {
      await zk.create('/app/plain', '', { ephemeral: true, createParents: true })
      await remove()
      await longOutage()
      assert.equal(zk.state, 'connected')
    })
})

it('a closed cache stays readable, also if its client was closed', async () => {
  await other.create('/a', 'value')
  const caches = [cache(zk, '/a'), cache(other, '/a')]
  for (const each of caches) await each.ready()
  await Promise.all([caches[0].close(), other.close()])
  assert.deepEqual(
    caches.map((each) => each.get('/a')),
    ['value', 'value'],
  )
})

it(
  'a client refuses a server that was wiped, and names the cause',
  { timeout: 30_000 },
  async () => {
    await using first = await startServer()
    const client = await first.client()
    for (let count = 0; count < 20; count++) await client.create('/n-', '', { sequential: true })
    const settings = config(client, '/settings', { schema, default: 'old' })
    await settings.ready()
    await first.stop()
    await using wiped = await startServer({ port: first.port })
    const message = /servers have lost data.* at zxid 0x\w+, but this client has seen 0x\w+/
    await assert.rejects(new Mutex(client, '/lock').acquire(), { code: 'Closed', message })
    assert.throws(() => settings.value, { code: 'Closed', message })
    assert.equal(await (await wiped.client()).exists('/lock'), null)
  },
)

it(
  'a program that only keeps a node on a wiped server gets an error that names the cause',
  { timeout: 30_000 },
  async (t) => {
    const unhandled = unhandledIn(t)
    await using first = await startServer()
    await using client = new NodeZooKeeper(first.connectString)
    for (let count = 0; count < 20; count++) await client.create('/n-', '', { sequential: true })
    await client.create('/kept', '', { ephemeral: true, keep: true })
    await first.stop()
    const wiped = await startServer({ port: first.port })
    t.after(() => wiped.close())
    while (unhandled.length === 0) await delay(50, undefined, { signal: t.signal })
    assert.match(String(unhandled[0]), /Closed: The ephemeral node \/kept .*servers have lost data/)
    assert.doesNotMatch(String(unhandled[0]), /keep: true/)
  },
)
