/**
 * Divides a set of items among the members of a party. It extends the layout of kazoo's SetPartitioner: `party` is a ShallowParty,
 * `locks/<item>` is the lock of each item, and `division` says which member should hold it.
 *
 * 1. An item has one owner at a time, whatever the members believe about the division, because an owner holds the item's lock.
 * 2. The lock is released only when the item's task has returned, or when the share that had the item has been given back.
 */
import {
  type CallOptions,
  type ClientCodec,
  type ZooKeeper,
  ZooKeeperError,
} from '@quorate/client/core'
import {
  checkedOnUse,
  ofType,
  OptionTable,
  refusedOption,
} from '@quorate/client/arguments/option-check'
import { callerOf } from '@quorate/client/calls/caller'
import { type AbortSource, abortSource, onAbort } from '../foundation/abort-source.ts'
import { type BytesClient, bytesClient } from '../foundation/bytes-client.ts'
import { Limit } from '../foundation/limit.ts'
import { pause } from '../foundation/outcome.ts'
import { endBlock } from '../foundation/removal.ts'
import { randomUuid } from '../foundation/uuid.ts'
import { type Divide, roundRobin, sorted } from './division.ts'
import { ItemOwners, type ItemWork, lockPathOf } from './item-owners.ts'
import { type ItemTask, runItemTask } from './item-task.ts'
import { Membership } from './membership.ts'
import { type Share, Shares } from './shares.ts'

/** Options of {@link setPartitioner}. */
export interface PartitionerOptions {
  /** The names of the items to divide. An item goes only to a member that lists it. */
  readonly items: readonly string[]
  /** This member's unique identifier. Default: a random UUID. */
  readonly identifier?: string
  /**
   * How long the members and their items must be stable before items move, in ms. The items of a
   * member that has left move at once. Default 1000 (kazoo: 30,000).
   */
  readonly settleMs?: number
  /**
   * Assigns items to members. By default, as few items as possible move. With 'kazoo', the sorted
   * items go to the sorted members in round-robin order. All members must then list the same items.
   */
  readonly divide?: 'kazoo' | Divide
}

const optionTable = new OptionTable<PartitionerOptions>({
  items: checkedOnUse,
  identifier: ofType('string'),
  settleMs: ofType('number'),
  divide: {
    expected: "'kazoo' or a function",
    accepts: (value) => value === 'kazoo' || typeof value === 'function',
  },
})

/**
 * Divides a set of items evenly among the members of a group. When a member joins or leaves, only
 * the items that move are interrupted.
 *
 *     await using shards = setPartitioner(zk, '/shards', { items: ['a', 'b', 'c'] })
 *     await shards.run((item, { signal }) => consume(item, signal))
 *
 * To work on all of this member's items at once, iterate over the partitioner instead.
 * @throws ZooKeeperError BadArguments
 */
export function setPartitioner<C extends ClientCodec = 'utf8'>(
  zk: ZooKeeper<C>,
  path: string,
  options: PartitionerOptions,
): SetPartitioner<C> {
  return new SetPartitioner(zk, path, options)
}

const settleMsDefault = 1000

/** One member of a group that divides a set of items. Create one with {@link setPartitioner}. */
export class SetPartitioner<C extends ClientCodec = 'utf8'>
  implements AsyncIterable<Share>, AsyncDisposable
{
  readonly path: string
  readonly identifier: string
  readonly #zk: ZooKeeper<C>
  readonly #client: BytesClient
  readonly #membership: Membership
  /** Aborted by `close`, or with the error that has ended this member. */
  readonly #ending: AbortSource = abortSource()
  #isClosed = false
  #assigned: readonly string[] | undefined
  /** Items are locked only once the application has asked for them. */
  #owners: ItemOwners<C> | undefined
  #shares: Shares<C> | undefined
  /** Aborted when the latest body of the `for await` loop has ended. */
  #loopBody: AbortSource | undefined

  constructor(zk: ZooKeeper<C>, path: string, options: PartitionerOptions) {
    this.path = path
    this.#zk = zk
    this.#client = bytesClient(zk)
    optionTable.check(options, 'setPartitioner', this.#client.world)
    this.identifier = options.identifier ?? randomUuid(this.#client.world.random)
    const settings = {
      identifier: this.identifier,
      items: this.#checked(options.items),
      settleMs: options.settleMs ?? settleMsDefault,
      divide: options.divide === 'kazoo' ? roundRobin : options.divide,
    }
    this.#membership = new Membership(this.#client, path, settings, {
      assigned: (items) => this.#assign(items),
      ended: (error) => this.#end(error),
    })
  }

  /** The sorted identifiers of the members that this process currently sees. */
  get members(): readonly string[] {
    return this.#membership.identifiers
  }

  /**
   * Runs `task` for each item that this member owns. When the item must move, or its lock is lost,
   * the task's `signal` is aborted, and the item passes on once the task has returned. A task that
   * throws is started again after a pause. One that returns early keeps its item, and is not
   * started again.
   * @returns a promise that resolves when the partitioner has been closed and all tasks have returned
   * @throws ZooKeeperError if the client ends or the items cannot be locked; the partitioner is then closed
   */
  async run(task: ItemTask<C>): Promise<void> {
    if (typeof task !== 'function') throw refusedOption('task', 'a function', task)
    this.#start({
      own: (item, ownership) => runItemTask(this.#client, task, item, ownership),
      failed: (error) => this.#end(error),
    })
    const { signal } = this.#ending
    await new Promise<void>((resolve) => void onAbort(signal, resolve))
    const isFailure = !this.#isClosed
    await this[Symbol.asyncDispose]()
    if (isFailure) throw signal.reason
  }

  /**
   * Replaces the items that this member lists, and resolves when the others can see them. Removed
   * items stop at once, and added ones start after `settleMs`.
   * @throws ZooKeeperError BadArguments, or a server error
   */
  async setItems(items: readonly string[], options: CallOptions = {}): Promise<void> {
    using limit = Limit.ofCall(this.#client.world, options, { op: 'setItems', path: this.path })
    await limit.join(this.#membership.setItems(this.#checked(items)))
  }

  /**
   * Gives the previous share back, and waits for the next. Items that stay keep their locks. An item
   * that another member still holds comes with a later share.
   * @throws ZooKeeperError if the deadline, the signal or the end of the session stops the wait
   * @throws Error if the partitioner is closed
   */
  async next(options: CallOptions = {}): Promise<Share> {
    using limit = Limit.ofCall(this.#client.world, options, { op: 'next', path: this.path })
    const { signal } = this.#ending
    limit.until(signal, () => signal.reason)
    if (this.#shares === undefined) {
      const shares = new Shares<C>(this.#client, this.path)
      this.#start(shares)
      shares.assigned(this.#assigned?.length)
      this.#shares = shares
    }
    return await this.#shares.next(limit)
  }

  /**
   * Yields successive shares until the partitioner is closed. Leaving the loop by `break`, `return`
   * or an error closes it.
   */
  async *[Symbol.asyncIterator](): AsyncGenerator<Share, undefined, undefined> {
    try {
      while (!this.#isClosed) {
        const share = await this.next()
        this.#loopBody = abortSource()
        yield share
        this.#loopBody.abort()
      }
    } catch (error) {
      if (!this.#isClosed) throw error
    } finally {
      this.#loopBody?.abort()
      // Close here, because the caller often has no other reference. Items would stay assigned to a member that no longer works on them.
      await endBlock(this.#client, this.close())
    }
    return undefined
  }

  /**
   * Leaves the group. The items of a share pass on at once, and those of `run` as each task returns.
   * It waits for those tasks, so a task may call it, but must not await it.
   */
  async close(): Promise<void> {
    const left = this.#leave()
    this.#shares?.giveBack()
    const results = await Promise.allSettled([left, this.#owners?.released()])
    for (const result of results) if (result.status === 'rejected') throw result.reason
  }

  /**
   * Like `close`, but first waits for a running loop body. That wait ends after a session timeout,
   * because the body itself may be the caller.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    const client = this.#client
    // The successors queue for the locks while the work stops. `close` reports a failure.
    this.#leave().catch(() => {})
    if (this.#shares === undefined) await this.#owners?.tasksEnded()
    else if (this.#loopBody) await pause(client, client.timeout, this.#loopBody.signal)
    await endBlock(client, this.close())
  }

  #checked(items: readonly string[]): readonly string[] {
    if (!Array.isArray(items)) throw refusedOption('items', 'an array of strings', items)
    const { chroot } = callerOf(this.#client)
    for (const [at, item] of items.entries()) {
      if (typeof item !== 'string') throw refusedOption(`items[${at}]`, 'a string', item)
      chroot.resolve(lockPathOf(this.path, item))
    }
    return sorted(new Set(items))
  }

  #start(work: ItemWork<C>): void {
    if (this.#owners !== undefined) {
      const message = `The partitioner on ${this.path} is already in use. Call run once, or iterate over it, but not both.`
      throw new ZooKeeperError('BadArguments', { path: this.path, message })
    }
    this.#owners = new ItemOwners(this.#zk, this.path, work)
    this.#assign(this.#assigned)
  }

  #assign(items: readonly string[] | undefined): void {
    if (this.#ending.signal.aborted) return
    this.#assigned = items
    this.#owners?.assign(items ?? [], new Error('An item is no longer assigned to this member.'))
    this.#shares?.assigned(items?.length)
  }

  #leave(): Promise<void> {
    this.#isClosed = true
    this.#end(new Error('The partitioner was closed.'))
    return this.#membership.leave()
  }

  #end(error: unknown): void {
    if (this.#ending.signal.aborted) return
    this.#ending.abort(error)
    this.#shares?.end(error)
    this.#owners?.assign([], error)
  }
}
