/**
 * Chooses the requests to trace, so that servers agree without a message (ADR 86).
 *
 * 1. A request has the same rank on every server. The sample consists of the lowest ranks. A rank does not depend on the session
 *    ID, which the choice of requests would otherwise reveal.
 * 2. Each second of the wall clock keeps the lowest ranks of four pools: slow and sampled, writes and other requests. Only one server sees
 *    a read, so reads must not displace the writes that other servers keep.
 * 3. A second is extended while slow requests keep ending, so that servers do not divide a batch of commits at different points.
 */
import { tracedXidMin } from '@quorate/protocol/client/trace-keys'
import { withoutMark } from '@quorate/protocol/client/xid-ranges'
import type { Timing } from './trace-spans.ts'

export const rankCount: number = 2 ** 30
const poolSizeMax = 20
/** The sample stops growing at this many requests a second, so that the export costs a busy server little. */
const sampledRateMax = 2_000
const quietMs = 150
const extensionCountMax = 5
/** A client may repeat an xid without end. */
const timingsPerRankMax = 8

/** @param source separates requests with the same xid: the zxid of a write, and otherwise the client's port */
export function rankOf(source: number, xid: number): number {
  // All transactions of a traced call belong to one trace, and so have one rank.
  let hash = xid >= tracedXidMin ? xid : Math.imul(source, 0x9e37_79b1) ^ withoutMark(xid)
  hash = Math.imul(hash ^ (hash >>> 16), 0x85eb_ca6b)
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2_ae35)
  return (hash ^ (hash >>> 16)) >>> 2
}

class Pool {
  readonly timingsByRank = new Map<number, Timing[]>()
  /** The lowest rank that is refused. */
  bound: number
  readonly #sizeMax: number

  constructor(ratio: number) {
    this.bound = Math.round(ratio * rankCount)
    this.#sizeMax = Math.min(poolSizeMax, Math.ceil(ratio * sampledRateMax))
  }

  add(timing: Timing): boolean {
    const timings = this.timingsByRank.get(timing.rank) ?? []
    if (timing.rank >= this.bound || timings.length === timingsPerRankMax) return false
    this.timingsByRank.set(timing.rank, [...timings, timing])
    if (this.timingsByRank.size > this.#sizeMax) {
      this.bound = Math.max(...this.timingsByRank.keys())
      this.timingsByRank.delete(this.bound)
    }
    return timing.rank < this.bound
  }
}

export class TraceSelection {
  readonly #ratio: number
  readonly #chosen: (timings: readonly Timing[]) => void
  /** Both have the pool of writes at index 1. */
  #slow: Pool[] = []
  #sampled: Pool[] = []
  #pinned: Timing[] = []
  #hasSeenSlow = false
  #timer: NodeJS.Timeout | undefined

  constructor(ratio: number, chosen: (timings: readonly Timing[]) => void = () => {}) {
    this.#ratio = ratio
    this.#chosen = chosen
    this.flush()
  }

  /** Those chosen so far. */
  get timings(): readonly Timing[] {
    const kept = [...this.#slow, ...this.#sampled].flatMap((it) => [...it.timingsByRank.values()])
    return [...new Set([...this.#pinned, ...kept.flat()])]
  }

  /** Whether an offer could succeed. */
  wants(rank: number, isWrite: boolean, isSlow: boolean): boolean {
    const at = isWrite ? 1 : 0
    this.#hasSeenSlow ||= isSlow
    return rank < this.#sampled[at]!.bound || (isSlow && rank < this.#slow[at]!.bound)
  }

  /** @returns whether it is among those chosen so far */
  offer(timing: Timing): boolean {
    const at = timing.zxid === undefined ? 0 : 1
    this.#flushSoon()
    this.#hasSeenSlow ||= timing.isSlow
    const isSampled = this.#sampled[at]!.add(timing)
    return (timing.isSlow && this.#slow[at]!.add(timing)) || isSampled
  }

  /** Chooses a slow request whatever follows. The caller bounds the rate. */
  pin(timing: Timing): void {
    this.#flushSoon()
    this.#pinned.push(timing, ...(this.#slow[1]!.timingsByRank.get(timing.rank) ?? []))
  }

  /** Ends the current second. */
  flush(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
    const { timings } = this
    this.#pinned = []
    this.#slow = [new Pool(1), new Pool(1)]
    this.#sampled = [new Pool(this.#ratio), new Pool(this.#ratio)]
    if (timings.length > 0) this.#chosen(timings)
  }

  #flushSoon(): void {
    this.#timer ??= setTimeout(() => this.#extend(0), 1_000 - (Date.now() % 1_000)).unref()
  }

  #extend(count: number): void {
    if (!this.#hasSeenSlow || count === extensionCountMax) return this.flush()
    this.#hasSeenSlow = false
    this.#timer = setTimeout(() => this.#extend(count + 1), quietMs).unref()
  }
}
