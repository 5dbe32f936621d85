/** Generates the xids of a session. Servers look up outcomes by session and xid, so the sequence continues across connections. */
import { isBurstXid } from '@quorate/protocol/client/bursts'
import { tracedXidMin, tracedXidStartCount } from '@quorate/protocol/client/trace-keys'
import {
  ownSessionXidMin,
  takenSessionXidMin,
  takenSessionXidStartCount,
} from '@quorate/protocol/client/xid-ranges'
import type { Random } from '../world.ts'

export class XidSequence {
  #last: number

  /** @param last the xid before the first one */
  constructor(last = 0) {
    this.#last = last
  }

  /** A sequence that no other process uses in the same session, so that the outcome of its write is not taken for this client's. */
  static ofClient(isTakingOver: boolean, random: Random): XidSequence {
    if (!isTakingOver) return new XidSequence(ownSessionXidMin)
    const offset = Math.floor(random.next() * takenSessionXidStartCount)
    return new XidSequence(takenSessionXidMin + offset)
  }

  next(): number {
    this.#last = this.#last === 0x7fff_ffff ? 1 : this.#last + 1
    return this.#last
  }

  /** Servers derive a trace's ID from such an xid, so each client continues at a random one. */
  nextTraced(random: Random): number {
    if (this.next() < tracedXidMin)
      this.#last = tracedXidMin + Math.floor(random.next() * tracedXidStartCount)
    return this.#last
  }

  /** Continues to the first xid, from the latest one on, that is or is not a burst xid. */
  skipTo(isBurst: boolean): number {
    while (isBurstXid(this.#last) !== isBurst)
      this.#last = this.#last < ownSessionXidMin ? ownSessionXidMin : this.next()
    return this.#last
  }
}
