/** A service can shut down during an outage, and frees no lock under a running job. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { settled } from '../../client/test/support/settled.ts'
import { LeaderSelector, Mutex, persistentNode, setPartitioner } from '../src/index.ts'
import { disposableRecipes, startService } from './support/disposable-recipes.ts'
import { other, server, useInMemoryServer, zk } from './support/in-memory-server.ts'

useInMemoryServer()

const outages = {
  'the server is frozen': () => server.pause(),
  'the server is down': () => server.stop(),
  async 'the session has expired'() {
    await server.stop()
    await server.advance(9_000)
  },
}

describe('disposing of every recipe, and then of the client,', () => {
  for (const [outage, begin] of Object.entries(outages))
    it(`takes three seconds in all if ${outage}`, async () => {
      const stop = await startService(zk)
      await begin()
      const stopped = settled(stop())
      await server.advance(3_000)
      assert.deepEqual([stopped, zk.state], [{ value: undefined }, 'closed'])
    })

  it('removes the nodes at once if the server is well', async () => {
    const stop = await startService(zk)
    await stop()
    const stats = await Promise.all(
      (await other.subtree('/service')).map((path) => other.exists(path)),
    )
    assert.ok(stats.length > 5)
    assert.deepEqual(
      stats.filter((stat) => stat?.ephemeralOwner === zk.sessionId),
      [],
    )
  })
})

describe('a disposal that has stopped waiting', () => {
  it('still frees the lock when the server returns', async () => {
    const held = await disposableRecipes['mutex'](other, '/l')
    await server.stop()
    const disposed = held[Symbol.asyncDispose]()
    await server.advance(3_000)
    await disposed
    await server.start()
    await server.advance(5_000)
    assert.deepEqual(await new Mutex(other, '/l').contenders(), [])
  })
})

describe('closing a persistent node during an outage', () => {
  for (const afterMs of [0, 9_000])
    it(`ends with its session, if it begins after ${afterMs} ms`, async () => {
      const node = persistentNode(zk, '/a', 'a')
      await node.ready()
      await server.stop()
      await server.advance(afterMs)
      const closed = settled(node.close())
      await server.advance(9_000 - afterMs)
      assert.deepEqual(closed, { value: undefined })
    })
})

describe('a job that is slow to stop', () => {
  for (const [name, start] of Object.entries({
    selector(job: () => Promise<void>) {
      const selector = new LeaderSelector(zk, '/p/locks/a', job)
      void selector.start()
      return selector
    },
    partitioner(job: () => Promise<void>) {
      const partitioner = setPartitioner(zk, '/p', { items: ['a'], settleMs: 0 })
      void (async () => {
        for await (const _ of partitioner) await job()
      })()
      return partitioner
    },
  }))
    it(`keeps its lock while its ${name} and the client are disposed of`, async () => {
      const begun = Promise.withResolvers<void>()
      const end = Promise.withResolvers<void>()
      const recipe = start(() => {
        begun.resolve()
        return end.promise
      })
      await begun.promise
      const stopped = recipe[Symbol.asyncDispose]().then(() => zk[Symbol.asyncDispose]())
      await server.advance(5_900)
      assert.equal(await new Mutex(other, '/p/locks/a').tryAcquire(), undefined)
      end.resolve()
      await stopped
      assert.ok(await new Mutex(other, '/p/locks/a').tryAcquire())
    })
})

describe('a partitioner whose loop body', () => {
  it('closes it frees its items at once', async () => {
    const partitioner = setPartitioner(zk, '/p', { items: ['a'], settleMs: 0 })
    await partitioner[Symbol.asyncIterator]().next()
    await partitioner.close()
    assert.ok(await new Mutex(other, '/p/locks/a').tryAcquire())
  })

  it('disposes of it waits for only one session timeout', async () => {
    const partitioner = setPartitioner(zk, '/p', { items: ['a'], settleMs: 0 })
    await partitioner[Symbol.asyncIterator]().next()
    const disposed = partitioner[Symbol.asyncDispose]()
    await server.advance(6_000)
    await disposed
    assert.ok(await new Mutex(other, '/p/locks/a').tryAcquire())
  })
})
