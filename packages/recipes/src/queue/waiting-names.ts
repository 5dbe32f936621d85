/**
 * Caches the ordered names of a queue's items from the last listing, and wakes the consumers that wait for more.
 *
 * The children are listed again only when no cached name is left, or a new item may sort first. Each name goes to one consumer, which
 * either takes the item or finds it gone. An empty listing is also repeated when it is old, because a server may have dropped an event.
 */
import type { Zxid } from '@quorate/client/core'
import type { BytesClient } from '../foundation/bytes-client.ts'
import { Condition } from '../foundation/condition.ts'
import { ensurePersistent } from '../foundation/container.ts'
import { type CzxidByName, mayRepeat, readCzxids } from '../foundation/creation-order.ts'
import { Limit } from '../foundation/limit.ts'
import { hasEnded, isTransient, pauseBeforeRetry, unless } from '../foundation/outcome.ts'
import { recheck, recheckIntervalMs } from '../foundation/rechecks.ts'

/** Selects the children that are items and sorts them: by czxid if those are given, otherwise by number. */
export type Order = (names: readonly string[], czxidByName?: CzxidByName) => readonly string[]

export interface NamesSettings {
  readonly path: string
  readonly order: Order
  /** Whether an item that is put later may come before others. */
  readonly hasPriorities: boolean
  /** A node whose children name the items that are currently locked. */
  readonly takenPath?: string
}

export class WaitingNames {
  readonly #zk: BytesClient
  readonly #settings: NamesSettings
  readonly #condition: Condition
  /** In reverse order: the next name is last. */
  #names: string[] = []
  /** Whether a new listing is needed before the names may be used. */
  #isStale = true
  /** Whether listing the children again may find more items. */
  #mayBeMore = true
  #listing: Promise<void> | undefined
  /** The names that were handed out and not yet passed to {@link done}. */
  readonly #out = new Set<string>()
  /** The czxids of the last listing, if it contained a name that may be reused. */
  #czxidByName: CzxidByName | undefined
  #trustedUntilMs = 0
  #waiterCount = 0
  #stops: readonly (() => void)[] = []

  constructor(zk: BytesClient, settings: NamesSettings) {
    this.#zk = zk
    this.#settings = settings
    this.#condition = new Condition(zk.world, settings.path)
  }

  /** Wakes the waiters, because more items may be available. */
  readonly refresh = (): void => {
    this.#mayBeMore = true
    this.#condition.check()
  }

  readonly #itemsChanged = (): void => {
    this.#isStale = this.#settings.hasPriorities
    this.refresh()
  }

  /** The next name; undefined if there is none now. @throws ZooKeeperError, or the limit's error */
  async next(limit: Limit): Promise<string | undefined> {
    // A listing that is already in flight may miss items that were added before this call.
    if (this.#listing !== undefined) await limit.join(this.#listing)
    // The next listing includes those items. Accept it even if more have arrived since, or a steady producer would starve this call.
    if (this.#listing !== undefined || this.#isListingDue) {
      this.#listing ??= this.#list().finally(() => (this.#listing = undefined))
      await limit.join(this.#listing)
    }
    const name = this.#names.pop()
    if (name !== undefined) this.#out.add(name)
    return name
  }

  /** The czxid of the listed item, if a later item may get the same name. Call right after {@link next}. */
  czxidIfReusable(name: string): Zxid | undefined {
    // A newer listing lacks the czxid only if the item is gone, and no node has a negative czxid.
    return isReusable(name) ? (this.#czxidByName?.get(name) ?? -1) : undefined
  }

  get #isListingDue(): boolean {
    const isOld =
      this.#zk.state === 'connected' && this.#zk.world.clock.nowMs() >= this.#trustedUntilMs
    // No watch fires after the session has ended. A listing then rejects with the reason.
    return (
      this.#isStale ||
      (this.#names.length === 0 && (this.#mayBeMore || isOld || hasEnded(this.#zk)))
    )
  }

  /** Resolves when `next` may return a name. @throws the limit's error */
  async more(limit: Limit): Promise<void> {
    // Listen only while there are waiters, because the client keeps its listeners in memory.
    if (this.#waiterCount++ === 0)
      this.#stops = [
        this.#zk.on('state', () => this.#condition.check()),
        recheck(this.#zk, () => {
          this.#trustedUntilMs = -Infinity
          this.#condition.check()
        }),
      ]
    try {
      await this.#condition.within(limit, () => this.#names.length > 0 || this.#isListingDue)
    } finally {
      if (--this.#waiterCount === 0) for (const stop of this.#stops) stop()
    }
  }

  /** Reports that the named item was taken, is gone, or is available again (`mayBeHad`). */
  done(name: string, mayBeHad = false): void {
    this.#out.delete(name)
    // A listing may have skipped a new item with the same name.
    if (mayBeHad || isReusable(name)) this.refresh()
  }

  /** Lists the items with no deadline or signal, because callers share one listing. It ends with the session at the latest. */
  async #list(): Promise<void> {
    const { path, order, takenPath } = this.#settings
    for (;;) {
      const isWatched = this.#isStale || this.#mayBeMore
      this.#isStale = false
      this.#mayBeMore = false
      try {
        const [names, taken] = await Promise.all([
          this.#children(path, isWatched && this.#itemsChanged),
          takenPath === undefined ? [] : this.#children(takenPath, isWatched && this.refresh),
        ])
        const isTaken = new Set(taken)
        this.#czxidByName = names.some(isReusable)
          ? await readCzxids(this.#zk, path, names)
          : undefined
        this.#names = order(names, this.#czxidByName)
          .filter((name) => !isTaken.has(name) && !this.#out.has(name))
          .toReversed()
        this.#trustedUntilMs = this.#zk.world.clock.nowMs() + recheckIntervalMs(this.#zk)
        // No watch has announced these items, so the next listing sets the watches again.
        if (!isWatched && this.#names.length > 0) this.refresh()
        return
      } catch (error) {
        this.#isStale = true
        if (!isTransient(error)) throw error
        await pauseBeforeRetry(this.#zk)
      }
    }
  }

  async #children(path: string, watch: (() => void) | false): Promise<readonly string[]> {
    for (;;) {
      const names = await unless(this.#zk.children(path, { watch }), 'NoNode')
      if (names !== undefined) return names
      using limit = new Limit(this.#zk.world.clock, {}, { op: 'take', path })
      await ensurePersistent(this.#zk, path, limit)
    }
  }
}

/** Whether the item's name ends in a number that a server may assign again. */
function isReusable(name: string): boolean {
  const digits = /-(\d{10}|-\d{9,10})$/.exec(name)?.[1]
  return digits !== undefined && mayRepeat(Number(digits))
}
