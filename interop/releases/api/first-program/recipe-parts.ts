/** Uses the recipes as a program for 0.1.0 does. */
import assert from 'node:assert/strict'
import { setTimeout as delay } from 'node:timers/promises'
import * as recipes from '@quorate/recipes'
import { fails, type Parts, positive, same, soon } from './part.ts'

export const recipeParts: Parts = {
  'mutex and fencing': async ({ zk, other, server }) => {
    const first = await new recipes.Mutex(other, '/l/m', { id: 'first' }).acquire({
      deadlineMs: 5000,
    })
    const mutex = new recipes.Mutex(zk, '/l/m')
    same(await mutex.tryAcquire(), undefined)
    await soon(async () => (await mutex.contenders()).map((c) => c.id), ['first'])
    // Processes of different releases must exclude each other.
    same(/^\/l\/m\/_c_[-0-9a-f]{36}-lock-\d{10}$/.test(first.path), true)
    await first.guarded.create('/guarded', '1')
    await server.expire(other)
    same(
      await mutex.run(async (held) => {
        await held.guarded.set('/guarded', '2')
        return held.token > first.token
      }),
      true,
    )
    await soon(() => [first.isHeld, first.lost.aborted], [false, true])
    await fails(first.guarded.set('/guarded', 'stale'), 'LockLost')
    same(await zk.get('/guarded'), '2')
  },

  'other locks': async ({ zk, other }) => {
    const again = new recipes.ReentrantMutex(zk, '/l/r')
    same(await again.run(() => again.run(() => 7)), 7)
    const lock = new recipes.ReadWriteLock(zk, '/l/rw')
    const otherLock = new recipes.ReadWriteLock(other, '/l/rw')
    const writer = await lock.write.acquire()
    same(await otherLock.read.tryAcquire(), undefined)
    await lock.downgrade(writer)
    same(await otherLock.read.run((held) => held.isHeld), true)
    const semaphore = new recipes.Semaphore(zk, '/l/s', 2)
    const lease = await semaphore.acquire()
    await semaphore.acquire()
    same((await semaphore.leaseholders()).length, 2)
    same(await semaphore.tryAcquire(), undefined)
    await lease.release()
    same((await semaphore.acquire()).isHeld, true)
    same(await new recipes.MultiLock(zk, ['/l/x', '/l/y']).run((held) => held.tokens.length), 2)
  },

  'leaders and barriers': async ({ zk, other }) => {
    const a = new recipes.LeaderLatch(zk, '/lead', { id: 'a' })
    const b = new recipes.LeaderLatch(other, '/lead', { id: 'b' })
    await a.start()
    await a.untilLeader()
    await b.start()
    same([a.isLeader, b.isLeader, (await b.leader())?.id], [true, false, 'a'])
    await a.close()
    await b.untilLeader()
    same(
      (await b.participants()).map((p) => p.id),
      ['b'],
    )
    await b.close()
    same(await recipes.runAsLeader(zk, '/task', ({ signal }) => signal.aborted), false)
    let turns = 0
    const selector = new recipes.LeaderSelector(zk, '/select', () => {
      if (++turns === 2) void selector.close()
    })
    await selector.start()
    same(turns, 2)
    const gate = new recipes.Barrier(zk, '/gate')
    await gate.set()
    const waiting = gate.wait()
    same(await Promise.race([waiting, delay(50, 'blocked')]), 'blocked')
    await gate.remove()
    await waiting
    const first = new recipes.DoubleBarrier(zk, '/double', 2, { id: 'm0' })
    const second = new recipes.DoubleBarrier(other, '/double', 2, { id: 'm1' })
    const entering = first.enter()
    same(await Promise.race([entering, delay(50, 'blocked')]), 'blocked')
    await Promise.all([entering, second.enter()])
    await Promise.all([first.leave(), second.leave()])
  },

  'counters and queues': async ({ zk, other, server }) => {
    const number = recipes.atomicLong(zk, '/n/long')
    same(
      [await number.increment(), await number.add(10), await number.compareAndSet(3, 4)],
      [1, { before: 1, after: 11 }, false],
    )
    same([...(await zk.get('/n/long', { codec: 'bytes' }))!], [0, 0, 0, 0, 0, 0, 0, 11])
    same(
      [
        await recipes.atomicInteger(zk, '/n/int').decrement(),
        await recipes.counter(zk, '/n/text').increment(),
      ],
      [-1, 1],
    )
    const ids = new recipes.CachedNumbers(recipes.atomicLong(zk, '/n/ids'), { blockSize: 10 })
    same([await ids.next(), await ids.next()], [0, 1])
    const shared = recipes.sharedValue(zk, '/n/shared', { initial: 'hi' })
    await shared.ready()
    await shared.update((s) => `${s}!`)
    await soon(() => shared.value, 'hi!')
    await shared.close()
    for (const i of [1, 2]) await recipes.queue(zk, '/q/fifo', { codec: 'json' }).put({ i })
    same(await recipes.queue(other, '/q/fifo', { codec: 'json' }).take(), { i: 1 })
    const ranked = recipes.priorityQueue(zk, '/q/ranked')
    await ranked.put('later', { priority: 900 })
    await ranked.put('now', { priority: 1 })
    same(await ranked.take(), 'now')
    await recipes.lockingQueue(zk, '/q/safe').put('job')
    await recipes.lockingQueue(other, '/q/safe').take()
    await server.expire(other)
    const item = await recipes.lockingQueue(zk, '/q/safe').take()
    same(item.value, 'job')
    await item.consume()
  },

  'cache and config': async ({ zk, other }) => {
    await zk.create('/c/x', '1', { createParents: true })
    const cache = recipes.cache(zk, '/c', { codec: 'json' })
    await cache.ready()
    const changes = cache.changes()
    await other.set('/c/x', '2')
    for await (const c of changes) {
      assert.partialDeepStrictEqual(c, { type: 'changed', old: { value: 1 }, node: { value: 2 } })
      break
    }
    same(cache.get('/c/x'), 2)
    const config = recipes.config(zk, '/conf', { schema: positive, default: 1 })
    await config.ready()
    same(config.value, 1)
    const good = await config.set(2)
    await config.set(3)
    await fails(config.set(0), 'InvalidValue')
    same(
      (await config.history()).map((v) => v.value),
      [3, 2],
    )
    await config.rollBack(good)
    await soon(() => config.value, 2)
    await cache.close()
    await config.close()
  },

  'discovery and membership': async ({ zk, other }) => {
    const registration = await recipes.serviceDiscovery(zk, '/svc').register({
      name: 'g',
      id: 'a',
      address: '127.0.0.1',
      port: 8001,
      uriSpec: '{scheme}://{address}:{port}',
    })
    const provider = recipes.serviceDiscovery(other, '/svc').provider('g')
    await provider.ready()
    same(await provider.using((i) => recipes.uriOf(i)), 'http://127.0.0.1:8001')
    same(JSON.parse(await zk.get('/svc/g/a')).port, 8001)
    const member = recipes.groupMember(zk, '/group', {
      id: 'n1',
      value: { load: 1 },
      codec: 'json',
    })
    await member.ready()
    await soon(() => [...member.members], [['n1', { load: 1 }]])
    const party = recipes.party(zk, '/party')
    await party.join('h1')
    same(await party.sync(), ['h1'])
    const partitioner = recipes.setPartitioner(zk, '/parts', { items: ['p', 'q'], settleMs: 20 })
    same((await partitioner.next()).items, ['p', 'q'])
    const node = recipes.persistentNode(zk, '/pn/a', 'idle')
    const lease = recipes.persistentTtlNode(zk, '/pn/b', 'l', { ttlMs: 60_000 })
    await node.ready()
    await lease.ready()
    await other.delete('/pn/a')
    await soon(() => Promise.all([other.get('/pn/a'), other.get('/pn/b')]), ['idle', 'l'])
    const beat = recipes.heartbeat(zk, '/hb', { id: 'w', intervalMs: 500 })
    const detector = recipes.failureDetector(other, '/hb')
    for await (const members of detector.changes())
      if (members.has('w')) {
        same(members.get('w'), 'alive')
        break
      }
    for (const one of [
      registration,
      provider,
      member,
      party,
      partitioner,
      node,
      lease,
      beat,
      detector,
    ])
      await one[Symbol.asyncDispose]()
  },
}
