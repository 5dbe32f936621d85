/** Times the transactions of one replica. Each that may turn out to be exported has a row of numbers until it is durable and applied. */
import { performance } from 'node:perf_hooks'
import type { Role } from '@quorate/consensus/engine/terms'
import { OpCode } from '@quorate/protocol/client/op-code'
import { readInt32, readLong } from '@quorate/protocol/jute/bytes'
import { txnType } from '@quorate/protocol/txn/txn-records'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { TxnTracer } from '../../core/tracer.ts'
import { rankCount, rankOf, TraceSelection } from './trace-selection.ts'
import type { TxnTiming } from './trace-spans.ts'

/** Further transactions in flight are not traced. */
const rowCountMax = 16_384
const mask = rowCountMax - 1
/**
 * Transactions in flight are delayed together, and only the lowest ranks among them are exported. So among many, about this many of the
 * lowest ranks get a row.
 */
const timedCountGoal = 128
/** A replica sees only a part of the request's latency. */
const slowShare = 0.9
const lagPeriodMs = 60_000

const column = (): Float64Array => new Float64Array(rowCountMax)

export interface TxnTimerOptions {
  /** A reload changes the value. */
  readonly config: { readonly slowRequestMs: number }
  readonly ratio: number
  /** Receives the transactions that may be among those chosen in this second. */
  readonly timed?: (timing: TxnTiming) => void
}

export class TxnTimer implements TxnTracer {
  /** The request of this transaction is slow, whatever the transaction's own latency. */
  slowZxid: Zxid = 0
  readonly #options: TxnTimerOptions
  readonly #selection: TraceSelection
  // prettier-ignore
  readonly #rows = {
    position: column(), zxid: column(), xid: column(), type: column(), rank: column(), late: column(),
    received: column(), syncStarted: column(), synced: column(), committed: column(), applied: column(),
  }
  /** Also counts the transactions without a row. */
  #position = 0
  #appendedCount = 0
  #syncedCount = 0
  #appliedCount = 0
  #role: Role = 'following'
  #isInTerm = false
  #syncStartedAtMs = 0
  /** The least difference between this clock and the leader's timestamps, in this period and the one before. */
  #lagMs = Infinity
  #earlierLagMs = Infinity
  #periodEndsAtMs = 0
  #nowMs = 0
  /** The calls of {@link #now} in the current event. */
  #callCount = 0
  readonly #eventEnded = (): void => void (this.#callCount = 0)

  constructor(
    options: TxnTimerOptions,
    selection: TraceSelection = new TraceSelection(options.ratio),
  ) {
    this.#options = options
    this.#selection = selection
  }

  termStarted(role: Role): void {
    this.#role = role
    this.#isInTerm = true
    this.#lagMs = this.#earlierLagMs = Infinity
  }

  termEnded(): void {
    this.#isInTerm = false
  }

  appended(zxid: Zxid, bytes: Uint8Array, start: number): void {
    // Outside a term, the replica is catching up.
    if (!this.#isInTerm) return
    const rank = rankOf(zxid, readInt32(bytes, start + 8))
    const oldest = Math.min(this.#syncedCount, this.#appliedCount)
    const position = ++this.#position
    if (oldest < this.#appendedCount) {
      const inFlightCount = position - this.#rows.position[oldest & mask]!
      const isLow = rank * inFlightCount < rankCount * timedCountGoal
      if (!isLow && !this.#selection.wants(rank, true, false)) return
    }
    this.#addRow(zxid, bytes, start, rank)
  }

  #addRow(zxid: Zxid, bytes: Uint8Array, start: number, rank: number): void {
    const xid = readInt32(bytes, start + 8)
    const nowMs = this.#now(rank)
    const lateMs = this.#lateness(nowMs, readLong(bytes, start + 20))
    const type = txnType(bytes, start)
    // A server's own transactions belong to no request.
    if (xid <= 0 || type === OpCode.partition || type === OpCode.createSession) return
    if (this.#appendedCount - Math.min(this.#syncedCount, this.#appliedCount) > mask) return
    const rows = this.#rows
    const at = this.#appendedCount++ & mask
    rows.zxid[at] = zxid
    rows.position[at] = this.#position
    rows.rank[at] = rank
    rows.xid[at] = xid
    rows.type[at] = type
    rows.late[at] = lateMs
    rows.received[at] = nowMs
    rows.committed[at] = 0
  }

  syncing(): void {
    this.#syncStartedAtMs = performance.now()
  }

  synced(zxid: Zxid): void {
    const nowMs = (this.#nowMs = performance.now())
    while (this.#hasRow(this.#syncedCount, zxid)) {
      const at = this.#syncedCount++ & mask
      this.#rows.syncStarted[at] = this.#syncStartedAtMs
      this.#rows.synced[at] = nowMs
      if (this.#syncedCount <= this.#appliedCount) this.#finish(at, nowMs)
    }
  }

  applying(zxid: Zxid): void {
    const at = this.#appliedCount & mask
    if (this.#hasRow(this.#appliedCount, zxid))
      this.#rows.committed[at] = this.#now(this.#rows.rank[at]!)
  }

  applied(zxid: Zxid): void {
    while (this.#hasRow(this.#appliedCount, zxid)) {
      const at = this.#appliedCount++ & mask
      const nowMs = (this.#rows.applied[at] = this.#now(this.#rows.rank[at]!))
      if (this.#appliedCount <= this.#syncedCount) this.#finish(at, nowMs)
    }
  }

  /** The log was truncated or replaced. */
  clear(): void {
    this.#appendedCount = this.#syncedCount = this.#appliedCount = 0
  }

  /** The clock costs as much as all the rest, so in a large batch, a few transactions outside the sample share a reading. */
  #now(rank: number): number {
    const count = this.#callCount++
    if (count === 0) process.nextTick(this.#eventEnded)
    if (count < 8 || count % 15 === 0 || this.#selection.wants(rank, true, false))
      this.#nowMs = performance.now()
    return this.#nowMs
  }

  #hasRow(index: number, zxidMax: Zxid): boolean {
    return index < this.#appendedCount && this.#rows.zxid[index & mask]! <= zxidMax
  }

  /** The comparison with the fastest recent transaction cancels the difference between the clocks. */
  #lateness(nowMs: number, leaderTimeMs: number): number {
    if (nowMs >= this.#periodEndsAtMs) {
      this.#periodEndsAtMs = nowMs + lagPeriodMs
      this.#earlierLagMs = this.#lagMs
      this.#lagMs = Infinity
    }
    this.#lagMs = Math.min(this.#lagMs, nowMs - leaderTimeMs)
    return nowMs - leaderTimeMs - Math.min(this.#lagMs, this.#earlierLagMs)
  }

  #finish(at: number, nowMs: number): void {
    const rows = this.#rows
    const slowMs = slowShare * this.#options.config.slowRequestMs || Infinity
    const isSlow =
      nowMs - rows.received[at]! + rows.late[at]! >= slowMs || rows.zxid[at] === this.slowZxid
    const rank = rows.rank[at]!
    if (!this.#selection.wants(rank, true, isSlow)) return
    const timing: TxnTiming = {
      xid: rows.xid[at]!,
      zxid: rows.zxid[at]!,
      type: rows.type[at]!,
      rank,
      isSlow,
      role: this.#role,
      lateMs: rows.late[at]!,
      receivedAtMs: rows.received[at]!,
      syncStartedAtMs: rows.syncStarted[at]!,
      syncedAtMs: rows.synced[at]!,
      // Between terms, a transaction is applied without notice.
      committedAtMs: rows.committed[at] || rows.applied[at]!,
      appliedAtMs: rows.applied[at]!,
    }
    if (this.#selection.offer(timing)) this.#options.timed?.(timing)
  }
}
