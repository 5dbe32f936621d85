/**
 * The subprocess of library-parts.ts for Quorate's client. Its arguments are a checkout and the servers' addresses. It runs without the
 * `source` condition, so that it loads that checkout's built packages.
 */
import assert from 'node:assert/strict'
import { EventEmitter, on } from 'node:events'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type * as ClientModule from '@quorate/client'
import type * as RecipesModule from '@quorate/recipes'
import type { LoadRequest } from './library-parts.ts'

type Step = (index: number) => unknown

interface Worker extends LoadRequest {
  readonly zk: ClientModule.ZooKeeper
  /** A text of `size` bytes. */
  readonly value: string
  /** Is disposed of after the run. */
  readonly stack: AsyncDisposableStack
}

const [checkout, ...addresses] = process.argv.slice(2)
const require = createRequire(join(checkout!, 'package.json'))
const { ZooKeeper } = require('@quorate/client') as typeof ClientModule
const Recipes = require('@quorate/recipes') as typeof RecipesModule

const sessionCount = 10
const small = 'x'.repeat(100)
const ephemeral = { ephemeral: true }
let firingCount = 0

const times = <T>(length: number, make: (index: number) => T): T[] =>
  Array.from({ length }, (_, index) => make(index))

function cycleOf(lock: { acquire(): Promise<{ release(): Promise<void> }> }): Step {
  return async () => (await lock.acquire()).release()
}

function putAndTake(items: RecipesModule.Queue<string>): Step {
  return async () => {
    await items.put(small)
    await items.take()
  }
}

/** Opens a recipe, waits until it is ready, and closes it. */
function visit<R extends { ready(): Promise<void>; close(): Promise<void> }>(
  open: (index: number) => R,
  use: (recipe: R) => unknown = () => {},
): Step {
  return async (index) => {
    const recipe = open(index)
    await recipe.ready()
    await use(recipe)
    await recipe.close()
  }
}

const loads: Readonly<Record<string, (worker: Worker) => Step | Promise<Step>>> = {
  session: () => async () => {
    await using zk = new ZooKeeper(addresses[0]!)
    await zk.exists('/')
  },
  async get({ zk, path, value }) {
    await zk.set(path, value)
    return () => zk.get(path)
  },
  getMany:
    ({ zk, path, size }) =>
    () =>
      Promise.all(times(size, () => zk.get(path))),
  exists:
    ({ zk, path }) =>
    () =>
      zk.exists(path),
  set:
    ({ zk, path, value }) =>
    () =>
      zk.set(path, value),
  setMany:
    ({ zk, path, size }) =>
    () =>
      Promise.all(times(size, () => zk.set(path, small))),
  createDelete:
    ({ zk, path }) =>
    async () =>
      zk.delete(await zk.create(`${path}/n`, small, { sequential: true })),
  update:
    ({ zk, path }) =>
    () =>
      zk.update(path, () => small),
  transaction:
    ({ zk, path, size }) =>
    () => {
      const writes = zk.transaction()
      times(size, () => writes.set(path, small))
      return writes.commit()
    },
  children:
    ({ zk, path, size }) =>
    async () =>
      assert.equal((await zk.children(path)).length, size),
  childrenWithValues:
    ({ zk, path }) =>
    () =>
      zk.childrenWithValues(path),
  watch:
    ({ zk, path }) =>
    async () => {
      const { promise, resolve } = Promise.withResolvers()
      await zk.exists(path, { watch: resolve })
      await zk.set(path, small)
      await promise
    },
  async changes({ zk, path, value, stack }) {
    const changes = stack.use(zk.changes(path))
    await changes.caughtUp()
    return () => Promise.all([zk.set(path, value), changes.next()])
  },
  deleteTree:
    ({ zk, path, size }) =>
    async () => {
      const writes = zk.transaction().create(`${path}/tree`, small)
      times(size, (i) => writes.create(`${path}/tree/${i}`, small))
      await writes.commit()
      await zk.delete(`${path}/tree`, { recursive: true })
    },

  mutex: ({ zk, path }) => cycleOf(new Recipes.Mutex(zk, path)),
  readLock: ({ zk, path }) => cycleOf(new Recipes.ReadWriteLock(zk, path).read),
  writeLock: ({ zk, path }) => cycleOf(new Recipes.ReadWriteLock(zk, path).write),
  semaphore: ({ zk, path }) => cycleOf(new Recipes.Semaphore(zk, path, 3)),
  multiLock: ({ zk, path, size }) =>
    cycleOf(
      new Recipes.MultiLock(
        zk,
        times(size, (i) => `${path}/${i}`),
      ),
    ),
  async guarded({ zk, path, value, stack }) {
    const { guarded } = stack.use(await new Recipes.Mutex(zk, path).acquire())
    return () => guarded.set(path, value)
  },
  latch:
    ({ zk, path }) =>
    async () => {
      await using latch = new Recipes.LeaderLatch(zk, path)
      await latch.start()
      await latch.untilLeader()
    },
  leader:
    ({ zk, path }) =>
    async () =>
      assert.ok(await new Recipes.LeaderLatch(zk, path).leader()),
  selector({ zk, path, stack }) {
    const turns = new EventEmitter()
    const taken = on(turns, 'turn')
    const selector = stack.use(new Recipes.LeaderSelector(zk, path, () => void turns.emit('turn')))
    return () => Promise.race([selector.start(), taken.next()])
  },
  barrier:
    ({ zk, path }) =>
    async () => {
      const barrier = new Recipes.Barrier(zk, `${path}/barrier`)
      await barrier.set()
      await Promise.all([barrier.wait(), barrier.remove()])
    },
  doubleBarrier:
    ({ zk, path, size }) =>
    async (round) => {
      const barrier = new Recipes.DoubleBarrier(zk, `${path}/${round}`, size)
      await barrier.enter()
      await barrier.leave()
    },
  increment({ zk, path }) {
    const number = Recipes.atomicLong(zk, `${path}/number`)
    return () => number.increment()
  },
  cachedNumbers({ zk, path }) {
    const numbers = new Recipes.CachedNumbers(Recipes.atomicLong(zk, `${path}/number`))
    return () => numbers.next()
  },
  async sharedCount({ zk, path, stack }) {
    const count = stack.use(Recipes.sharedCount(zk, `${path}/count`))
    await count.ready()
    return (index) => count.set(index)
  },
  queue: ({ zk, path }) => putAndTake(Recipes.queue(zk, path)),
  priorityQueue: ({ zk, path }) => putAndTake(Recipes.priorityQueue(zk, path)),
  lockingQueue({ zk, path }) {
    const items = Recipes.lockingQueue(zk, path)
    return async () => {
      await items.put(small)
      await (await items.take()).consume()
    }
  },
  cacheLoad: ({ zk, path, size }) =>
    visit(
      () => Recipes.cache(zk, path),
      (copy) => assert.equal(copy.size, size + 1),
    ),
  async cacheUpdate({ zk, path, stack }) {
    const copy = stack.use(Recipes.cache(zk, path))
    await copy.ready()
    const changes = stack.use(copy.changes())
    return () => Promise.all([zk.set(path, small), changes.next()])
  },
  async config({ zk, path, value, stack }) {
    const setting = stack.use(Recipes.config(zk, `${path}/setting`, { schema: { parse: String } }))
    await setting.ready()
    return () => setting.set(value)
  },
  persistentNode: ({ zk, path }) => visit(() => Recipes.persistentNode(zk, `${path}/node`, small)),
  async persistentNodeSet({ zk, path, value, stack }) {
    const node = stack.use(Recipes.persistentNode(zk, `${path}/node`, value))
    await node.ready()
    return () => node.set(value)
  },
  ttlNode: ({ zk, path }) =>
    visit(() => Recipes.persistentTtlNode(zk, `${path}/node`, small, { ttlMs: 60_000 })),
  group: ({ zk, path, size }) =>
    visit(
      () => Recipes.groupMember(zk, path, { id: 'member', value: small }),
      ({ members }) => assert.ok(members.size >= size),
    ),
  party: ({ zk, path }) =>
    visit(
      () => Recipes.party(zk, path),
      (party) => party.join('member'),
    ),
  detector: ({ zk, path, size }) =>
    visit(
      () => Recipes.failureDetector(zk, path),
      async (detector) => {
        for await (const members of detector.changes()) if (members.size === size) break
      },
    ),
  register({ zk, path }) {
    const discovery = Recipes.serviceDiscovery(zk, path)
    return async () => (await discovery.register({ name: 'api', port: 80 })).close()
  },
  async provider({ zk, path, stack }) {
    const provider = stack.use(Recipes.serviceDiscovery(zk, path).provider('api'))
    await provider.ready()
    return () => provider.next()
  },
  partitioner:
    ({ zk, path, size }) =>
    async () => {
      await using member = Recipes.setPartitioner(zk, path, {
        items: times(size, String),
        settleMs: 0,
      })
      assert.equal((await member.next()).items.length, size)
    },
  firing({ zk, path }) {
    const job = Recipes.oncePerFiring(zk, `${path}/job`)
    return async () => assert.ok(await job.run(++firingCount, () => {}))
  },

  plainQueue:
    ({ zk, path }) =>
    async () => {
      const item = await zk.create(`${path}/n`, small, { sequential: true })
      await Promise.all([zk.get(item), zk.delete(item)])
    },
  plainLockingQueue:
    ({ zk, path }) =>
    async () => {
      const item = await zk.create(`${path}/n`, small, { sequential: true })
      const [lock] = await Promise.all([zk.create(`${path}/lock`, small, ephemeral), zk.get(item)])
      await zk.transaction().delete(item).delete(lock).commit()
    },
  /** The value, and a copy for its history. */
  plainConfig:
    ({ zk, path, value }) =>
    () =>
      zk.transaction().set(path, value).set(path, value).commit(),
  plainTtlNode:
    ({ zk, path }) =>
    async () => {
      const node = `${path}/node`
      await zk.transaction().create(node, small).create(`${node}/touch`).commit()
      await zk.transaction().delete(`${node}/touch`).delete(node).commit()
    },
  plainGroup:
    ({ zk, path }) =>
    async () => {
      await zk.childrenWithValues(path)
      await zk.delete(await zk.create(`${path}/member`, small, ephemeral))
    },
  plainLocks:
    ({ zk, path, size }) =>
    async () => {
      const nodes = await Promise.all(
        times(size + 1, (i) => zk.create(`${path}/${i}`, small, ephemeral)),
      )
      await Promise.all(nodes.map((node) => zk.delete(node)))
    },
}

const sessions = times(sessionCount, (i) => new ZooKeeper(addresses[i % addresses.length]!))

async function time(request: LoadRequest): Promise<number> {
  await using stack = new AsyncDisposableStack()
  await Promise.all(sessions.map((zk) => zk.sync()))
  const value = 'x'.repeat(request.size)
  const steps = await Promise.all(
    times(request.workers, async (i) =>
      loads[request.load]!({ ...request, zk: sessions[i % sessionCount]!, value, stack }),
    ),
  )
  const startMs = performance.now()
  await Promise.all(
    steps.map(async (step) => {
      for (let index = 0; index < request.steps; index++) await step(index)
    }),
  )
  return performance.now() - startMs
}

for await (const line of createInterface({ input: process.stdin }))
  console.log(
    await time(JSON.parse(line) as LoadRequest).catch((error) => JSON.stringify(String(error))),
  )
await Promise.all(sessions.map((zk) => zk.close()))
