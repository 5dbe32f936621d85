/**
 * A process that uses the data recipes on the real client library, as an application would. It puts and takes queue items, increments
 * counters, allocates numbers and caches a tree, both on the change stream and on a watch. It creates a new client when its session is
 * lost. It reports the recipes' results to the checkers. Its socket is tapped like that of every real client, so the session and server
 * checkers cover it too.
 *
 * A result is reported in the event that produced it or soon after, because recipes resume through long promise chains.
 */
import { type StateChange, type ZooKeeper, ZooKeeperError } from '@quorate/client/core'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import {
  type AnyZooKeeper,
  atomicInteger,
  atomicLong,
  type AtomicNumber,
  type Cache,
  cache,
  CachedNumbers,
  counter,
  lockingQueue,
  priorityQueue,
  queue,
  QueueItemError,
  sharedCount,
  type SharedValue,
} from '@quorate/recipes'
import { charsOf } from '../history/tree-view.ts'
import type { Host } from '../host.ts'
import type { ApplicationParts } from './application-process.ts'
import { isExpected, JobProcess } from './job-process.ts'

/** The common ancestor of all nodes of these recipes. */
const recipesRoot = '/data-recipes'
const queuePath = `${recipesRoot}/queue`
const priorityQueuePath = `${recipesRoot}/priority-queue`
const lockingQueuePath = `${recipesRoot}/locking-queue`

/** The maximum wait for an item. */
const takeMsMax = 1_500
const itemWorkMsMax = 400
const priorityCount = 3
/** How many numbers a client reserves at a time. It is small, so that clients often need a new block. */
const blockSize = 3
/** The pause between two inspections of the cached tree. */
const copyPauseMs = 200

export class DataClient extends JobProcess {
  #itemCount = 0
  #takerCount = 0

  constructor(host: Host, parts: ApplicationParts) {
    super(host, parts, 'data client')
  }

  protected override open(): void {
    if (this.isStopping) return
    const zk = this.makeClient({ onExpired: 'end' })
    zk.on(
      'state',
      this.guarded(zk, ({ state }: StateChange) => {
        if (state === 'expired') this.openAnother()
      }),
    )
    zk.connect()
    this.#work(zk)
  }

  protected override dies(): void {
    this.parts.world.observe({ type: 'dataClientEnded', client: this.host.name })
    super.dies()
  }

  #work(zk: ZooKeeper): void {
    this.#useQueues(zk)
    this.#count(zk)
    this.#inspect(zk, cache(zk, recipesRoot, { codec: 'bytes' }))
    this.#inspect(zk, cache(withoutStream(zk), recipesRoot, { codec: 'bytes' }))
  }

  #inspect(zk: ZooKeeper, tree: Cache<Uint8Array | null>): void {
    this.loop(zk, async () => {
      await this.pause(copyPauseMs)
      await tree.sync({ deadlineMs: takeMsMax })
      if (!tree.isExact) return
      const values = new Map<string, string>()
      for (const { path, value } of tree.nodes()) values.set(path, charsOf(value) ?? '')
      const { name: client } = this.host
      const { zxid } = tree
      this.parts.world.observe({ type: 'copied', client, root: recipesRoot, zxid, values })
    })
  }

  #useQueues(zk: ZooKeeper): void {
    const items = queue(zk, queuePath)
    const ranked = priorityQueue(zk, priorityQueuePath)
    const locked = lockingQueue(zk, lockingQueuePath)
    this.loop(zk, () => this.#put(queuePath, (item) => items.put(item)))
    this.loop(zk, () => this.#put(lockingQueuePath, (item) => locked.put(item)))
    this.loop(zk, () =>
      this.#put(priorityQueuePath, (item) =>
        ranked.put(item, { priority: this.random.below(priorityCount) }),
      ),
    )
    this.loop(zk, () => this.#take(queuePath, (deadlineMs) => items.take({ deadlineMs })))
    this.loop(zk, () => this.#take(priorityQueuePath, (deadlineMs) => ranked.take({ deadlineMs })))
    this.loop(zk, () =>
      this.#take(lockingQueuePath, async (deadlineMs) => {
        const item = await locked.take({ deadlineMs })
        const { value } = item
        this.holds(zk, item.path.replace('/entries/', '/taken/'), item)
        await this.work(zk, itemWorkMsMax)
        await item.consume()
        return value
      }),
    )
  }

  /** Increments one counter at a time, chosen from one of each kind, and allocates numbers from cached blocks. */
  #count(zk: ZooKeeper): void {
    const counters = [
      counter(zk, `${recipesRoot}/counter`),
      atomicLong(zk, `${recipesRoot}/long`),
      sharedCount(zk, `${recipesRoot}/shared-count`),
    ]
    this.loop(zk, () => this.#increment(this.random.pick(counters)))
    const numbers = new CachedNumbers(atomicInteger(zk, `${recipesRoot}/blocks`), { blockSize })
    // Numbers ascend only per client object: a lost session's last block may be confirmed after the next client has a later block.
    const taker = `${this.host.name}.${++this.#takerCount}`
    this.loop(zk, async () => {
      const number = await numbers.next({ deadlineMs: takeMsMax })
      this.parts.world.observe({ type: 'numberTaken', taker, number })
    })
  }

  async #increment(count: AtomicNumber | SharedValue<number>): Promise<void> {
    const told = { type: 'counted', client: this.host.name, path: count.path } as const
    let after: number | undefined
    try {
      after = await this.#incremented(count)
    } catch (error) {
      if (mayBeDone(error)) this.parts.world.observe({ ...told, after: undefined })
      return
    }
    if (after !== undefined) this.parts.world.observe({ ...told, after })
  }

  /** @returns the new value, or undefined if another client changed it first */
  async #incremented(count: AtomicNumber | SharedValue<number>): Promise<number | undefined> {
    const options = { deadlineMs: takeMsMax }
    if ('increment' in count) return await count.increment(options)
    const { versioned: seen } = count
    const after = seen.value + 1
    if (this.random.chance(0.5)) return (await count.update((now) => now + 1, options)).after
    return (await count.trySet(after, { seen, ...options })) ? after : undefined
  }

  async #put(path: string, put: (item: string) => Promise<void>): Promise<void> {
    const item = `${this.host.name}-${this.host.life}-${++this.#itemCount}`
    const { world } = this.parts
    world.observe({ type: 'itemOffered', client: this.host.name, queue: path, item })
    try {
      await put(item)
    } catch (error) {
      if (!isExpected(error)) throw error
      return
    }
    world.observe({ type: 'itemPut', queue: path, item })
  }

  async #take(path: string, take: (deadlineMs: number) => Promise<string>): Promise<void> {
    const { world } = this.parts
    const told = { client: this.host.name, queue: path }
    world.observe({ type: 'takeBegun', ...told })
    let item: string | undefined
    let isSure = true
    try {
      item = await take(1 + this.random.below(takeMsMax))
    } catch (error) {
      isSure = false
      if (error instanceof QueueItemError && error.bytes !== null) item = utf8Decode(error.bytes)
      else if (!isExpected(error)) throw error
    }
    world.observe({ type: 'takeEnded', ...told, item, isSure })
  }
}

/** Hides the change stream from the recipes, as an Apache ZooKeeper server would. */
function withoutStream(zk: ZooKeeper): AnyZooKeeper {
  const view = zk.chroot('/', { codec: 'bytes' })
  Object.defineProperty(view, 'offersChanges', { value: false })
  return { chroot: () => view } as AnyZooKeeper
}

/** Whether the operation may have been applied despite the error. */
function mayBeDone(error: unknown): boolean {
  if (!isExpected(error)) throw error
  return !(error instanceof ZooKeeperError && error.applied === 'no')
}
