import assert from 'node:assert/strict'
import { beforeEach, describe, it } from 'node:test'
import { pathWatchRequest } from '@quorate/protocol/client/client-records'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { EventType } from '@quorate/protocol/client/watch-event'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { SessionLoss, ZooKeeper } from '../../src/index.ts'
import { FakeWorld, typesOf } from '../support/fake-world.ts'
import { dataBody, pathBody, statBody } from '../support/records.ts'
import { useFakeWorld, world } from '../support/fake-client.ts'

const timeout = 30_000

useFakeWorld()

function membership(version: number, ...hosts: readonly string[]): Uint8Array {
  const lines = hosts.map((host, i) => `server.${i + 1}=${host}:2888:3888:participant;2181`)
  return dataBody([...lines, `version=${version.toString(16)}`].join('\n'))
}

async function answerConfig(config: Uint8Array): Promise<void> {
  const read = (await world.sentRequests()).find((request) => request.type === OpCode.getData)
  assert.ok(read !== undefined)
  const { path, watch } = read.body(pathWatchRequest)
  assert.deepEqual([path, watch], ['/zookeeper/config', true])
  await world.reply(read.xid, { body: config })
}

describe('a client that follows the configuration', () => {
  let zk: ZooKeeper
  let states: string[]

  async function start(servers: string, config: Uint8Array): Promise<void> {
    zk = new ZooKeeper(servers, { timeout, followConfig: true }, world)
    states = []
    zk.on('state', ({ state }) => states.push(state))
    await world.connect(zk)
    await answerConfig(config)
  }

  it('goes over to members that it was not told of when its own server leaves', async () => {
    await start('one', membership(1, 'one'))
    world.lastLink.event(EventType.nodeDataChanged, '/zookeeper/config')
    await answerConfig(membership(2, 'two'))
    assert.deepEqual(world.lastLink.server, { host: 'two', port: 2181 })
    const { sessionId } = world.lastLink.accept()
    assert.equal(sessionId, zk.sessionId)
    await world.settle()
    await world.reply(Xid.setWatches)
    assert.ok(world.links[0].isClosed)
    assert.deepEqual(states, ['connecting', 'connected'])
  })

  it('stays when nothing has changed, and when a server is behind', async () => {
    await start('one', membership(2, 'one'))
    world.lastLink.event(EventType.nodeDataChanged, '/zookeeper/config')
    await answerConfig(membership(1, 'two'))
    assert.equal(zk.state, 'connected')
    assert.equal(world.links.length, 1)
  })

  it('cuts off no call: it leaves when the answers are there, and later calls wait', async () => {
    await start('one', membership(1, 'one'))
    world.lastLink.event(EventType.nodeDataChanged, '/zookeeper/config')
    await world.settle()
    const set = zk.set('/a', 'x')
    const requests = await world.sentRequests()
    assert.deepEqual(typesOf(requests), [OpCode.getData, OpCode.setData])
    await world.reply(requests[0].xid, { body: membership(2, 'two') })
    const get = zk.get('/a')
    assert.deepEqual(await world.sentRequests(), [])
    assert.equal(zk.state, 'connected')

    world.lastLink.reply(requests[1].xid, { body: statBody })
    assert.equal((await set).version, 5)
    assert.equal(world.lastLink.server.host, 'two')
    await world.accept()
    assert.deepEqual(typesOf(world.lastLink.requests()), [OpCode.setWatches])
    await world.reply(Xid.setWatches)
    await world.replyToNext({ body: dataBody('x') })
    assert.equal(await get, 'x')
  })

  it('keeps its list when the configuration names no client ports, or may not be read', async () => {
    await start('one', dataBody('server.1=one:2888:3888:participant\nversion=1'))
    assert.equal(zk.state, 'connected')
    world.lastLink.event(EventType.nodeDataChanged, '/zookeeper/config')
    await world.replyToNext({ err: -102 })
    await world.settle()
    assert.equal(zk.state, 'connected')
    assert.equal(world.links.length, 1)
  })

  it('leaves the server of a new session, too, by what the lost one had asked for', async () => {
    zk = new ZooKeeper('one', { timeout, followConfig: true, onExpired: 'renew' }, world)
    await world.connect(zk)
    await world.replaceSession({ id: 2n })
    for (const { xid } of world.lastLink.requests())
      world.lastLink.reply(xid, { body: membership(1, 'two') })
    await world.settle()
    assert.equal(world.lastLink.server.host, 'two')
  })

  it('closes though its own server leaves while the end of the session waits for a write', async () => {
    zk = new ZooKeeper('one', { timeout, followConfig: true, onExpired: 'renew' }, world)
    const created = zk.create('/k', 'x', { ephemeral: true, keep: true })
    await world.accept()
    const [create] = world.lastLink.requests()
    world.lastLink.reply(create.xid, { body: pathBody('/k') })
    await created
    await world.replaceSession({ id: 2n, outcomes: { writesMax: 1, zxid: 100 } })
    const closed = zk.close()
    const [restored, ...reads] = await world.sentRequests()
    assert.equal(restored.type, OpCode.create)
    for (const [i, { type, xid }] of reads.entries()) {
      assert.equal(type, OpCode.getData)
      await world.reply(xid, { body: membership(i + 1, `next${i}`) })
    }
    await world.settle()
    world.lastLink.reply(restored.xid, { body: pathBody('/k') })
    const [last] = await world.sentRequests()
    assert.equal(last?.type, OpCode.closeSession)
    world.lastLink.reply(last.xid)
    await closed
  })
})

describe('a session on a server that is cut off from its ensemble', () => {
  let zk: ZooKeeper

  beforeEach(async () => {
    zk = new ZooKeeper('a,b', { timeout, readOnly: true }, world)
    await world.connect(zk, { id: 1n, readOnly: true })
  })

  /** The link that the search for a read-write server opened last, and what it sent. */
  async function asked(): Promise<FakeWorld['lastLink']> {
    const link = world.lastLink
    assert.equal(zk.isReadOnly, true)
    link.connect()
    await world.settle()
    assert.deepEqual(link.writes.at(-1), utf8Encode('isro'))
    return link
  }

  it('looks for one that takes changes, with pauses that grow, and goes there', async () => {
    await world.advance(100)
    const first = await asked()
    first.receive(utf8Encode('ro'))
    await world.advance(199)
    assert.equal(world.links.length, 2)
    await world.advance(1)
    const second = await asked()
    assert.notEqual(second.server.host, first.server.host)
    second.receive(utf8Encode('r'), utf8Encode('w'))
    await world.settle()
    assert.ok(first.isClosed && second.isClosed)

    assert.equal(world.lastLink.server.host, second.server.host)
    const { sessionId } = world.lastLink.accept({ id: 2n })
    assert.equal(sessionId, 0n, 'no other server knows the session of one that is cut off')
    await world.settle()
    assert.deepEqual([zk.isReadOnly, zk.sessionId, zk.state], [false, 2n, 'connected'])
    await world.advance(timeout / 4)
    assert.equal(world.links.length, 4)
  })

  it('continues looking when a server does not answer, and when it cannot be reached', async () => {
    await world.advance(100)
    const silent = await asked()
    await world.advance(1000)
    assert.ok(silent.isClosed)
    await world.advance(200)
    world.lastLink.break(new Error('refused'))
    await world.advance(400)
    const third = await asked()
    third.receive(utf8Encode('rw'))
    await world.settle()
    world.lastLink.accept({ id: 2n })
    assert.equal(zk.isReadOnly, false)
  })

  it('comes back for its watches after a time without any server, though nobody calls', async () => {
    const changes = zk.watch('/a')
    await world.replyToNext({ body: new Uint8Array(4) })
    const idle = Promise.withResolvers<void>()
    zk.on('state', ({ state }) => {
      if (state === 'idle') idle.resolve()
    })
    for (let ms = 0; ms < timeout * 2; ms += 500) {
      if (!world.lastLink.isClosed) world.lastLink.break()
      await world.advance(500)
    }
    await idle.promise
    if (world.lastLink.isClosed) await world.advance(1000)
    await world.accept({ id: 2n })
    assert.equal(world.lastLink.requests()[0].type, OpCode.setWatches2)
    assert.equal((await changes.next()).value?.type, 'gap')
  })

  it('stops looking when it ends', async () => {
    await world.advance(100)
    const search = await asked()
    const closed = zk.close({ deadlineMs: 10 })
    await world.advance(10)
    await closed
    assert.ok(search.isClosed)
    assert.equal(world.alarmCount, 0)
  })
})

it('a session of the whole ensemble stays what it is on a server that is cut off', async () => {
  const other = new ZooKeeper('a,b', { timeout, readOnly: true }, world)
  other.connect()
  world.lastLink.accept({ id: 7n })
  await world.dropConnection(100)
  world.lastLink.accept({ id: 7n, readOnly: true })
  await world.dropConnection(100)
  assert.equal(world.lastLink.accept({ id: 7n }).sessionId, 7n)
})

it('a session that a read-only server does not know is asked for at the others', async () => {
  const session = { id: 7n as SessionId, password: new Uint8Array(16) }
  const other = new ZooKeeper('a,b', { timeout, readOnly: true, session }, world)
  other.connect()
  world.lastLink.accept({ id: 0n, timeOut: 0, readOnly: true })
  await world.advance(100)
  assert.equal(other.state, 'connecting')
  assert.equal(world.lastLink.accept({ id: 7n }).sessionId, 7n)
  assert.equal(other.state, 'connected')
})

it('a session that no server but read-only ones can be asked for is lost as they do not serve', async () => {
  const other = new ZooKeeper('a,b', { timeout, readOnly: true, onExpired: 'end' }, world)
  other.connect()
  world.lastLink.accept({ id: 7n })
  world.lastLink.break()
  while (other.state !== 'expired') {
    await world.advance(100)
    if (!world.lastLink.isClosed) world.lastLink.accept({ id: 0n, timeOut: 0, readOnly: true })
  }
  await assert.rejects(other.get('/'), ({ cause }: Error) => {
    assert.ok(cause instanceof SessionLoss)
    assert.equal(cause.reason, 'notServing')
    return true
  })
})

for (const [reason, turnsAwayMax] of [
  ['notServing', Infinity],
  ['silence', 1],
] as const)
  it(`one of three servers turns a client away ${turnsAwayMax} times, whenever its turn is: ${reason}`, async () => {
    for (let sessionMs = 1_000; sessionMs <= 2_000; sessionMs += 100)
      for (const running of ['a', 'b', 'c']) {
        const own = new FakeWorld()
        own.random.next = () => 0.99
        const other = new ZooKeeper('a,b,c', { timeout: sessionMs, onExpired: 'end' }, own)
        other.connect()
        own.lastLink.accept({ timeOut: sessionMs })
        own.lastLink.break()
        for (let count = 0; other.state !== 'expired'; await own.advance(10)) {
          const link = own.lastLink
          if (link.isClosed) continue
          if (link.server.host === running && count++ < turnsAwayMax) link.connect()
          link.break()
        }
        await assert.rejects(other.get('/'), ({ cause }: Error) => {
          assert.equal((cause as SessionLoss).reason, reason, `${running}, ${sessionMs} ms`)
          return true
        })
      }
  })
