import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import type { CreateOptions, ZooKeeper } from '@quorate/client/core'
import { Mutex, queue, ReadWriteLock } from '../../src/index.ts'
import { exhaustedCounterCases } from '../support/exhausted-counter-cases.ts'
import { other, path, useTwoClients, zk } from '../support/shared-server.ts'

const limits = { timeout: 20_000 }
const sequenceMax = 0x7fff_ffff

useTwoClients('/exhausted')

type Call = (...args: unknown[]) => Promise<unknown>
type Interceptor = (name: string, args: unknown[], call: Call) => Promise<unknown>

const intercepted = new Set([
  'create',
  'createWithStat',
  'children',
  'exists',
  'get',
  'getWithStat',
])

/** A view of the client whose reads and creates go through `intercept`. */
function intercepting(client: ZooKeeper, intercept: Interceptor): ZooKeeper {
  return new Proxy(client, {
    get(_, name) {
      const member: unknown = Reflect.get(client, name, client)
      if (typeof member !== 'function') return member
      const call = member.bind(client)
      if (name === 'chroot') return (...args: unknown[]) => intercepting(call(...args), intercept)
      if (typeof name !== 'string' || !intercepted.has(name)) return call
      return (...args: unknown[]) => intercept(name, args, call)
    },
  })
}

/** Numbers nodes as Apache ZooKeeper does: the counter overflows among creates in flight, and then falls back to its limit. */
function apacheNumbering(first = sequenceMax - 2): Interceptor {
  const counters = new Map<string, { next: number; inFlightCount: number }>()
  return async (name, args, call) => {
    // Apache ZooKeeper does not list children in order of creation.
    if (name === 'children') return ((await call(...args)) as string[]).toReversed()
    const [prefix, value, options] = args as [string, unknown, CreateOptions | undefined]
    if (!options?.sequential) return await call(...args)
    const parent = prefix.slice(0, prefix.lastIndexOf('/'))
    const counter = counters.get(parent) ?? { next: first, inFlightCount: 0 }
    counters.set(parent, counter)
    if (counter.inFlightCount++ === 0) counter.next = Math.min(counter.next, sequenceMax)
    try {
      return await call(`${prefix}${counter.next++ | 0}`, value, { ...options, sequential: false })
    } finally {
      counter.inFlightCount--
    }
  }
}

describe('with a sequence counter that stays at its limit', () => {
  for (const one of exhaustedCounterCases)
    it(one.name, limits, async () => {
      const numbering = apacheNumbering()
      await zk.create(path, '', { createParents: true })
      await one.run(intercepting(zk, numbering), intercepting(other, numbering), path)
    })

  it('a writer sees a downgrade that happens while it reads the czxids', limits, async () => {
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

  it(
    'a consumer does not delete a newer item with the name of the one it read',
    limits,
    async () => {
      const items = queue(intercepting(zk, apacheNumbering(sequenceMax)), path)
      await items.put('first')
      const taken: string[] = []
      const slow = intercepting(other, async (name, args, call) => {
        const result = await call(...args)
        if (name.startsWith('get') && taken.length === 0) {
          taken.push(await items.take())
          await items.put('second')
        }
        return result
      })
      const last = await queue(slow, path).take()
      assert.deepEqual([...taken, last], ['first', 'second'])
    },
  )
})

describe('with ordinary sequence numbers', () => {
  it('no czxids are read', limits, async () => {
    const calls: string[] = []
    const counted = intercepting(zk, (name, args, call) => {
      calls.push(name)
      return call(...args)
    })
    await using _ = await new Mutex(other, `${path}/lock`).acquire()
    assert.equal(await new Mutex(counted, `${path}/lock`).tryAcquire(), undefined)
    // The node, the watch on it, and the listing.
    assert.deepEqual(calls.splice(0), ['createWithStat', 'children', 'children'])
    for (const value of ['a', 'b']) await queue(other, `${path}/queue`).put(value)
    assert.equal(await queue(counted, `${path}/queue`).take(), 'a')
    assert.deepEqual(calls, ['children', 'get'])
  })
})
