/**
 * How far a leader's log lags behind its followers' disks, in time. A transaction that is committed but not durable here is on a quorum of
 * other disks, so its age shows how much slower this disk is than theirs. A disk that is as slow as all the others has no lag.
 *
 * A disk is slow if a single lag reaches the limit, or if shorter lags persist. Lags of at least a tenth of the limit are summed, time
 * without them is subtracted at twice the rate, and a sum of ten times the limit is too much.
 */
import type { Zxid } from '@quorate/protocol/txn/zxid'

/** Lags below limit / significantLagDivisor are ignored. The disk is too slow when longer lags add up to sumLimits × limit. */
const significantLagDivisor = 10
const sumLimits = 10
/** How fast the summed lag shrinks. It exceeds 1 because an equally fast disk that fsyncs out of phase lags half of the time. */
const recoverySpeed = 2

export class DiskLag {
  readonly #limitMs: number
  /** A transaction that is committed but not durable here, and when that was first observed. */
  #watched: { readonly zxid: Zxid; readonly sinceMs: number } | undefined
  #sumMs = 0
  /** The time up to which the sum is computed. */
  #summedToMs: number

  /** @param limitMs 0: no disk is too slow */
  constructor(limitMs: number, nowMs: number) {
    this.#limitMs = limitMs
    this.#summedToMs = nowMs
  }

  /** Call this whenever `committed` or `durable` may have advanced. */
  observe(log: { readonly committed: Zxid; readonly durable: Zxid; readonly nowMs: number }): void {
    const { committed, durable, nowMs } = log
    if (this.#watched !== undefined && durable >= this.#watched.zxid) {
      this.#sumMs = this.#sumAt(nowMs)
      this.#summedToMs = nowMs
      this.#watched = undefined
    }
    if (committed > durable && this.#watched === undefined) {
      this.#sumMs = this.#sumAt(nowMs)
      this.#summedToMs = nowMs
      this.#watched = { zxid: committed, sinceMs: nowMs }
    }
  }

  /** A stalled server does not notice that an fsync has completed, which is not the disk's fault. */
  excludeStall({ stalledMs, nowMs }: { readonly stalledMs: number; readonly nowMs: number }): void {
    this.#sumMs = Math.max(0, this.#sumMs - (1 + recoverySpeed) * stalledMs)
    if (this.#watched === undefined) return
    const sinceMs = Math.min(nowMs, this.#watched.sinceMs + stalledMs)
    this.#watched = { zxid: this.#watched.zxid, sinceMs }
    this.#summedToMs = sinceMs
  }

  /** A lower bound on the lag of the fsync that covers the watched transaction; 0 if there is no lag. */
  lagMs(nowMs: number): number {
    return this.#watched === undefined ? 0 : nowMs - this.#watched.sinceMs
  }

  /** @returns why the disk is too slow for a leader, or undefined if it is not */
  slowness(nowMs: number): string | undefined {
    if (this.#limitMs === 0) return undefined
    const lagMs = this.lagMs(nowMs)
    const lagged = 'its transaction log has lagged behind the followers’ logs'
    if (lagMs >= this.#limitMs) return `${lagged} for ${lagMs} ms`
    const sumMs = this.#sumAt(nowMs)
    if (sumMs < sumLimits * this.#limitMs) return undefined
    return `${lagged} repeatedly, for more than ${sumMs} ms in total`
  }

  #sumAt(nowMs: number): number {
    const passedMs = nowMs - this.#summedToMs
    if (this.lagMs(nowMs) * significantLagDivisor >= Math.max(1, this.#limitMs))
      return this.#sumMs + passedMs
    return Math.max(0, this.#sumMs - recoverySpeed * passedMs)
  }
}
