/** Closing a client, with or without ending its session. */
import assert from 'node:assert/strict'
import { getEventListeners } from 'node:events'
import { describe, it } from 'node:test'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { ZooKeeper } from '../../src/index.ts'
import { FakeWorld } from '../support/fake-world.ts'
import { dataBody, pathBody, statBody } from '../support/records.ts'
import { settled } from '../support/settled.ts'
import { setClient, useClient, world, zk } from '../support/fake-client.ts'

const timeout = 30_000

useClient('a:1,b:2,c:3', { timeout })

/** Plays the server: every pending request succeeds. */
async function answerAll(): Promise<void> {
  for (const { xid } of await world.sentRequests())
    world.lastLink.reply(xid, { body: new Uint8Array(4) })
  await world.settle()
}

/** Answers the pending create, and returns the requests that follow it. */
async function createAnswered(): Promise<ReturnType<FakeWorld['lastLink']['requests']>[number]> {
  const [create] = await world.sentRequests()
  await world.reply(create.xid, { body: pathBody('/a') })
  return world.lastLink.requests()[0]
}

async function readTwice(client: ZooKeeper): Promise<void> {
  await client.exists('/a')
  await client.exists('/b')
}

describe('closing', () => {
  it('waits for the answers that are due, and reports the server', async () => {
    await world.connect(zk)
    const create = zk.create('/a')
    const closed = zk.close()
    await assert.rejects(zk.get('/a'), { code: 'Closed' })
    const last = await createAnswered()
    assert.equal(last.type, OpCode.closeSession)
    world.lastLink.reply(last.xid)
    await closed
    assert.equal(await create, '/a')
    assert.equal(zk.state, 'closed')
    assert.ok(world.lastLink.isClosed)
    assert.equal(world.alarmCount, 0)
  })

  it('ends when the server is gone meanwhile', async () => {
    await world.connect(zk)
    const set = settled(zk.set('/a', 'x'))
    const closed = zk.close()
    await world.settle()
    world.lastLink.break()
    await closed
    assert.equal(zk.state, 'closed')
    assert.equal(set.error?.code, 'ConnectionLoss')
    assert.equal(world.alarmCount, 0, 'nothing keeps the process')
  })

  it('ends a stream', async () => {
    await world.connect(zk)
    const stream = zk.watch('/a')
    const next = stream.next()
    const closed = zk.close()
    await answerAll()
    await answerAll()
    await closed
    assert.deepEqual(await next, { done: true, value: undefined })
  })

  it('lets go of the signal of a stream, which may live as long as the process', async () => {
    await world.connect(zk)
    const { signal } = new AbortController()
    const refused = zk.watch('no path', { signal })
    await assert.rejects(refused.next(), { code: 'BadArguments' })
    zk.watch('/a', { signal })
    const closed = zk.close()
    await answerAll()
    await closed
    assert.deepEqual(getEventListeners(signal, 'abort'), [])
  })

  it('rejects the calls that get no connection for a third of the timeout', async () => {
    const get = settled(zk.get('/a'))
    const closed = zk.close()
    await world.advance(timeout / 3 - 1)
    assert.equal('error' in get, false)
    await world.advance(1)
    await closed
    assert.equal(get.error?.code, 'Closed')
    assert.ok(world.lastLink.isClosed)
    assert.equal(world.alarmCount, 0)
  })

  it('does not wait for what nobody waits for', async () => {
    const stream = zk.watch('/a')
    await zk.close()
    assert.deepEqual(await stream.next(), { done: true, value: undefined })
  })

  it('is done at once where that is wanted', async () => {
    const get = settled(zk.get('/a'))
    const patient = zk.close()
    const closed = zk.close({ deadlineMs: 0 })
    await world.advance(0)
    await Promise.all([patient, closed])
    assert.equal(get.error?.code, 'Closed')
  })

  it('is done at once where that is wanted later, while a silent server is to answer', async () => {
    await world.connect(zk)
    const patient = zk.close()
    await world.settle()
    const closed = settled(zk.close({ deadlineMs: 0 }))
    await world.advance(0)
    assert.ok('value' in closed)
    await patient
    assert.equal(world.alarmCount, 0)
  })

  it('lets a call finish that was made before there was a connection', async () => {
    const create = zk.create('/a', 'x')
    const closed = zk.close()
    await world.accept()
    const [request] = world.lastLink.requests()
    world.lastLink.reply(request.xid, { body: pathBody('/a') })
    assert.equal(await create, '/a')
    await answerAll()
    await closed
  })

  it('lets a call finish over a lost connection', async () => {
    await world.connect(zk)
    const get = zk.get('/a')
    const closed = zk.close()
    await world.settle()
    await world.dropConnection(100)
    await world.accept()
    const [request] = world.lastLink.requests()
    world.lastLink.reply(request.xid, { body: dataBody('x') })
    assert.equal(await get, 'x')
    await answerAll()
    await closed
  })

  it('lets calls finish with all their steps though the hook of a renewal is refused its next one', async () => {
    setClient('a:1', { timeout, onExpired: readTwice })
    await world.connect(zk)
    await world.replaceSession({ id: 2n })
    const created = zk.create('/c/d', '', { createParents: true })
    const closed = zk.close()
    const [exists, create] = await world.sentRequests()
    await world.reply(exists.xid, { body: statBody })
    world.lastLink.reply(create.xid, { err: ErrorCode.NoNode })
    for (const path of ['/c', '/c/d']) {
      const [next] = await world.sentRequests()
      assert.equal(next?.type, OpCode.create)
      world.lastLink.reply(next.xid, { body: pathBody(path) })
    }
    assert.equal(await created, '/c/d')
    await answerAll()
    await closed
  })

  it('does nothing to a client that was never used', async () => {
    await zk.close()
    assert.equal(world.links.length, 0)
    assert.equal(zk.state, 'closed')
  })
})

describe('disposing of a client', () => {
  for (const [outage, begin] of Object.entries({
    'no server accepts the session': () => {},
    'the server is silent': () => world.connect(zk),
  }))
    it(`rejects the pending calls after three seconds if ${outage}`, async () => {
      await begin()
      const set = settled(zk.set('/a', 'x'))
      const disposed = zk[Symbol.asyncDispose]()
      await world.advance(2_999)
      assert.deepEqual(set, {})
      await world.advance(1)
      await disposed
      assert.equal(set.error?.code, 'Closed')
      assert.deepEqual([zk.state, world.lastLink.isClosed, world.alarmCount], ['closed', true, 0])
    })

  it('waits for as long as a slow server keeps answering', async () => {
    await world.connect(zk)
    const sets = Array.from({ length: 5 }, () => zk.set('/a', 'x'))
    const disposed = zk[Symbol.asyncDispose]()
    for (const { xid } of await world.sentRequests()) {
      await world.advance(2_900)
      await world.reply(xid, { body: statBody })
    }
    await answerAll()
    await Promise.all([...sets, disposed])
    assert.equal(world.alarmCount, 0)
  })

  it('does not mistake a pause of this process for an outage', async () => {
    await world.connect(zk)
    const sets = [zk.set('/a', 'x'), zk.set('/a', 'y')]
    const disposed = zk[Symbol.asyncDispose]()
    const [first, second] = await world.sentRequests()
    world.stall(5_000)
    world.step(0, () => world.lastLink.reply(first.xid, { body: statBody }))
    await world.advance(1_000)
    await world.reply(second.xid, { body: statBody })
    await answerAll()
    await Promise.all([...sets, disposed])
  })
})

describe('handing over', () => {
  it('waits for the answers that are due, and leaves the session alive', async () => {
    await world.connect(zk)
    const create = zk.create('/a')
    const handed = zk.handOver()
    await assert.rejects(zk.get('/a'), { code: 'Closed' })
    const last = await createAnswered()
    world.lastLink.reply(last.xid, { body: statBody })
    const { id, password } = await handed
    assert.deepEqual([id, [...password]], [0x1234n, Array.from({ length: 16 }, () => 7)])
    assert.equal(await create, '/a')
    assert.equal(zk.state, 'closed')
    assert.ok(world.lastLink.isClosed)
    assert.equal(world.alarmCount, 0)
  })

  it('works between two connections, and not without a session', async () => {
    await assert.rejects(new ZooKeeper('a', {}, world).handOver(), { code: 'Closed' })
    await world.connect(zk)
    world.lastLink.break()
    assert.equal((await zk.handOver()).id, 0x1234n)
    await assert.rejects(zk.get('/a'), { code: 'Closed' })
  })
})
