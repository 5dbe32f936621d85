import assert from 'node:assert/strict'
import { once } from 'node:events'
import { describe, it } from 'node:test'
import { startInMemoryServer } from '@quorate/testkit'
import { MultiLock, Mutex, ReadWriteLock, Semaphore } from '../../src/index.ts'
import { server, useServer } from '../support/shared-server.ts'

useServer({ '/data': '' })

describe('MultiLock', { timeout: 60_000 }, () => {
  it('is held whole, in whatever order it is named', async () => {
    const clients = await Promise.all([server.client(), server.client()])
    let insideCount = 0
    await Promise.all(
      clients.map(async (zk, i) => {
        const paths = ['/multi/a', '/multi/b', '/multi/c']
        const lock = new MultiLock(zk, i === 0 ? paths : paths.toReversed())
        for (let round = 0; round < 10; round++)
          await lock.run(async (held) => {
            assert.equal(++insideCount, 1)
            await held.guarded.set('/data', String(round))
            assert.equal(held.tokens.length, 3)
            insideCount--
          })
      }),
    )
  })

  it('keeps nothing when one of the locks cannot be had', async () => {
    const zk = await server.client()
    const a = new Mutex(zk, '/multi/d')
    const b = new ReadWriteLock(zk, '/multi/e')
    const lock = new MultiLock(zk, [b.write, a])
    const reader = await b.read.acquire()
    assert.equal(await lock.tryAcquire(), undefined)
    await assert.rejects(lock.acquire({ deadlineMs: 20 }), {
      code: 'OperationTimeout',
      path: '/multi/d and /multi/e',
    })
    await (await a.acquire()).release()
    await reader.release()
    await (await lock.acquire()).release()
  })

  it('is lost, and writes nothing more, when one of the locks is lost', async () => {
    const zk = await server.client()
    const held = await new MultiLock(zk, ['/multi/f', '/multi/g']).acquire()
    await zk.delete(held.locks[1].path)
    if (!held.lost.aborted) await once(held.lost, 'abort')
    assert.deepEqual([held.isHeld, held.locks[0].isHeld], [false, true])
    await assert.rejects(held.guarded.set('/data', 'x'), { code: 'LockLost' })
    assert.throws(() => held.check(), { code: 'LockLost' })
    await held.release()
  })

  it('begins again when a lock is lost while it waits for the next one', async () => {
    await using own = await startInMemoryServer()
    const zk = await own.client({ timeout: 10_000, onExpired: 'renew' })
    const other = await own.client({ timeout: 60_000 })
    const b = await new Mutex(other, '/b').acquire()
    const acquiring = new MultiLock(zk, ['/a', '/b']).acquire({ deadlineMs: 30_000 })
    await own.advance(100)
    await own.expire(zk)
    await own.advance(5_000)
    assert.equal((await new Mutex(other, '/a').contenders()).length, 1)
    await b.release()
    await using held = await acquiring
    assert.ok(held.isHeld)
  })

  it('takes a lock once that is named twice', async () => {
    const zk = await server.client()
    const mutex = new Mutex(zk, '/multi/h')
    const lock = new MultiLock(zk, ['/multi/h', '/multi/i', mutex, '/multi/h'])
    await using held = await lock.acquire({ deadlineMs: 5_000 })
    assert.deepEqual([held.locks.length, held.tokens.length], [2, 2])
    await held.guarded.set('/data', 'from h to h')
    assert.equal((await mutex.contenders()).length, 1)
  })

  it('takes the write lock where the read lock is named as well', async () => {
    const zk = await server.client()
    const { read, write } = new ReadWriteLock(zk, '/multi/j')
    for (const locks of [
      [read, write],
      [write, read],
    ]) {
      await using held = await new MultiLock(zk, locks).acquire({ deadlineMs: 5_000 })
      assert.equal(held.locks.length, 1)
      assert.equal(await read.tryAcquire(), undefined)
    }
  })

  it('takes a semaphore and a mutex with the same path, and one lease', async () => {
    const zk = await server.client()
    const leases = new Semaphore(zk, '/multi/k', 2)
    const lock = new MultiLock(zk, [leases, '/multi/k', leases])
    await using held = await lock.acquire({ deadlineMs: 5_000 })
    assert.equal(held.locks.length, 2)
    assert.equal((await leases.leaseholders()).length, 1)
  })

  it('takes a mutex and a semaphore with the same path in one order, however they are named', async () => {
    const zk = await server.client()
    const locks = [new Semaphore(zk, '/multi/l', 1), new Mutex(zk, '/multi/l')]
    for (const named of [locks, locks.toReversed()]) {
      await using held = await new MultiLock(zk, named).acquire({ deadlineMs: 5_000 })
      assert.match(held.locks[0].path, /-lock-\d+$/)
      assert.match(held.locks[1].path, /-lease-\d+$/)
    }
  })

  it('needs a lock', async () => {
    const zk = await server.client()
    assert.throws(() => new MultiLock(zk, []), RangeError)
  })
})
