/** Counts the elections, outages and learner synchronisations of an ensemble member, as ZooKeeper's metrics define them. */
import type { MemberState } from '@quorate/replica/composition/server-replica'
import { counter, metricSet, type MetricSet, summary } from '@quorate/replica/monitoring/metric-set'
import { Summary } from '../monitoring/server-meters.ts'
import type { Outage } from './quorum-alarm.ts'

export class MemberMeters {
  /** How often the member began to look for a leader. */
  lookingCount = 0
  /** Learners that were sent a whole snapshot. */
  snapCount = 0
  /** Learners that were sent only a difference or a truncation. */
  diffCount = 0
  /** Milliseconds from the start of an election until the member leads or follows. Observers do not record it. */
  readonly electionTime: Summary = new Summary()
  /** Milliseconds from the loss of a leader, or from startup, until the member serves again. */
  readonly unavailableTime: Summary = new Summary()
  /** Like `unavailableTime`, but recorded only when this member becomes the leader. */
  readonly leaderUnavailableTime: Summary = new Summary()
  readonly #nowMs: () => number
  #lookingSinceMs: number | undefined
  #unavailableSinceMs: number | undefined
  #lookingCountAtTermStart = 0
  #isStarted = false

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  /** Undefined while the member serves under a leader, and before the first election. */
  get outage(): Outage | undefined {
    const sinceMs = this.#unavailableSinceMs
    if (sinceMs === undefined) return undefined
    const electionCount = this.lookingCount - this.#lookingCountAtTermStart
    return { sinceMs, isLooking: this.#lookingSinceMs !== undefined, electionCount }
  }

  /** Call this with the member's state after each event, once it has recovered. */
  observe(state: MemberState): void {
    const isLooking = state === 'looking' || state === 'read-only'
    // A member that is a quorum by itself has won its first election before the first call, so count that election too.
    if (!this.#isStarted || (isLooking && this.#lookingSinceMs === undefined)) {
      this.#isStarted = true
      this.lookingCount++
      this.#lookingSinceMs = this.#nowMs()
      this.#unavailableSinceMs ??= this.#lookingSinceMs
    }
    if (isLooking || this.#lookingSinceMs === undefined) return
    if (state !== 'observing') this.electionTime.record(this.#nowMs() - this.#lookingSinceMs)
    this.#lookingSinceMs = undefined
  }

  termStarted(state: MemberState): void {
    this.observe(state)
    const durationMs = this.#nowMs() - (this.#unavailableSinceMs ?? this.#nowMs())
    this.#unavailableSinceMs = undefined
    this.#lookingCountAtTermStart = this.lookingCount
    this.unavailableTime.record(durationMs)
    if (state === 'leading') this.leaderUnavailableTime.record(durationMs)
  }

  termEnded(): void {
    this.#unavailableSinceMs = this.#nowMs()
  }

  learnerSynchronised(kind: unknown): void {
    if (kind === 'snap') this.snapCount++
    else this.diffCount++
  }
}

export const electionMetrics: MetricSet<MemberMeters> = metricSet([
  counter(
    'looking_count',
    'Times that the server began to look for a leader.',
    (meters) => meters.lookingCount,
  ),
  summary('election_time', 'Duration of elections, in ms.', (meters) => meters.electionTime),
  summary(
    'unavailable_time',
    'Time for which the server did not serve, as during an election, in ms.',
    (meters) => meters.unavailableTime,
  ),
  summary(
    'leader_unavailable_time',
    'Time for which the server did not serve before it became the leader, in ms.',
    (meters) => meters.leaderUnavailableTime,
  ),
])
