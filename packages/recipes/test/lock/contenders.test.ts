import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { Mutex, queue, ReadWriteLock } from '../../src/index.ts'
import { lockKinds } from '../../src/lock/lock-names.ts'
import { inQueueOrder } from '../../src/lock/lock-queue.ts'
import { exhaustedCounterCases } from '../support/exhausted-counter-cases.ts'
import { apacheNumbering, intercepting, sequenceMax } from '../support/intercepting.ts'
import { other, path, useTwoClients, zk } from '../support/shared-server.ts'

useTwoClients()

describe('with a sequence counter that stays at its limit', () => {
  it('a writer sees a downgrade that happens while it reads the czxids', async () => {
    const numbering = apacheNumbering(sequenceMax)
    const lock = new ReadWriteLock(intercepting(zk, numbering), path)
    const writer = await lock.write.acquire()
    let downgrade: Promise<unknown> | undefined
    const late = intercepting(other, async (name, args, call) => {
      if (name === 'exists') await (downgrade ??= lock.downgrade(writer))
      return await numbering(name, args, call)
    })
    assert.equal(await new ReadWriteLock(late, path).write.tryAcquire(), undefined)
    assert.equal(writer.isHeld, false)
  })

  it('a downgraded lock stays ahead of a waiting writer', async () => {
    const numbering = apacheNumbering(sequenceMax)
    const downgrading = exhaustedCounterCases.find(({ name }) => name.includes('downgraded'))!
    await downgrading.run(intercepting(zk, numbering), intercepting(other, numbering), path)
  })

  it('a read lock is granted beside an earlier reader', async () => {
    const { read } = new ReadWriteLock(intercepting(zk, apacheNumbering(sequenceMax)), path)
    await read.acquire()
    assert.ok(await read.tryAcquire())
  })

  it('the queue is listed in the order of creation', async () => {
    const names = ['b-lock--2147483648', 'a-lock-2147483647']
    for (const name of names) await zk.create(`${path}/${name}`, name, { createParents: true })
    assert.deepEqual(
      (await inQueueOrder(zk, path, names, lockKinds)).map(({ name }) => name),
      names,
    )
    assert.deepEqual(
      (await new Mutex(zk, path).contenders()).map(({ id }) => id),
      names,
    )
  })
})

describe('with ordinary sequence numbers', () => {
  it('no czxids are read', async () => {
    const calls: string[] = []
    const counted = intercepting(zk, (name, args, call) => {
      calls.push(name)
      return call(...args)
    })
    await using _ = await new Mutex(other, `${path}/lock`).acquire()
    assert.equal(await new Mutex(counted, `${path}/lock`).tryAcquire(), undefined)
    // The node, the watch on it, the listing and the removal.
    assert.deepEqual(calls.splice(0), ['createWithStat', 'children', 'children', 'delete'])
    const [holder] = await new Mutex(counted, `${path}/lock`).contenders()
    await inQueueOrder(counted, path, [holder.path], lockKinds)
    assert.deepEqual(calls.splice(0), ['children', 'get'])
    for (const value of ['a', 'b']) await queue(other, `${path}/queue`).put(value)
    assert.equal(await queue(counted, `${path}/queue`).take(), 'a')
    assert.deepEqual(calls, ['children', 'get', 'delete'])
  })
})

it('a lock without a node has no contenders', async () => {
  assert.deepEqual(await new Mutex(zk, path).contenders(), [])
})

it('a contender that cannot be read is not omitted', async () => {
  await zk.create(path)
  await zk.create(`${path}/lock-0000000000`, '', {
    acl: [{ perms: 2, id: { scheme: 'world', id: 'anyone' } }],
  })
  await assert.rejects(new Mutex(zk, path).contenders(), { code: 'NoAuth' })
})
