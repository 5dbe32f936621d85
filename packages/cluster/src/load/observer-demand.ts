/**
 * Decides how many observers the ensemble wants.
 *
 * 1. The number stays within the policy's bounds.
 * 2. It rises to N only after the load has needed N observers for all of `sustainMs`.
 * 3. It falls below N only after the load has fitted on fewer than N observers, with room to spare, for all of `cooldownMs`.
 *    A decrease therefore never follows an increase within the cooldown.
 * 4. It depends on the total load and not on the observers that exist, so slow or failed starts do not inflate it.
 */
import type { Membership } from '@quorate/consensus/quorum/membership'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { LoadTable } from './load-table.ts'

export interface LoadPolicy {
  readonly minObservers: number
  readonly maxObservers: number
  /** The mean share of time, above 0 and up to 1, that a server should spend on reads. */
  readonly targetUtilization: number
  /** The mean number of connections that a server should have at most. */
  readonly connectionsPerServer: number
  readonly sustainMs: number
  readonly cooldownMs: number
  /** Whether connections are moved to new servers. */
  readonly rebalances: boolean
}

/** The sums over all members. */
export interface EnsembleLoad {
  readonly readUtilization: number
  readonly connections: number
  /** Voters that accept clients. */
  readonly voterCount: number
}

export function ensembleLoadOf(table: LoadTable, { memberById }: Membership): EnsembleLoad {
  const reports = [...table.values()]
  const voters = [...memberById.values()].filter(({ isVoter }) => isVoter)
  return {
    readUtilization: reports.reduce((total, report) => total + report.readUtilization, 0),
    connections: reports.reduce((total, report) => total + report.connections, 0),
    voterCount: voters.filter(({ id }) => table.get(id)?.acceptsClients !== false).length,
  }
}

export interface WantedObservers {
  readonly count: number
  readonly reason: string
}

/** An observer is released only if the remaining servers stay below this share of their targets. */
const releaseThreshold = 0.75

/** A leader creates one for each term, so its timers restart after an election. */
export class ObserverDemand {
  readonly #policy: LoadPolicy
  /** By number of observers: since when the load has needed at least that many. */
  readonly #neededSinceMs: (number | undefined)[] = []
  /** By number of observers: when the load was last too high to go below it. */
  readonly #keptAtMs: number[] = []

  constructor(policy: LoadPolicy) {
    assertInvariant(policy.minObservers <= policy.maxObservers, 'the observer bounds are ordered')
    this.#policy = policy
  }

  /**
   * Takes the next sample.
   * @param published the current number; undefined if there is none yet
   * @returns the number to publish, or undefined to keep the current one
   */
  decide(
    load: EnsembleLoad,
    published: number | undefined,
    nowMs: number,
  ): WantedObservers | undefined {
    const { minObservers, maxObservers, sustainMs, cooldownMs } = this.#policy
    const needed = this.#observersFor(load, 1)
    const kept = this.#observersFor(load, releaseThreshold)
    const current = Math.min(maxObservers, Math.max(minObservers, published ?? 0))
    let count = minObservers
    for (let level = minObservers + 1; level <= maxObservers; level++) {
      const sinceMs = level <= needed ? (this.#neededSinceMs[level] ?? nowMs) : undefined
      const keptAtMs = level <= kept ? nowMs : (this.#keptAtMs[level] ?? nowMs)
      this.#neededSinceMs[level] = sinceMs
      this.#keptAtMs[level] = keptAtMs
      const isSustained = sinceMs !== undefined && nowMs - sinceMs >= sustainMs
      const isHeld = level <= current && (level <= kept || nowMs - keptAtMs < cooldownMs)
      if (isSustained || isHeld) count = level
    }
    if (count === published) return undefined
    if (count === current)
      return { count, reason: `the configured range is ${minObservers}..${maxObservers}` }
    return { count, reason: this.#describe(load) }
  }

  #observersFor(load: EnsembleLoad, shareOfTarget: number): number {
    const { targetUtilization, connectionsPerServer } = this.#policy
    const servers = Math.max(
      load.readUtilization / targetUtilization,
      load.connections / connectionsPerServer,
    )
    return Math.ceil(servers / shareOfTarget) - load.voterCount
  }

  #describe({ readUtilization, connections }: EnsembleLoad): string {
    const { targetUtilization, connectionsPerServer } = this.#policy
    return `reads use ${percent(readUtilization)} of one event loop in total (target: ${percent(targetUtilization)} per server), with ${connections} connections (target: ${connectionsPerServer} per server)`
  }
}

function percent(share: number): string {
  return `${Math.round(share * 100)}%`
}
