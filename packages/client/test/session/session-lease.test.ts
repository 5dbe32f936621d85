import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { setImmediate as microtasksDone } from 'node:timers/promises'
import { pathRecord, saslToken } from '@quorate/protocol/client/client-records'
import { Capability } from '@quorate/protocol/client/connect-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { setClient, useClient, world, zk } from '../support/fake-client.ts'
import { type GrantedSession, type SeenRequest, typesOf } from '../support/fake-world.ts'

useClient('a:1,b:2,c:3')

const quorate = { timeOut: 12_000, capabilities: Capability.statChecks }

async function leaseOn(session: GrantedSession) {
  await world.connect(zk, session)
  const startMs = world.clock.nowMs()
  const ends: number[] = []
  const open = (notice = 0) =>
    zk.sessionLease(() => ends.push(world.clock.nowMs() - startMs), notice)
  return { ends, open, lease: open() }
}

describe('a session lease', () => {
  it('ends two thirds of the timeout after the last answered heartbeat was sent', async () => {
    const { ends, open, lease } = await leaseOn(quorate)
    open(0.25)
    await world.advance(3_500)
    const pings = await world.sentRequests()
    assert.deepEqual(typesOf(pings), [OpCode.ping, OpCode.ping, OpCode.ping])
    for (const { xid } of pings.slice(0, 2)) await world.reply(xid)
    assert.equal(lease.leftMs, 6_500)
    await world.advance(60_000)
    assert.deepEqual([ends, lease.leftMs], [[7_000, 10_000], 0])
  })

  it('outlasts a silent server and one that does not accept the session', async () => {
    const { ends, lease } = await leaseOn(quorate)
    await world.advance(7_100)
    assert.equal(world.links.length, 3)
    await world.accept(quorate)
    assert.ok(lease.leftMs > 7_900)
    assert.deepEqual(ends, [])
  })

  for (const isAnswered of [true, false])
    it(`${isAnswered ? 'keeps' : 'ends'} an overdue dial that the server ${isAnswered ? 'has' : 'has not'} answered during a step`, async () => {
      await leaseOn(quorate)
      await world.dropConnection(500)
      const link = world.lastLink
      world.stall(2_500)
      if (isAnswered) link.open()
      await world.advance(100)
      assert.equal(link.isClosed, !isAnswered)
      await world.advance(500)
      assert.ok(link.isClosed)
    })

  it('is extended only by a sync on a server that may have lost its leader', async () => {
    const { lease } = await leaseOn({ timeOut: 12_000 })
    await world.advance(500)
    const read = zk.exists('/a')
    await world.replyToNext({ err: -101 })
    await read
    assert.equal(lease.leftMs, 7_500)
    await world.advance(500)
    const [sync] = await world.sentRequests()
    assert.equal(sync.type, OpCode.sync)
    await world.reply(sync.xid, { body: encode(pathRecord, { path: '/' }) })
    assert.equal(lease.leftMs, 8_000)
  })

  it('begins with the last write or sync on such a server, even behind a read', async () => {
    await world.connect(zk, { timeOut: 12_000 })
    await world.advance(3_000)
    const calls = [zk.exists('/a'), zk.sync('/')]
    const [read, sync] = await world.sentRequests()
    await world.reply(read.xid, { err: -101 })
    const lease = zk.sessionLease(() => {})
    assert.equal(lease.leftMs, 5_000)
    await world.reply(sync.xid, { body: encode(pathRecord, { path: '/' }) })
    await Promise.all(calls)
    assert.equal(lease.leftMs, 8_000)
  })

  for (const [server, session] of Object.entries({
    Quorate: quorate,
    ZooKeeper: { timeOut: 12_000 },
  }))
    for (const stepMs of [2_000, 2_400, 3_400])
      it(`outlasts synchronous steps of ${stepMs} ms on ${server}`, async () => {
        const { ends, lease } = await leaseOn(session)
        const body = encode(pathRecord, { path: '/' })
        let answered: readonly SeenRequest[] = []
        for (let step = 0; step < 10; step++)
          world.step(stepMs, () => {
            for (const { xid } of answered) world.lastLink.reply(xid, { body })
            answered = world.lastLink.requests()
            assert.ok(lease.leftMs > 0)
          })
        assert.deepEqual([ends, world.links.length], [[], 1])
      })

  for (const [stepMs, endMs] of [
    [2_400, 9_600],
    [5_400, 10_800],
    [8_000, 8_000],
  ])
    it(`ends before the next step of ${stepMs} ms if the server is silent`, async () => {
      const { ends } = await leaseOn(quorate)
      for (let step = 0; step < 6; step++) world.step(stepMs, () => {})
      assert.deepEqual(ends, [endMs])
    })

  it('keeps its notice although the listener of another lease throws', async () => {
    const { ends, open } = await leaseOn(quorate)
    zk.sessionLease(() => assert.fail('a faulty listener'), 0.25)
    open(0.25)
    await assert.rejects(world.advance(5_000), /a faulty listener/)
    await world.settle()
    await world.advance(5_000)
    assert.deepEqual(ends, [5_000, 8_000])
  })

  it('shrinks with the timeout', async () => {
    const { ends } = await leaseOn(quorate)
    await world.dropConnection(25)
    await world.accept({ ...quorate, timeOut: 600 })
    await world.advance(500)
    assert.deepEqual(ends, [425])
  })

  it('ends with its session, and leaves no timer', async () => {
    const { ends, lease } = await leaseOn(quorate)
    await world.loseSession()
    assert.equal(lease.leftMs, 0)
    await world.advance(0)
    assert.deepEqual([ends, world.alarmCount], [[100], 0])
  })

  it('costs no heartbeat after its disposal', async () => {
    const { ends, lease } = await leaseOn(quorate)
    lease[Symbol.dispose]()
    await world.advance(3_900)
    assert.deepEqual(await world.sentRequests(), [])
    await world.advance(60_000)
    assert.deepEqual(ends, [])
  })

  it('stays ended although its session continues', async () => {
    const { lease } = await leaseOn(quorate)
    await world.advance(8_500)
    await world.accept(quorate)
    assert.deepEqual([zk.state, lease.leftMs], ['connected', 0])
  })

  it('keeps its notice beside a later lease, and may dispose of others when it ends', async () => {
    const { ends, open } = await leaseOn(quorate)
    zk.sessionLease(() => disposed[Symbol.dispose](), 0.25)
    const disposed = open(0.25)
    open(0.25)
    open()
    await world.advance(8_000)
    assert.deepEqual(ends, [5_000, 8_000, 8_000])
  })

  for (const timeOut of [12_000, 600])
    it(`is not changed by a read-only server that grants ${timeOut} ms`, async () => {
      const { lease } = await leaseOn(quorate)
      await world.dropConnection(100)
      await world.accept({ ...quorate, timeOut, readOnly: true })
      assert.equal(lease.leftMs, 7_900)
    })

  for (const [timeOut, leftMs] of [
    [12_000, 7_975],
    [24_000, 7_975],
    [600, 400],
  ])
    it(`has ${leftMs} ms left during a login with a timeout of ${timeOut} ms`, async () => {
      setClient('a', {
        sasl: () => ({ answer: () => (world.links.length > 1 ? new Uint8Array(1) : undefined) }),
      })
      const token = { body: encode(saslToken, { token: new Uint8Array(1) }) }
      const { lease } = await leaseOn(quorate)
      await world.replyToNext(token)
      await world.dropConnection(25)
      await world.accept({ ...quorate, timeOut })
      await world.replyToNext(token)
      assert.equal(lease.leftMs, leftMs)
    })

  it('ends before the input is read if it ran out while the process was blocked', async () => {
    const { ends, lease } = await leaseOn(quorate)
    await world.advance(2_000)
    assert.ok(lease.leftMs > 0)
    world.stall(6_500)
    world.step(0, () => assert.deepEqual(ends, [8_500]))
  })

  it('ends before the request that closes its session is sent', async () => {
    const { ends, lease } = await leaseOn(quorate)
    void zk.close()
    assert.equal(lease.leftMs, 0)
    await microtasksDone()
    assert.deepEqual([ends, world.lastLink.requests()], [[0], []])
    assert.deepEqual(typesOf(await world.sentRequests()), [OpCode.closeSession])
  })

  it('refuses a notice that is negative or in milliseconds', () => {
    assert.throws(() => zk.sessionLease(() => {}, -0.1), { code: 'BadArguments' })
    assert.throws(() => zk.sessionLease(() => {}, 3_000), { code: 'BadArguments' })
  })
})
