/** What happens to the node of a holder whose lease ends in an outage that its session survives. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import type { ZooKeeper } from '@quorate/client/core'
import { startInMemoryServer } from '@quorate/testkit'
import {
  LeaderLatch,
  MultiLock,
  Mutex,
  ReadWriteLock,
  ReentrantMutex,
  Semaphore,
} from '../../src/index.ts'

async function outage(server: Awaited<ReturnType<typeof startInMemoryServer>>) {
  await server.stop()
  await server.advance(21_000)
  await server.start()
  await server.advance(120_000)
}

describe('after an outage of 21 seconds', () => {
  for (const [name, lockOf] of Object.entries({
    mutex: (zk: ZooKeeper) => new Mutex(zk, '/l'),
    'reentrant mutex': (zk: ZooKeeper) => new ReentrantMutex(zk, '/l'),
    'write lock': (zk: ZooKeeper) => new ReadWriteLock(zk, '/l').write,
    semaphore: (zk: ZooKeeper) => new Semaphore(zk, '/l', 1),
    'multi-lock': (zk: ZooKeeper) => new MultiLock(zk, ['/l', '/m']),
  }))
    it(`a ${name} excludes rivals until its job ends`, async () => {
      await using server = await startInMemoryServer()
      const lock = lockOf(await server.client({ timeout: 30_000 }))
      const rival = lockOf(await server.client({ timeout: 30_000 }))
      await lock.run(async ({ lost }) => {
        await outage(server)
        assert.ok(lost.aborted)
        assert.equal(await rival.tryAcquire(), undefined)
      })
      assert.ok(await rival.tryAcquire())
    })

  it('nested acquisitions hold the same node again, and leave it to the outer job', async () => {
    await using server = await startInMemoryServer()
    const zk = await server.client({ timeout: 30_000 })
    const [mutex, rival] = [new ReentrantMutex(zk, '/l'), new Mutex(zk, '/l')]
    await mutex.run(async (outer) => {
      await outage(server)
      for (const inner of await Promise.all([mutex.acquire(), mutex.tryAcquire()])) {
        assert.deepEqual([outer.isHeld, inner?.isHeld, inner?.path], [false, true, outer.path])
        await inner?.release()
      }
      assert.equal(await rival.tryAcquire(), undefined)
    })
    assert.deepEqual(await rival.contenders(), [])
  })

  it('a latch leaves its place to the next one', async () => {
    await using server = await startInMemoryServer()
    await using first = new LeaderLatch(await server.client({ timeout: 30_000 }), '/l')
    await using second = new LeaderLatch(await server.client({ timeout: 30_000 }), '/l')
    await first.start()
    await first.untilLeader()
    await second.start()
    await outage(server)
    assert.deepEqual([first.isLeader, second.isLeader], [false, true])
  })
})
