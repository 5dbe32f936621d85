/** Each number in docs/recipes/fencing.md, from both sides, with the default timeout of 30 seconds. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { pathRecord } from '@quorate/protocol/client/client-records'
import { encode } from '@quorate/protocol/jute/codec'
import { useClient, world, zk } from '../support/fake-client.ts'
import type { SeenRequest } from '../support/fake-world.ts'
import { leaseOn, quorate, read, serve, start, write } from '../support/slow-server.ts'

useClient('a:1,b:2,c:3')

const zooKeeper = { timeOut: 30_000 }
const body = encode(pathRecord, { path: '/' })

function answer(requests: readonly SeenRequest[]): void {
  for (const { xid } of requests) world.lastLink.reply(xid, { body })
}

describe('a lease', () => {
  it('ends two thirds of the timeout after the last answered request, or earlier by its notice', async () => {
    const ends: string[] = []
    await world.connect(zk, quorate)
    zk.sessionLease(() => ends.push('notice'), 0.1)
    zk.sessionLease(() => ends.push('lost'))
    for (const [ms, expected] of [
      [16_999, ''],
      [1, 'notice'],
      [2_999, 'notice'],
      [1, 'notice,lost'],
    ] as const) {
      await world.advance(ms)
      assert.equal(ends.join(), expected)
    }
  })

  for (const [outageMs, isKept] of [
    [14_999, true],
    [20_000, false],
  ] as const)
    for (const idleMs of [0, 1_200, 2_499])
      for (const kind of ['drops', 'refuses'])
        it(`${isKept ? 'survives' : 'ends in'} an outage of ${outageMs} ms that ${kind} all traffic from ${idleMs} ms after a reply`, async () => {
          const lease = await leaseOn()
          await world.advance(idleMs)
          for (let leftMs = outageMs; leftMs > 0; leftMs -= 250) {
            if (kind === 'refuses' && !world.lastLink.isClosed) world.lastLink.break()
            await world.advance(Math.min(250, leftMs))
          }
          // Only a dial that begins after the outage succeeds.
          const dialCount = world.links.length
          if (kind === 'refuses' && !world.lastLink.isClosed) world.lastLink.break()
          while (world.links.length === dialCount) await world.advance(50)
          await world.accept(quorate)
          assert.equal(lease.leftMs > 0, isKept)
        })

  for (const [deposedMs, isInTime] of [
    [10_000, true],
    [12_500, false],
  ] as const)
    it(`${isInTime ? 'ends before' : 'outlasts'} the session if a replaced ZooKeeper leader answers for ${deposedMs} ms`, async () => {
      const lease = await leaseOn(zooKeeper)
      for (let passedMs = 0; passedMs < deposedMs; passedMs += 2_500) {
        await world.advance(2_500)
        answer(await world.sentRequests())
      }
      await world.advance(30_000 - deposedMs)
      assert.equal(lease.leftMs === 0, isInTime)
    })
})

/** Two steps run in each iteration of the event loop, before and after the client reads its input. */
function workInPairs(stepMs: number): void {
  let answered: readonly SeenRequest[] = []
  for (let pair = 0; pair < 5; pair++)
    world.step(stepMs, () => {
      answer(answered)
      answered = world.lastLink.requests()
      world.stall(stepMs)
    })
}

/** Each step runs in an input callback that comes before the client's own, so a reply is read two steps after its heartbeat. */
function workBeforeInput(stepMs: number, lease: { readonly leftMs: number }): void {
  let answered: readonly SeenRequest[] = []
  for (let step = 0; step < 6 && lease.leftMs > 0; step++)
    world.step(0, () => {
      const sent = world.lastLink.requests()
      world.stall(stepMs)
      if (lease.leftMs > 0) answer(answered)
      answered = sent
    })
}

describe('synchronous steps', () => {
  for (const [server, session] of Object.entries({ Quorate: quorate, ZooKeeper: zooKeeper })) {
    for (const [stepMs, isKept] of [
      [4_999, true],
      [6_000, false],
    ] as const)
      it(`of ${stepMs} ms in input callbacks ${isKept ? 'keep' : 'can end'} a lease on ${server}`, async () => {
        const lease = await leaseOn(session)
        await world.advance(2_499)
        workBeforeInput(stepMs, lease)
        assert.equal(lease.leftMs > 0, isKept)
      })

    it(`end a lease on ${server} if two of a sixth follow each other without a pause`, async () => {
      const lease = await leaseOn(session)
      workInPairs(5_000)
      assert.equal(lease.leftMs, 0)
    })
  }
})

describe('a burst', () => {
  for (const [name, count, call, sentCount] of [
    ['reads', 120, read, 120],
    ['reads', 121, read, 120],
    ['writes of 239 KB', 2, write(239_000), 2],
    ['writes of 241 KB', 2, write(241_000), 1],
  ] as const)
    it(`of ${count} ${name} begins with ${sentCount}`, async () => {
      await leaseOn()
      start(count, call)
      assert.equal((await world.sentRequests()).length, sentCount)
    })

  for (const [roundMs, isKept] of [
    [15_000, true],
    [20_400, false],
  ] as const)
    for (const [name, count, call] of [
      ['reads', 120, read],
      ['writes', 10, write(47_000)],
    ] as const)
      it(`of ${name} ${isKept ? 'keeps' : 'ends'} a lease if its first round takes ${roundMs} ms`, async () => {
        const lease = await leaseOn()
        await world.advance(2_499)
        await serve(2 * count, call, roundMs / count)
        assert.equal(lease.leftMs > 0, isKept)
      })

  for (const [uploadMs, isKept] of [
    [19_999, true],
    [20_000, false],
  ] as const)
    it(`${isKept ? 'keeps' : 'leaves'} the connection if one value takes ${uploadMs} ms to send`, async () => {
      await leaseOn()
      start(1, write(900_000))
      await world.settle()
      await world.advance(uploadMs)
      assert.equal(!world.links[0].isClosed, isKept)
    })
})
