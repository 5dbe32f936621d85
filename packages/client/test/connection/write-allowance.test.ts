import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { isBurstXid, windowNotice } from '@quorate/protocol/client/bursts'
import { Capability } from '@quorate/protocol/client/connect-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { outcomesRequest } from '@quorate/protocol/client/outcome-records'
import { encode } from '@quorate/protocol/jute/codec'
import { ZooKeeper } from '../../src/index.ts'
import { useClient, world, zk } from '../support/fake-client.ts'
import type { GrantedSession, SeenRequest } from '../support/fake-world.ts'
import { start, write } from '../support/slow-server.ts'

useClient('a:1,b:2,c:3')

function allowing(writesMax: number): GrantedSession {
  return {
    capabilities: Capability.outcomes | Capability.bursts,
    outcomes: { writesMax, zxid: 1 },
  }
}

async function answer(requests: readonly SeenRequest[]): Promise<readonly SeenRequest[]> {
  for (const { xid } of requests) world.lastLink.reply(xid, { err: ErrorCode.NoNode })
  return await world.sentRequests()
}

async function notify(writesMax: number): Promise<readonly SeenRequest[]> {
  await world.reply(Xid.window, { zxid: -1, body: encode(windowNotice, writesMax) })
  return await world.sentRequests()
}

describe('a burst of writes', () => {
  it('has rising xids, which are burst xids exactly while 256 writes are unanswered', async () => {
    await world.connect(zk, allowing(4_096))
    start(2_000, write(1))
    const requests = await world.sentRequests()
    const xids = requests.map(({ xid }) => xid)
    assert.deepEqual(
      xids.map(isBurstXid),
      Array.from({ length: 2_000 }, (_, at) => at >= 256),
    )
    assert.deepEqual(
      xids,
      xids.toSorted((a, b) => a - b),
    )
    await answer(requests.slice(0, -255))
    start(2, write(1))
    assert.deepEqual(
      (await world.sentRequests()).map(({ xid }) => isBurstXid(xid)),
      [false, true],
    )
  })

  it('follows the limit that the server last set', async () => {
    await world.connect(zk, allowing(256))
    start(2_000, write(1))
    const first = await world.sentRequests()
    const second = await notify(1_000)
    await notify(256)
    const third = await answer([...first, ...second])
    assert.deepEqual([first.length, second.length, third.length], [256, 744, 256])
  })

  it('is asked about whole, also on a server that allows no burst', async () => {
    await world.connect(zk, allowing(4_096))
    start(2_000, write(1))
    await world.settle()
    await world.dropConnection(100)
    await world.accept({ outcomes: { writesMax: 256, zxid: 1 } })
    const [query, ...others] = await world.sentRequests()
    assert.deepEqual([query.type, others], [OpCode.outcomes, []])
    assert.equal(query.body(outcomesRequest).questions.length, 2_000)
  })

  it('ends early if its results would be large', async () => {
    await world.connect(zk, allowing(4_096))
    start(2_000, () => zk.create(`/${'a'.repeat(2_047)}`, ''))
    assert.equal((await world.sentRequests()).length, 512)
  })

  it('does not begin if the client could not send a query about it', async () => {
    const small = new ZooKeeper('a:1', { requestBytesMax: 65_536 }, world)
    await world.connect(small, allowing(4_096))
    start(2_000, () => small.set('/a', ''))
    assert.equal((await world.sentRequests()).length, 256)
  })
})
