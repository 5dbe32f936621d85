/**
 * Tracks how long a session certainly lives, for those who must stop before it can expire (ADR 66).
 *
 * 1. A reply promises {@link LockTimes.lease}, counted from the sending of its request.
 * 2. A handshake that shortens the timeout replaces all earlier promises.
 * 3. A lease ends when its time is read or {@link SessionLeases.check} runs, whichever is first. It then stays ended.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { codeProbe, isSimulated } from '@quorate/protocol/platform/code-probes'
import { defer } from '../emitter.ts'
import type { Clock } from '../world.ts'
import { ZooKeeperError } from '../zookeeper-error.ts'
import * as LockTimes from './lock-times.ts'

/** The time for which a session cannot expire. Obtain one with `ZooKeeper.sessionLease`, and dispose of it. */
export interface SessionLease extends Disposable {
  /** The milliseconds until the session can time out, or 0 once the lease has ended. Reading it checks the clock, and may end the lease. */
  readonly leftMs: number
}

/** Timers pause while the machine is suspended, so the clock is read at least this often. */
const checkEveryMsMax = 1_000

interface OpenLease {
  readonly ended: (leftMs: number) => void
  /** The part of the timeout by which it ends early. */
  readonly notice: number
}

export class SessionLeases {
  readonly #clock: Clock
  readonly #open = new Set<OpenLease>()
  #noticeMax = 0
  #timeoutMs = 0
  #endMs = -Infinity
  #isOver = false
  #heartbeatAtMs = -Infinity
  /** When the latest lease was opened, unless that is long ago. */
  #openedAtMs: number | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get isEmpty(): boolean {
    return this.#open.size === 0
  }

  /** Whether a lease is open, or a lock may be about to be granted. */
  get areInUse(): boolean {
    if (!this.isEmpty) return true
    if (this.#openedAtMs === undefined) return false
    if (this.#clock.nowMs() - this.#openedAtMs <= this.#timeoutMs * LockTimes.window) return true
    this.#openedAtMs = undefined
    return false
  }

  get nextHeartbeatAtMs(): number {
    if (this.isEmpty) return Infinity
    const extendedAtMs = this.#endMs - this.#promisedMs
    return Math.max(this.#heartbeatAtMs, extendedAtMs) + this.#timeoutMs * LockTimes.heartbeat
  }

  /** When {@link check} must run next. */
  get nextCheckAtMs(): number {
    if (this.isEmpty || this.#isOver) return Infinity
    return Math.min(this.#dueAtMs(this.#noticeMax), this.#clock.nowMs() + checkEveryMsMax)
  }

  heartbeatSent(atMs: number): void {
    this.#heartbeatAtMs = atMs
  }

  /** See `ZooKeeper.sessionLease`. */
  open(ended: (leftMs: number) => void, notice: number): SessionLease {
    if (!(notice >= 0 && notice <= LockTimes.notice))
      throw new ZooKeeperError('BadArguments', {
        message: `The notice of a session lease is ${String(notice)}. Give a part of the timeout from 0 to ${LockTimes.notice}.`,
      })
    const lease = { ended, notice }
    this.#noticeMax = this.isEmpty ? notice : Math.max(this.#noticeMax, notice)
    this.#open.add(lease)
    this.#openedAtMs = this.#clock.nowMs()
    if (this.#isOver) this.end()
    const leftMs = (): number => {
      // Read first, so that a result of 0 always follows the call of `ended`.
      const sessionLeftMs = this.#leftMs
      this.check()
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

  /** Ends the leases that are due. */
  check(): void {
    const nowMs = this.#clock.nowMs()
    if (this.isEmpty || nowMs < this.#dueAtMs(this.#noticeMax)) return
    codeProbe('client.lease-runs-out')
    const due = [...this.#open].filter(({ notice }) => nowMs >= this.#dueAtMs(notice))
    for (const lease of due) this.#endLease(lease)
    // If a listener throws, the notice stays, so that the other leases are still due at the next check.
    this.#noticeMax = 0
    for (const { notice } of this.#open) this.#noticeMax = Math.max(this.#noticeMax, notice)
  }

  /** The session has ended, or is about to be closed. The listeners run after those of its state event, which has the cause. */
  end(): void {
    this.#isOver = true
    for (const lease of this.#open) defer(() => this.#endLease(lease))
  }

  get #promisedMs(): number {
    return this.#timeoutMs * LockTimes.lease
  }

  get #leftMs(): number {
    return Math.max(0, this.#endMs - this.#clock.nowMs())
  }

  #dueAtMs(notice: number): number {
    return this.#endMs - this.#timeoutMs * notice
  }

  #endLease(lease: OpenLease): void {
    if (this.#open.delete(lease)) lease.ended(this.#leftMs)
  }
}
