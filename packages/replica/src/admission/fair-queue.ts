/**
 * Shares one resource among clients by cost, with start-time fair queuing (Goyal, Vin and Cheng, 1996). Each client has a tag that rises
 * with what it uses. While the resource is full, the waiting client with the lowest tag goes next.
 *
 * 1. A client that has used less than its share does not wait, even if the resource is full, unless the caller forbids that.
 * 2. No client starves: the tag of a waiting client stays, while the tags of those that are served rise.
 * 3. Being idle earns no credit beyond `allowance`, and use without competition leaves no debt.
 */
import { assertInvariant } from '@quorate/protocol'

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
  /** The next one is last. */
  readonly #waiting: Share[] = []
  #current: Share | undefined

  get isEmpty(): boolean {
    return this.#waiting.length === 0
  }

  /** The tag of a client that has no allowance until others have been served. */
  get newcomerTag(): number {
    return this.#virtualTime + allowance
  }

  /** Charges the cost if the client may go ahead. Otherwise the client waits for its `wake`. */
  take(share: Share, cost: number, hasRoom: boolean, mayExceed = true): boolean {
    const start = (share.tag = Math.max(share.tag, this.#virtualTime))
    if (hasRoom && this.#waiting.length === 0)
      this.#virtualTime = Math.max(this.#virtualTime, start - allowance)
    else if (
      !(hasRoom && share === this.#current) &&
      (!mayExceed || start + cost > this.newcomerTag)
    ) {
      this.#waiting.splice(this.#placeOf(start), 0, share)
      return false
    }
    share.tag = start + cost
    return true
  }

  /** Gives waiting clients their turns while there is room. */
  serve(hasRoom: () => boolean): void {
    assertInvariant(this.#current === undefined, 'one client has its turn at a time')
    while (this.#waiting.length > 0 && hasRoom()) {
      const share = (this.#current = this.#waiting.pop()!)
      this.#virtualTime = Math.max(this.#virtualTime, share.tag)
      try {
        share.wake()
      } finally {
        this.#current = undefined
      }
    }
  }

  remove(share: Share): void {
    const at = this.#waiting.indexOf(share)
    if (at >= 0) this.#waiting.splice(at, 1)
  }

  /** Equal tags are served in the order of their arrival. */
  #placeOf(tag: number): number {
    let [low, high] = [0, this.#waiting.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.#waiting[middle]!.tag > tag) low = middle + 1
      else high = middle
    }
    return low
  }
}
