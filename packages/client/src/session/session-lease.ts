/**
 * Tracks how long a session certainly lives, for those who must stop before it can expire (ADR 66).
 *
 * 1. A reply promises two thirds of the timeout, counted from the sending of its request. It does not promise the whole timeout,
 *    because a server answers for up to a third of it without telling its leader.
 * 2. A handshake that shortens the timeout replaces all earlier promises.
 * 3. A lease that has ended stays ended.
 * 4. Timers run before input. If the process has been blocked ever since its first unanswered heartbeat, the timer lets it read the reply
 *    before a lease ends, provided that the holder reads `leftMs` between its steps. That never waits, so it stops the holder in time.
 */
import { assertInvariant } from '@quorate/protocol'
import { codeProbe, isSimulated } from '@quorate/protocol/internal'
import type { Alarm, Clock } from '../world.ts'
import { ZooKeeperError } from '../zookeeper-error.ts'

/** The time for which a session cannot expire. Obtain one with `ZooKeeper.sessionLease`, and dispose of it. */
export interface SessionLease extends Disposable {
  /** The milliseconds until the session can time out, or 0 once the lease has ended. Reading it checks the clock, and may end the lease. */
  readonly leftMs: number
}

/** Timers pause while the machine is suspended, so the clock is read at least this often. */
const checkEveryMsMax = 1_000

export class SessionLeases {
  readonly #clock: Clock
  /** The leases that have not ended, each with the part of the timeout by which it ends early. */
  readonly #open = new Set<{
    readonly ended: (leftMs: number) => void
    readonly notice: number
    readAtMs: number
  }>()
  #noticeMax = 0
  #timeoutMs = 0
  #endMs = -Infinity
  #isOver = false
  /** When the recent heartbeats were sent, oldest first. */
  #heartbeatTimesMs: readonly number[] = []
  /** It outlasts the last lease, so that a series of short ones needs no new timers. */
  #alarm: Alarm | undefined
  #alarmAtMs = Infinity

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get isEmpty(): boolean {
    return this.#open.size === 0
  }

  /** The send time of the request that last extended the leases. */
  get extendedAtMs(): number {
    return this.#endMs - this.#promisedMs
  }

  get nextHeartbeatAtMs(): number {
    if (this.isEmpty) return Infinity
    return (
      Math.max(this.#heartbeatTimesMs.at(-1) ?? -Infinity, this.extendedAtMs) + this.#heartbeatMs
    )
  }

  heartbeatSent(atMs: number): void {
    this.#heartbeatTimesMs = [...this.#unansweredTimesMs, atMs]
  }

  /** See `ZooKeeper.sessionLease`. */
  open(ended: (leftMs: number) => void, notice: number): SessionLease {
    if (!(notice >= 0 && notice <= 0.25))
      throw new ZooKeeperError('BadArguments', {
        message: `The notice of a session lease is ${String(notice)}. Give a part of the timeout from 0 to 0.25.`,
      })
    const lease = { ended, notice, readAtMs: -Infinity }
    const isFirstToEnd = this.isEmpty || notice > this.#noticeMax
    this.#open.add(lease)
    if (isFirstToEnd) {
      this.#noticeMax = notice
      if (this.#isOver || this.#dueAtMs < this.#alarmAtMs) this.#schedule()
    }
    if (isSimulated()) {
      assertInvariant(this.#alarmAtMs < Infinity, 'an open lease has a timer')
      assertInvariant(notice <= this.#noticeMax, 'the timer serves the earliest lease')
    }
    const leftMs = (): number => {
      lease.readAtMs = this.#clock.nowMs()
      const sessionLeftMs = this.#check()
      return this.#open.has(lease) && !this.#isOver ? sessionLeftMs : 0
    }
    return {
      get leftMs(): number {
        return leftMs()
      },
      [Symbol.dispose]: () => void this.#open.delete(lease),
    }
  }

  /** A server has granted this timeout in a handshake that began at `dialedAtMs`. */
  granted(timeoutMs: number, dialedAtMs: number): void {
    if (timeoutMs < this.#timeoutMs) this.#endMs = -Infinity
    this.#timeoutMs = timeoutMs
    this.extend(dialedAtMs, timeoutMs)
    this.#schedule()
  }

  /** A connection with this timeout has answered a request. During a move, that may be the old connection. */
  extend(sentAtMs: number, timeoutMs: number): void {
    if (timeoutMs === this.#timeoutMs)
      this.#endMs = Math.max(this.#endMs, sentAtMs + this.#promisedMs)
    if (isSimulated())
      assertInvariant(
        this.#endMs <= this.#clock.nowMs() + this.#promisedMs,
        'a lease lasts at most two thirds of the timeout',
      )
  }

  /** The session has ended. The leases end after its state event, which has the cause. */
  end(): void {
    this.#isOver = true
    this.#schedule()
  }

  get #promisedMs(): number {
    return (this.#timeoutMs * 2) / 3
  }

  get #heartbeatMs(): number {
    return this.#timeoutMs / 12
  }

  get #unansweredTimesMs(): readonly number[] {
    return this.#heartbeatTimesMs.filter((atMs) => atMs + this.#promisedMs > this.#endMs)
  }

  get #dueAtMs(): number {
    return this.#endMs - this.#timeoutMs * this.#noticeMax
  }

  /** Ends the leases that are due. @returns the time left */
  #check(endsAll = false): number {
    const leftMs = Math.max(0, this.#endMs - this.#clock.nowMs())
    if (!endsAll && leftMs > this.#timeoutMs * this.#noticeMax) return leftMs
    if (!endsAll) codeProbe('client.lease-runs-out')
    const due = [...this.#open].filter((it) => endsAll || leftMs <= this.#timeoutMs * it.notice)
    for (const lease of due) if (this.#open.delete(lease)) lease.ended(leftMs)
    // If a listener throws, the notice stays, so that the other leases are still due at the next check.
    this.#noticeMax = 0
    for (const { notice } of this.#open) this.#noticeMax = Math.max(this.#noticeMax, notice)
    return leftMs
  }

  /** @param ranAtMs when the timer last ran */
  #mayHaveUnreadReply(ranAtMs: number): boolean {
    const [askedAtMs = -Infinity] = this.#unansweredTimesMs
    const blockedMs = this.#clock.nowMs() - ranAtMs
    if (ranAtMs > askedAtMs + this.#heartbeatMs) return false
    for (const { readAtMs } of this.#open) if (readAtMs < ranAtMs) return false
    return blockedMs > this.#heartbeatMs && blockedMs < this.#promisedMs
  }

  #schedule(): void {
    this.#alarm?.cancel()
    this.#alarmAtMs = Infinity
    if (this.isEmpty) return
    const nowMs = this.#clock.nowMs()
    const nextMs = Math.min(checkEveryMsMax, this.#heartbeatMs, this.#dueAtMs - nowMs)
    const delayMs = this.#isOver ? 0 : Math.max(1, nextMs)
    this.#alarmAtMs = nowMs + delayMs
    this.#alarm = this.#clock.wakeAfter(delayMs, () => {
      try {
        if (this.#isOver || !this.#mayHaveUnreadReply(nowMs)) this.#check(this.#isOver)
      } finally {
        this.#schedule()
      }
    })
  }
}
