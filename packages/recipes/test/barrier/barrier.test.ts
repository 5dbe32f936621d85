import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { nodeWorld } from '@quorate/client/node/node-world'
import { ZooKeeper } from '@quorate/client/core'
import { startInMemoryServer } from '@quorate/testkit'
import { until } from '../../../../harness/wait.ts'
import { Barrier, DoubleBarrier } from '../../src/index.ts'
import { LossyWorld } from '../support/lossy-world.ts'
import { server, useServer } from '../support/shared-server.ts'

useServer()

describe('Barrier', { timeout: 60_000 }, () => {
  it('holds everybody up until it is removed', async () => {
    const a = await server.client()
    const b = await server.client()
    const barrier = new Barrier(a, '/barrier/one')
    await Promise.all([barrier.set(), barrier.set()])
    const passed: string[] = []
    const waiting = [a, b].map(async (zk) => {
      await new Barrier(zk, '/barrier/one').wait()
      passed.push('passed')
    })
    await assert.rejects(barrier.wait({ deadlineMs: 20 }), { code: 'OperationTimeout' })
    assert.deepEqual(passed, [])
    await barrier.remove()
    await Promise.all(waiting)
    await barrier.remove()
    await barrier.wait()
  })

  it('does not hold up one whose session is over', async () => {
    const a = await server.client()
    const b = await server.client()
    await new Barrier(a, '/barrier/closed').set()
    const waiting = assert.rejects(new Barrier(b, '/barrier/closed').wait(), {
      code: /Closed|SessionExpired/,
    })
    await b.exists('/')
    await Promise.all([waiting, server.expire(b)])
  })
})

describe('DoubleBarrier', { timeout: 60_000 }, () => {
  it('is entered together and left together', async () => {
    const log: string[] = []
    await Promise.all(
      Array.from({ length: 4 }, async (_, i) => {
        const zk = await server.client()
        const barrier = new DoubleBarrier(zk, '/double/four', 4, { id: String(i) })
        log.push('comes')
        await barrier.enter()
        log.push('in')
        await zk.exists('/')
        log.push('goes')
        await barrier.leave()
        log.push('out')
      }),
    )
    assert.deepEqual(log.slice(0, 4), Array(4).fill('comes'))
    assert.ok(log.indexOf('in') >= 4)
    assert.ok(log.lastIndexOf('goes') < log.indexOf('out'))
    const zk = await server.client()
    assert.deepEqual(await zk.children('/double/four').catch(() => []), [])
  })

  it('takes back a member that gives up entering', async () => {
    const zk = await server.client()
    // On a slow machine, the deadline may pass before the barrier has created its node.
    await zk.create('/double/alone', '', { createParents: true })
    const barrier = new DoubleBarrier(zk, '/double/alone', 2)
    await assert.rejects(barrier.enter({ deadlineMs: 20 }), { code: 'OperationTimeout' })
    await until(async () => (await zk.children('/double/alone')).length === 0)
    await assert.rejects(barrier.leave(), { code: 'Released' })
  })

  it('is left by those who remain when a member is gone', async () => {
    const a = await server.client()
    const b = await server.client({ onExpired: 'end' })
    const [mine, theirs] = [a, b].map((zk) => new DoubleBarrier(zk, '/double/gone', 2))
    await Promise.all([mine.enter(), theirs.enter()])
    await Promise.all([mine.leave(), server.expire(b)])
    await assert.rejects(theirs.leave(), { code: 'SessionExpired' })
  })

  it('does not make a member that has lost its node wait for the next round', async () => {
    const a = await server.client()
    const b = await server.client()
    const [lost, other] = [a, b].map((zk) => new DoubleBarrier(zk, '/double/lost', 2))
    await Promise.all([lost.enter(), other.enter()])
    for (const path of await a.ephemerals()) await b.delete(path)
    await other.leave()
    const entered = other.enter()
    await until(async () => (await b.ephemerals()).length === 1)
    await lost.leave({ deadlineMs: 5_000 })
    await Promise.all([entered, lost.enter()])
  })

  it('makes a member that has lost its node wait for the others of its round', async () => {
    const a = await server.client()
    const b = await server.client()
    const [lost, other] = [a, b].map((zk) => new DoubleBarrier(zk, '/double/waits', 2))
    await Promise.all([lost.enter(), other.enter()])
    for (const path of await a.ephemerals()) await b.delete(path)
    await assert.rejects(lost.leave({ deadlineMs: 100 }), { code: 'OperationTimeout' })
  })

  it('lets a late one in while it is open', async () => {
    const clients = [await server.client(), await server.client(), await server.client()]
    const [first, second, late] = clients.map((zk) => new DoubleBarrier(zk, '/double/late', 2))
    await Promise.all([first.enter(), second.enter()])
    await late.enter({ deadlineMs: 5_000 })
    await Promise.all([first.leave(), second.leave(), late.leave()])
  })

  it('holds up those who come after all members have gone without leaving it', async () => {
    const clients = [await server.client(), await server.client()]
    await Promise.all(clients.map((zk) => new DoubleBarrier(zk, '/double/deserted', 2).enter()))
    await Promise.all(clients.map((zk) => zk.close()))
    const next = [await server.client(), await server.client()]
    const barriers = next.map((zk) => new DoubleBarrier(zk, '/double/deserted', 2))
    await assert.rejects(barriers[0].enter({ deadlineMs: 200 }), { code: 'OperationTimeout' })
    await Promise.all(barriers.map((barrier) => barrier.enter()))
    await Promise.all(barriers.map((barrier) => barrier.leave()))
  })

  it('is left by one who is late, though others have come again meanwhile', async () => {
    const world = new LossyWorld()
    // The one that all others wait for has the lowest name.
    const [low, high] = [0, 0.9].map((number) => ({ next: () => (number += 1e-4) }))
    await using late = new ZooKeeper(
      server.connectString,
      {},
      Object.assign(world, { random: high }),
    )
    await using quick = new ZooKeeper(server.connectString, {}, { ...nodeWorld, random: low })
    const [mine, theirs] = [late, quick].map((zk) => new DoubleBarrier(zk, '/double/again', 2))
    await Promise.all([mine.enter(), theirs.enter()])
    const members = async (): Promise<number> => (await quick.children('/double/again')).length
    const left = mine.leave({ deadlineMs: 5_000 })
    await until(async () => (await members()) === 2)
    world.pause()
    await theirs.leave()
    const entered = theirs.enter()
    await until(async () => (await members()) === 1)
    world.resume()
    await left
    await Promise.all([entered, mine.enter()])
  })

  it('is not opened by one that enters again after its session was lost', async () => {
    await using restarted = await startInMemoryServer()
    const zk = await restarted.client({ timeout: 10_000, onExpired: 'renew' })
    const barrier = new DoubleBarrier(zk, '/b', 2)
    const refused = assert.rejects(barrier.enter())
    await restarted.advance(1_000)
    // The client gives up its session, but the restarted servers restore it with a full timeout.
    await restarted.stop()
    await restarted.advance(14_000)
    await restarted.start()
    await restarted.advance(2_000)
    await refused
    const again = assert.rejects(barrier.enter({ deadlineMs: 100 }), { code: 'OperationTimeout' })
    await restarted.advance(1_000)
    await again
  })

  it('refuses a number of members that is invalid', async () => {
    const zk = await server.client()
    assert.throws(() => new DoubleBarrier(zk, '/double', 0), RangeError)
  })

  it('who has lost its session leaves when its old member is gone, too', async () => {
    await using restarted = await startInMemoryServer()
    const zk = await restarted.client({ timeout: 10_000, onExpired: 'renew' })
    const other = await restarted.client({ timeout: 60_000 })
    const barrier = new DoubleBarrier(zk, '/b', 1)
    await barrier.enter()
    // The client gives up its session, but the restarted servers restore it with a full timeout.
    await restarted.stop()
    await restarted.advance(14_000)
    await restarted.start()
    await restarted.advance(2_000)
    const left = barrier.leave().then(() => other.exists('/b'))
    assert.equal((await other.children('/b')).length, 2)
    await restarted.advance(20_000)
    assert.equal((await left)?.numChildren ?? 0, 0)
  })
})
