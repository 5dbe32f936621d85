/** Recipes recover when their client has reached its limit of pending calls, because they let the replies arrive before they retry. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { describe, it } from 'node:test'
import type { World } from '@quorate/client'
import { nodeWorld } from '@quorate/client/node/node-world'
import { ZooKeeper, ZooKeeperError } from '@quorate/client/core'
import { bytesClient } from '../src/foundation/bytes-client.ts'
import { Limit } from '../src/foundation/limit.ts'
import { protectedCreate } from '../src/foundation/protected-create.ts'
import { lockingQueue, Mutex, queue, requestRevocation } from '../src/index.ts'
import { server, useServer } from './support/shared-server.ts'

const limits = { timeout: 20_000 }
const pendingMax = 2

useServer()

/** Node's world, except that it throws if calls are retried endlessly. The client reads the clock for each failed call. */
function boundedWorld(): World {
  let looksLeft = 20_000
  const nowMs = (): number => {
    if (looksLeft-- > 0) return nodeWorld.clock.nowMs()
    throw new Error('calls are made again and again, and no answer is let in')
  }
  return { ...nodeWorld, clock: { ...nodeWorld.clock, nowMs } }
}

/** Makes as many calls as may be pending. */
function fill(zk: ZooKeeper): Promise<unknown> {
  const calls = Array.from({ length: pendingMax }, () => zk.exists('/'))
  return assert.rejects(zk.exists('/'), { code: 'Overloaded' }).then(() => Promise.all(calls))
}

function client(): ZooKeeper {
  return new ZooKeeper(server.connectString, { pendingMax }, boundedWorld())
}

describe('with too many calls in flight', () => {
  for (const kind of [queue, lockingQueue])
    it(`a ${kind.name} lists its items, and gives them`, limits, async () => {
      await using zk = client()
      const items = kind(zk, `/overload/${kind.name}`)
      for (const item of ['a', 'b']) await items.put(item)
      for (let i = 0; i < 2; i++) {
        const filled = fill(zk)
        assert.notEqual(await items.take(), undefined)
        await filled
      }
    })

  it('an item of a locking queue is consumed', limits, async () => {
    await using zk = client()
    const items = lockingQueue(zk, '/overload/consumed')
    await items.put('a')
    const item = await items.take()
    const filled = fill(zk)
    await item.consume()
    await filled
    assert.equal(await items.count(), 0)
  })

  it('a lock hears that it is asked for', limits, async () => {
    await using zk = client()
    await using held = await new Mutex(zk, '/overload/mutex').acquire()
    const filled = fill(zk)
    const revocation = held.revocation()
    await filled
    const isAsked = revocation.aborted || once(revocation, 'abort')
    await requestRevocation(zk, held.path)
    await isAsked
  })

  it('a node whose creation is in doubt is found', limits, async () => {
    await using zk = client()
    const bytes = bytesClient(zk)
    let filled: Promise<unknown> | undefined
    const create = async (path: string): Promise<never> => {
      await bytes.createWithStat(path, null, { ephemeral: true, sequential: true })
      filled = fill(zk)
      throw new ZooKeeperError('ConnectionLoss', { applied: 'unknown' })
    }
    const unsure = new Proxy(bytes, {
      get(_, name) {
        if (name === 'createWithStat' && filled === undefined) return create
        const member: unknown = Reflect.get(bytes, name, bytes)
        return typeof member === 'function' ? member.bind(bytes) : member
      },
    })
    await zk.create('/overload/doubt')
    using limit = new Limit(nodeWorld.clock, {}, { op: 'acquire', path: '/overload/doubt' })
    const { name } = await protectedCreate(unsure, { parent: '/overload/doubt', name: 'n-' }, limit)
    assert.deepEqual(await zk.children('/overload/doubt'), [name])
    await filled
  })
})
