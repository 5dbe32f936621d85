/**
 * Limits the wait for a server that cannot be reached (ADR 83). Time alone proves nothing, because handshakes, disks and loading a tree can
 * be slow. So a role polls for evidence, such as a connection request that the peer's kernel does not answer.
 */
import type { EngineOptions } from '../../engine/engine-options.ts'
import type { RoleLife } from '../role-life.ts'
import { heartbeatTiming, offersHeartbeats, usualSilenceLimitMs } from './heartbeats.ts'

export const reachCheckMs = 100

/** How long a server may leave this one without an answer. */
export class ReachLimit {
  /** The attempts that have run into the limit since this server last served. */
  exceededCount = 0
  readonly #ms: number

  constructor(options: Pick<EngineOptions, 'tickTimeMs' | 'syncLimit' | 'silentLeaderLimit'>) {
    const silenceMs = offersHeartbeats(options)
      ? heartbeatTiming(options).limitMs
      : options.tickTimeMs * options.syncLimit
    this.#ms = 1.5 * Math.max(usualSilenceLimitMs, silenceMs)
  }

  /** 1,350 ms by default, in which TCP repeats a lost request. After two failures it doubles, in case the links are only slow. */
  get ms(): number {
    return this.exceededCount < 2 ? this.#ms : 2 * this.#ms
  }
}

/** Calls `check` at short intervals for as long as the role is waiting. */
export function watchReach(life: RoleLife, isWaiting: () => boolean, check: () => void): void {
  life.after(reachCheckMs, () => {
    if (!isWaiting()) return
    watchReach(life, isWaiting, check)
    check()
  })
}
