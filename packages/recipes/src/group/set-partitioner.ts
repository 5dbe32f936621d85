/**
 * Divides a set of items among the members of a party, and again whenever the membership changes. It uses the layout of kazoo's
 * SetPartitioner: `party` is a ShallowParty, and `locks/<item>` is the lock of each item.
 *
 * 1. An item belongs to one share at a time, because its lock is released only when that share is over.
 * 2. A share is over only when its owner requests the next one. `ended` signals when the owner should do that.
 */
import { type CallOptions, ZooKeeperError } from '@quorate/client/core'
import { childPath } from '@quorate/client/nodes/subtree'
import { type AbortSource, abortSource, onAbort, type Signal } from '../foundation/abort-source.ts'
import { type AnyZooKeeper, type BytesClient, bytesClient } from '../foundation/bytes-client.ts'
import { Condition } from '../foundation/condition.ts'
import { willBeReleased } from '../foundation/forgotten-locks.ts'
import { Limit } from '../foundation/limit.ts'
import { optionsClock } from '../foundation/options-clock.ts'
import {
  codeOf,
  hasEnded,
  mayPass,
  mayResume,
  pause,
  refusalOf,
  Setbacks,
} from '../foundation/outcome.ts'
import { endBlock } from '../foundation/removal.ts'
import { randomUuid } from '../foundation/uuid.ts'
import type { HeldLock } from '../lock/held-lock.ts'
import { Mutex } from '../lock/mutex.ts'
import { type Party, party } from './party.ts'

/** Options of {@link setPartitioner}. */
export interface PartitionerOptions {
  /** The names of the items to divide. All members must pass the same set. */
  readonly items: readonly string[]
  /** This member's unique identifier. Default: a random UUID. */
  readonly identifier?: string
  /**
   * How long the membership must be stable before the items are divided, in ms. Default 1000
   * (kazoo: 30,000).
   */
  readonly settleMs?: number
  /**
   * Assigns items to members. Default: the sorted items go to the sorted members in round-robin
   * order, as in kazoo.
   */
  readonly divide?: Divide
}

/** Returns the items that belong to the member `identifier`. `members` and `items` are sorted. */
export type Divide = (
  identifier: string,
  members: readonly string[],
  items: readonly string[],
) => readonly string[]

/** The items that a member currently owns exclusively. */
export interface Share {
  readonly items: readonly string[]
  /**
   * Aborted when the membership changes or a lock is lost. Stop working on the items and request
   * the next share.
   */
  readonly ended: Signal
}

/**
 * Divides a set of items among the members of a group, and again whenever the membership changes.
 * Compatible with kazoo's SetPartitioner. A member owns the items of a share during the loop body:
 *
 *     for await (const { items, ended } of setPartitioner(zk, '/shards', { items: ['a', 'b', 'c'] }))
 *       await workOn(items, ended)
 *
 * Leaving the loop by `break`, `return` or an error closes the partitioner, and its items go to the
 * other members. To control its lifetime yourself, call {@link SetPartitioner.next} instead.
 */
export function setPartitioner(
  zk: AnyZooKeeper,
  path: string,
  options: PartitionerOptions,
): SetPartitioner {
  return new SetPartitioner(bytesClient(zk), path, options)
}

const settleMsDefault = 1000

/** One member of a group that divides a set of items. Create one with {@link setPartitioner}. */
export class SetPartitioner implements AsyncIterable<Share>, AsyncDisposable {
  readonly path: string
  readonly identifier: string
  readonly #zk: BytesClient
  readonly #items: readonly string[]
  readonly #settleMs: number
  readonly #divide: Divide
  readonly #party: Party
  readonly #condition: Condition
  readonly #closing: AbortSource = abortSource()
  readonly #setbacks: Setbacks
  #hasRun = false
  /** When the current call of `next` was first refused a lock. */
  #refusedAtMs = Infinity
  #members: readonly string[] = []
  #changedAtMs: number
  #locks: HeldLock<'bytes'>[] = []
  #share: AbortSource | undefined
  /** Aborted when the latest body of the `for await` loop has ended. */
  #loopBody: AbortSource | undefined

  constructor(zk: BytesClient, path: string, options: PartitionerOptions) {
    this.path = path
    this.identifier = options.identifier ?? randomUuid(zk.world.random)
    this.#zk = zk
    this.#items = [...new Set(options.items)].toSorted(byCodeUnits)
    this.#settleMs = options.settleMs ?? settleMsDefault
    this.#divide = options.divide ?? dealt
    this.#condition = new Condition(zk.world, path)
    this.#changedAtMs = optionsClock(zk.world.clock).nowMs()
    this.#setbacks = new Setbacks(zk.world, `The partitioner on ${path}`)
    this.#party = party(zk, childPath(path, 'party'), { shallow: true })
    this.#party.join(this.identifier).catch((error: unknown) => this.#condition.fail(error))
    void this.#follow()
  }

  /** The sorted identifiers of the members that this process currently sees. */
  get members(): readonly string[] {
    return this.#members
  }

  /**
   * Releases the previous share, then waits until the membership is stable and all items of the
   * next share are locked.
   * @throws ZooKeeperError if the deadline, the signal or the end of the session stops the wait
   * @throws Error if the partitioner is closed
   */
  async next(options: CallOptions = {}): Promise<Share> {
    using limit = Limit.ofCall(this.#zk.world, options, { op: 'next', path: this.path })
    limit.until(this.#closing.signal, () => this.#closing.signal.reason)
    await this.#giveBack(limit)
    this.#refusedAtMs = Infinity
    for (;;) {
      await this.#settled(limit)
      const share = abortSource()
      this.#share = share
      const items = this.#divide(this.identifier, this.#members, this.#items)
      if (await this.#lock(items, share, limit)) return { items, ended: share.signal }
      await this.#giveBack(limit)
    }
  }

  /** Yields successive shares until the partitioner is closed. Leaving the loop closes it. */
  async *[Symbol.asyncIterator](): AsyncGenerator<Share, undefined, undefined> {
    try {
      while (!this.#closing.signal.aborted) {
        const share = await this.next()
        this.#loopBody = abortSource()
        yield share
        this.#loopBody.abort()
      }
    } catch (error) {
      if (!this.#closing.signal.aborted) throw error
    } finally {
      this.#loopBody?.abort()
      // Close here, because the caller often has no other reference. Items would stay assigned to a member that no longer works on them.
      await endBlock(this.#zk, this.close())
    }
    return undefined
  }

  /** Releases the current share and leaves the group. */
  async close(): Promise<void> {
    this.#endShare()
    try {
      await this.#release()
    } finally {
      await this.#party.close()
    }
  }

  /** First waits for a running loop body. That wait ends after a session timeout, because the body itself may be the caller. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#endShare()
    if (this.#loopBody !== undefined) await pause(this.#zk, this.#zk.timeout, this.#loopBody.signal)
    await endBlock(this.#zk, this.close())
  }

  #endShare(): void {
    this.#closing.abort(new Error('The partitioner was closed.'))
    this.#share?.abort(this.#closing.signal.reason)
  }

  async #follow(): Promise<void> {
    try {
      await this.#loaded()
      for await (const members of this.#party) {
        const sorted = members.toSorted(byCodeUnits)
        if (sorted.join('/') === this.#members.join('/')) continue
        this.#members = sorted
        this.#changedAtMs = optionsClock(this.#zk.world.clock).nowMs()
        this.#share?.abort(new Error('The members have changed. Request the next share.'))
        this.#condition.check()
      }
      // The client was closed, so the membership will not change again.
      throw new ZooKeeperError('Closed', { op: 'next', path: this.path })
    } catch (error) {
      this.#share?.abort(error)
      this.#condition.fail(error)
    }
  }

  /** The party's `ready` rejects each time that a client without a session has failed to reach a server, but the party keeps trying. */
  async #loaded(): Promise<void> {
    for (;;) {
      try {
        return await this.#party.ready()
      } catch (error) {
        if (codeOf(error) !== 'ConnectionLoss' || hasEnded(this.#zk)) throw error
      }
    }
  }

  /** Resolves when this member has joined and the membership has been stable for `settleMs`. */
  async #settled(limit: Limit): Promise<void> {
    const clock = optionsClock(this.#zk.world.clock)
    for (;;) {
      await this.#condition.within(limit, () => this.#members.includes(this.identifier))
      const leftMs = this.#changedAtMs + this.#settleMs - clock.nowMs()
      if (leftMs <= 0) return
      using settling = new Limit(
        limit.clock,
        { deadlineMs: leftMs },
        { op: 'next', path: this.path },
      )
      onAbort(settling.signal, () => this.#condition.check())
      await this.#condition.within(limit, () => settling.isOver)
    }
  }

  async #giveBack(limit: Limit): Promise<void> {
    try {
      await limit.join(this.#release())
    } catch (error) {
      // The locks are deleted once a server accepts writes again. Their next holders wait until then.
      if (limit.isOver || !mayPass(error)) throw error
    }
  }

  /** Locks all the items. Returns false if the share ended during the wait, or after a temporary error such as a read-only server. */
  async #lock(items: readonly string[], share: AbortSource, limit: Limit): Promise<boolean> {
    using attempt = new Limit(limit.clock, limit.call, { op: 'next', path: this.path })
    attempt.until(share.signal, () => share.signal.reason)
    try {
      for (const item of items) {
        const path = childPath(childPath(this.path, 'locks'), item)
        const held = await new Mutex(this.#zk, path, { layout: 'kazoo' }).acquire(attempt.call)
        willBeReleased(held)
        this.#locks.push(held)
        onAbort(held.lost, () => share.abort(held.lost.reason))
      }
      attempt.check()
      this.#hasRun = true
      return true
    } catch (error) {
      // Not awaited: while disconnected, the release keeps trying until the session ends.
      this.#release().catch(() => {})
      if (limit.isOver) throw limit.errorOf(error)
      if (share.signal.aborted) return false
      // The other members leave these items to this one, so it must not wait for long.
      const nowMs = limit.clock.nowMs()
      if (refusalOf(error) !== undefined) this.#refusedAtMs = Math.min(this.#refusedAtMs, nowMs)
      const mayWait = this.#hasRun && nowMs - this.#refusedAtMs < this.#zk.timeout
      if (!mayResume(this.#zk, error, mayWait)) throw error
      await pause(this.#zk, this.#setbacks.failed(error), attempt.signal)
      return false
    }
  }

  async #release(): Promise<void> {
    const locks = this.#locks
    this.#locks = []
    await Promise.all(locks.map((held) => held.release()))
  }
}

function dealt(
  identifier: string,
  members: readonly string[],
  items: readonly string[],
): readonly string[] {
  const at = members.indexOf(identifier)
  return items.filter((_, i) => i % members.length === at)
}

/** Gives the same order in every process, whatever its locale. */
function byCodeUnits(a: string, b: string): number {
  if (a === b) return 0
  return a < b ? -1 : 1
}
