import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ZooKeeper } from '@quorate/client/core'
import { startInMemoryServer } from '@quorate/testkit'
import { untilCollected } from '../../../../harness/garbage.ts'
import { bytesClient } from '../../src/foundation/bytes-client.ts'
import { Limit } from '../../src/foundation/limit.ts'
import { WaitingNames } from '../../src/queue/waiting-names.ts'

test('a client does not keep what nobody takes from', async () => {
  await using server = await startInMemoryServer()
  const zk = await server.client()
  await zk.create('/queue')
  const names = await used(zk)
  // The watch of the latest listing is used up.
  await zk.create('/queue/b')
  await server.advance(1)
  await untilCollected([names])
})

test('names are handed out though something new comes with each listing', async () => {
  await using server = await startInMemoryServer()
  const zk = bytesClient(await server.client())
  await zk.create('/queue')
  await zk.create('/queue/a')
  let listingsLeft = 100
  const children = async (path: string, { watch }: { watch: () => void }): Promise<unknown> => {
    if (listingsLeft-- === 0) throw new Error('the names are listed again and again')
    const names = await zk.children(path)
    watch()
    return names
  }
  const busy = new Proxy(zk, {
    get: (_, name) => (name === 'children' ? children : Reflect.get(zk, name, zk)),
  })
  const settings = { path: '/queue', order: (all: readonly string[]) => all, hasPriorities: true }
  using limit = new Limit(zk.world.clock, {}, { op: 'take', path: '/queue' })
  assert.equal(await new WaitingNames(busy, settings).next(limit), 'a')
})

async function used(zk: ZooKeeper): Promise<WeakRef<WaitingNames>> {
  const settings = { path: '/queue', order: (all: readonly string[]) => all, hasPriorities: false }
  const names = new WaitingNames(bytesClient(zk), settings)
  using limit = new Limit(zk.world.clock, {}, { op: 'take', path: '/queue' })
  assert.equal(await names.next(limit), undefined)
  const more = names.more(limit)
  await zk.create('/queue/a')
  await more
  assert.equal(await names.next(limit), 'a')
  return new WeakRef(names)
}
