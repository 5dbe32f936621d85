/**
 * Limits the wait for a server that cannot be reached (ADR 83). Time alone proves nothing, because handshakes, disks and loading a tree can
 * be slow. So a role polls for evidence, such as a connection request that the peer's kernel does not answer.
 */
import type { EngineOptions } from '../../engine/engine-options.ts'
import type { EnginePorts } from '../../engine/engine-ports.ts'
import type { DialListener } from '../../engine/peer-link.ts'
import { isMember } from '../peers/peer-limits.ts'
import type { RoleLife } from '../role-life.ts'
import { heartbeatTiming, offersHeartbeats, usualSilenceLimitMs } from './heartbeats.ts'

export const reachCheckMs = 100
/** TCP, TLS and the greeting. A connection that took longer was waiting for its peer, which may have been rebooting. */
const setupRoundTripsMax = 4
/** A paused peer also greets late. That must not raise the limit above the 4 s for which a Raft or Paxos winner waits by default. */
const electionSetupMsMax = 2_000

/** How long a server may leave this one without an answer. */
export class ReachLimit {
  /** The attempts that have run into the limit since this server last served. */
  exceededCount = 0
  readonly #ms: number
  /** How long the last connection took until its first byte: to each server's election port, and to any quorum port. */
  readonly #setupMsByTarget = new Map<number | 'quorum', number>()

  constructor(options: Pick<EngineOptions, 'tickTimeMs' | 'syncLimit' | 'silentLeaderLimit'>) {
    const silenceMs = offersHeartbeats(options)
      ? heartbeatTiming(options).limitMs
      : options.tickTimeMs * options.syncLimit
    this.#ms = 1.5 * Math.max(usualSilenceLimitMs, silenceMs)
  }

  /** The longest of the last connection setups to each election port: at least a round trip to the farthest peer that was dialled. */
  get longestSetupMs(): number {
    let longestMs = 0
    for (const [target, ms] of this.#setupMsByTarget)
      if (target !== 'quorum') longestMs = Math.max(longestMs, ms)
    return Math.min(electionSetupMsMax, longestMs)
  }

  /** 1,350 ms by default, in which TCP repeats a lost request. After two failures it doubles, in case the links have slowed down. */
  msFor(serverId: number): number {
    const setups = this.#setupMsByTarget
    const electionMs = Math.min(electionSetupMsMax, setups.get(serverId) ?? 0)
    const setupMs = Math.max(electionMs, setups.get('quorum') ?? 0)
    return Math.max(this.#ms, Math.ceil(1.5 * setupMs)) * (this.exceededCount < 2 ? 1 : 2)
  }

  /** Returns `ports.dial`, with each connection timed. */
  timing(ports: EnginePorts): EnginePorts['dial'] {
    return (port, serverId, listener, addresses) => {
      const sinceMs = ports.clock.nowMs
      const target = port === 'election' ? serverId : 'quorum'
      let isTimed = isMember(ports.memberships, serverId)
      const record = (msMax = Infinity): void => {
        if (isTimed) this.#setupMsByTarget.set(target, Math.min(msMax, ports.clock.nowMs - sinceMs))
      }
      const opened: DialListener['opened'] = (...link) => {
        // With Zab, a connection to a higher ID only asks for a call-back, and receives nothing.
        if (port === 'election') record()
        const openedMs = ports.clock.nowMs
        const inner = listener.opened(...link)
        const received: typeof inner.received = (bytes, start, end) => {
          if (isTimed) record(setupRoundTripsMax * (ports.clock.nowMs - openedMs))
          isTimed = false
          inner.received(bytes, start, end)
        }
        return { received, drained: () => inner.drained(), closed: (why) => inner.closed(why) }
      }
      return ports.dial(port, serverId, { ...listener, opened }, addresses)
    }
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
