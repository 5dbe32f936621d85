/** What a cache does only on a server with the change stream, and how it switches between the stream and a watch. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { nodeWorld } from '@quorate/client/node/node-world'
import { creatorAcl, openAcl, ZooKeeper, ZooKeeperError } from '@quorate/client/core'
import { askToForget } from '@quorate/client/changes/undo-calls'
import { startInMemoryServer, startServer, type TestServer } from '@quorate/testkit'
import { until } from '../../../../harness/wait.ts'
import {
  type AnyZooKeeper,
  type Cache,
  cache,
  type CacheChanges,
  config,
  failureDetector,
  serviceDiscovery,
} from '../../src/index.ts'
import { other, path, server, useTwoClients, withoutStream, zk } from '../support/shared-server.ts'
import { SteeredWorld } from '../support/steered-world.ts'

useTwoClients()

const largeValue = 'x'.repeat(10_000)
const readOps = new Set(['addWatch', 'multiRead', 'getChildren', 'getChildren2', 'getData'])

function steered(to: TestServer) {
  const world = new SteeredWorld()
  world.connectTo(to)
  const client = new ZooKeeper(to.connectString, { onExpired: 'renew', timeout: 30_000 }, world)
  return { world, client, [Symbol.asyncDispose]: () => client.close() }
}

/** Closes the cache, and returns what it has reported. */
async function reported(of: Cache<string>, changes: CacheChanges<string>): Promise<string[]> {
  await of.close()
  const all: string[] = []
  for await (const one of changes) all.push(`${one.type} ${one.path.slice(of.path.length)}`)
  return all.toSorted()
}

/** A program's wrapper of a client, with some members replaced. */
function wrapped(client: ZooKeeper, members: object): AnyZooKeeper {
  const view = Object.assign(client.chroot('/', { codec: 'bytes' }), members)
  return { chroot: () => view } as AnyZooKeeper
}

/** A wrapper whose streams have some members replaced. */
function withStreams(client: ZooKeeper, members: object): AnyZooKeeper {
  const view = client.chroot('/', { codec: 'bytes' })
  const changes: typeof view.changes = (...args) => Object.assign(view.changes(...args), members)
  return wrapped(client, { changes })
}

async function isWatching(client: ZooKeeper, at: string): Promise<boolean> {
  return await client.removeWatches(at).then(
    () => true,
    () => false,
  )
}

async function fill(writer: ZooKeeper, value: string): Promise<void> {
  const transaction = writer.transaction().create(path)
  for (const name of ['changed', 'removed', 'same']) transaction.create(`${path}/${name}`, value)
  await transaction.commit()
}

async function change(writer: ZooKeeper): Promise<void> {
  for (const value of ['1', '2']) await writer.set(`${path}/changed`, value)
  await writer.delete(`${path}/removed`)
  await writer.create(`${path}/added`)
}

async function createMembers(prefix: string): Promise<void> {
  const transaction = zk.transaction()
  for (let i = 0; i < 50; i++) transaction.create(`${path}/${prefix}${i}`)
  await transaction.commit()
}

const differences = ['added /added', 'changed /changed', 'removed /removed']

describe('a cache on the change stream', { timeout: 60_000 }, () => {
  for (const loss of ['connection', 'session'])
    it(`receives only what it missed after the loss of its ${loss}`, async () => {
      await fill(zk, largeValue)
      await using reader = steered(server)
      const { client, world } = reader
      const tree = cache(client, path)
      await tree.ready()
      const changes = tree.changes()
      world.disconnect()
      if (loss === 'session') await server.expire(client)
      await change(zk)
      world.connectTo(server)
      await until(() => tree.zxid >= zk.lastZxid)
      assert.ok(tree.isExact)
      assert.equal(tree.get(`${path}/changed`), '2')
      assert.deepEqual(await reported(tree, changes), differences)
      assert.equal(world.ops.filter((op) => readOps.has(op)).length, 0)
      assert.ok(world.receivedBytes < largeValue.length, `${world.receivedBytes} bytes arrived`)
    })

  it('passes over forgotten values without reporting their nodes as invalid', async () => {
    await using own = await startServer()
    await using writer = new ZooKeeper(own.connectString, {}, nodeWorld)
    await fill(writer, '0')
    await using reader = steered(own)
    await using tree = cache(reader.client, path)
    await tree.ready()
    const reading = (async () => {
      for await (const { type } of tree.changes()) assert.notEqual(type, 'invalid')
    })()
    reader.world.disconnect()
    await writer.set(`${path}/changed`, 'secret')
    await writer.set(`${path}/same`, largeValue.repeat(50))
    await writer.set(`${path}/changed`, 'new')
    await until(async () => (await askToForget(writer, path)).code === 'ok')
    reader.world.connectTo(own)
    await until(() => tree.get(`${path}/changed`) === 'new')
    await tree.close()
    await reading
  })

  it('keeps a configuration and a provider current through a reconnection', async () => {
    const schema = { parse: (value: unknown) => value as string }
    const discovery = serviceDiscovery(zk, path)
    await discovery.register({ name: 'api', id: 'a', payload: largeValue })
    await zk.create(`${path}/changed`, '"1"')
    await zk.create(`${path}/same`, JSON.stringify(largeValue))
    await using reader = steered(server)
    const { client, world } = reader
    await using changed = config(client, `${path}/changed`, { schema })
    await using same = config(client, `${path}/same`, { schema })
    await using provider = serviceDiscovery(client, path).provider('api')
    await Promise.all([changed.ready(), same.ready(), provider.ready()])
    world.disconnect()
    await zk.set(`${path}/changed`, '"2"')
    await discovery.register({ name: 'api', id: 'b' })
    world.connectTo(server)
    await until(() => changed.value === '2' && provider.instances.length === 2)
    await client.sync()
    assert.equal(world.ops.filter((op) => readOps.has(op)).length, 0)
    assert.ok(world.receivedBytes < largeValue.length, `${world.receivedBytes} bytes arrived`)
  })

  it('is exact whenever it reports a change, also in a transaction of several pages', async () => {
    await zk.create(path)
    await using tree = cache(other, path)
    await tree.ready()
    const first = tree.changes().next()
    const transaction = zk.transaction()
    for (let i = 0; i < 60; i++) transaction.create(`${path}/${i}`, largeValue)
    await transaction.commit()
    await first
    assert.deepEqual([tree.size, tree.isExact], [61, true])
  })

  it('lets the readers of its changes run before ready() and sync() resolve', async () => {
    await zk.create(path)
    await createMembers('a')
    await using detector = failureDetector(zk, path)
    await detector.ready()
    assert.equal(detector.members.size, 50)
    await using tree = cache(zk, path)
    await tree.ready()
    const paths: string[] = []
    void (async () => {
      for await (const one of tree) paths.push(one.path)
    })()
    await Promise.all([createMembers('b'), tree.sync()])
    assert.equal(paths.length, 50)
  })

  it('is caught up without a request if it has all that its client has seen', async () => {
    await using memory = await startInMemoryServer()
    const client = await memory.client()
    await using tree = cache(client, path)
    await tree.sync()
    memory.isolate(client)
    assert.equal(await tree.caughtUp(), client.lastZxid)
  })

  it('drops a value that it may no longer read, and finds the children of a node that opens', async () => {
    const owner = await server.client()
    await owner.addAuth('digest', 'bob:secret')
    await owner.create(path, 'secret', { acl: creatorAcl })
    await owner.create(`${path}/child`, 'open')
    await using tree = cache(other, path)
    const changes = tree.changes()
    await tree.ready()
    const { value: refused } = await changes.next()
    assert.equal(refused?.type === 'invalid' && (refused.error as ZooKeeperError).code, 'NoAuth')
    await owner.setAcl(path, openAcl)
    await tree.sync()
    assert.deepEqual([tree.get(path), tree.get(`${path}/child`)], ['secret', 'open'])
    await owner.setAcl(`${path}/child`, creatorAcl)
    await tree.sync()
    assert.deepEqual([tree.size, tree.get(`${path}/child`)], [2, undefined])
  })

  it('lists again and reports the differences when its cursor has expired', async () => {
    await using brief = await startServer({ settings: { 'quorate.history.maxSizeMb': 1 } })
    const writer = await brief.client()
    await fill(writer, '')
    await writer.create('/noise')
    await using reader = steered(brief)
    const tree = cache(reader.client, path)
    await tree.ready()
    const changes = tree.changes()
    reader.world.disconnect()
    await change(writer)
    await using probe = writer.changes(path)
    await probe.opened()
    const from = probe.cursor
    await until(async () => {
      await writer.set('/noise', largeValue.repeat(50))
      await using resumed = writer.changes(path, { from })
      return await resumed.opened().then(
        () => false,
        ({ code }) => code === 'CursorExpired',
      )
    })
    reader.world.connectTo(brief)
    await tree.sync()
    assert.deepEqual(await reported(tree, changes), differences)
    assert.ok(!reader.world.ops.includes('addWatch'))
  })

  it('follows its client to other histories, and to servers with and without the stream', async () => {
    const valueOf = new Map<TestServer, string>()
    await using servers = new AsyncDisposableStack()
    // The nodes of all servers have the same zxids. Each server is ahead of the previous one, or the client would refuse it.
    for (const [i, settings] of [{}, {}, withoutStream, {}].entries()) {
      const next = servers.use(await startServer({ settings }))
      const writer = await next.client()
      await fill(writer, `${i}`)
      await Promise.all(Array.from({ length: 10 * i }, (_, n) => writer.create(`/${n}`)))
      valueOf.set(next, `${i}`)
    }
    await using reader = steered([...valueOf.keys()][0])
    const { client, world } = reader
    await using tree = cache(client, path)
    const watched = []
    for (const [next, value] of valueOf) {
      await tree.ready()
      world.disconnect()
      world.connectTo(next)
      await until(() => tree.get(`${path}/same`) === value)
      await client.set(`${path}/changed`, `own ${value}`)
      await tree.caughtUp()
      assert.equal(tree.get(`${path}/changed`), `own ${value}`)
      watched.push(world.ops.includes('addWatch'))
    }
    assert.deepEqual(watched, [false, false, true, false])
    assert.equal(await isWatching(client, path), false)
  })

  it('uses a watch through a wrapper of the client that lacks the stream', async () => {
    await zk.create(path, 'a')
    await using tree = cache(wrapped(other, { changes: undefined }), path)
    await tree.ready()
    assert.equal(tree.get(path), 'a')
    assert.ok(await isWatching(other, path))
  })

  for (const code of ['Overloaded', 'ReplyTooLarge', 'CursorExpired'] as const)
    it(`uses a watch if its listing fails with ${code}`, async () => {
      await zk.create(path, 'a')
      const failing = { nextBatch: () => Promise.reject(new ZooKeeperError(code)) }
      await using tree = cache(withStreams(other, failing), path)
      await tree.ready()
      assert.equal(tree.get(path), 'a')
    })

  it('uses a watch if the stream does not catch up although the server answers', async () => {
    await using memory = await startInMemoryServer()
    const client = await memory.client()
    await using tree = cache(withStreams(client, { caughtUp: () => new Promise(() => {}) }), path)
    await tree.ready()
    await client.create('/elsewhere')
    const synced = tree.sync()
    await memory.advance(3_000)
    assert.equal(await synced, client.lastZxid)
    assert.ok(await isWatching(client, path))
  })

  it('stays on the stream while the server does not answer', async () => {
    await using memory = await startInMemoryServer()
    const client = await memory.client({ timeout: 30_000 })
    await using tree = cache(client, path)
    await tree.ready()
    await client.create('/elsewhere')
    memory.pause()
    const caughtUp = tree.caughtUp()
    await memory.advance(8_000)
    memory.resume()
    await memory.advance(8_000)
    await caughtUp
    assert.equal(await isWatching(client, path), false)
  })
})
