import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { Capability, ErrorCode, OpCode } from '@quorate/protocol'
import { useClient, world, zk } from '../support/fake-client.ts'
import type { GrantedSession, SeenRequest } from '../support/fake-world.ts'

useClient('a:1,b:2,c:3')

const quorate = { timeOut: 12_000, capabilities: Capability.statChecks }

async function leaseOn(session: GrantedSession = quorate) {
  await world.connect(zk, session)
  return zk.sessionLease(() => {})
}

const read = () => zk.get('/a')
const write = (bytes: number) => () => zk.set('/a', '.'.repeat(bytes))

function start(count: number, call: () => Promise<unknown>): string[] {
  const codes: string[] = []
  for (let n = 0; n < count; n++) call().catch(({ code }) => codes.push(code))
  return codes
}

/** Makes the calls, and answers all requests in order. Each call takes `eachMs`. */
async function serve(count: number, call: () => Promise<unknown>, eachMs: number) {
  const codes = start(count, call)
  let queue: SeenRequest[] = []
  while (codes.length < count) {
    queue.push(...(await world.sentRequests()))
    const { xid, type } = queue.shift()!
    const link = world.lastLink
    if (type !== OpCode.ping) await world.advance(eachMs)
    if (!link.isClosed) await world.reply(xid, { err: ErrorCode.NoNode })
    else {
      queue = []
      await world.untilRedialled()
      await world.accept(quorate)
    }
  }
  assert.deepEqual(new Set(codes), new Set(['NoNode']))
}

describe('the send window', () => {
  it('does not limit a client without a lease', async () => {
    await world.connect(zk, quorate)
    start(1_000, read)
    assert.equal((await world.sentRequests()).length, 1_000)
  })

  it('ends soon after the last lease', async () => {
    const lease = await leaseOn()
    lease[Symbol.dispose]()
    await serve(2, read, 1_000)
    start(1_000, read)
    assert.ok((await world.sentRequests()).length >= 1_000)
  })

  it('grows quickly while replies are prompt, even between unrelated synchronous steps', async () => {
    await leaseOn()
    start(10_000, read)
    const rounds = []
    while (rounds.length < 3) {
      const requests = (await world.sentRequests()).filter(({ xid }) => xid > 0)
      rounds.push(requests.length)
      world.stall(2_000)
      for (const { xid } of requests) world.lastLink.reply(xid, { err: ErrorCode.NoNode })
    }
    assert.deepEqual(rounds, [49, 784, 9_167])
    start(10_000, read)
    assert.equal((await world.sentRequests()).length, 769, 'the next burst starts lower')
  })

  it('keeps its size when another lease begins', async () => {
    await leaseOn()
    await serve(48, read, 0)
    zk.sessionLease(() => {})
    start(90, read)
    assert.equal((await world.sentRequests()).length, 90)
  })

  for (const [when, writeCount, afterMs] of [
    ['for a twelfth of the timeout', 0, 1_000],
    ['while a call is in flight', 1, 2_000],
  ] as const)
    it(`outlasts the last lease ${when}`, async () => {
      const lease = await leaseOn()
      lease[Symbol.dispose]()
      start(writeCount, write(1))
      await world.advance(afterMs)
      start(100, read)
      assert.ok((await world.sentRequests()).length < 60)
    })

  it('gives a small write no more time than a read', async () => {
    await leaseOn()
    start(1, write(1))
    await world.advance(4_000)
    assert.ok(world.links[0].isClosed)
  })

  it('keeps the connection if a pause of this process explains the backlog', async () => {
    await leaseOn()
    start(40, read)
    const [{ xid }] = await world.sentRequests()
    world.stall(6_000)
    await world.reply(xid, { err: ErrorCode.NoNode })
    await world.advance(0)
    assert.equal(world.links[0].isClosed, false)
  })

  it('sends a heartbeat that is due although input delays its timer', async () => {
    await leaseOn()
    start(100, read)
    const [{ xid }] = await world.sentRequests()
    world.stall(1_000)
    await world.reply(xid, { err: ErrorCode.NoNode })
    assert.equal((await world.sentRequests())[0].type, OpCode.ping)
  })

  it('sends many small writes at once, so that they share an fsync', async () => {
    await leaseOn()
    start(1_000, write(100))
    assert.equal((await world.sentRequests()).length, 1_000)
  })

  for (const [name, count, call, eachMs, linkCount] of [
    ['slow reads', 1_000, read, 20, 1],
    ['large writes', 400, write(50_000), 40, 1],
    ['one upload that takes half the timeout', 1, write(900_000), 6_000, 1],
    ['very slow reads that end in time', 12, read, 400, 1],
    ['very slow reads, on a new connection', 40, read, 400, 2],
  ] as const)
    it(`keeps a lease during ${name}`, async () => {
      const lease = await leaseOn()
      await serve(count, call, eachMs)
      assert.ok(lease.leftMs > 0)
      assert.equal(world.links.length, linkCount)
    })

  for (const count of [1, 30])
    it(`leaves a connection in time that hangs after ${count} large writes`, async () => {
      const lease = await leaseOn()
      await serve(count, write(300_000), 240)
      start(count, write(300_000))
      while (world.links.length === 1) await world.advance(100)
      assert.ok(lease.leftMs > (count === 1 ? 500 : 1_500))
    })

  for (const [rule, resend] of [
    ['reconnects for writes that it can resend', true],
    ['never interrupts a write that it may not resend', false],
  ] as const)
    it(`that is too wide ${rule}`, async () => {
      await leaseOn({ ...quorate, outcomes: { writesMax: 256, zxid: 1 } })
      const link = world.lastLink
      start(39, write(1))
      start(1, () => zk.set('/a', '.', { resend }))
      for (const { xid } of await world.sentRequests()) {
        await world.advance(400)
        if (!link.isClosed) await world.reply(xid, { err: ErrorCode.NoNode })
      }
      assert.equal(link.isClosed, resend)
    })

  it('gives up the lease instead of interrupting writes whose outcomes would be unknown', async () => {
    const lease = await leaseOn()
    await serve(40, write(1), 400)
    assert.deepEqual([lease.leftMs, world.links.length], [0, 1])
  })
})
