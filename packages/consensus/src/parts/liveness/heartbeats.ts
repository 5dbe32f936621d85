/**
 * Heartbeats let a leader and its learners notice each other's failure within a second. They are sent in both directions, are not answered,
 * and carry nothing. So they cost less than pings, whose answers report session activity, and no round trip counts towards the limit.
 *
 * They are used on a connection only if both servers offer them.
 */
import type { EngineOptions } from '../../engine/engine-options.ts'

export interface HeartbeatTiming {
  /** The silence after which a learner leaves its leader, and a leader that has not heard from a quorum steps down. */
  readonly limitMs: number
  readonly leaderIntervalMs: number
  /** Longer than the leader's: a learner's silence matters only if it leaves the leader without a quorum. */
  readonly learnerIntervalMs: number
}

/** The zxid field of a heartbeat from a server that is too busy to read. It is 0 otherwise. */
export const busyHeartbeat = 1

export const usualSilenceLimitMs = 900

/** A configured `silentLeaderLimit` is measured in ticks, and pings are frequent enough for that. */
export function offersHeartbeats(options: Pick<EngineOptions, 'silentLeaderLimit'>): boolean {
  return options.silentLeaderLimit < 0
}

/** The limit is 900 ms for ticks from 600 to 3,000 ms. It is 1.5 shorter ticks or 0.3 longer ones, but never more than syncLimit. */
export function heartbeatTiming({
  tickTimeMs,
  syncLimit,
}: Pick<EngineOptions, 'tickTimeMs' | 'syncLimit'>): HeartbeatTiming {
  const limitMs = Math.round(
    Math.max(
      0.3 * tickTimeMs,
      Math.min(usualSilenceLimitMs, Math.min(1.5, syncLimit) * tickTimeMs),
    ),
  )
  const leaderIntervalMs = Math.ceil(Math.max(limitMs / 9, Math.min(100, tickTimeMs / 4)))
  return { limitMs, leaderIntervalMs, learnerIntervalMs: 2 * leaderIntervalMs }
}
