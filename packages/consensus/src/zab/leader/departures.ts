/**
 * Notices that a leader's own links may be at fault, as when they drop large packets: the servers that have left it are a quorum without
 * it. Such a leader has the longest log, so it would win every election unless it gave way.
 */
import type { QuorumSystem } from '../../quorum/quorum-system.ts'
import type { RoleParts } from '../role-parts.ts'
import type { LearnerHandler } from './learner-handler.ts'

export class Departures {
  readonly #parts: RoleParts
  /** When each voter that has left was last heard. One that was dismissed for its silence cannot be relied on to elect a leader. */
  readonly #leftAtMsByServerId = new Map<number, number>()
  readonly #stalledIds = new Set<number>()

  constructor(parts: RoleParts) {
    this.#parts = parts
  }

  left({ serverId, syncedTo, connectedAtMs, watch }: LearnerHandler): void {
    const { ports, options } = this.#parts
    if (syncedTo < 0 || !this.#quorums.isVoter(serverId)) return
    this.#leftAtMsByServerId.set(serverId, watch.heardMs)
    if (ports.clock.nowMs - connectedAtMs > options.tickTimeMs) this.#stalledIds.add(serverId)
  }

  /** For a leader that is not established: whether a quorum has given up synchronisations that lasted over a tick. */
  get hasQuorumStalled(): boolean {
    return this.#quorums.isQuorum((id) => this.#stalledIds.has(id))
  }

  /**
   * How long a leader that has lost its quorum votes only for others: for one election, if a quorum has just left with proposals in flight.
   * The time is short because those servers may have crashed, and the first to return would then have to fetch this server's ledger.
   */
  get givesWayMs(): number {
    const { ports, options, window } = this.#parts
    const sinceMs = ports.clock.nowMs - options.tickTimeMs
    const hasLeft = (id: number): boolean =>
      (this.#leftAtMsByServerId.get(id) ?? -Infinity) >= sinceMs
    const isSuspect = window.outstandingCount > 0 && this.#quorums.isQuorum(hasLeft)
    return isSuspect ? 2 * options.finalizeWaitMs : 0
  }

  get #quorums(): QuorumSystem {
    return this.#parts.ports.memberships.committed.quorums
  }
}
