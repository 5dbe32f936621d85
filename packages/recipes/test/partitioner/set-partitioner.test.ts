import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import type { ZooKeeper } from '@quorate/client'
import { ZooKeeper as PlainZooKeeper } from '@quorate/client/core'
import { callerOf } from '@quorate/client/calls/caller'
import { startInMemoryServer } from '@quorate/testkit'
import { Mutex, setPartitioner, type SetPartitioner } from '../../src/index.ts'
import { other, path, server, useTwoClients, zk } from '../support/shared-server.ts'

const limits = { timeout: 20_000 }
const items = ['a', 'b', 'c', 'd', 'e']

useTwoClients('/shards')

function joined(client: ZooKeeper, identifier: string): SetPartitioner {
  return setPartitioner(client, path, { items, identifier, settleMs: 20 })
}

/** Resolves when the share is over. */
function over(ended: { readonly aborted: boolean } & Pick<AbortSignal, 'addEventListener'>) {
  return new Promise<void>((resolve) => {
    if (ended.aborted) resolve()
    else ended.addEventListener('abort', () => resolve())
  })
}

describe('a set partitioner', () => {
  it('gets its share if its process has started during a long outage', limits, async () => {
    await using restarted = await startInMemoryServer()
    const { world } = callerOf(await restarted.client()).shared
    await restarted.stop()
    const client = new PlainZooKeeper('in-memory', { timeout: 6_000 }, world)
    client.on('unreachable', () => {})
    const share = setPartitioner(client, path, { items }).next()
    await restarted.advance(30_000)
    await restarted.start()
    await restarted.advance(3_000)
    assert.deepEqual((await share).items, items)
    await client.close()
  })

  it('gives everything to one, and divides it when a second one comes', limits, async () => {
    const first = joined(zk, 'first')
    const all = await first.next()
    assert.deepEqual(all.items, items)
    const second = joined(other, 'second')
    const waiting = second.next()
    await over(all.ended)
    const [one, two] = await Promise.all([first.next(), waiting])
    assert.deepEqual(one.items, ['a', 'b', 'c'])
    assert.deepEqual(two.items, ['d', 'e'])
    assert.equal(one.tokens.get('a'), all.tokens.get('a'))
    assert.ok(two.tokens.get('d')! > all.tokens.get('d')!)

    await second.close()
    await over(one.ended)
    assert.deepEqual((await first.next()).items, items)
    await first.close()
    for (const item of items) assert.deepEqual(await zk.children(`${path}/locks/${item}`), [])
  })

  it('does not end a share whose items stay', limits, async () => {
    await using memory = await startInMemoryServer()
    const options = { items: ['a'], settleMs: 0 }
    const share = await setPartitioner(await memory.client(), path, options).next()
    const second = setPartitioner(await memory.client(), path, options)
    assert.deepEqual((await second.next()).items, [])
    await second.close()
    await memory.advance(2_000)
    assert.equal(share.ended.aborted, false)
  })

  it('gives out the free items while another one is still held', limits, async () => {
    await using memory = await startInMemoryServer()
    const held = await new Mutex(await memory.client(), `${path}/locks/b`).acquire()
    const partitioner = setPartitioner(await memory.client(), path, { items, settleMs: 0 })
    const first = partitioner.next()
    await memory.advance(1_000)
    assert.deepEqual((await first).items, ['a', 'c', 'd', 'e'])
    await held.release()
    await over((await first).ended)
    assert.deepEqual((await partitioner.next()).items, items)
  })

  it('lets timers run between shares that are requested in a tight loop', limits, async () => {
    let isDue = false
    for await (const _ of joined(zk, 'only')) {
      if (isDue) break
      setTimeout(() => (isDue = true))
    }
    assert.ok(isDue)
  })

  it('never has an item in two shares', { timeout: 60_000 }, async () => {
    const owners = new Map<string, string>()
    const sharing = new Set<string>()
    const allShare = Promise.withResolvers<void>()
    const work = async (client: ZooKeeper, identifier: string): Promise<void> => {
      const partitioner = joined(client, identifier)
      for await (const share of partitioner) {
        for (const item of share.items) {
          assert.equal(owners.get(item), undefined, `${item} is in two shares`)
          owners.set(item, identifier)
        }
        if (share.items.length < 3) sharing.add(identifier)
        if (sharing.size === 3) allShare.resolve()
        await Promise.race([over(share.ended), allShare.promise])
        for (const item of share.items) owners.delete(item)
        if (sharing.size === 3) break
      }
      await partitioner.close()
    }
    const clients = [await server.client(), await server.client(), await server.client()]
    await Promise.all(clients.map((client, i) => work(client, `m${i}`)))
    assert.equal(sharing.size, 3)
  })

  it('ends a share without items, too, when its client is closed', limits, async () => {
    const client = await server.client()
    const idle = setPartitioner(client, path, { items: [], settleMs: 0 })
    const { ended } = await idle.next()
    await client.close()
    await over(ended)
    await assert.rejects(idle.next(), { code: 'Closed' })
  })

  it('leaves its items to the others when its loop is left', limits, async () => {
    await using memory = await startInMemoryServer()
    const options = { items, settleMs: 100 }
    const staying = setPartitioner(await memory.client(), path, { ...options, identifier: 'a' })
    const leaving = setPartitioner(await memory.client(), path, { ...options, identifier: 'b' })
    const left = (async () => {
      for await (const _ of leaving) throw new Error('the work failed')
    })()
    const share = staying.next()
    const leaves = assert.rejects(left, /the work failed/)
    await memory.advance(1_000)
    await leaves
    await share
    await memory.advance(1_000)
    assert.deepEqual((await staying.next()).items, items)
    await assert.rejects(leaving.next(), /was closed/)
  })

  it('ends a wait by its deadline, and with its session', limits, async () => {
    const lost = await server.client({ onExpired: 'end' })
    const partitioner = setPartitioner(lost, path, { items, settleMs: 60_000 })
    await assert.rejects(partitioner.next({ deadlineMs: 10 }), { code: 'OperationTimeout' })
    const next = assert.rejects(partitioner.next(), { code: 'SessionExpired' })
    await server.expire(lost)
    await next
    await partitioner.close()
  })
})
