/**
 * Shares one resource among clients by cost, with start-time fair queuing (Goyal, Vin and Cheng, 1996). Each client has a tag that rises
 * with what it uses. While the resource is full, the waiting client with the lowest tag goes next.
 *
 * 1. A client that has used less than its share does not wait, even if the resource is full, unless the caller forbids that.
 * 2. No client starves: the tag of a waiting client stays, while the tags of those that are served rise.
 * 3. Being idle earns no credit beyond `allowance`, and use without competition leaves no debt.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'

/** One client's account with one queue. */
export interface Share {
  tag: number
  /** Called when it is the client's turn. */
  readonly wake: () => void
}

/** How far a client may get ahead of the waiting ones without waiting itself: about ten small writes. */
const allowance = 100

export class FairQueue {
  /** The tag of the last client whose turn came. */
  #virtualTime = 0
  /** The waiting clients of each tag, in the order of their arrival. A herd has few tags. */
  readonly #waitingByTag = new Map<
    number,
    { readonly shares: Set<Share>; readonly order: SetIterator<Share> }
  >()
  /** Descending. */
  readonly #tags: number[] = []
  #current: Share | undefined

  get isEmpty(): boolean {
    return this.#tags.length === 0
  }

  /** The tag of a client that has no allowance until others have been served. */
  get newcomerTag(): number {
    return this.#virtualTime + allowance
  }

  /** Charges the cost if the client may go ahead. Otherwise the client waits for its `wake`. */
  take(share: Share, cost: number, hasRoom: boolean, mayExceed = true): boolean {
    const start = (share.tag = Math.max(share.tag, this.#virtualTime))
    if (hasRoom && this.#tags.length === 0)
      this.#virtualTime = Math.max(this.#virtualTime, start - allowance)
    else if (
      !(hasRoom && share === this.#current) &&
      (!mayExceed || start + cost > this.newcomerTag)
    ) {
      this.#add(share)
      return false
    }
    share.tag = start + cost
    return true
  }

  /** Gives waiting clients their turns while there is room. */
  serve(hasRoom: () => boolean): void {
    assertInvariant(this.#current === undefined, 'one client has its turn at a time')
    while (this.#tags.length > 0 && hasRoom()) {
      const share = (this.#current = this.#waitingByTag
        .get(this.#tags.at(-1)!)!
        .order.next().value!)
      this.remove(share)
      this.#virtualTime = Math.max(this.#virtualTime, share.tag)
      try {
        share.wake()
      } finally {
        this.#current = undefined
      }
    }
  }

  remove(share: Share): void {
    const shares = this.#waitingByTag.get(share.tag)?.shares
    if (shares?.delete(share) !== true || shares.size > 0) return
    this.#waitingByTag.delete(share.tag)
    this.#tags.splice(this.#placeOf(share.tag), 1)
  }

  #add(share: Share): void {
    const { tag } = share
    if (this.#waitingByTag.get(tag)?.shares.add(share) !== undefined) return
    const shares = new Set([share])
    // A new iterator would have to skip all deleted entries.
    this.#waitingByTag.set(tag, { shares, order: shares.values() })
    this.#tags.splice(this.#placeOf(tag), 0, tag)
  }

  #placeOf(tag: number): number {
    let low = 0
    let high = this.#tags.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.#tags[middle]! > tag) low = middle + 1
      else high = middle
    }
    return low
  }
}
