import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { ZooKeeper } from '@quorate/client/core'
import { type InMemoryServer, startInMemoryServer } from '@quorate/testkit'
import { until } from '../../../../harness/wait.ts'
import { Cache } from '../../src/cache/cache.ts'
import { LocalCopy } from '../../src/cache/local-copy.ts'
import { bytesClient } from '../../src/foundation/bytes-client.ts'
import { cache, FailureDetector, failureDetector, heartbeat } from '../../src/index.ts'
import { AlarmWorld } from '../support/alarm-world.ts'
import { LossyWorld } from '../support/lossy-world.ts'
import { server, useServer, withoutStream } from '../support/shared-server.ts'

useServer()

/** Reads on until the member has the status. */
async function untilStatus(
  detector: FailureDetector,
  id: string,
  status: 'alive' | 'suspected' | undefined,
): Promise<void> {
  for await (const members of detector.changes()) if (members.get(id) === status) return
}

/** A detector whose member `a` was last heard 200 ms ago, and is late after 1,382 ms. */
async function detectorOfOne(
  memory: InMemoryServer,
  zk: ZooKeeper,
  path: string,
): Promise<FailureDetector> {
  await zk.create(`${path}/a`, '', { createParents: true })
  const detector = failureDetector(zk, path, { threshold: 3 })
  await detector.ready()
  for (let i = 0; i < 10; i++) {
    await zk.set(`${path}/a`, '')
    await memory.advance(200)
  }
  return detector
}

describe('FailureDetector', { timeout: 60_000 }, () => {
  it('sees members that come and leave', async () => {
    const zk = await server.client()
    await using detector = failureDetector(zk, '/detector/life')
    const member = heartbeat(zk, '/detector/life', { id: 'a', intervalMs: 20 })
    await untilStatus(detector, 'a', 'alive')
    assert.equal(typeof detector.phi('a'), 'number')
    await member.close()
    await untilStatus(detector, 'a', undefined)
    assert.equal(detector.phi('a'), undefined)
  })

  it('suspects a member that is silent before its session expires, and then sees it go', async () => {
    const world = new LossyWorld()
    const silent = new ZooKeeper(server.connectString, { timeout: 3_000 }, world)
    const zk = await server.client()
    await using detector = failureDetector(zk, '/detector/silent', { threshold: 3 })
    const member = heartbeat(silent, '/detector/silent', { id: 'a', intervalMs: 10 })
    await member.ready()
    await untilStatus(detector, 'a', 'alive')
    while ((detector.phi('a') ?? 0) === 0) await new Promise((resolve) => setImmediate(resolve))
    world.fallSilent()
    await untilStatus(detector, 'a', 'suspected')
    assert.notEqual(await zk.exists('/detector/silent/a'), null)
    await untilStatus(detector, 'a', undefined)
    await Promise.all([member.close(), silent.close()])
  })

  it('does not suspect a member whose signs of life are on their way', async () => {
    const world = new LossyWorld()
    const late = new ZooKeeper(server.connectString, { timeout: 30_000 }, world)
    const zk = await server.client()
    await using detector = failureDetector(late, '/detector/lagging', { threshold: 3 })
    await using member = heartbeat(zk, '/detector/lagging', { id: 'a', intervalMs: 10 })
    await member.ready()
    const seen: (string | undefined)[] = []
    const following = (async () => {
      for await (const members of detector.changes()) seen.push(members.get('a'))
    })()
    const untilPhi = async (isSo: (phi: number) => boolean): Promise<void> => {
      while (!isSo(detector.phi('a') ?? 0)) await new Promise((resolve) => setImmediate(resolve))
    }
    await untilPhi((phi) => phi > 0)
    world.pause()
    await untilPhi((phi) => phi > 4)
    world.resume()
    await untilPhi((phi) => phi < 1)
    await detector.close()
    await following
    assert.ok(!seen.includes('suspected'), seen.join(', '))
    await late.close()
  })

  it('takes a suspicion back with the next sign of life', async () => {
    const zk = await server.client()
    await using detector = failureDetector(zk, '/detector/late', { threshold: 0.5 })
    await zk.create('/detector').catch(() => {})
    await zk.create('/detector/late').catch(() => {})
    await zk.create('/detector/late/a', '', { ephemeral: true })
    await untilStatus(detector, 'a', 'alive')
    // Wait until there are enough heartbeats to estimate their interval.
    while (detector.phi('a') === 0) await zk.set('/detector/late/a', '1')
    await untilStatus(detector, 'a', 'suspected')
    await zk.set('/detector/late/a', '2')
    await untilStatus(detector, 'a', 'alive')
  })

  it('gives no signs when its client is closed', async () => {
    const world = new AlarmWorld()
    const zk = new ZooKeeper(server.connectString, {}, world)
    await heartbeat(zk, '/detector/closed', { id: 'a', intervalMs: 500_000 }).ready()
    assert.ok(world.isSet(500_000))
    await zk.close()
    await until(() => !world.isSet(500_000))
  })

  it('asks no more when it cannot see the members any more', async (t) => {
    await using memory = await startInMemoryServer()
    const zk = await memory.client()
    await zk.create('/few/a', '', { createParents: true })
    const members = cache(zk, '/few', { scope: 'children', nodesMax: 2 })
    await using detector = new FailureDetector(bytesClient(zk), members, 8)
    await detector.ready()
    while (detector.phi('a') === 0) {
      await zk.set('/few/a', '')
      await memory.advance(10)
    }
    await zk.create('/few/b')
    await assert.rejects(members.sync(), { code: 'CacheTooLarge' })
    const asked = t.mock.method(members, 'sync')
    await memory.advance(10_000)
    assert.equal(asked.mock.callCount(), 0)
  })

  it('does not count a stall of its own that ends just before a member would be late', async (t) => {
    await using memory = await startInMemoryServer()
    const zk = await memory.client()
    await using detector = await detectorOfOne(memory, zk, '/stalled')
    // The process was paused, and the first heartbeat afterwards is from another member.
    const { clock } = zk.world
    const nowMs = clock.nowMs.bind(clock)
    t.mock.method(clock, 'nowMs', () => nowMs() + 1_100)
    await zk.create('/stalled/b')
    await memory.advance(500)
    assert.equal(detector.members.get('a'), 'alive')
    await memory.advance(1_000)
    assert.equal(detector.members.get('a'), 'suspected')
  })

  it('does not count the silence before a leader change', async (t) => {
    await using memory = await startInMemoryServer()
    const zk = await memory.client()
    await using detector = await detectorOfOne(memory, zk, '/elected')
    await memory.advance(900)
    t.mock.getter(ZooKeeper.prototype, 'lastZxid', () => 2 ** 33)
    await memory.advance(1_000)
    assert.equal(detector.members.get('a'), 'alive')
    await memory.advance(1_000)
    assert.equal(detector.members.get('a'), 'suspected')
  })

  it('asks again before it suspects a member, if the ensemble was slow to answer', async () => {
    await using memory = await startInMemoryServer()
    const zk = await memory.client()
    await using detector = await detectorOfOne(memory, zk, '/held')
    memory.pause()
    await memory.advance(2_000)
    memory.resume()
    await memory.advance(400)
    assert.equal(detector.members.get('a'), 'alive')
    await memory.advance(200)
    assert.equal(detector.members.get('a'), 'suspected')
  })

  it('does not suspect a member whose heartbeat has been announced but not read yet', async (t) => {
    await using memory = await startInMemoryServer({ settings: withoutStream })
    const zk = await memory.client()
    await using detector = await detectorOfOne(memory, zk, '/unread')
    const seen: (string | undefined)[] = []
    const following = (async () => {
      for await (const members of detector.changes()) seen.push(members.get('a'))
    })()
    const asked = t.mock.method(Cache.prototype, 'sync', () => zk.set('/unread/a', ''))
    await memory.advance(1_400)
    await detector.close()
    assert.ok(asked.mock.callCount() > 0)
    await following
    assert.deepEqual(seen, ['alive'])
  })

  it('does not suspect a member whose heartbeat the change stream has yet to deliver', async (t) => {
    await using memory = await startInMemoryServer()
    const zk = await memory.client()
    await using detector = await detectorOfOne(memory, zk, '/behind')
    t.mock.method(LocalCopy.prototype, 'put', () => {})
    const asked = t.mock.method(Cache.prototype, 'sync', () => new Promise(() => {}))
    asked.mock.mockImplementationOnce(() => zk.set('/behind/a', ''))
    await memory.advance(1_400)
    assert.equal(detector.members.get('a'), 'alive')
    assert.equal(asked.mock.callCount(), 2)
  })

  it('suspects a member even if the server refuses to watch it', async (t) => {
    await using memory = await startInMemoryServer()
    const zk = await memory.client()
    await using detector = await detectorOfOne(memory, zk, '/refused')
    const read = t.mock.method(bytesClient(zk), 'get', () => Promise.reject(new Error('refused')))
    await memory.advance(1_400)
    assert.equal(detector.members.get('a'), 'suspected')
    assert.equal(read.mock.callCount(), 1)
  })

  it('refuses settings that are invalid', async () => {
    const zk = await server.client()
    assert.throws(() => failureDetector(zk, '/detector', { threshold: 0 }), RangeError)
    assert.throws(() => heartbeat(zk, '/detector', { id: 'a', intervalMs: 0 }), RangeError)
  })
})
