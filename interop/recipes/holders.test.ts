/** How the holders of locks and nodes end, with real servers of either kind. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { describe, test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { nodeWorld } from '@quorate/client/node/node-world'
import { ZooKeeper as CoreZooKeeper } from '@quorate/client/core'
import { Mutex } from '@quorate/recipes'
import { serversOfEitherKind } from '../../harness/servers-under-test.ts'
import { TcpProxy } from '../../harness/tcp-proxy.ts'
import { until } from '../../harness/wait.ts'
import { startService } from '../../packages/recipes/test/support/disposable-recipes.ts'

const limits = { timeout: 120_000 }
const options = {
  configuration: ['tickTime=2000'],
  properties: { 'zookeeper.extendedTypesEnabled': 'true' },
}

for (const underTest of serversOfEitherKind)
  describe(`holders on ${underTest.name}`, () => {
    test('a closing holder has lost its lock before a rival gets it', limits, async () => {
      await using server = await underTest.start(options)
      let isMuted = false
      // Unlike `dropReplies`, this also hides that the server closes the connection.
      await using proxy = await TcpProxy.start(server.port, {
        forward: (client, dial) =>
          void client.pipe(dial()).on('data', (bytes) => isMuted || client.write(bytes)),
      })
      await using zk = new ZooKeeper(proxy.address)
      await using other = new ZooKeeper(server.address)
      const held = await new Mutex(zk, '/lock').acquire()
      const rival = new Mutex(other, '/lock').acquire()
      await until(async () => (await other.children('/lock')).length === 2)
      isMuted = true
      void zk.close()
      await rival
      assert.deepEqual([zk.state, held.isHeld, held.lost.aborted], ['connected', false, true])
    })

    for (const outage of ['suspend', 'kill'] as const)
      test(
        `a service with every recipe stops after a ${outage} of its server`,
        limits,
        async () => {
          await using server = await underTest.start(options)
          const zk = new ZooKeeper(server.address, { timeout: 40_000, onExpired: 'renew' })
          const states: string[] = []
          const stop = await startService(zk)
          const { lost } = await new Mutex(zk, '/last').acquire()
          zk.on('state', ({ state }) => states.push(state))
          await server[outage]()
          await stop()
          assert.equal(zk.state, 'closed')
          assert.ok(!states.includes('expired'))
          // The lease has not run out, so the shutdown has not waited for the session's timeout.
          assert.match(lost.reason.message, /the client was closed/)
        },
      )

    test('a lost lock that is not released ends the wait of its own client', limits, async () => {
      await using server = await underTest.start(options)
      const warnings: Error[] = []
      const world = { ...nodeWorld, warn: (error: Error) => void warnings.push(error) }
      await using zk = new CoreZooKeeper(server.address, { timeout: 12_000 }, world)
      const mutex = new Mutex(zk, '/lock')
      const held = await mutex.acquire()
      await server.suspend()
      await once(held.lost, 'abort')
      server.resume()
      await assert.rejects(mutex.acquire(), { code: 'NotReleased', path: held.path })
      assert.equal(warnings.length, 1)
      await held.release()
      assert.ok((await mutex.acquire()).isHeld)
    })
  })
