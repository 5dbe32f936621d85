/**
 * Decides when the command under a lock must stop. `HeldLock.lost` comes too late for that: it fires when another client may already
 * hold the lock.
 *
 * 1. The lease runs for one session timeout from the sending of the latest heartbeat that was answered.
 * 2. A heartbeat is a linearizable read. A follower that has lost its leader still answers pings, but cannot keep the session alive.
 * 3. The command is asked to stop after 80% of the lease, and killed after 90%. The rest allows for the delay with which a follower
 *    reports the session's activity.
 * 4. If the lock's node is deleted or its session is ended, the next holder starts at once, so the command gets only a moment.
 */
import type { Alarm, Clock } from '@quorate/client'
import type { HeldLock } from '@quorate/recipes'
import type { Client } from '../../connection/tool-session.ts'

const heartbeatShare = 0.05
const stopShare = 0.8
const killShare = 0.9
const graceAfterLossMs = 1_000

export class Lease implements Disposable {
  readonly #zk: Client
  readonly #held: Pick<HeldLock<'bytes'>, 'path' | 'lost'>
  readonly #clock: Clock
  #timeoutMs: number
  readonly #ending = Promise.withResolvers<undefined>()
  #confirmedAtMs: number
  #lostAtMs = Infinity
  #problem: string | undefined
  #heartbeat: Alarm | undefined
  #expiry: Alarm | undefined
  #isDisposed = false

  constructor(zk: Client, held: Pick<HeldLock<'bytes'>, 'path' | 'lost'>) {
    this.#zk = zk
    this.#held = held
    this.#clock = zk.world.clock
    this.#timeoutMs = zk.timeout
    this.#confirmedAtMs = zk.confirmedAtMs
    if (held.lost.aborted) this.#lose()
    else held.lost.addEventListener('abort', () => this.#lose())
    this.#watchExpiry()
    this.#scheduleHeartbeat()
  }

  /** Resolves when the command must be asked to stop. */
  get ending(): Promise<undefined> {
    return this.#ending.promise
  }

  /** Why the lease has ended, if it has. This checks the clock, so it notices a pause of this process at once. */
  get problem(): string | undefined {
    if (this.#leftMs(stopShare) <= 0)
      this.#end(`no server has confirmed it for ${Math.round(this.#timeoutMs * stopShare)} ms`)
    return this.#problem
  }

  /** The time until the command must be killed. */
  get killInMs(): number {
    const afterLossMs = this.#lostAtMs + graceAfterLossMs - this.#clock.nowMs()
    return Math.min(this.#leftMs(killShare), afterLossMs)
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true
    this.#heartbeat?.cancel()
    this.#expiry?.cancel()
  }

  #leftMs(share: number): number {
    return this.#confirmedAtMs + this.#timeoutMs * share - this.#clock.nowMs()
  }

  #watchExpiry(): void {
    const leftMs = this.#leftMs(stopShare)
    if (this.problem !== undefined) return
    this.#expiry = this.#clock.wakeAfter(leftMs, () => this.#watchExpiry())
  }

  #scheduleHeartbeat(): void {
    if (this.#isDisposed || this.#problem !== undefined) return
    const delayMs = this.#timeoutMs * heartbeatShare
    this.#heartbeat = this.#clock.wakeAfter(delayMs, () => void this.#sendHeartbeat())
  }

  async #sendHeartbeat(): Promise<void> {
    const sentAtMs = this.#clock.nowMs()
    try {
      const stat = await this.#zk.exists(this.#held.path, { read: 'linearizable' })
      if (stat === null) this.#lose()
      else if (this.problem === undefined) this.#confirmedAtMs = sentAtMs
    } catch {
      // The lease ends unless a later heartbeat is answered.
    }
    this.#followTimeout()
    this.#scheduleHeartbeat()
  }

  /** Each server that the session moves to applies its own maximum. */
  #followTimeout(): void {
    if (this.#isDisposed || this.#zk.timeout >= this.#timeoutMs) return
    this.#timeoutMs = this.#zk.timeout
    this.#expiry?.cancel()
    this.#watchExpiry()
  }

  #lose(): void {
    this.#lostAtMs = Math.min(this.#lostAtMs, this.#clock.nowMs())
    this.#end(this.problem ?? 'its node was deleted, or its session has ended')
  }

  #end(problem: string): void {
    this.#problem ??= problem
    this.#ending.resolve(undefined)
  }
}
