/**
 * Picks the observer master that an observer tries next: the followers, in rotation (QuorumPeer.nextObserverMaster).
 *
 * 1. Observers with consecutive IDs start with different voters, which spreads the observers over all of them.
 * 2. If a master accepts the observer but fails to synchronise it, the observer tries the leader, and returns to the masters once the
 *    leader has accepted it. One server may have the ledger that the observer needs when another does not. The leader may also need the
 *    observer: it may be a voter of a pending configuration, and no master is in sync until that configuration has a quorum.
 */
import type { MembershipStore } from '../../engine/engine-ports.ts'

const searchDelayMsMin = 60_000
const searchDelayMsMax = 3_600_000

export class MasterRotation {
  readonly #serverId: number
  readonly #memberships: MembershipStore
  #next: number
  #prefersLeader = false
  #searchDelayMs = searchDelayMsMin

  constructor(serverId: number, memberships: MembershipStore) {
    this.#serverId = serverId
    this.#memberships = memberships
    this.#next = Math.abs(serverId)
  }

  /** @returns the master to try; undefined to try the leader */
  next(leaderId: number): number | undefined {
    const { voterIds } = this.#memberships.committed.quorums
    const masters = voterIds.filter((id) => id !== leaderId && id !== this.#serverId)
    if (this.#prefersLeader || masters.length === 0) return undefined
    return masters[this.#next++ % masters.length]
  }

  /** A master or the leader has accepted the observer, or a master kept it waiting until that master lost its leader. */
  accepted(isByMaster: boolean): void {
    this.#prefersLeader = isByMaster
  }

  /** The observer is in sync. @param isByMaster false if the leader serves it */
  served(isByMaster: boolean): void {
    this.#prefersLeader = false
    if (isByMaster) this.#searchDelayMs = searchDelayMsMin
  }

  /** How long an observer that the leader serves waits before it looks for a master again. */
  get searchDelayMs(): number {
    return this.#searchDelayMs
  }

  /** A master was found. Doubles the delay of the next search, in case that master fails to serve the observer. */
  searchEnded(): void {
    this.#searchDelayMs = Math.min(searchDelayMsMax, 2 * this.#searchDelayMs)
  }
}
