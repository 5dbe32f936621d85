import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import {
  addWatchRequest,
  createRequest,
  pathWatchRequest,
  setWatches2Request,
  statResponse,
} from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { multiResponse } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { EventType } from '@quorate/protocol/client/watch-event'
import { encode } from '@quorate/protocol/jute/codec'
import {
  type OnExpired,
  SessionLoss,
  type SessionRenewal,
  ZooKeeperError,
  type ZooKeeperOptions,
} from '../../src/index.ts'
import { type Reply, type SeenRequest, nthXid, typesOf } from '../support/fake-world.ts'
import { dataBody, pathBody, someStat, statBody } from '../support/records.ts'
import { settled } from '../support/settled.ts'
import { setClient, useFakeWorld, world, zk } from '../support/fake-client.ts'

const timeout = 30_000

let states: string[]
let renewals: SessionRenewal[]

useFakeWorld()

async function start(options: ZooKeeperOptions<'utf8'>): Promise<void> {
  setClient('a:1', { timeout, ...options })
  states = []
  renewals = []
  zk.on('state', ({ state }) => states.push(state))
  zk.on('renewed', (renewal) => renewals.push(renewal))
  await world.connect(zk, { id: 1n })
}

async function answer(type: number, reply: Reply): Promise<SeenRequest> {
  const [request] = await world.sentRequests()
  assert.equal(request?.type, type)
  await world.reply(request.xid, reply)
  return request
}

async function keep(path: string, value: string): Promise<void> {
  const created = zk.create(path, value, { ephemeral: true, keep: true })
  await answer(OpCode.create, { body: pathBody(path) })
  await created
}

function ownedBy(id: bigint): Uint8Array {
  return encode(statResponse, { stat: { ...someStat, ephemeralOwner: id } })
}

describe('an expired session', () => {
  it('is the last one of a client that does not renew', async () => {
    await start({})
    await world.loseSession()
    const links = world.links.length
    await world.advance(timeout)
    assert.equal(world.links.length, links)
    await assert.rejects(zk.get('/a'), { code: 'SessionExpired' })
  })

  it('says why', async () => {
    await start({})
    await world.loseSession()
    await assert.rejects(zk.get('/a'), (error: ZooKeeperError) => {
      assert.ok(error.cause instanceof SessionLoss)
      assert.equal(error.cause.reason, 'closedElsewhere')
      assert.match(
        error.message,
        /Cause: a:1 does not know the session although a server responded 1\d\d ms ago/,
      )
      return true
    })
  })

  it('has expired when no server heard its client for the timeout, though the client heard one', async () => {
    await start({})
    await world.advance(timeout * 0.3)
    world.lastLink.event(EventType.nodeDataChanged, '/a')
    await world.dropConnection(timeout * 0.7)
    while (world.lastLink.isClosed) await world.advance(10)
    await world.accept({ id: 0n, timeOut: 0 })
    await assert.rejects(zk.get('/a'), (error: ZooKeeperError) => {
      assert.ok(error.cause instanceof SessionLoss)
      assert.equal(error.cause.reason, 'expiredByServer')
      assert.match(
        error.message,
        /Cause: a:1 expired the session: no request was answered for 30(?:\.\d)? s/,
      )
      return true
    })
  })

  it('is attributed to a pause of this process if there was one', async () => {
    await start({})
    world.stall(timeout * 1.5)
    await world.loseSession()
    await assert.rejects(zk.get('/a'), (error: ZooKeeperError) => {
      assert.ok(error.cause instanceof SessionLoss)
      assert.equal(error.cause.reason, 'stall')
      assert.equal(error.cause.stallMs, timeout * 1.5 - timeout / 3)
      return true
    })
  })

  it('rejects what was pending, and says of writes that were sent that nobody knows', async () => {
    await start({})
    const pending = Promise.allSettled([zk.get('/a'), zk.set('/b', 'x')])
    await world.settle()
    world.lastLink.break()
    const waiting = Promise.allSettled([zk.get('/c'), zk.set('/d', 'x')])
    await world.advance(100)
    world.lastLink.accept({ id: 0n, timeOut: 0 })
    const outcomes = [...(await pending), ...(await waiting)].map((outcome) => {
      assert.ok(outcome.status === 'rejected')
      const { code, applied } = outcome.reason as ZooKeeperError
      return [code, applied]
    })
    assert.deepEqual(outcomes[0], ['SessionExpired', 'no'])
    assert.equal(outcomes[1]?.[1], 'unknown')
    assert.deepEqual(outcomes.slice(2), [
      ['SessionExpired', 'no'],
      ['SessionExpired', 'no'],
    ])
  })
})

describe('a client that renews its session', () => {
  it('asks in the new one what was being read, and writes nothing again', async () => {
    await start({ onExpired: 'renew' })
    const asked = settled(zk.get('/a'))
    const sent = settled(zk.set('/b', 'x'))
    await world.settle()
    world.lastLink.break()
    const waiting = settled(zk.exists('/c'))
    const unsent = settled(zk.set('/d', 'x'))
    await world.advance(100)
    await world.accept({ id: 0n, timeOut: 0 })
    assert.deepEqual([sent.error?.applied, unsent.error?.code], ['unknown', 'SessionExpired'])
    assert.deepEqual([asked, waiting], [{}, {}])
    await world.accept({ id: 2n })
    const [first, second, ...more] = world.lastLink.requests()
    assert.deepEqual([first.type, second.type, more], [OpCode.getData, OpCode.exists, []])
    world.lastLink.reply(first.xid, { body: dataBody('x') })
    await world.reply(second.xid, { err: ErrorCode.NoNode })
    assert.deepEqual([asked.value, waiting.value], ['x', null])
  })

  it('opens a new session, which receives all calls made after the loss', async () => {
    await start({ onExpired: 'renew' })
    await world.loseSession()
    const get = zk.get('/a')
    const request = world.lastLink.accept({ id: 2n })
    assert.equal(request.sessionId, 0n)
    await answer(OpCode.getData, { body: dataBody('x') })
    assert.equal(await get, 'x')
    assert.equal(zk.sessionId, 2n)
    assert.deepEqual(states, [
      'connecting',
      'connected',
      'disconnected',
      'expired',
      'connecting',
      'connected',
    ])
    assert.deepEqual([renewals[0]?.previousSessionId, renewals[0]?.sessionId], [1n, 2n])
    assert.ok(renewals[0]?.cause instanceof SessionLoss)
  })

  it('keeps trying to connect even if no call is waiting', async () => {
    await start({ onExpired: 'renew' })
    for (let ms = 0; ms < timeout * 4; ms += 500) {
      if (!world.lastLink.isClosed) world.lastLink.break()
      await world.advance(500)
    }
    assert.ok(states.includes('expired') && states.includes('idle'))
    if (world.lastLink.isClosed) await world.advance(1000)
    await world.accept({ id: 2n })
    assert.equal(zk.state, 'connected')
    assert.equal(renewals.length, 1)
  })

  it('keeps asking for what it has seen, however long no server is found', async () => {
    await start({ onExpired: 'renew' })
    const get = zk.get('/a')
    await world.settle()
    world.lastLink.reply(nthXid(1), { zxid: 77, body: dataBody('x') })
    await get
    await world.loseSession()
    assert.equal(world.lastLink.open().lastZxidSeen, 77)
    world.lastLink.break()
    for (let ms = 0; !states.includes('idle'); ms += 500) {
      assert.ok(ms < timeout * 2)
      if (!world.lastLink.isClosed) world.lastLink.break()
      await world.advance(500)
    }
    if (world.lastLink.isClosed) await world.advance(1000)
    assert.equal(world.lastLink.open().lastZxidSeen, 77)
  })

  it('puts its watches back, with the zxid from which on changes were missed', async () => {
    await start({ onExpired: 'renew' })
    const get = zk.get('/a', { watch: true })
    const [{ xid }] = await world.sentRequests()
    world.lastLink.reply(xid, { zxid: 77, body: dataBody('x') })
    await get
    const stream = zk.watch('/b')
    await answer(OpCode.addWatch, { body: new Uint8Array(4) })
    await world.loseSession()
    world.lastLink.accept({ id: 2n })
    const request = await answer(OpCode.setWatches2, {})
    const { relativeZxid, dataWatches, persistentWatches } = request.body(setWatches2Request)
    assert.deepEqual([relativeZxid, dataWatches, persistentWatches], [77, ['/a'], ['/b']])
    assert.deepEqual((await stream.next()).value, { type: 'gap', path: '/b' })
  })

  it('starts the streams again that were about to start', async () => {
    await start({ onExpired: 'renew' })
    const stream = zk.watch('/b')
    await world.loseSession()
    world.lastLink.accept({ id: 2n })
    const request = await answer(OpCode.addWatch, { body: new Uint8Array(4) })
    assert.equal(request.body(addWatchRequest).path, '/b')
    assert.equal((await stream.next()).value?.type, 'gap')
  })

  it('keeps streams that are about to start while no server gives it another session', async () => {
    await start({ onExpired: 'renew' })
    const stream = zk.watch('/b')
    await world.loseSession()
    for (let ms = 0; !states.includes('idle'); ms += 1000) {
      assert.ok(ms < timeout * 2)
      await world.dropConnection(1000)
    }
    if (world.lastLink.isClosed) await world.advance(1000)
    world.lastLink.accept({ id: 2n })
    await answer(OpCode.addWatch, { body: new Uint8Array(4) })
    world.lastLink.event(EventType.nodeCreated, '/b')
    let seen = await stream.next()
    while (seen.value?.type === 'gap') seen = await stream.next()
    assert.equal(seen.value?.type, 'nodeCreated')
  })

  it('claims its identities again', async () => {
    await start({ onExpired: 'renew' })
    const auth = zk.addAuth('digest', 'bob:secret')
    await world.settle()
    world.lastLink.reply(-4)
    await auth
    await world.replaceSession({ id: 2n })
    assert.deepEqual(typesOf(world.lastLink.requests()), [OpCode.auth])
  })

  it('runs the hook until it succeeds', async () => {
    const failures = [new ZooKeeperError('ConnectionLoss'), new ZooKeeperError('Overloaded')]
    const seen: unknown[] = []
    const onExpired: OnExpired<'utf8'> = (client, { previousSessionId }) => {
      seen.push([client === zk, previousSessionId])
      const failure = failures.shift()
      if (failure !== undefined) throw failure
    }
    await start({ onExpired })
    await world.replaceSession({ id: 2n })
    await world.advance(1000)
    assert.deepEqual(seen, [
      [true, 1n],
      [true, 1n],
      [true, 1n],
    ])
    assert.equal(renewals.length, 1)
  })

  it('is closed when the hook fails for good', async () => {
    await start({ onExpired: () => Promise.reject(new Error('no such table')) })
    await world.loseSession()
    world.lastLink.accept({ id: 2n })
    await answer(OpCode.closeSession, {})
    assert.equal(zk.state, 'closed')
    await assert.rejects(zk.get('/a'), (error: ZooKeeperError) => {
      assert.equal(error.code, 'Closed')
      assert.match(String(error.cause), /no such table/)
      return true
    })
    assert.equal(renewals.length, 0)
  })

  it('runs the hook for the session that lived, when several are lost in a row', async () => {
    const seen: unknown[] = []
    await start({
      onExpired: (_, { sessionId, previousSessionId }) =>
        void seen.push([sessionId, previousSessionId]),
    })
    await keep('/k', 'x')
    await world.replaceSession({ id: 2n })
    await world.loseSession()
    world.lastLink.accept({ id: 3n })
    await answer(OpCode.create, { body: pathBody('/k') })
    await world.advance(200)
    assert.deepEqual(seen, [[3n, 2n]])
  })

  it('does not run the hook again for a session that was lost before it could be tried once more', async () => {
    const seen: unknown[] = []
    await start({
      onExpired(_, { previousSessionId }) {
        seen.push(previousSessionId)
        if (previousSessionId === 1n) throw new ZooKeeperError('ConnectionLoss')
      },
    })
    await world.loseSession()
    world.lastLink.accept({ id: 2n })
    // The next try is in some 600 ms.
    while (seen.length < 5) await world.advance(1)
    await world.loseSession()
    world.lastLink.accept({ id: 3n })
    await world.advance(1000)
    assert.deepEqual(seen.slice(5), [2n])
  })

  it('ends the hook of a session that is lost again, and does not let it continue in the next one', async () => {
    await start({
      async onExpired(client) {
        await client.get('/name')
        await client.create('/members/m-', '', { ephemeral: true, sequential: true })
      },
    })
    await world.replaceSession({ id: 2n })
    await world.loseSession()
    world.lastLink.accept({ id: 3n })
    const created: number[] = []
    for (let turn = 0; turn < 5; turn++) {
      for (const { xid, type } of await world.sentRequests()) {
        if (type === OpCode.create) created.push(xid)
        world.lastLink.reply(xid, {
          body: type === OpCode.create ? pathBody('/members/m-1') : dataBody('x'),
        })
      }
    }
    assert.equal(created.length, 1)
    assert.equal(renewals.length, 1)
  })

  it('is not told of as renewed when it was closed while the hook ran', async () => {
    const { promise, resolve } = Promise.withResolvers<void>()
    await start({ onExpired: () => promise })
    await world.replaceSession({ id: 2n })
    const closed = zk.close({ deadlineMs: 1 })
    await world.advance(1)
    await closed
    resolve()
    await world.settle()
    assert.deepEqual(renewals, [])
  })

  it('keeps the process no longer than it is open, whatever it would have tried again', async () => {
    await start({ onExpired: () => Promise.reject(new ZooKeeperError('ConnectionLoss')) })
    await keep('/k', 'x')
    await world.loseSession()
    world.lastLink.accept({ id: 2n })
    await answer(OpCode.create, { body: pathBody('/k') })
    const closed = zk.close()
    await answer(OpCode.closeSession, {})
    await closed
    assert.equal(world.alarmCount, 0)
  })

  it('ends when it is closed meanwhile', async () => {
    await start({ onExpired: 'renew' })
    await world.loseSession()
    await zk.close()
    assert.equal(zk.state, 'closed')
    assert.equal(world.alarmCount, 0)
    assert.equal(renewals.length, 0)
  })
})

describe('a kept ephemeral node', () => {
  it('comes back ahead of all other calls, with the value that was written last', async () => {
    await start({ onExpired: 'renew' })
    await keep('/k', 'first')
    const set = zk.set('/k', 'second')
    await answer(OpCode.setData, { body: statBody })
    await set
    await world.loseSession()
    void zk.get('/other')
    await world.accept({ id: 2n })
    const requests = world.lastLink.requests()
    assert.deepEqual(typesOf(requests), [OpCode.create, OpCode.getData])
    const { path, data, flags } = requests[0].body(createRequest)
    assert.deepEqual([path, String(data && Buffer.from(data)), flags], ['/k', 'second', 1])
    await world.reply(requests[0].xid, { body: pathBody('/k') })
    assert.deepEqual(renewals[0]?.unrestored, [])
  })

  it('stays away when this client deleted it, in a transaction as well', async () => {
    await start({ onExpired: 'renew' })
    await keep('/k', 'x')
    await keep('/l', 'x')
    const deleted = zk.delete('/k')
    await answer(OpCode.delete, {})
    const committed = zk.transaction().delete('/l').commit()
    await answer(OpCode.multi, { body: encode(multiResponse, [{ type: OpCode.delete }]) })
    await Promise.all([deleted, committed])
    await world.replaceSession({ id: 2n })
    assert.deepEqual(world.lastLink.requests(), [])
  })

  it('waits for the deletion of its predecessor, whose session the server has ended', async () => {
    await start({ onExpired: 'renew' })
    await keep('/k', 'x')
    await world.loseSession()
    world.lastLink.accept({ id: 2n })
    await answer(OpCode.create, { err: -110 })
    const exists = await answer(OpCode.exists, { body: ownedBy(1n) })
    assert.equal(exists.body(pathWatchRequest).path, '/k')
    await world.advance(100)
    await answer(OpCode.create, { body: pathBody('/k') })
    assert.deepEqual(renewals[0]?.unrestored, [])
  })

  it('is given up when somebody else has its path, and the application is told', async () => {
    await start({ onExpired: 'renew' })
    await keep('/k', 'x')
    await world.loseSession()
    world.lastLink.accept({ id: 2n })
    await answer(OpCode.create, { err: -110 })
    await answer(OpCode.exists, { body: ownedBy(9n) })
    assert.deepEqual(
      renewals[0]?.unrestored.map(({ path, error }) => [path, error.code]),
      [['/k', 'NodeExists']],
    )
  })

  it('is asked for again when the connection breaks meanwhile', async () => {
    await start({ onExpired: 'renew' })
    await keep('/k', 'x')
    await world.replaceSession({ id: 2n })
    await world.dropConnection(200)
    world.lastLink.accept({ id: 2n })
    await answer(OpCode.create, { err: -110 })
    await answer(OpCode.exists, { body: ownedBy(2n) })
    assert.deepEqual(renewals[0]?.unrestored, [])
  })

  it('is ephemeral and not sequential', async () => {
    await start({ onExpired: 'renew' })
    await assert.rejects(zk.create('/k', '', { keep: true }), { code: 'BadArguments' })
    const options = { ephemeral: true, sequential: true, keep: true }
    await assert.rejects(zk.create('/k', '', options), { code: 'BadArguments' })
  })
})
