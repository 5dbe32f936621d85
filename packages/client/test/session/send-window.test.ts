import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { useClient, world, zk } from '../support/fake-client.ts'
import { leaseOn, quorate, read, serve, start, write } from '../support/slow-server.ts'

useClient('a:1,b:2,c:3')

/** Answers everything in flight after `tripMs`, until nothing follows. @returns the number of calls in each round trip */
async function roundTrips(tripMs: number, workMs = 0): Promise<number[]> {
  const counts = []
  for (;;) {
    const requests = await world.sentRequests()
    const count = requests.filter(({ type }) => type !== OpCode.ping).length
    await world.advance(tripMs)
    for (const { xid } of requests) world.lastLink.reply(xid, { err: ErrorCode.NoNode })
    if (count === 0) return counts
    counts.push(count)
    world.stall(count * workMs)
  }
}

describe('the send window', () => {
  it('does not limit a client without a lease', async () => {
    await world.connect(zk, quorate)
    start(1_000, read)
    assert.deepEqual(await roundTrips(150), [1_000])
  })

  for (const [afterMs, firstRound] of [
    [30_000, 120],
    [30_001, 200],
  ])
    it(`admits ${firstRound} of 200 reads ${afterMs} ms after a short lease`, async () => {
      const lease = await leaseOn()
      lease[Symbol.dispose]()
      world.stall(afterMs)
      start(200, read)
      assert.equal((await world.sentRequests()).length, firstRound)
    })

  it('costs a burst one more round trip on a long link', async () => {
    await leaseOn()
    start(5_000, read)
    assert.deepEqual(await roundTrips(150), [120, 4_880])
    start(40, write(200_000))
    assert.deepEqual(await roundTrips(150), [2, 38])
  })

  it('is not slowed down by an older call in flight', async () => {
    await leaseOn()
    start(1, read)
    await world.advance(1_000)
    start(3_000, read)
    assert.deepEqual(await roundTrips(500), [120, 1_785, 1_096])
  })

  it('does not overestimate the rate of an upload that was nearly complete', async () => {
    await leaseOn()
    start(1, write(470_000))
    await world.advance(7_000)
    start(100, write(20_000))
    assert.deepEqual((await roundTrips(500)).slice(0, 2), [1, 23])
  })

  it('counts the time that the application spends on the replies', async () => {
    await leaseOn()
    start(800, read)
    assert.deepEqual(await roundTrips(0, 25), [120, 300, 300, 80])
  })

  it('does not trust the rate of an earlier burst, even beside a steady trickle', async () => {
    await leaseOn()
    start(1_000, read)
    for (const round of [120, 880]) {
      const requests = [...(await world.sentRequests())]
      assert.equal(requests.length, round)
      if (round === 880) requests.pop()
      for (const { xid } of requests) world.lastLink.reply(xid, { err: ErrorCode.NoNode })
    }
    start(1_000, read)
    assert.equal((await world.sentRequests()).length, 119)
  })

  it('does not trust the rate of reads for writes', async () => {
    await leaseOn()
    start(500, read)
    start(10, write(200_000))
    assert.deepEqual(await roundTrips(150), [120, 382, 8])
  })

  it('does not trust the rate of one type of read for another', async () => {
    await leaseOn()
    start(1_000, read)
    await roundTrips(0)
    for (let n = 0; n < 300; n++) void zk.exists('/a').then(() => start(1, read))
    assert.deepEqual(await roundTrips(150), [120, 300, 120, 60])
  })

  it('begins again with the first round on a new connection', async () => {
    await leaseOn()
    start(1_000, read)
    for (const { xid } of await world.sentRequests()) world.lastLink.reply(xid, { err: -101 })
    await world.settle()
    await world.dropConnection(100)
    await world.accept(quorate)
    assert.deepEqual(await roundTrips(150), [120, 760])
  })

  it('sends a heartbeat that is due although input delays its timer', async () => {
    await leaseOn()
    start(200, read)
    const [{ xid }] = await world.sentRequests()
    world.stall(2_500)
    await world.reply(xid, { err: ErrorCode.NoNode })
    assert.equal((await world.sentRequests())[0].type, OpCode.ping)
  })

  it('sends many small writes at once, so that they share an fsync', async () => {
    await leaseOn()
    start(1_000, write(100))
    assert.equal((await world.sentRequests()).length, 1_000)
  })

  for (const [name, count, call, eachMs] of [
    ['slow reads', 600, read, 100],
    ['large writes', 200, write(50_000), 400],
    ['uploads that each fill the first round', 6, write(470_000), 9_400],
    ['uploads that each take most of a third of the timeout', 6, write(900_000), 9_000],
  ] as const)
    it(`keeps a lease during ${name}`, async () => {
      const lease = await leaseOn()
      await serve(count, call, eachMs)
      assert.ok(lease.leftMs > 0)
    })
})

async function assertLeaves(): Promise<void> {
  const link = world.lastLink
  await world.settle()
  await world.advance(10_100)
  assert.ok(link.isClosed)
}

describe('a holder whose server has been silent for a third of the timeout', () => {
  for (const [server, session] of Object.entries({
    Quorate: quorate,
    ZooKeeper: { timeOut: 30_000 },
  }))
    for (const bytes of [40_000, 900_000])
      it(`completes uploads of ${bytes} bytes to ${server}`, async () => {
        await leaseOn(session)
        await serve(3, write(bytes), 18_000)
      })

  it('leaves it during a small write', async () => {
    await leaseOn()
    start(1, write(20_000))
    await assertLeaves()
  })

  it('leaves it if a heartbeat from before the upload is unanswered', async () => {
    await leaseOn()
    await world.advance(2_600)
    start(1, write(900_000))
    await assertLeaves()
  })

  it('leaves it if the connection has carried such uploads quickly', async () => {
    await leaseOn()
    await serve(1, write(500_000), 100)
    start(1, write(900_000))
    await assertLeaves()
  })
})
