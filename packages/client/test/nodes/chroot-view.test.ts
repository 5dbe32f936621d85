import assert from 'node:assert/strict'
import { beforeEach, describe, it } from 'node:test'
import {
  createRequest,
  getEphemeralsRequest,
  getEphemeralsResponse,
  pathWatchRequest,
  watchTypeRequest,
} from '@quorate/protocol/client/client-records'
import { multiRequest } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { EventType, WatcherType } from '@quorate/protocol/client/watch-event'
import { encode } from '@quorate/protocol/jute/codec'
import { ZooKeeper } from '../../src/index.ts'
import { dataBody, pathBody } from '../support/records.ts'
import { useClient, world, zk } from '../support/fake-client.ts'

let view: ZooKeeper<'json'>

useClient('a:1/top')
beforeEach(async () => {
  view = zk.chroot('/app', { codec: 'json' })
  await world.connect(zk)
})

async function listedWith(
  listed: Promise<readonly string[]>,
  ...ephemerals: readonly string[]
): Promise<readonly [string | null, readonly string[]]> {
  const [request] = await world.sentRequests()
  world.lastLink.reply(request.xid, { body: encode(getEphemeralsResponse, { ephemerals }) })
  return [request.body(getEphemeralsRequest).prefixPath, await listed]
}

describe('a chroot view', () => {
  it('shares the session, below its own root and with its own codec', async () => {
    const created = view.create('/a', { k: 1 })
    const [request] = await world.sentRequests()
    const { path, data } = request.body(createRequest)
    assert.deepEqual([path, String(data && Buffer.from(data))], ['/top/app/a', '{"k":1}'])
    world.lastLink.reply(request.xid, { body: pathBody('/top/app/a') })
    assert.equal(await created, '/a')
    assert.equal(view.sessionId, zk.sessionId)
    assert.equal(world.links.length, 1)
  })

  it('keeps sequential nodes of its root inside of it, in transactions as well', async () => {
    const created = view.create('/', 1, { sequential: true })
    const [request] = await world.sentRequests()
    assert.equal(request.body(createRequest).path, '/top/app/')
    world.lastLink.reply(request.xid, { body: pathBody('/top/app/0000000007') })
    assert.equal(await created, '/0000000007')

    void view.transaction().create('/', 1, { sequential: true }).commit()
    await world.settle()
    const [{ path }] = world.lastLink.requests()[0].body(multiRequest)
    assert.equal(path, '/top/app/')
  })

  it('can be made from a view', async () => {
    void view.chroot('/b').get('/c')
    await world.settle()
    assert.equal(world.lastLink.requests()[0].body(pathWatchRequest).path, '/top/app/b/c')
  })

  it('on the root of its origin changes nothing', async () => {
    void zk.chroot('/').get('/c')
    await world.settle()
    assert.equal(world.lastLink.requests()[0].body(pathWatchRequest).path, '/top/c')
    assert.throws(() => zk.chroot('app'), { code: 'BadArguments' })
  })

  it('lists the ephemeral nodes inside of it alone, by a prefix that is a plain text', async () => {
    assert.deepEqual(
      await listedWith(view.ephemerals(), '/top/app', '/top/app/e1', '/top/app2/e2', '/top/app2'),
      ['/top/app', ['/', '/e1']],
    )
    assert.deepEqual(await listedWith(view.ephemerals('/e'), '/top/app/e1', '/top/app/e2/f'), [
      '/top/app/e',
      ['/e1', '/e2/f'],
    ])
    const whole = new ZooKeeper('a:1', {}, world)
    whole.connect()
    world.lastLink.accept()
    assert.deepEqual(await listedWith(whole.ephemerals(), '/top/e'), ['/', ['/top/e']])
  })

  it('hears of its own watches, by its own paths, and of the state of the session', async () => {
    const seen: string[] = []
    zk.on('change', ({ path }) => seen.push(`origin ${path}`))
    view.on('change', ({ path }) => seen.push(`view ${path}`))
    view.on('state', ({ state }) => seen.push(state))
    const listener = ({ path }: { readonly path: string }): void => void seen.push(`called ${path}`)
    const reads = [
      view.get('/a', { watch: listener }),
      view.get('/a', { watch: listener }),
      zk.get('/b', { watch: true }),
    ]
    for (const { xid } of await world.sentRequests())
      world.lastLink.reply(xid, { body: dataBody('1') })
    await Promise.all(reads)
    world.lastLink.event(EventType.nodeDataChanged, '/top/app/a')
    await world.settle()
    assert.deepEqual(seen, ['view /a', 'called /a'])

    world.lastLink.event(EventType.nodeDataChanged, '/top/b')
    world.lastLink.break()
    await world.settle()
    assert.deepEqual(seen.slice(2), ['origin /b', 'disconnected'])
  })

  it('ends alone when it is closed: its streams and its calls, and not the session', async () => {
    const changes = view.watch('/a')
    const next = changes.next()
    await world.replyToNext({ body: new Uint8Array(4) })
    const closed = view.close()
    const [removal] = await world.sentRequests()
    assert.equal(removal.type, OpCode.removeWatches)
    world.lastLink.reply(removal.xid)
    await closed
    assert.deepEqual(await next, { done: true, value: undefined })
    await assert.rejects(view.get('/a'), { code: 'Closed' })
    await assert.rejects(view.addAuth('digest', 'x'), { code: 'Closed' })
    assert.equal(zk.state, 'connected')

    const get = zk.get('/a')
    await world.replyToNext({ body: dataBody('x') })
    assert.equal(await get, 'x')
  })

  it('takes its other watches away when it is closed, and leaves those of its origin', async () => {
    const seen: string[] = []
    zk.on('change', ({ path }) => seen.push(path))
    const reads = [
      view.get('/a', { watch: true }),
      view.get('/b', { watch: true }),
      zk.chroot('/app', { codec: 'json' }).get('/b', { watch: ({ path }) => seen.push(path) }),
    ]
    for (const { xid } of await world.sentRequests())
      world.lastLink.reply(xid, { body: dataBody('1') })
    await Promise.all(reads)
    const closed = view.close()
    const removals = await world.sentRequests()
    assert.deepEqual(
      removals.map((request) => request.body(watchTypeRequest)),
      [{ path: '/top/app/a', type: WatcherType.data }],
    )
    for (const { xid } of removals) world.lastLink.reply(xid)
    await closed
    world.lastLink.event(EventType.nodeDataChanged, '/top/app/b')
    await world.settle()
    assert.deepEqual(seen, ['/b'])
  })

  it('takes away the watches, too, that the server had not set yet when it was closed', async () => {
    const seen: string[] = []
    const listener = ({ path }: { readonly path: string }): void => void seen.push(path)
    const added = view.addWatch('/a', { listener })
    const read = view.get('/b', { watch: listener })
    const [addition, get] = await world.sentRequests()
    await view.close()
    world.lastLink.reply(addition.xid, { body: new Uint8Array(4) })
    world.lastLink.reply(get.xid, { body: dataBody('1') })
    await Promise.all([added, read])
    await world.settle()
    const removals = world.lastLink.requests().filter(({ type }) => type === OpCode.removeWatches)
    assert.deepEqual(
      removals.map((request) => request.body(watchTypeRequest)),
      [
        { path: '/top/app/a', type: WatcherType.any },
        { path: '/top/app/b', type: WatcherType.data },
      ],
    )
    world.lastLink.event(EventType.nodeDataChanged, '/top/app/a')
    world.lastLink.event(EventType.nodeDataChanged, '/top/app/b')
    await world.settle()
    assert.deepEqual(seen, [])
  })

  it('ends with the session', async () => {
    const closed = zk.close()
    await assert.rejects(view.get('/a'), { code: 'Closed' })
    await world.settle()
    world.lastLink.reply(world.lastLink.requests()[0].xid)
    await closed
    assert.equal(view.state, 'closed')
  })
})
