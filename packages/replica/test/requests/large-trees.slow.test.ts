/** Pages of children and steps of recursive deletes, in both storage modes. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { Perms } from '@quorate/protocol/client/acl'
import { pathRecord } from '@quorate/protocol/client/client-records'
import { Capability } from '@quorate/protocol/client/connect-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import {
  childrenPageRequest,
  childrenPageResponse,
  type ChildrenPageResponse,
  deleteSubtreeRequest,
  deleteSubtreeResponse,
  type DeleteSubtreeResponse,
} from '@quorate/protocol/client/large-tree-records'
import { type MultiOp, multiRequest } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { decode } from '@quorate/protocol/jute/codec'
import { txnType } from '@quorate/protocol/txn/txn-records'
import { MemoryStoreDirectory } from '@quorate/tree/stored/ports/memory-store-directory'
import { Tree } from '@quorate/tree/tree'
import { checkedTreeOptions } from '../../../tree/test/test-storage.ts'
import { blockingReadsPerTurnMax } from '../../src/cold/cold-reads.ts'
import type { ReplicaOptions } from '../../src/replica-options.ts'
import { wholeStepReadsMax } from '../../src/requests/subtree-plan.ts'
import {
  create,
  createDefaults,
  createFrame,
  exists,
  joined,
  remove,
  type Reply,
  takeEvents,
  type TestClient,
  TestReplica,
} from '../replica-fixture.ts'

const capabilities = Capability.childPages | Capability.subtreeDeletes

class World {
  readonly replica: TestReplica
  readonly client: TestClient
  readonly #storeSteps: (() => void)[] = []

  constructor(isStored: boolean, options: Partial<ReplicaOptions> = {}) {
    const directory = new MemoryStoreDirectory({
      defer: (step) => void this.#storeSteps.push(step),
    })
    const tree = new Tree({
      ...checkedTreeOptions,
      storage: isStored
        ? { store: directory.create(), cacheBytes: 2048, flushBytes: 1 << 30 }
        : undefined,
    })
    tree.createSystemNodes()
    this.replica = new TestReplica(options, tree)
    this.client = this.replica.client()
    this.client.connect({ capabilities })
  }

  /** Writes a stored tree's changes and evicts its nodes. */
  flush(): void {
    const { storage } = this.replica.tree
    storage?.freeze().write({ isDurable: true }, assert.ifError)
    this.#runStore()
    storage?.endTurn()
  }

  create(paths: readonly string[]): void {
    const ops = paths.map((path) => ({ type: OpCode.create, path, ...createDefaults }))
    this.multi(ops)
    this.flush()
  }

  multi(ops: readonly MultiOp[]): void {
    this.client.send(OpCode.multi, multiRequest, ops)
    this.reply()
  }

  page(path: string, after: string, limit: number): ChildrenPageResponse {
    this.client.send(OpCode.getChildrenPage, childrenPageRequest, { path, after, limit })
    return decode(childrenPageResponse, this.reply().body)
  }

  step(path: string, limit: number, version = -1): DeleteSubtreeResponse {
    this.client.send(OpCode.deleteSubtree, deleteSubtreeRequest, { path, version, limit })
    return decode(deleteSubtreeResponse, this.reply().body)
  }

  /** A request to a stored tree waits for its prefetches. */
  reply(): Reply {
    for (let turn = 0; turn < 1000; turn++) {
      this.#runStore()
      this.replica.endTurn()
      const reply = this.client.takeReplies().at(-1)
      if (reply !== undefined) return reply
    }
    return assert.fail('the request was not answered')
  }

  has(path: string): boolean {
    const bytes = new TextEncoder().encode(path)
    return this.replica.tree.znodes.find(bytes, 0, bytes.length) >= 0
  }

  #runStore(): void {
    while (this.#storeSteps.length > 0) this.#storeSteps.shift()!()
  }
}

function numbered(parent: string, count: number): string[] {
  return Array.from({ length: count }, (_, i) => `${parent}/${(i * 7919) % count}`)
}

const anyone = (perms: number) => ({ acl: [{ perms, id: { scheme: 'world', id: 'anyone' } }] })

it('passes the unflushed deletes at the head of a stored queue in slices, and only once', (t) => {
  const world = new World(true)
  const paths = numbered('/p', 8000).toSorted()
  world.create(['/p', ...paths])
  world.multi(paths.slice(0, -100).map((path) => ({ type: OpCode.delete, path, version: -1 })))
  const { storage, znodes } = world.replica.tree
  const slices = t.mock.method(znodes, 'indexChildren').mock
  const readsOfPage = (first: string): number => {
    const before = storage!.blockingReads
    assert.equal(`/p/${world.page('/p', '', 1).children[0]}`, first)
    return storage!.blockingReads - before
  }
  assert.ok(readsOfPage(paths[7900]) > 3 * readsOfPage(paths[7900]))
  assert.ok(slices.calls.filter(({ result }) => !result).length >= 3)
  create(world.client, paths[4000])
  readsOfPage(paths[4000])
  world.flush()
  readsOfPage(paths[4000])
})

it('pages a small parent whose children are all cached without a scan of the store', () => {
  const world = new World(true)
  const paths = ['/p', ...numbered('/p', 100)]
  world.multi(paths.map((path) => ({ type: OpCode.create, path, ...createDefaults })))
  assert.equal(world.page('/p', '1', 10).children.length, 10)
  assert.equal(world.replica.tree.storage!.counters.scans, 0)
})

for (const isStored of [false, true]) {
  describe(isStored ? 'a stored tree' : 'a tree in memory', () => {
    it('lists lasting children exactly once while others come and go', () => {
      const world = new World(isStored)
      const lasting = numbered('/p', 1500)
      world.create(['/p', ...lasting])
      const listed: string[] = []
      for (let round = 0, hasMore = true; hasMore; round++) {
        const page = world.page('/p', listed.at(-1) ?? '', 100)
        listed.push(...page.children)
        hasMore = page.hasMore
        world.create([`/p/${round}x`, `/p/${99 - round}y`])
        if (round > 1)
          world.multi([{ type: OpCode.delete, path: `/p/${101 - round}y`, version: -1 }])
      }
      assert.deepEqual(listed, [...new Set(listed)].toSorted())
      assert.deepEqual(
        listed.filter((name) => /^\d+$/.test(name)).map((name) => `/p/${name}`),
        lasting.toSorted(),
      )
    })

    it('ends a page at its limit or its size, and reports whether more follow', () => {
      const world = new World(isStored)
      world.create(['/p', ...numbered('/p', 2048)])
      for (const [limit, hasMore] of [
        [1024, true],
        [2047, true],
        [2048, false],
        [2 ** 31 - 1, false],
      ] as const) {
        const page = world.page('/p', '', limit)
        assert.deepEqual([page.children.length, page.hasMore], [Math.min(limit, 2048), hasMore])
      }
      world.create(['/long', ...['c', 'a', 'b'].map((letter) => `/long/${letter.repeat(300_000)}`)])
      const { children, hasMore, stat } = world.page('/long', '', 10)
      assert.deepEqual(
        [children.map((name) => name[0]), hasMore, stat.numChildren],
        [['a', 'b'], true, 3],
      )
    })

    it('deletes a subtree in multis of bounded length, and nothing else', () => {
      const world = new World(isStored)
      const parents = numbered('/t', 12)
      const deep = Array.from({ length: 40 }, (_, i) => `/t${'/d'.repeat(i + 1)}`)
      world.create([
        '/t',
        '/t2',
        ...parents,
        ...parents.flatMap((path) => numbered(path, 20)),
        ...deep,
      ])
      const logged = world.replica.txns.length
      let deleted = 0
      for (let round = 0; world.has('/t'); round++) {
        const types = world.step('/t', 17).results.map(({ type }) => type)
        assert.equal(types[0] === OpCode.check, world.has('/t'))
        const count = types.filter((type) => type === OpCode.delete).length
        assert.ok(count >= 1 && count <= 17)
        deleted += count
        // It sorts before the position that the deletion has reached.
        if (round === 5) world.create(['/t/-late'])
        if (round % 2 === 0) world.flush()
      }
      assert.equal(deleted, 1 + 12 + 240 + 40 + 1)
      assert.ok(world.has('/t2'))
      assert.ok(world.replica.txns.slice(logged).every((txn) => txnType(txn) === OpCode.multi))
    })
  })
}

it('ends a step early when its nodes are not cached, unless it deletes the whole subtree', () => {
  const world = new World(true)
  world.create(['/t', ...numbered('/t', 900)])
  assert.ok(world.step('/t', 800).results.length <= 1 + blockingReadsPerTurnMax)
  world.flush()
  world.step('/t', 900)
  assert.equal(world.has('/t'), false)
})

it('declines a step for a whole subtree that would block for too long', () => {
  const world = new World(true)
  world.create(['/many', ...numbered('/many', wholeStepReadsMax + 100)])
  world.flush()
  const zxid = world.replica.tree.lastZxid
  world.client.send(OpCode.deleteSubtree, deleteSubtreeRequest, {
    path: '/many',
    version: -1,
    limit: 5000,
  })
  assert.equal(world.reply().err, ErrorCode.Unimplemented)
  assert.equal(world.replica.tree.lastZxid, zxid)
})

it('deletes a whole subtree of large nodes in one step', () => {
  const world = new World(true)
  world.create(['/large'])
  const data = new Uint8Array(200_000)
  for (const path of numbered('/large', 150))
    world.multi([{ type: OpCode.create, ...createDefaults, path, data }])
  world.flush()
  world.step('/large', 5000)
  assert.equal(world.has('/large'), false)
})

it('ends a step early if the subtree is within the limit but too long for one multi', () => {
  const world = new World(true, { juteMaxBuffer: 32_768 })
  world.create(['/t'])
  const paths = numbered('/t', 900)
  for (let at = 0; at < paths.length; at += 300) world.create(paths.slice(at, at + 300))
  assert.ok(world.step('/t', 1000).results.length <= 1 + blockingReadsPerTurnMax)
})

it('keeps a step below half of jute.maxbuffer', () => {
  const world = new World(false, { juteMaxBuffer: 4096 })
  world.create(['/t'])
  for (const path of numbered('/t', 10)) world.create([path + 'x'.repeat(500)])
  assert.equal(world.step('/t', 1000).results.length, 1 + 3)
})

it('plans a step after the earlier writes of its connection, and fires watches', () => {
  const { client, replica } = new World(false)
  create(client, '/t')
  const watcher = replica.connectedClient()
  exists(watcher, '/t', true)
  client.sendRaw(
    joined(
      createFrame(client, '/t/a'),
      client.frame(OpCode.deleteSubtree, deleteSubtreeRequest, {
        path: '/t',
        version: 0,
        limit: 9,
      }),
      client.frame(OpCode.getAllChildrenNumber, pathRecord, { path: '/t' }),
    ),
  )
  const replies = client.takeReplies()
  assert.deepEqual(
    replies.map(({ err }) => err),
    [ErrorCode.Ok, ErrorCode.Ok, ErrorCode.NoNode],
  )
  assert.equal(decode(deleteSubtreeResponse, replies[1].body).results.length, 2)
  assert.equal(takeEvents(watcher).length, 1)
})

it('refuses a step as a whole, and names the node', () => {
  const world = new World(false)
  world.create(['/t', '/t/a', '/u'])
  create(world.client, '/t/kept', anyone(Perms.read | Perms.create))
  create(world.client, '/t/kept/child')
  create(world.client, '/u/hidden', anyone(Perms.create | Perms.delete))
  create(world.client, '/u/hidden/secret')
  assert.deepEqual(world.step('/t', 100), {
    results: [{ type: OpCode.error, err: ErrorCode.NoAuth }],
    refusal: { type: OpCode.delete, path: '/t/kept/child' },
  })
  assert.deepEqual(world.step('/u', 100).refusal, { type: OpCode.getChildren, path: '/u/hidden' })
  assert.deepEqual(world.step('/t', 1, 5).results[0], {
    type: OpCode.error,
    err: ErrorCode.BadVersion,
  })
  for (const path of ['/', '/zookeeper'])
    assert.deepEqual(world.step(path, 1).results, [
      { type: OpCode.error, err: ErrorCode.BadArguments },
    ])
  assert.equal(remove(world.client, '/t/a').err, ErrorCode.Ok)
  const request = { path: '/u/hidden', after: '', limit: 1 }
  assert.equal(
    world.client.ask(OpCode.getChildrenPage, childrenPageRequest, request).err,
    ErrorCode.NoAuth,
  )
})

it('answers bad requests with an error, and knows neither operation unless it was announced', () => {
  const { client, replica } = new World(false)
  create(client, '/t')
  const request = { path: '/t', after: '', version: -1, limit: 1 }
  for (const [type, codec] of [
    [OpCode.getChildrenPage, childrenPageRequest],
    [OpCode.deleteSubtree, deleteSubtreeRequest],
  ] as const) {
    const errOf = (asker: TestClient, more: object): number =>
      asker.ask<typeof request>(type, codec as never, { ...request, ...more }).err
    assert.equal(errOf(client, { limit: 0 }), ErrorCode.BadArguments)
    assert.equal(errOf(client, { path: '/absent' }), ErrorCode.NoNode)
    assert.equal(client.ask(type, pathRecord, request).err, ErrorCode.MarshallingError)
    assert.equal(errOf(replica.connectedClient(), {}), ErrorCode.Unimplemented)
  }
})
