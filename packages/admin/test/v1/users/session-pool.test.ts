import assert from 'node:assert/strict'
import { after, it } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { startServer } from '@quorate/testkit'
import type { PresentedCredentials } from '../../../src/access/credentials.ts'
import { type SessionLimits, SessionPool } from '../../../src/v1/users/session-pool.ts'
import type { UserClient } from '../../../src/v1/users/user-client.ts'

const server = await startServer()
after(() => server[Symbol.asyncDispose]())

function newPool(limits: Partial<SessionLimits> = {}): SessionPool {
  const all = { sessionsMax: 9, sessionsPerAddressMax: 9, usesMax: 9, idleMs: 60_000, ...limits }
  const pool = new SessionPool(() => new ZooKeeper(server.connectString, { codec: 'bytes' }), all)
  after(() => pool.close())
  return pool
}

function clientOf(pool: SessionPool, user: PresentedCredentials): Promise<UserClient> {
  return pool.use(user, (zk) => zk.exists('/').then(() => zk))
}

function reaches(zk: UserClient, wanted: string): Promise<void> {
  return new Promise((resolve) => {
    if (zk.state === wanted) resolve()
    zk.on('state', ({ state }) => state === wanted && resolve())
  })
}

const user = { address: 'a', digest: 'u:p', certificateName: 'CN=u' }

it('shares a session only between equal credentials and addresses', async () => {
  const pool = newPool()
  const first = await clientOf(pool, user)
  for (const change of [{ address: 'b' }, { digest: 'u:q' }, { certificateName: undefined }])
    assert.notEqual(await clientOf(pool, { ...user, ...change }), first)
  assert.equal(await clientOf(pool, { ...user }), first)
})

it('closes an idle session at a limit, and refuses a request if none is idle', async () => {
  const pool = newPool({ sessionsMax: 2, sessionsPerAddressMax: 1, usesMax: 1 })
  const busy = { code: 'BUSY' }
  const idle = await clientOf(pool, { address: 'b' })
  await pool.use(user, async () => {
    await assert.rejects(clientOf(pool, user), busy)
    await assert.rejects(clientOf(pool, { address: 'a' }), busy)
    await pool.use({ address: 'c' }, () => assert.rejects(clientOf(pool, { address: 'd' }), busy))
  })
  await reaches(idle, 'closed')
})

it('does not count streams and their sessions against the limits of requests', async () => {
  const pool = newPool({ sessionsMax: 1, sessionsPerAddressMax: 1, usesMax: 1 })
  const ended = Promise.withResolvers<void>()
  const streams = [user, user, { address: 'a' }].map((one) =>
    pool.use(one, (zk) => ended.promise.then(() => zk.exists('/')), 'stream'),
  )
  await clientOf(pool, user)
  await clientOf(pool, { address: 'a', digest: 'other:p' })
  ended.resolve()
  await Promise.all(streams)
})

it('closes a session that stays idle', async () => {
  await reaches(await clientOf(newPool({ idleMs: 1 }), user), 'closed')
})

it('replaces an expired session', async () => {
  const pool = newPool()
  const first = await clientOf(pool, user)
  await server.expire(first)
  await reaches(first, 'expired')
  assert.notEqual(await clientOf(pool, user), first)
})
