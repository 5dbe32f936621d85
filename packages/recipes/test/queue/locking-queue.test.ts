import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { Perms, ZooKeeperError } from '@quorate/client/core'
import { startInMemoryServer, startServer } from '@quorate/testkit'
import { type BytesClient, bytesClient } from '../../src/foundation/bytes-client.ts'
import { lockingQueue } from '../../src/index.ts'
import { unsureClient } from '../support/unsure-client.ts'

describe('an item whose lock was lost', () => {
  it('is had again here after the session was renewed', async () => {
    await using server = await startInMemoryServer()
    const zk = await server.client({ timeout: 10_000, onExpired: 'renew' })
    const jobs = lockingQueue(zk, '/jobs')
    await jobs.put('a')
    {
      await using item = await jobs.take()
      await server.expire(zk)
      await server.advance(3_000)
      await assert.rejects(item.consume(), { code: 'LockLost' })
    }
    const again = await jobs.tryTake()
    assert.equal(again?.value, 'a')
    await again.consume()
    assert.equal(await jobs.count(), 0)
  })

  it('is free for others though its session continues', async () => {
    await using server = await startInMemoryServer()
    const zk = await server.client({ timeout: 10_000 })
    const other = await server.client({ timeout: 60_000 })
    const jobs = lockingQueue(zk, '/jobs')
    await jobs.put('a')
    const item = await jobs.take()
    const { sessionId } = zk
    await server.stop()
    await server.advance(11_000)
    await server.start()
    await server.advance(3_000)
    assert.equal(zk.sessionId, sessionId)
    await assert.rejects(item.consume(), { code: 'LockLost' })
    await item.release()
    const theirs = await lockingQueue(other, '/jobs').tryTake()
    assert.equal(theirs?.value, 'a')
  })

  it('stays with its next holder when it is released here', async () => {
    await using server = await startInMemoryServer()
    const zk = await server.client()
    const jobs = lockingQueue(zk, '/jobs')
    const theirs = lockingQueue(zk, '/jobs')
    await jobs.put('a')
    const item = await jobs.take()
    await zk.delete(item.path.replace('entries', 'taken'))
    const next = await theirs.take()
    await item.release()
    await next.consume()
    assert.equal(await jobs.count(), 0)
  })

  it('is not said to be left when the answer to its consumption was lost, too', async () => {
    await using server = await startInMemoryServer()
    const zk = await server.client()
    const jobs = lockingQueue(unsureClient(zk, 'SessionExpired'), '/jobs')
    await lockingQueue(zk, '/jobs').put('a')
    const item = await jobs.take()
    await assert.rejects(item.consume(), { code: 'LockLost', message: /may have been consumed/ })
    assert.equal(await lockingQueue(zk, '/jobs').count(), 0)
  })
})

describe('the lock of an item', () => {
  it('is found when its answer was lost, and the first look for it has failed', async () => {
    await using server = await startServer()
    const zk = await server.client()
    const client = bytesClient(zk)
    await lockingQueue(zk, '/jobs').put('a')
    const lost = new ZooKeeperError('ConnectionLoss', { applied: 'unknown' })
    const late = new ZooKeeperError('OperationTimeout')
    const unsure = failingOnce(client, { createWithStat: lost, getWithStat: late })
    const item = await lockingQueue({ chroot: () => unsure as never }, '/jobs').take()
    await item.consume()
    assert.deepEqual(await zk.children('/jobs/taken'), [])
  })

  it('that can neither be used nor given back is no concern of others', async () => {
    await using server = await startServer()
    const zk = await server.client()
    const jobs = lockingQueue(zk, '/jobs')
    await jobs.put('a')
    const [name] = await zk.children('/jobs/entries')
    const everybody = { scheme: 'world', id: 'anyone' }
    await zk.create('/jobs/taken')
    await zk.setAcl('/jobs/taken', [{ perms: Perms.create | Perms.read, id: everybody }])
    await zk.setAcl(`/jobs/entries/${name}`, [{ perms: Perms.write, id: everybody }])
    await assert.rejects(jobs.take(), { code: 'NoAuth' })
    // By then the removal of the lock has been refused.
    await zk.sync()
  })
})

/** Wraps the client so that each named call is applied once without delivering its reply. */
function failingOnce(client: BytesClient, errors: Record<string, ZooKeeperError>): BytesClient {
  const left = new Map(Object.entries(errors))
  return new Proxy(client, {
    get(_, name) {
      const member: unknown = Reflect.get(client, name, client)
      if (typeof member !== 'function') return member
      const error = left.get(String(name))
      if (error === undefined) return member.bind(client)
      return async (...args: unknown[]) => {
        left.delete(String(name))
        await Reflect.apply(member, client, args)
        throw error
      }
    },
  })
}
