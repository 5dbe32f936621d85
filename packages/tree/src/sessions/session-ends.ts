/**
 * Records how recent sessions ended, so that a reconnecting client can be given the reason.
 *
 * Entries are numbered from 1 and stored in a ring. Each links to the previous entry in its hash bucket. Nothing is removed: a search stops
 * at the first number whose slot has been overwritten.
 */
import {
  type SessionId,
  sessionIdHigh,
  sessionIdLow,
  sessionIdOf,
} from '@quorate/protocol/txn/zxid'

export type SessionEnd = 'closed' | 'expired'

/** How many ended sessions are remembered. Recent ones suffice: a client usually reconnects within a few session timeouts. */
const endCountMax = 4_096
const bucketCount = 2_048

interface Entry {
  idHigh: number
  idLow: number
  end: SessionEnd
  /** The number of the previous entry in the bucket, or 0 if there is none. */
  numberBefore: number
}

/** Filled only by transactions, including replayed ones. Snapshots do not contain it, but a stored tree keeps it. */
export class SessionEnds {
  readonly #ring: Entry[] = []
  readonly #lastNumberByBucket = new Float64Array(bucketCount)
  #count = 0

  /** Undefined if the session has not ended, or if this server has no record of its end. */
  of(id: SessionId): SessionEnd | undefined {
    const idHigh = sessionIdHigh(id)
    const idLow = sessionIdLow(id)
    const forgottenCount = Math.max(0, this.#count - endCountMax)
    let number = this.#lastNumberByBucket[bucketOf(idHigh, idLow)]!
    while (number > forgottenCount) {
      const entry = this.#ring[(number - 1) % endCountMax]!
      if (entry.idLow === idLow && entry.idHigh === idHigh) return entry.end
      number = entry.numberBefore
    }
    return undefined
  }

  /** How many ends were ever recorded. */
  get count(): number {
    return this.#count
  }

  /** The ends that are still known, oldest first. */
  *[Symbol.iterator](): IterableIterator<readonly [SessionId, SessionEnd]> {
    for (let index = Math.max(0, this.#count - endCountMax); index < this.#count; index++) {
      const { idHigh, idLow, end } = this.#ring[index % endCountMax]!
      yield [sessionIdOf(idHigh, idLow), end]
    }
  }

  /** @param cxid the cxid of the closeSession transaction; 0 if the leader expired the session */
  record(id: SessionId, cxid: number): void {
    // A client may close a session that has already expired.
    if (this.of(id) !== undefined) return
    // Reuse the entry: a new object would live just long enough for the garbage collector to promote it.
    const entry = (this.#ring[this.#count % endCountMax] ??= blankEntry())
    entry.idHigh = sessionIdHigh(id)
    entry.idLow = sessionIdLow(id)
    entry.end = cxid === 0 ? 'expired' : 'closed'
    const bucket = bucketOf(entry.idHigh, entry.idLow)
    entry.numberBefore = this.#lastNumberByBucket[bucket]!
    this.#lastNumberByBucket[bucket] = ++this.#count
  }
}

function blankEntry(): Entry {
  return { idHigh: 0, idLow: 0, end: 'closed', numberBefore: 0 }
}

/** A server issues consecutive ids, so the low half is already well distributed. */
function bucketOf(idHigh: number, idLow: number): number {
  return (idLow + (Math.imul(idHigh, 0x9e37_79b1) >>> 21)) & (bucketCount - 1)
}
