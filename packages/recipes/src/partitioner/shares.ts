/**
 * Presents the items that this process owns as one share at a time.
 *
 * 1. An item of a share keeps its lock until the application requests the next share.
 * 2. A share ends only if it loses an item, or if new items are ready. They are locked while the share continues.
 * 3. No item waits for more than {@link gatherMs} for another, such as one that a crashed member still holds.
 */
import type { Alarm, ClientCodec, Zxid } from '@quorate/client/core'
import { type AbortSource, abortSource, onAbort, type Signal } from '../foundation/abort-source.ts'
import type { BytesClient } from '../foundation/bytes-client.ts'
import { Condition } from '../foundation/condition.ts'
import type { Limit } from '../foundation/limit.ts'
import { pauseBeforeRetry } from '../foundation/outcome.ts'
import type { Leadership } from '../leader/run-as-leader.ts'
import { sorted } from './division.ts'
import type { ItemWork } from './item-owners.ts'

/** The items that a member currently owns exclusively. */
export interface Share {
  readonly items: readonly string[]
  /** The fencing token of each item, which is greater than that of the item's earlier owners. */
  readonly tokens: ReadonlyMap<string, Zxid>
  /**
   * Aborted when this member gains or loses an item. Stop working on the items and request the next
   * share.
   */
  readonly ended: Signal
}

interface CurrentShare {
  readonly end: AbortSource
  /** Each function releases an item that the share has lost. */
  readonly releases: (() => void)[]
}

/** New items that are locked within this time of each other end a share only once. */
const gatherMs = 500

export class Shares<C extends ClientCodec> implements ItemWork<C> {
  readonly #zk: BytesClient
  readonly #path: string
  readonly #condition: Condition
  readonly #ownershipByItem = new Map<string, Leadership<C>>()
  /** The owned items that no share has had yet. */
  readonly #newItems = new Set<string>()
  #assignedCount: number | undefined
  #gathering: Alarm | undefined
  #current: CurrentShare | undefined
  #failure: { readonly error: unknown } | undefined

  constructor(zk: BytesClient, path: string) {
    this.#zk = zk
    this.#path = path
    this.#condition = new Condition(zk.world, path)
  }

  /** Call this after the owners have received the items. */
  assigned(count: number | undefined): void {
    this.#assignedCount = count
    this.#changed()
  }

  own(item: string, ownership: Leadership<C>): Promise<void> {
    const { signal } = ownership
    if (signal.aborted) return Promise.resolve()
    if (this.#newItems.size === 0) this.#gather()
    this.#ownershipByItem.set(item, ownership)
    this.#newItems.add(item)
    this.#changed()
    return new Promise((release) => {
      onAbort(signal, () => {
        this.#ownershipByItem.delete(item)
        if (this.#newItems.delete(item) || this.#current === undefined) return release()
        this.#current.releases.push(release)
        this.#current.end.abort(signal.reason)
      })
    })
  }

  failed(error: unknown): void {
    this.#failure = { error }
    this.#current?.end.abort(error)
    this.#condition.check()
  }

  /** Ends the current share, and rejects all later requests. */
  end(error: unknown): void {
    this.#gathering?.cancel()
    this.#current?.end.abort(error)
    this.#condition.fail(error)
  }

  /** The application has stopped working on the current share. */
  giveBack(): void {
    const share = this.#current
    this.#current = undefined
    share?.end.abort(new Error('The next share was requested.'))
    for (const release of share?.releases ?? []) release()
  }

  async next(limit: Limit): Promise<Share> {
    const isUnchanged = this.#current?.end.signal.aborted === false
    this.giveBack()
    if (isUnchanged) await this.#roundTrip(limit)
    do await this.#condition.within(limit, () => this.#isReady())
    while (!this.#isAllHeld())
    this.giveBack()
    this.#current = { end: abortSource(), releases: [] }
    this.#newItems.clear()
    this.#gathering?.cancel()
    const items = sorted(this.#ownershipByItem.keys())
    const tokens = new Map(items.map((item) => [item, this.#ownershipByItem.get(item)!.token]))
    return { items, tokens, ended: this.#current.end.signal }
  }

  /** Without it, a loop whose body awaits no I/O would block the event loop. */
  async #roundTrip(limit: Limit): Promise<void> {
    try {
      await this.#zk.sync(this.#path, limit.call)
    } catch {
      await limit.join(pauseBeforeRetry(this.#zk))
    }
  }

  /** Asks the clock, so that no share begins with a lock that was lost during a pause of this process. */
  #isAllHeld(): boolean {
    return [...this.#ownershipByItem.values()].every(({ isHeld }) => isHeld) && this.#isReady()
  }

  /** @throws what {@link failed} was given, once */
  #isReady(): boolean {
    const failure = this.#failure
    this.#failure = undefined
    if (failure !== undefined) throw failure.error
    const hasContinuingItems = this.#ownershipByItem.size > this.#newItems.size
    return hasContinuingItems || this.#isGathered
  }

  get #isGathered(): boolean {
    const isOverdue = this.#newItems.size > 0 && this.#gathering === undefined
    return isOverdue || this.#ownershipByItem.size === this.#assignedCount
  }

  #gather(): void {
    this.#gathering?.cancel()
    this.#gathering = this.#zk.world.clock.wakeAfter(gatherMs, () => {
      this.#gathering = undefined
      this.#changed()
    })
  }

  #changed(): void {
    if (!this.#isGathered) return
    if (this.#newItems.size > 0)
      this.#current?.end.abort(new Error('This member has new items. Request the next share.'))
    this.#condition.check()
  }
}
