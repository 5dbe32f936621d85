/**
 * The newest transactions of this server's ledger, in memory: the committed ones that a briefly disconnected learner may lack (Apache
 * ZooKeeper's committedLog), followed by those that are proposed but not yet delivered.
 *
 * 1. There is no gap: the window holds every transaction after {@link ProposalWindow.floor} up to {@link ProposalWindow.lastZxid}
 *    (ZOOKEEPER-4352, 4925). So a learner whose last zxid equals `floor` needs nothing older.
 * 2. Transactions are delivered in order, each once.
 * 3. An evicted transaction's bytes stay valid until the end of the next event-loop iteration, and while a learner's queue holds them.
 * 4. A transaction that is not durable yet cannot be read from the log, so only the limit on bytes evicts it.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { counterOf, epochOf, type Zxid } from '@quorate/protocol/txn/zxid'
import type { Proposal } from '../../engine/terms.ts'
import { ProposalMemory, type SharedPacket } from './proposal-memory.ts'

/** The committed part is trimmed to this many bytes, even if it is below the limit on the number of transactions. */
const committedBytesDefault = 33_554_432
const epochEndsMax = 8
const prefetchCount = 16
const cacheLineBytes = 64
/** A sink for the prefetched bytes, because the compiler removes unused reads. */
const prefetched = new Uint8Array(1)

export class ProposalWindow {
  readonly #committedCountMax: number
  readonly #committedBytesMax: number
  readonly #log: { readonly durable: Zxid } | undefined
  /** The last zxids of the latest epochs before that of {@link floor}, newest first. */
  #epochEnds: Zxid[] = []
  #proposals: Proposal[] = []
  /** Index of the first retained proposal. Earlier ones have been evicted. */
  #start = 0
  /** Index of the first proposal that was not delivered. */
  #undelivered = 0
  #floor: Zxid = 0
  #lastDelivered: Zxid = 0
  #committedBytes = 0
  #memory = new ProposalMemory()

  /** @param committedCountMax how many delivered transactions to keep (`commitLogCount`) */
  constructor(
    committedCountMax: number,
    log?: { readonly durable: Zxid },
    committedBytesMax: number = committedBytesDefault,
  ) {
    this.#committedBytesMax = committedBytesMax
    this.#log = log
    this.#committedCountMax = committedCountMax
  }

  /** The window holds everything after this zxid. */
  get floor(): Zxid {
    return this.#floor
  }

  get lastZxid(): Zxid {
    return this.#proposals.at(-1)?.zxid ?? this.#floor
  }

  get lastDelivered(): Zxid {
    return this.#lastDelivered
  }

  /** The oldest transaction that is not delivered yet. */
  get head(): Proposal | undefined {
    return this.#proposals[this.#undelivered]
  }

  get outstandingCount(): number {
    return this.#proposals.length - this.#undelivered
  }

  /** Resets the window to the recovered transactions, which all count as delivered. */
  reset(recent: readonly Proposal[], lastZxid: Zxid): void {
    this.#proposals = []
    this.#epochEnds = []
    this.#start = 0
    this.#undelivered = 0
    this.#committedBytes = 0
    this.#memory = new ProposalMemory()
    const first = recent[0]
    // The previous zxid is unknown. One less than the first works equally well, because no transaction lies in between.
    this.#floor = first === undefined ? lastZxid : first.zxid - 1
    this.#lastDelivered = this.#floor
    for (const { zxid, bytes } of recent) {
      this.push(zxid, bytes, 0, bytes.length)
      this.deliverNext()
    }
  }

  /** Copies `bytes[start, end)`; the caller has checked that it follows {@link lastZxid}. */
  push(zxid: Zxid, bytes: Uint8Array, start: number, end: number): Proposal {
    assertInvariant(zxid > this.lastZxid, 'zxids increase in the window', zxid, this.lastZxid)
    const proposal = { zxid, bytes: this.#memory.copy(zxid, bytes, start, end) }
    this.#proposals.push(proposal)
    return proposal
  }

  /** The proposal that was pushed last, as a packet of this type. */
  frameLast(type: number): SharedPacket {
    return this.#memory.frameLast(type)
  }

  /** Marks the oldest undelivered proposal as delivered, once it is committed, and returns it. */
  deliverNext(): Proposal {
    assertInvariant(
      this.outstandingCount > 0,
      'only a logged proposal is delivered',
      this.#lastDelivered,
    )
    if (this.#undelivered % prefetchCount === 0) this.#prefetch()
    const proposal = this.#proposals[this.#undelivered++]!
    assertInvariant(
      proposal.zxid > this.#lastDelivered,
      'proposals are delivered in order, each once',
      proposal.zxid,
      this.#lastDelivered,
    )
    this.#lastDelivered = proposal.zxid
    this.#committedBytes += proposal.bytes.length
    this.#evict()
    return proposal
  }

  /** The log has been truncated after the last delivered transaction. */
  dropOutstanding(): void {
    this.#proposals.length = this.#undelivered
  }

  /** @param hasQueuedProposals whether a learner's send queue may still refer to proposals */
  turnEnded(hasQueuedProposals: boolean): void {
    this.#memory.turnEnded(this.#floor, hasQueuedProposals)
  }

  /** The delivered transactions after `zxid`, oldest first. */
  deliveredAfter(zxid: Zxid): readonly Proposal[] {
    return this.#proposals.slice(this.#indexAfter(zxid), this.#undelivered)
  }

  outstanding(): readonly Proposal[] {
    return this.#proposals.slice(this.#undelivered)
  }

  /** All transactions after `zxid`, delivered or not. */
  after(zxid: Zxid): readonly Proposal[] {
    return this.#proposals.slice(this.#indexAfter(zxid))
  }

  has(zxid: Zxid): boolean {
    const at = this.#indexAfter(zxid) - 1
    return at >= this.#start && this.#proposals[at]!.zxid === zxid
  }

  /** The first delivered transaction after `zxid`, which must be lower than the last delivered zxid. */
  firstAfter(zxid: Zxid): Zxid {
    return this.#proposals[this.#indexAfter(zxid)]!.zxid
  }

  /** The last delivered transaction at or before `zxid`; undefined if that is before the window. */
  lastNotAfter(zxid: Zxid): Zxid | undefined {
    const at = Math.min(this.#indexAfter(zxid), this.#undelivered) - 1
    return at >= this.#start ? this.#proposals[at]!.zxid : undefined
  }

  /**
   * Where a log that ends at `zxid` leaves this ledger, if that is at the end of an epoch that has been evicted. The log of a deposed
   * leader does so once its successor has filled the window.
   */
  evictedForkOf(zxid: Zxid): Zxid | undefined {
    let next = this.#proposals[this.#start]?.zxid ?? this.#floor
    for (const end of [this.#floor, ...this.#epochEnds]) {
      if (epochOf(next) <= epochOf(zxid)) break
      if (end < zxid) return counterOf(end) === 0 || counterOf(zxid) === 0 ? undefined : end
      next = end
    }
    return undefined
  }

  /** The number of transactions after `zxid` that are older than the window. Infinity if the window has not seen that epoch. */
  evictedCountAfter(zxid: Zxid): number {
    let count = 0
    for (const end of [this.#floor, ...this.#epochEnds]) {
      if (epochOf(end) === epochOf(zxid)) return count + Math.max(0, end - zxid)
      count += counterOf(end)
    }
    return Number.POSITIVE_INFINITY
  }

  /**
   * Proposals drop out of the CPU caches while they wait for the disks. Loading the headers, paths and digests of the next few together
   * takes little longer than loading those of one.
   */
  #prefetch(): void {
    // The same goes for those that are evicted next.
    for (
      let at = Math.min(this.#start + prefetchCount, this.#undelivered) - 1;
      at >= this.#start;
      at--
    )
      prefetched[0]! ^= this.#proposals[at]!.zxid ^ this.#proposals[at]!.bytes.length
    const end = Math.min(this.#proposals.length, this.#undelivered + prefetchCount)
    for (let at = this.#undelivered; at < end; at++) {
      const { bytes } = this.#proposals[at]!
      if (bytes.length > cacheLineBytes)
        prefetched[0]! ^= bytes[0]! ^ bytes[cacheLineBytes]! ^ bytes[bytes.length - 1]!
    }
  }

  #indexAfter(zxid: Zxid): number {
    let low = this.#start
    let high = this.#proposals.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.#proposals[middle]!.zxid > zxid) high = middle
      else low = middle + 1
    }
    return low
  }

  #evict(): void {
    const durable = this.#log?.durable ?? this.#lastDelivered
    while (
      (this.#undelivered - this.#start > this.#committedCountMax && this.#floor < durable) ||
      (this.#committedBytes > this.#committedBytesMax && this.#undelivered - this.#start > 1)
    ) {
      const evicted = this.#proposals[this.#start++]!
      if (evicted.zxid !== this.#floor + 1)
        this.#epochEnds = [this.#floor, ...this.#epochEnds].slice(0, epochEndsMax)
      this.#floor = evicted.zxid
      this.#committedBytes -= evicted.bytes.length
    }
    assertInvariant(this.#start <= this.#undelivered, 'only delivered proposals are evicted')
    // Compact only when more than half are evicted. Otherwise every eviction would copy all entries.
    if (this.#start * 2 > this.#proposals.length) {
      this.#proposals = this.#proposals.slice(this.#start)
      this.#undelivered -= this.#start
      this.#start = 0
    }
  }
}
