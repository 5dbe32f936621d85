/** When a waiter may skip the listing that follows the deletion of its blocker. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import type { Change, ZooKeeper } from '@quorate/client/core'
import { Mutex, ReadWriteLock } from '../../src/index.ts'
import { other, server, useInMemoryServer, zk } from '../support/in-memory-server.ts'
import { intercepting } from '../support/intercepting.ts'

useInMemoryServer()

async function waiting(client: ZooKeeper = zk) {
  const counted = intercepting(client, (name, args, call) => {
    if (name === 'children' && args[0] === '/l') waiter.listingCount++
    return call(...args)
  })
  const waiter = { listingCount: 0, isGranted: false }
  new Mutex(counted, '/l').acquire().then(
    () => (waiter.isGranted = true),
    () => {},
  )
  await server.advance(0)
  return waiter
}

async function release(held: { release(): Promise<void> }): Promise<void> {
  await held.release()
  await server.advance(0)
}

it('a waiter lists the queue when it becomes the next, and not when the lock is handed over', async () => {
  const first = await new Mutex(other, '/l').acquire()
  const second = new Mutex(other, '/l').acquire()
  const waiter = await waiting()
  await release(first)
  assert.deepEqual(waiter, { listingCount: 2, isGranted: false })
  await release(await second)
  assert.deepEqual(waiter, { listingCount: 2, isGranted: true })
})

it('a waiter is not granted the lock when the waiter before it gives up', async () => {
  await new Mutex(other, '/l').acquire()
  const controller = new AbortController()
  const second = new Mutex(other, '/l').acquire({ signal: controller.signal })
  const waiter = await waiting()
  controller.abort()
  await assert.rejects(second, { code: 'Aborted' })
  await server.advance(0)
  assert.deepEqual(waiter, { listingCount: 2, isGranted: false })
})

for (const layout of ['curator', 'kazoo'] as const)
  it(`a waiter is not granted the lock when a write lock in the ${layout} layout is downgraded`, async () => {
    const lock = new ReadWriteLock(other, '/l', { layout })
    const writer = await lock.write.acquire()
    const waiter = await waiting()
    await lock.downgrade(writer)
    await server.advance(0)
    assert.deepEqual(waiter, { listingCount: 2, isGranted: false })
  })

it('a waiter lists the queue again after a long wait', async () => {
  const held = await new Mutex(other, '/l').acquire()
  const waiter = await waiting()
  await server.advance(1_000)
  await release(held)
  assert.deepEqual(waiter, { listingCount: 2, isGranted: true })
})

it('a waiter lists the queue again after an event without a zxid', async () => {
  const withoutZxids = intercepting(zk, (_, [path, options, ...rest], call) => {
    const { watch } = (options ?? {}) as { watch?: (change: Change) => void }
    if (watch === undefined) return call(path, options, ...rest)
    return call(path, { watch: (change: Change) => watch({ ...change, zxid: undefined }) })
  })
  const held = await new Mutex(other, '/l').acquire()
  const waiter = await waiting(withoutZxids)
  await release(held)
  assert.deepEqual(waiter, { listingCount: 2, isGranted: true })
})
