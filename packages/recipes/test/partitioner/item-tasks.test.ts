import assert from 'node:assert/strict'
import { once } from 'node:events'
import { describe, it, type TestContext } from 'node:test'
import { callerOf } from '@quorate/client/calls/caller'
import { startInMemoryServer } from '@quorate/testkit'
import { type PartitionerOptions, party, setPartitioner } from '../../src/index.ts'

const path = '/shards'
const named = (count: number) => Array.from({ length: count }, (_, n) => `s${n + 10}`)
const items = named(12)

/** Members whose tasks check that each item has one owner and rising tokens. */
async function openGroup(t: TestContext) {
  const server = await startInMemoryServer()
  const problems: string[] = []
  t.after(async () => {
    await server.close()
    assert.deepEqual(problems, [])
  })
  const ownerByItem = new Map<string, string>()
  const tokenByItem = new Map<string, number>()
  const stops: string[] = []
  const join = async (identifier: string, options: Partial<PartitionerOptions> = {}) => {
    const zk = await server.client({ onExpired: 'renew' })
    const partitioner = setPartitioner(zk, path, { items, identifier, ...options })
    const member = { zk, partitioner, stopping: Promise.resolve(), ended: Promise.resolve() }
    member.ended = partitioner.run(async (item, { signal, token }) => {
      if (ownerByItem.has(item)) problems.push(`${item} has two owners`)
      if (token <= (tokenByItem.get(item) ?? 0)) problems.push(`the token of ${item} has not risen`)
      ownerByItem.set(item, identifier)
      tokenByItem.set(item, token)
      await once(signal, 'abort')
      await member.stopping
      ownerByItem.delete(item)
      stops.push(identifier)
    })
    member.ended.catch(() => {})
    return member
  }
  const itemsOf = (identifier: string) =>
    [...ownerByItem.keys()].filter((item) => ownerByItem.get(item) === identifier).toSorted()
  const sizes = (...identifiers: string[]) => identifiers.map((name) => itemsOf(name).length)
  return { server, join, ownerByItem, stops, itemsOf, sizes }
}

describe('the tasks of a partitioner', () => {
  it('are interrupted only for the items that a new member takes', async (t) => {
    const { server, join, stops, sizes } = await openGroup(t)
    for (const name of ['a', 'b', 'c']) await join(name)
    await server.advance(2_000)
    assert.deepEqual([sizes('a', 'b', 'c'), stops], [[4, 4, 4], []])
    await join('d')
    await server.advance(2_000)
    assert.deepEqual(sizes('a', 'b', 'c', 'd'), [3, 3, 3, 3])
    assert.deepEqual(stops.toSorted(), ['a', 'b', 'c'])
  })

  it('pass on without a settling time in a rolling deploy', async (t) => {
    const { server, join, ownerByItem, stops, sizes } = await openGroup(t)
    const old = [await join('a'), await join('b'), await join('c')]
    await server.advance(2_000)
    for (const [at, { partitioner, ended }] of old.entries()) {
      await Promise.all([partitioner.close(), ended])
      await server.advance(10)
      assert.equal(ownerByItem.size, 12)
      assert.deepEqual(new Set(stops.splice(0)), new Set([partitioner.identifier]))
      await join(`new-${at}`)
      await server.advance(2_000)
      assert.equal(stops.splice(0).length, 4)
    }
    assert.deepEqual(sizes('new-0', 'new-1', 'new-2'), [4, 4, 4])
  })

  it('of healthy members continue through a crash', async (t) => {
    const { server, join, stops, sizes } = await openGroup(t)
    const { zk } = await join('a')
    for (const name of ['b', 'c']) await join(name)
    await server.advance(2_000)
    server.isolate(zk)
    await server.advance(2 * zk.timeout)
    assert.deepEqual(
      [sizes('a', 'b', 'c'), stops],
      [
        [0, 6, 6],
        ['a', 'a', 'a', 'a'],
      ],
    )
  })

  it('start again after the session has been renewed', async (t) => {
    const { server, join, stops, sizes } = await openGroup(t)
    const { zk } = await join('a')
    await server.advance(2_000)
    await server.expire(zk)
    await server.advance(3_000)
    assert.deepEqual([sizes('a'), stops.length], [[12], 12])
  })

  it('keep their items until they have returned, also when the partitioner is closed', async (t) => {
    const { server, join, sizes } = await openGroup(t)
    const slow = await join('a')
    await join('b')
    await server.advance(2_000)
    const stopped = Promise.withResolvers<void>()
    slow.stopping = stopped.promise
    const closed = slow.partitioner[Symbol.asyncDispose]().then(() => slow.zk.close())
    await server.advance(3 * slow.zk.timeout)
    assert.deepEqual(sizes('a', 'b'), [6, 6])
    stopped.resolve()
    await closed
    await server.advance(10)
    assert.deepEqual(sizes('a', 'b'), [0, 12])
  })

  it('follow a list that changes, and that differs between the members', async (t) => {
    const { server, join, stops, itemsOf, sizes } = await openGroup(t)
    const a = await join('a')
    const b = await join('b')
    await server.advance(2_000)
    await a.partitioner.setItems([...items, 'new'])
    await server.advance(2_000)
    assert.ok(itemsOf('a').includes('new'))
    const next = [...items.slice(1), 'new']
    await Promise.all([a.partitioner.setItems(next), b.partitioner.setItems(next)])
    await server.advance(2_000)
    assert.deepEqual(new Set([...itemsOf('a'), ...itemsOf('b')]), new Set(next))
    assert.deepEqual(sizes('a', 'b'), [6, 6])
    assert.ok(stops.length <= 2)
  })

  it('start although the list never stops changing', async (t) => {
    const { server, join, sizes } = await openGroup(t)
    const { partitioner } = await join('a')
    for (let count = 13; count < 25; count++) {
      await partitioner.setItems(named(count))
      await server.advance(500)
    }
    assert.ok(sizes('a')[0]! > 12)
  })

  it("use kazoo's division on request", async (t) => {
    const { server, join, itemsOf } = await openGroup(t)
    await join('b', { items: named(4), divide: 'kazoo' })
    await server.advance(2_000)
    await join('a', { items: named(4), divide: 'kazoo' })
    await server.advance(2_000)
    assert.deepEqual([itemsOf('a'), itemsOf('b')].map(String), ['s10,s12', 's11,s13'])
  })

  it("use kazoo's division beside a member that lists no items, and keep theirs when it leaves", async (t) => {
    const { server, join, stops, itemsOf, sizes } = await openGroup(t)
    const foreign = await party(await server.client(), `${path}/party`, { shallow: true }).join('b')
    for (const name of ['a', 'c']) await join(name, { items: named(6) })
    await server.advance(2_000)
    assert.deepEqual([itemsOf('a'), itemsOf('c')].map(String), ['s10,s13', 's12,s15'])
    await foreign.close()
    await server.advance(10)
    assert.deepEqual([sizes('a', 'c'), stops], [[3, 3], []])
  })

  it('start again after they have thrown, but not after they have returned', async (t) => {
    await using server = await startInMemoryServer()
    const zk = await server.client()
    const warn = t.mock.method(
      callerOf(zk).shared.world as { warn(error: Error): void },
      'warn',
      () => {},
    )
    const signals: AbortSignal[] = []
    await using partitioner = setPartitioner(zk, path, { items: ['a'], settleMs: 0 })
    void partitioner.run(async (item, { signal, guarded }) => {
      if (signals.push(signal) < 3) throw new Error('no database')
      await guarded.create('/result', item)
    })
    await server.advance(20_000)
    assert.deepEqual(
      signals.map(({ aborted }) => aborted),
      [true, true, false],
    )
    assert.equal(await zk.get('/result'), 'a')
    assert.match(String(warn.mock.calls[0]?.arguments[0]), /TaskFailed: .*locks\/a.*no database/)
  })

  it("leave another application's node alone", async (t) => {
    const { server, join } = await openGroup(t)
    const other = await server.client()
    await other.create(`${path}/division`, 'sales', { createParents: true })
    const { ended } = await join('a', { settleMs: 0 })
    await assert.rejects(ended, { code: 'InvalidValue' })
    assert.equal(await other.get(`${path}/division`), 'sales')
    assert.deepEqual(await other.children(`${path}/party`), [])
  })

  it('are refused for an item that is not a string, with its position', async (t) => {
    const { join } = await openGroup(t)
    const message = /items\[1\] must be a string, but is 7/
    await assert.rejects(join('a', { items: ['a', 7] as never }), { message })
  })

  it('may close the partitioner without awaiting it', async () => {
    await using server = await startInMemoryServer()
    const zk = await server.client()
    const partitioner = setPartitioner(zk, path, { items, settleMs: 0 })
    await partitioner.run(() => void partitioner.close())
    assert.deepEqual(await zk.children(`${path}/party`), [])
  })

  it('are not disturbed by a call that is refused', async (t) => {
    const { server, join, stops, sizes } = await openGroup(t)
    const { partitioner } = await join('a')
    await server.advance(2_000)
    const calls = [
      partitioner.setItems(['..']),
      partitioner.setItems([1] as never),
      partitioner.run(() => {}),
      partitioner.next(),
    ]
    await Promise.all(calls.map((call) => assert.rejects(call, { code: 'BadArguments' })))
    await server.advance(2_000)
    assert.deepEqual([sizes('a'), stops], [[12], []])
  })
})
