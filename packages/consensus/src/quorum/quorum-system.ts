/** Which sets of servers may decide. Any two quorums of one system have a member in common. */

export interface QuorumSystem {
  /** The IDs of the voters, in ascending order. */
  readonly voterIds: readonly number[]
  isVoter(serverId: number): boolean
  /** A voter of weight 0 can vote but not be elected. Servers without a weight, voters or not, have 1. */
  weightOf(serverId: number): number
  /** Whether the servers for which `isIn` is true are a quorum. `isIn` is called only for voters. */
  isQuorum(isIn: (serverId: number) => boolean): boolean
}

/** More than half of the voters. */
export class MajorityQuorums implements QuorumSystem {
  readonly voterIds: readonly number[]
  readonly #voters: ReadonlySet<number>

  constructor(voterIds: Iterable<number>) {
    this.#voters = new Set(voterIds)
    this.voterIds = [...this.#voters].toSorted((a, b) => a - b)
  }

  isVoter(serverId: number): boolean {
    return this.#voters.has(serverId)
  }

  weightOf(): number {
    return 1
  }

  isQuorum(isIn: (serverId: number) => boolean): boolean {
    let count = 0
    for (const id of this.voterIds) if (isIn(id)) count++
    return 2 * count > this.voterIds.length
  }
}

/** Quorums of two systems at once: what a reconfiguration needs from its proposal to its commit. */
class JointQuorums implements QuorumSystem {
  readonly voterIds: readonly number[]
  readonly #old: QuorumSystem
  readonly #next: QuorumSystem

  constructor(old: QuorumSystem, next: QuorumSystem) {
    this.#old = old
    this.#next = next
    this.voterIds = [...new Set([...old.voterIds, ...next.voterIds])].toSorted((a, b) => a - b)
  }

  isVoter(serverId: number): boolean {
    return this.#old.isVoter(serverId) || this.#next.isVoter(serverId)
  }

  weightOf(serverId: number): number {
    return (this.#old.isVoter(serverId) ? this.#old : this.#next).weightOf(serverId)
  }

  isQuorum(isIn: (serverId: number) => boolean): boolean {
    return this.#old.isQuorum(isIn) && this.#next.isQuorum(isIn)
  }
}

/** Sets that are a quorum of both systems. The voters are those of either; a voter of both has its weight in the first. */
export function jointQuorum(first: QuorumSystem, second: QuorumSystem): QuorumSystem {
  return first === second ? first : new JointQuorums(first, second)
}
