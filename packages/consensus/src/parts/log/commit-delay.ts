/**
 * Delays an fsync for the writers that the previous one has answered (ADR 81). Clients that await each write would otherwise form two
 * groups, each of which waits for the other's fsync.
 *
 * 1. A wait ends once as many records have arrived as the previous fsync covered, so a lone writer never waits.
 * 2. A wait is shorter than an fsync, and a new session ends it.
 * 3. Every possible wait is scored by the latency that it saves, whether or not it takes place. It takes place only while recent ones pay.
 */
import { OpCode } from '@quorate/protocol/client/op-code'
import { txnType } from '@quorate/protocol/txn/txn-records'
import { codeProbe } from '@quorate/protocol/platform/code-probes'
import type { Appointment, Clock } from '../../engine/peer-link.ts'

/** The clock and the timers have a resolution of 1 ms, which is too coarse for a faster disk. */
const fsyncMsMin = 3
/** The longest wait, in fsyncs. A wait of a whole fsync would save nothing. */
const waitShareMax = 0.6
/** Keeps waits far below the timeouts of peers, however slow the disk is. */
const waitMsMax = 50
/** The weight of a new sample in the mean saving. */
const weight = 1 / 8
/** Waits begin when they would save this many fsyncs per record, and end when they save none. */
const savingMin = 0.1
/** A token bucket, in fsyncs, for what real waits may lose when their estimates were wrong. */
const lossBudget = { perFsync: 0.02, max: 2 } as const

/** The time after an fsync in which its writers may return. Counts are values of `CommitDelay.#count`. */
interface Round {
  /** False if the wait is only scored. */
  readonly isApplied: boolean
  readonly startMs: number
  readonly durableCount: number
  readonly expectedCount: number
  halfCount: number
  deadlineMs: number
  /** When the next fsync could have started. */
  ready: Moment | undefined
  end: Moment | undefined
}

interface Moment {
  readonly atMs: number
  readonly count: number
}

export class CommitDelay {
  readonly #clock: Clock
  readonly #resume: () => void
  /** The records appended so far. The other counts are earlier values of it. */
  #count = 0
  #observedCount = 0
  #urgentCount = 0
  #durableCount = 0
  #syncingCount = 0
  /** Records after this one may come from the writers of the latest fsync. */
  #unansweredCount = 0
  #syncStartMs = 0
  /** The mean duration of the fsyncs that no wait has enlarged. */
  #fsyncMs = 0
  /** The mean saving per record, in fsyncs. */
  #saving = 0
  #lossBudget: number = lossBudget.max
  #isApplied = false
  #round: Round | undefined
  #timer: Appointment | undefined

  /** @param resume has the caller ask {@link shouldWait} again */
  constructor(clock: Clock, resume: () => void) {
    this.#clock = clock
    this.#resume = resume
  }

  get isWaiting(): boolean {
    return this.#timer !== undefined
  }

  appended(txn: Uint8Array, start = 0): void {
    this.#count++
    if (txnType(txn, start) === OpCode.createSession) this.hurry()
  }

  /** Nothing that has been appended so far waits. */
  hurry(): void {
    this.#urgentCount = this.#count
  }

  /**
   * Call it at the end of each event-loop iteration, also during an fsync.
   * @param isAnswered whether the records of the fsync in flight are already committed, by faster disks
   */
  shouldWait(isAnswered = false): boolean {
    if (this.#syncingCount > this.#durableCount && !isAnswered) this.#unansweredCount = this.#count
    const round = this.#round
    if (round !== undefined && round.end === undefined) this.#observe(round)
    this.#observedCount = this.#count
    if (round?.isApplied !== true || round.end !== undefined || !round.ready) return false
    codeProbe('consensus.fsync-awaits-writers')
    this.#timer ??= this.#clock.after(round.deadlineMs - this.#clock.nowMs, () => {
      round.deadlineMs = -Infinity
      this.#resume()
    })
    return true
  }

  syncStarted(): void {
    this.#cancelTimer()
    this.#syncStartMs = this.#clock.nowMs
    this.#syncingCount = this.#count
    this.#unansweredCount = this.#count
  }

  syncEnded(): void {
    const { nowMs } = this.#clock
    const batchCount = this.#syncingCount - this.#durableCount
    const durationMs = nowMs - this.#syncStartMs
    this.#durableCount = this.#syncingCount
    const hasWaited = this.#round !== undefined && this.#score(this.#round, durationMs)
    // One stall must not make a fast disk seem slow.
    const sampleMs = Math.min(durationMs, 4 * this.#fsyncMs + fsyncMsMin)
    if (!hasWaited) this.#fsyncMs += (sampleMs - this.#fsyncMs) / 4
    const fsyncMs = Math.min(this.#fsyncMs, 1.5 * durationMs)
    this.#lossBudget = Math.min(lossBudget.max, this.#lossBudget + lossBudget.perFsync)
    this.#round = undefined
    if (fsyncMs < fsyncMsMin) return
    // Waits stop the measurement of the mean duration, so it must have caught up with the disk.
    const mayBegin = this.#lossBudget > 0 && durationMs <= 1.1 * this.#fsyncMs
    this.#isApplied = this.#isApplied ? this.#saving > 0 : mayBegin && this.#saving > savingMin
    this.#round = {
      isApplied: this.#isApplied,
      startMs: nowMs,
      durableCount: this.#durableCount,
      expectedCount: this.#unansweredCount + batchCount,
      halfCount: this.#unansweredCount + batchCount / 2,
      deadlineMs: nowMs + Math.min(waitMsMax, Math.ceil(waitShareMax * fsyncMs)),
      ready: undefined,
      end: undefined,
    }
  }

  #observe(round: Round): void {
    const now = { atMs: this.#clock.nowMs, count: this.#count }
    if (now.atMs > round.deadlineMs) {
      round.end = round.isApplied ? now : { atMs: round.deadlineMs, count: this.#observedCount }
      return
    }
    if (now.count > round.durableCount) round.ready ??= now
    if (now.count >= round.expectedCount || this.#urgentCount > round.durableCount) round.end = now
    else if (now.count > round.halfCount) {
      // Some writers may not return. The second half gets about as long as the first one took.
      const restMs = Math.ceil(Math.max(now.atMs - round.startMs + 1, this.#fsyncMs / 8))
      round.deadlineMs = Math.min(round.deadlineMs, now.atMs + restMs)
      round.halfCount = Infinity
      this.#cancelTimer()
    }
  }

  /** @param durationMs of the fsync that followed the round @returns whether that fsync has waited */
  #score(round: Round, durationMs: number): boolean {
    const { ready, end = { atMs: round.deadlineMs, count: this.#count }, isApplied } = round
    if (ready === undefined || end === ready) return false
    const fsyncMs = Math.max(1, Math.min(this.#fsyncMs, durationMs))
    const waitMs = end.atMs - ready.atMs
    // Records that arrive after the wait show how many would have arrived during it by chance.
    const lateCount = Math.max(0, this.#unansweredCount - end.count)
    const lateMs = Math.max(1, this.#clock.nowMs - end.atMs)
    const returnedCount = end.count - ready.count - Math.min(1, waitMs / lateMs) * lateCount
    // A returned writer needs the round and one fsync instead of two fsyncs. That saves nothing if the disk's time grows with the bytes.
    const ownMs = end.atMs - round.startMs + (isApplied ? durationMs : fsyncMs)
    const savedMs = returnedCount * Math.max(-fsyncMs, 2 * fsyncMs - ownMs)
    // A longer cycle costs each of the other records half of the wait on average.
    const lostMs = (waitMs / 2) * (ready.count - round.durableCount + lateCount)
    const recordCount = end.count - round.durableCount + lateCount
    const saving = Math.max(-1, (savedMs - lostMs) / fsyncMs / recordCount)
    this.#saving += weight * (saving - this.#saving)
    if (isApplied) this.#lossBudget += saving
    return isApplied
  }

  #cancelTimer(): void {
    this.#timer?.cancel()
    this.#timer = undefined
  }
}
