/** Every long-lived recipe, as an application would use it. Each application opens a recipe once, and then uses it again and again. */
import type { ZooKeeper } from '@quorate/client/core'
import * as recipes from '@quorate/recipes'
import type { Grant } from '../../client/holdings.ts'
import { isExpected } from '../../client/job-process.ts'

/** What an application offers to one of its recipes. */
export interface Context {
  readonly zk: ZooKeeper
  /** This application's name, and those of all applications. */
  readonly id: string
  readonly ids: readonly string[]
  /** The path that all applications use for this recipe, and one below it for this application alone. */
  readonly path: string
  readonly ownPath: string
  /** A number that is greater than all earlier ones of the run. */
  readonly next: () => number
  /** Waits until the recipe is due to be used. */
  readonly due: () => Promise<void>
  /** If this application has used the recipe since it was due, waits until all others have. */
  readonly giveWay: () => Promise<void>
  /** Once the recipe is due, repeats the call until it gives anything but false. It gets a client that is never partitioned. */
  readonly until: (call: (other: ZooKeeper) => unknown) => Promise<void>
  /** Works until the recipe is due or the grant is lost, and then takes a while to stop. `path` is the grant's ephemeral node. */
  readonly job: (grant: Grant, path?: string) => Promise<void>
  /** Declares that this application's ephemeral nodes at and below the path must exist from now on. */
  readonly keeps: (path: string) => void
}

/** One use, which resolves only if the recipe works. A use that rejects is repeated. */
export type Use = () => Promise<unknown>

export interface Recipe {
  readonly name: string
  /** If it rejects, it is repeated. */
  readonly open: (context: Context) => Promise<Use> | Use
  /** How long the recipe's own options make it wait. */
  readonly delayMs: number
}

/** The interval of heartbeats and of a TTL node's refreshes, and the partitioner's `settleMs`. */
const periodMs = 1_000

/** Another client writes a number, and the view must show it. */
function showing(context: Context, path: string, shown: () => unknown): Use {
  return async () => {
    let value = 0
    await context.until(async (other) => {
      value = context.next()
      if ((await other.exists(path)) !== null) await other.set(path, String(value))
      else await other.create(path, String(value), { createParents: true })
    })
    await context.until(() => Number(shown()) >= value)
  }
}

/** The node must belong to the application's current session, and the view must agree. */
function present({ zk, keeps, until }: Context, path: string, isShown = () => true): Use {
  keeps(path)
  return () => until(async (other) => (await isOwner(zk, other, path)) && isShown())
}

async function isOwner(zk: ZooKeeper, other: ZooKeeper, path: string): Promise<boolean> {
  const stat = await other.exists(path)
  return stat !== null && stat.ephemeralOwner === zk.sessionId
}

/** The measure must rise, for example with the next heartbeat. */
function rising({ until }: Context, measure: (other: ZooKeeper) => Promise<number> | number): Use {
  return () => {
    let last = Infinity
    return until(async (other) => {
      const before = last
      last = await measure(other)
      return last > before
    })
  }
}

/** Another client creates nodes until the stream reports one. */
function streaming(context: Context, open: () => AsyncIterable<{ readonly path: string }>): Use {
  const { ownPath, next, until } = context
  let newest = 0
  const check = inBackground(async function follow(): Promise<void> {
    const before = newest
    try {
      for await (const { path } of open()) newest = Number(path.slice(ownPath.length + 1))
    } catch (error) {
      // These are the documented ends of a stream: it has missed changes, or could not start.
      const code = isExpected(error) && error.code
      if (code !== 'CursorExpired' && (code !== 'ConnectionLoss' || newest > before)) throw error
      await follow()
    }
  })
  return () => {
    let first: number | undefined
    return until(async (other) => {
      check()
      first ??= next()
      await other.create(`${ownPath}/${next()}`, '', { createParents: true })
      return newest > first
    })
  }
}

/** @returns a function that throws the task's error, once it has failed */
function inBackground(task: () => Promise<unknown>): () => void {
  let failure: { readonly error: unknown } | undefined
  task().catch((error: unknown) => (failure = { error }))
  return () => {
    if (failure !== undefined) throw failure.error
  }
}

function locking({ job }: Context, lock: recipes.Lock<'utf8'>): Use {
  return async () => {
    await using held = await lock.acquire()
    await job(held, held.path)
  }
}

function lead({ job }: Context, leadership: recipes.Leadership<'utf8'>): Promise<void> {
  const grant = {
    lost: leadership.signal,
    get isHeld() {
      return leadership.isHeld
    },
  }
  return job(grant, leadership.path)
}

const openByName: Readonly<Record<string, Recipe['open']>> = {
  config(context) {
    const { zk, ownPath } = context
    const config = recipes.config(zk, ownPath, { schema: { parse: Number }, default: 0 })
    return showing(context, ownPath, () => config.value)
  },
  cache(context) {
    const cache = recipes.cache(context.zk, context.path)
    return showing(context, context.ownPath, () => cache.get(context.ownPath))
  },
  'shared-value'(context) {
    const shared = recipes.sharedValue(context.zk, context.ownPath, { initial: '0' })
    return showing(context, context.ownPath, () => shared.value)
  },
  watch: (it) => streaming(it, () => it.zk.watch(it.ownPath, { recursive: true })),
  changes: (it) => streaming(it, () => it.zk.changes(it.ownPath, { recursive: true })),
  async discovery(context) {
    const { zk, path, id, ids } = context
    const discovery = recipes.serviceDiscovery(zk, path)
    const registration = await discovery.register({ name: 'api', id })
    const provider = discovery.provider('api')
    const isShown = (): boolean =>
      registration.isRegistered && provider.instances.length === ids.length
    return present(context, `${path}/api/${id}`, isShown)
  },
  group(context) {
    const { zk, path, ownPath, id, ids } = context
    const member = recipes.groupMember(zk, path, { id, value: '' })
    return present(context, ownPath, () => member.isMember && member.members.size === ids.length)
  },
  async party(context) {
    const { zk, path, id, ids } = context
    const party = recipes.party(zk, path)
    const node = await party.join(id)
    return present(context, node.path, () => party.members.toSorted().join() === ids.join())
  },
  'persistent-node'(context) {
    const node = recipes.persistentNode(context.zk, context.ownPath, '')
    return present(context, node.path, () => node.exists)
  },
  'contested-node'({ zk, path, keeps, until }) {
    const node = recipes.persistentNode(zk, `${path}/node`, '')
    keeps(node.path)
    return () =>
      until(
        async (other) =>
          (await other.exists(node.path)) !== null &&
          node.exists === (await isOwner(zk, other, node.path)),
      )
  },
  async keep(context) {
    // An attempt that has failed may have left its node.
    const path = `${context.ownPath}-${context.next()}`
    await context.zk.create(path, '', { ephemeral: true, keep: true, createParents: true })
    return present(context, path)
  },
  'ttl-node'(context) {
    const { zk, ownPath } = context
    recipes.persistentTtlNode(zk, ownPath, '', { ttlMs: 2 * periodMs })
    return rising(context, async (other) => (await other.exists(`${ownPath}/touch`))?.mzxid ?? 0)
  },
  heartbeat(context) {
    const { zk, path, ownPath, id } = context
    recipes.heartbeat(zk, path, { id, intervalMs: periodMs })
    context.keeps(ownPath)
    return rising(context, async (other) => (await other.exists(ownPath))?.mzxid ?? 0)
  },
  detector({ zk, path, next, until }) {
    const detector = recipes.failureDetector(zk, path)
    return async () => {
      let member = ''
      await until((other) => {
        member = String(next())
        return other.create(`${path}/${member}`, '', { createParents: true })
      })
      await until(() => detector.members.get(member) === 'alive')
    }
  },
  counter({ zk, path, due }) {
    const counter = recipes.atomicLong(zk, path)
    return () => due().then(() => counter.increment())
  },
  mutex: (it) => locking(it, new recipes.Mutex(it.zk, it.path)),
  semaphore: (it) => locking(it, new recipes.Semaphore(it.zk, it.path, 1)),
  'read-write-lock'(context) {
    const { read, write } = new recipes.ReadWriteLock(context.zk, context.path)
    return locking(context, context.id === context.ids[0] ? write : read)
  },
  'run-as-leader': (it) => () => recipes.runAsLeader(it.zk, it.path, (led) => lead(it, led)),
  selector(context) {
    let turnCount = 0
    const selector = new recipes.LeaderSelector(context.zk, context.path, (leadership) => {
      turnCount++
      return lead(context, leadership)
    })
    const check = inBackground(() => selector.start())
    return rising(context, () => {
      check()
      return turnCount
    })
  },
  async latch({ zk, path, due }) {
    const latch = new recipes.LeaderLatch(zk, path)
    await latch.start()
    return async () => {
      await latch.untilLeader()
      await due()
      await latch.leadership?.release()
    }
  },
  partitioner({ zk, path, id, ids, job, keeps }) {
    const options = { items: ids, identifier: id, settleMs: periodMs }
    const partitioner = recipes.setPartitioner(zk, path, options)
    keeps(`${path}/party`)
    return async () => {
      for (let isFair = false; !isFair;) {
        const { items, ended } = await partitioner.next()
        isFair = items.length === 1
        await job({ lost: ended })
      }
    }
  },
  queue({ zk, ownPath, until }) {
    const queue = recipes.queue(zk, ownPath)
    return () => Promise.all([queue.take(), until((it) => recipes.queue(it, ownPath).put(''))])
  },
  'locking-queue'({ zk, ownPath, job }) {
    const queue = recipes.lockingQueue(zk, ownPath)
    return async () => {
      // With only one item, a lock that is left behind blocks the queue.
      if ((await queue.count()) === 0) await queue.put('')
      await using item = await queue.take()
      await job(item)
      await item.consume()
    }
  },
  barrier({ zk, ownPath, until }) {
    const barrier = new recipes.Barrier(zk, ownPath)
    return async () => {
      await barrier.set()
      await Promise.all([barrier.wait(), until((it) => new recipes.Barrier(it, ownPath).remove())])
    }
  },
  'double-barrier'({ zk, path, ids, next, due }) {
    const barrier = new recipes.DoubleBarrier(zk, path, ids.length)
    return async () => {
      // An outage finds each member outside the barrier, inside it, or waiting for the other.
      if (next() % 2 === 0) await due()
      await barrier.enter()
      if (next() % 2 === 0) await due()
      await barrier.leave()
    }
  },
  firing({ zk, path, next, due, giveWay, job }) {
    const firings = recipes.oncePerFiring(zk, path, { noOverlap: true })
    return async () => {
      // An overlapping firing is skipped, not queued, so one application could win every time.
      await giveWay()
      while (!(await firings.run(next(), ({ lock }) => job(lock!, lock!.path)))) await due()
    }
  },
}

const periodic: ReadonlySet<string> = new Set(['ttl-node', 'heartbeat', 'partitioner'])

export const recipeTable: readonly Recipe[] = Object.entries(openByName).map(([name, open]) => ({
  name,
  open,
  delayMs: periodic.has(name) ? periodMs : 0,
}))
