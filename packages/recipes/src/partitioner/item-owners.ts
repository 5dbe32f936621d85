/**
 * Locks each assigned item, and runs a task while it holds that lock. Items are independent: none waits for another's lock.
 *
 * 1. An item's lock is released only after its task has returned.
 * 2. The tasks of one item never overlap in this process, even across sessions.
 * 3. A lost lock is acquired again for as long as the item is assigned.
 */
import type { ClientCodec, ZooKeeper } from '@quorate/client/core'
import { childPath } from '@quorate/client/nodes/subtree'
import pLimit from 'p-limit'
import { type AbortSource, abortSource, type Signal } from '../foundation/abort-source.ts'
import { type BytesClient, bytesClient } from '../foundation/bytes-client.ts'
import { locksName } from '../foundation/node-names.ts'
import { hasEnded, mayResume, pause, refusalOf, Setbacks } from '../foundation/outcome.ts'
import { carryOut, type Leadership } from '../leader/run-as-leader.ts'
import { HeldLock } from '../lock/held-lock.ts'
import { Mutex } from '../lock/mutex.ts'

export interface ItemWork<C extends ClientCodec> {
  /** Resolves once the signal is aborted and the work on the item has stopped. Never rejects. */
  own(item: string, ownership: Leadership<C>): Promise<void>
  /** An item cannot be locked. The other members leave it to this one, so this one should leave. The attempts continue meanwhile. */
  failed(error: unknown): void
}

/** Leaves room for the application's own calls below the client's `pendingMax`. */
const queueingsMax = 256

export function lockPathOf(path: string, item: string): string {
  return childPath(childPath(path, locksName), item)
}

export class ItemOwners<C extends ClientCodec> {
  readonly #zk: ZooKeeper<C>
  readonly #client: BytesClient
  readonly #path: string
  readonly #work: ItemWork<C>
  readonly #stopByItem = new Map<string, AbortSource>()
  /** Settles when the item's lock has been released for the last time. */
  readonly #ownerByItem = new Map<string, Promise<void>>()
  readonly #tasks = new Set<Promise<void>>()
  readonly #inTurn = pLimit(queueingsMax)
  /** Reports a refusal once, not once per item. */
  readonly #warnings: Setbacks
  #hasRun = false
  #hasParent = false

  constructor(zk: ZooKeeper<C>, path: string, work: ItemWork<C>) {
    this.#zk = zk
    this.#client = bytesClient(zk)
    this.#path = path
    this.#work = work
    this.#warnings = new Setbacks(this.#client.world, `The partitioner on ${path}`)
  }

  /** @param reason aborts the tasks of the items that are no longer assigned */
  assign(items: readonly string[], reason: unknown): void {
    const assigned = new Set(items)
    for (const [item, stop] of this.#stopByItem) {
      if (assigned.has(item)) continue
      this.#stopByItem.delete(item)
      stop.abort(reason)
    }
    for (const item of assigned) if (!this.#stopByItem.has(item)) this.#start(item)
  }

  /** Resolves when the tasks that are running now have returned. */
  async tasksEnded(): Promise<void> {
    await Promise.all(this.#tasks)
  }

  /** Call this when no item is assigned. @throws ZooKeeperError if a release is refused; it then continues in the background */
  async released(): Promise<void> {
    await Promise.all(this.#ownerByItem.values())
  }

  #start(item: string): void {
    const stop = abortSource()
    const own = (): Promise<void> => this.#own(item, stop.signal)
    const owner = (this.#ownerByItem.get(item) ?? Promise.resolve()).then(own, own)
    const forget = (): void => {
      if (this.#ownerByItem.get(item) === owner) this.#ownerByItem.delete(item)
    }
    this.#stopByItem.set(item, stop)
    this.#ownerByItem.set(item, owner)
    owner.then(forget, forget)
  }

  async #own(item: string, stop: Signal): Promise<void> {
    const zk = this.#client
    const { clock, random } = zk.world
    const pauses = new Setbacks({ clock, random }, item)
    let refusedAtMs = Infinity
    while (!stop.aborted) {
      let held: HeldLock<C> | undefined
      try {
        held = await this.#acquire(item, stop)
        refusedAtMs = Infinity
        await this.#runTask(item, held, stop)
        await held.release()
      } catch (error) {
        if (stop.aborted && held !== undefined) throw error
        if (stop.aborted) return
        // A read-only ensemble refuses every member, so nothing is gained by leaving.
        const isRefused = refusalOf(error) === 'denial' || refusalOf(error) === 'shortage'
        if (isRefused) refusedAtMs = Math.min(refusedAtMs, clock.nowMs())
        const mayWait = this.#hasRun && clock.nowMs() - refusedAtMs < zk.timeout
        if (mayResume(zk, error, mayWait)) this.#warnings.failed(error)
        else {
          refusedAtMs = Infinity
          this.#work.failed(error)
        }
        if (hasEnded(zk)) return
        await pause(zk, pauses.failed(error), stop)
      }
    }
  }

  /** The turn lasts until the contender is in the lock's queue. */
  #acquire(item: string, signal: Signal): Promise<HeldLock<C>> {
    const path = lockPathOf(this.#path, item)
    const mutex = new Mutex(this.#zk, path, { layout: 'kazoo' })
    return new Promise((resolve, reject) => {
      const queue = (queued: () => void): void => {
        this.#createParents(path, signal)
        const node = mutex.reach({ signal }, queued).finally(queued)
        node.then((it) => new HeldLock(this.#zk, it)).then(resolve, reject)
      }
      void this.#inTurn(() => new Promise<void>(queue))
    })
  }

  /** The lock would create them too, but only after a failed request for each. It also meets and reports any error. */
  #createParents(lockPath: string, signal: Signal): void {
    const parents = this.#hasParent ? [lockPath] : [childPath(this.#path, locksName), lockPath]
    this.#hasParent = true
    for (const path of parents)
      this.#client.create(path, undefined, { container: true, signal }).catch(() => {})
  }

  async #runTask(item: string, held: HeldLock<C>, stop: Signal): Promise<void> {
    this.#hasRun = true
    const task = carryOut(held, (ownership) => this.#work.own(item, ownership), stop)
    this.#tasks.add(task)
    await task
    this.#tasks.delete(task)
  }
}
