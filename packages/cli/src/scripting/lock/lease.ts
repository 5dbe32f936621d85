/**
 * Decides when the command under a lock must stop. `HeldLock.lost` comes too late for that, because a command needs time.
 *
 * 1. The command is killed shortly before the session's lease ends, and is asked to stop a tenth of the session timeout before that.
 * 2. If the lock's node is deleted or its session is ended, the next holder starts at once, so the command gets only a moment.
 */
import type { SessionLease } from '@quorate/client'
import type { HeldLock } from '@quorate/recipes'
import type { Client } from '../../connection/tool-session.ts'

/** Parts of the session timeout, before the end of the lease. */
const killNotice = 1 / 60
const stopNotice = killNotice + 1 / 10
const graceAfterLossMs = 1_000
const lossProblem = 'its node was deleted, or its session has ended'

export class Lease implements Disposable {
  readonly #zk: Client
  readonly #lease: SessionLease
  readonly #ending = Promise.withResolvers<undefined>()
  #killAtMs = Infinity
  #problem: string | undefined

  constructor(zk: Client, { lost }: Pick<HeldLock<'bytes'>, 'lost'>) {
    this.#zk = zk
    this.#lease = zk.sessionLease(
      (leftMs) => this.#end('no server has confirmed it in time', leftMs - zk.timeout * killNotice),
      stopNotice,
    )
    const lose = (): void => this.#end(this.problem ?? lossProblem, graceAfterLossMs)
    if (lost.aborted) lose()
    else lost.addEventListener('abort', lose)
  }

  /** Resolves when the command must be asked to stop. */
  get ending(): Promise<undefined> {
    return this.#ending.promise
  }

  /** Why the lease has ended, if it has. This checks the clock, so it notices a pause of this process at once. */
  get problem(): string | undefined {
    return this.#lease.leftMs > 0 ? this.#problem : (this.#problem ?? lossProblem)
  }

  /** The time until the command must be killed. */
  get killInMs(): number {
    return this.problem === undefined ? Infinity : this.#killAtMs - this.#zk.world.clock.nowMs()
  }

  [Symbol.dispose](): void {
    this.#lease[Symbol.dispose]()
  }

  #end(problem: string, graceMs: number): void {
    this.#killAtMs = Math.min(this.#killAtMs, this.#zk.world.clock.nowMs() + graceMs)
    this.#problem ??= problem
    this.#ending.resolve(undefined)
  }
}
