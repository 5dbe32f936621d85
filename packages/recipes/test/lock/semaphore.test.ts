import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { startInMemoryServer } from '@quorate/testkit'
import { until } from '../../../../harness/wait.ts'
import { Semaphore } from '../../src/index.ts'
import { Exclusion } from '../support/exclusion.ts'
import { server, useServer } from '../support/shared-server.ts'

useServer()

describe('Semaphore', { timeout: 60_000 }, () => {
  it('has no more holders than leases, and all of them when many want one', async () => {
    const exclusion = new Exclusion()
    const clients = await Promise.all(Array.from({ length: 8 }, () => server.client()))
    await Promise.all(
      clients.map(async (zk) => {
        const semaphore = new Semaphore(zk, '/semaphore/many', 3)
        for (let i = 0; i < 8; i++)
          await semaphore.run(async (lease) => {
            await exclusion.visit(lease.token)
            await zk.exists('/')
            assert.ok(lease.isHeld)
          })
      }),
    )
    assert.ok(exclusion.mostInside <= 3)
    assert.equal(new Set(exclusion.tokens).size, 64)
    await Promise.all(clients.map((zk) => zk.close()))
  })

  it('has its nodes where Curator has them', async () => {
    const zk = await server.client()
    const semaphore = new Semaphore(zk, '/semaphore/names', 2, { id: 'me' })
    await using lease = await semaphore.acquire()
    assert.match(lease.path, /^\/semaphore\/names\/leases\/_c_[\da-f-]{36}-lease-\d{10}$/)
    assert.deepEqual(await semaphore.leaseholders(), [{ path: lease.path, id: 'me' }])
    assert.deepEqual((await zk.children('/semaphore/names')).toSorted(), ['leases', 'locks'])
  })

  it('gives no lease beyond the last one, until one comes back', async () => {
    const zk = await server.client()
    const semaphore = new Semaphore(zk, '/semaphore/full', 2)
    const leases = [await semaphore.acquire(), await semaphore.acquire()]
    assert.equal(await semaphore.tryAcquire(), undefined)
    await assert.rejects(semaphore.acquire({ deadlineMs: 20 }), { code: 'OperationTimeout' })
    await until(async () => (await semaphore.leaseholders()).length === 2)
    const waiting = semaphore.acquire()
    await leases[0].release()
    leases[0] = await waiting
    assert.equal((await semaphore.leaseholders()).length, 2)
    await Promise.all(leases.map((lease) => lease.release()))
  })

  it('leaves no watch behind when it is tried while somebody waits for a lease', async () => {
    const [holder, next, zk] = await Promise.all([0, 1, 2].map(() => server.client()))
    const path = '/semaphore/busy'
    const lease = await new Semaphore(holder, path, 1).acquire()
    const waiting = new Semaphore(next, path, 1).acquire()
    await until(async () => (await zk.children(`${path}/leases`)).length === 2)
    assert.equal(await new Semaphore(zk, path, 1).tryAcquire(), undefined)
    await assert.rejects(zk.removeWatches(`${path}/leases`), { code: 'NoWatcher' })
    await lease.release()
    await (await waiting).release()
  })

  it('gives all of its leases to many who try at once, and no more', async () => {
    const clients = await Promise.all(Array.from({ length: 7 }, () => server.client()))
    for (let round = 0; round < 5; round++) {
      const tried = await Promise.all(
        clients.map((zk) => new Semaphore(zk, '/semaphore/try', 5).tryAcquire()),
      )
      const leases = tried.filter((lease) => lease !== undefined)
      assert.equal(leases.length, 5)
      await Promise.all(leases.map((lease) => lease.release()))
    }
  })

  it('is not waited for by tryAcquire while somebody waits for a lease', async () => {
    const zk = await server.client()
    const semaphore = new Semaphore(zk, '/semaphore/wanted', 1)
    const lease = await semaphore.acquire()
    const waiting = [semaphore.acquire(), semaphore.acquire()]
    assert.equal(await semaphore.tryAcquire(), undefined)
    await lease.release()
    for (const next of waiting) await (await next).release()
  })

  it('gets back the lease of a session that expires', async () => {
    const a = await server.client()
    const b = await server.client()
    const lost = await new Semaphore(a, '/semaphore/expiry', 1).acquire()
    const waiting = new Semaphore(b, '/semaphore/expiry', 1).acquire()
    await server.expire(a)
    await using lease = await waiting
    assert.ok(lease.token > lost.token)
    await assert.rejects(lost.guarded.delete('/x'), { code: 'LockLost' })
  })

  it('is acquired in the next session, whatever was in flight when the last one was lost', async () => {
    for (let turns = 0; turns < 14; turns++) {
      await using own = await startInMemoryServer()
      const zk = await own.client({ timeout: 10_000, onExpired: 'renew' })
      const semaphore = new Semaphore(zk, '/semaphore', 2)
      // This creates the parent nodes.
      await (await semaphore.acquire()).release()
      const acquiring = semaphore.acquire()
      for (let i = 0; i < turns; i++) await new Promise((resolve) => setImmediate(resolve))
      own.pause()
      await own.advance(14_000)
      own.resume()
      await own.advance(15_000)
      await (await acquiring).release()
      assert.deepEqual(await semaphore.leaseholders(), [])
    }
  })

  it('refuses a number of leases that is invalid', async () => {
    const zk = await server.client()
    for (const count of [0, -1, 1.5, Number.NaN])
      assert.throws(() => new Semaphore(zk, '/semaphore', count), RangeError)
  })
})
