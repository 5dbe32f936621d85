/** The delays of an election. They scale with the tick, and are capped so that a long tick does not prolong an outage. */
import type { EngineOptions } from '../../engine/engine-options.ts'
import type { ReachLimit } from '../../parts/liveness/reach-watch.ts'

/** The base delay of an election, 50 ms by default. It spans several round trips and fsyncs, so one server usually starts first. */
export function electionStepMs({ tickTimeMs }: EngineOptions): number {
  return Math.max(2, Math.min(50, Math.floor(tickTimeMs / 10)))
}

/** The limit of the pause before a server is asked again, 250 ms by default. It decides how soon a repaired network is noticed. */
export function pollPauseMsMax({ tickTimeMs }: EngineOptions): number {
  return Math.min(250, Math.ceil(tickTimeMs / 4))
}

/** How long a candidate counts the answers to one request for votes. */
export function candidacyLimitMs({ tickTimeMs, syncLimit }: EngineOptions): number {
  return tickTimeMs * syncLimit
}

/**
 * How long a new leader and its followers wait for their connections. On long links, a follower needs extra time to find a quorum port
 * blocked, and then to connect to the election port.
 */
export function connectLimitMs({ tickTimeMs }: EngineOptions, reach: ReachLimit): number {
  return 2 * tickTimeMs + 2 * reach.longestSetupMs
}

/** A whole number of milliseconds in [leastMs, 2 × leastMs]. */
export function jittered(leastMs: number, random: number): number {
  return Math.round(leastMs * (1 + random))
}
