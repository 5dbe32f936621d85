import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { type ZooKeeper, ZooKeeperError } from '@quorate/client/core'
import { Mutex, Semaphore } from '../../src/index.ts'
import { other, server, useInMemoryServer, zk } from '../support/in-memory-server.ts'
import { intercepting } from '../support/intercepting.ts'

useInMemoryServer()

type AnyLock = Mutex | Semaphore

/** `probe.watching` runs before each watch on a node below `parent`. */
async function used(lockOf: (client: ZooKeeper) => AnyLock, parent: string) {
  const probe = { roundTrips: 0, watching: (): void => {} }
  const client = intercepting(zk, async (method, args, call) => {
    if (method === 'children' && String(args[0]).startsWith(`${parent}/`)) probe.watching()
    const earlier = probe.roundTrips
    const result = await call(...args)
    if (method !== 'delete') probe.roundTrips = Math.max(probe.roundTrips, earlier + 1)
    return result
  })
  const lock = lockOf(client)
  for (let i = 0; i < 2; i++) await (await lock.acquire()).release()
  await server.advance(0)
  probe.roundTrips = 0
  return { lock, probe }
}

for (const [name, roundTrips, parent, lockOf] of [
  ['mutex', 1, '/l', (client: ZooKeeper) => new Mutex(client, '/l')],
  ['semaphore', 2, '/l/leases', (client: ZooKeeper) => new Semaphore(client, '/l', 1)],
] satisfies [string, number, string, (client: ZooKeeper) => AnyLock][])
  describe(`a ${name} that one client has acquired twice in a row`, () => {
    it('takes one round trip for each node, and watches it', async () => {
      const { lock, probe } = await used(lockOf, parent)
      const held = await lock.acquire()
      assert.equal(probe.roundTrips, roundTrips)
      await other.delete(held.path)
      await zk.sync()
      assert.ok(held.lost.aborted)
    })

    it('is not granted while another client holds it', async () => {
      const { lock } = await used(lockOf, parent)
      await using _ = await lockOf(other).acquire()
      assert.equal(await lock.tryAcquire(), undefined)
    })

    it('watches its node if another client has taken the expected number', async () => {
      const { lock } = await used(lockOf, parent)
      await (await lockOf(other).acquire()).release()
      const held = await lock.acquire()
      await other.delete(held.path)
      await zk.sync()
      assert.ok(held.lost.aborted)
    })

    it('is not granted if its node cannot be watched', async () => {
      const { lock, probe } = await used(lockOf, parent)
      probe.watching = () => {
        throw new ZooKeeperError('NoAuth')
      }
      await assert.rejects(lock.acquire(), { code: 'NoAuth' })
    })

    it('is not granted on a node that was deleted before the replies were read', async () => {
      const { lock, probe } = await used(lockOf, parent)
      probe.watching = () => {
        probe.watching = () => {}
        zk.world.clock.afterTurn(() => server.pauseClient(zk))
      }
      const acquiring = lock.acquire()
      await server.advance(0)
      const [deleted] = await other.children(parent)
      await other.delete(`${parent}/${deleted}`)
      server.resumeClient(zk)
      assert.notEqual(await other.exists((await acquiring).path), null)
    })
  })
