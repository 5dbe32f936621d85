/**
 * Zab's discovery, the leader's first phase: it picks an epoch that no quorum has accepted yet, and gets a quorum to accept it.
 *
 * 1. The new epoch is higher than any accepted by a quorum of voters that includes this server. The leader stores it as acceptedEpoch
 *    before announcing it (ZOOKEEPER-335, 1081).
 * 2. The epoch is agreed when a quorum of voters has accepted it and none of them is ahead of the leader.
 * 3. A non-voter can raise the epoch, but does not count towards a quorum (ZOOKEEPER-2959).
 * 4. A voter that has lost its data counts only if all voters have accepted, since an absent one may have the last copy of a write.
 * 5. Unless the agreement has needed it, it is in doubt: it may have served in a later epoch before its loss.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { QuorumSystem } from '../../quorum/quorum-system.ts'

export interface DiscoveryParts {
  readonly serverId: number
  readonly quorums: () => QuorumSystem
  /** The leader's own values when it was elected. */
  readonly acceptedEpoch: number
  readonly currentEpoch: number
  readonly lastZxid: Zxid
  /** Whether a learner with this currentEpoch has lost its data. */
  readonly isEmptied: (serverId: number, currentEpoch: number) => boolean
}

export class Discovery {
  readonly #parts: DiscoveryParts
  readonly #reported: Set<number>
  readonly #accepted: Set<number>
  readonly #emptied = new Set<number>()
  readonly #answered = new Set<number>()
  #highest: number
  #epoch: number | undefined
  #isAgreed = false

  constructor(parts: DiscoveryParts) {
    this.#parts = parts
    this.#highest = parts.acceptedEpoch
    this.#reported = new Set([parts.serverId])
    this.#accepted = new Set([parts.serverId])
  }

  /** The new epoch, once it is fixed. */
  get epoch(): number | undefined {
    return this.#epoch
  }

  get isAgreed(): boolean {
    return this.#isAgreed
  }

  /** The emptied voters, if the epoch would be agreed with them but is not without them. */
  get doubtedIds(): readonly number[] {
    return !this.#isAgreed && this.#hasQuorum(this.#accepted) ? [...this.#emptied] : []
  }

  /** Whether the learner's answer to the epoch did not count, as from one that is damaged or ahead. */
  isUncounted(serverId: number): boolean {
    return this.#answered.has(serverId) && !this.#accepted.has(serverId)
  }

  /** Whether the learner has arrived empty. That stays so if it reconnects, until {@link cleared}. */
  isInDoubt(serverId: number): boolean {
    return this.#emptied.has(serverId)
  }

  /** A quorum without this learner has confirmed that no later epoch exists. */
  cleared(serverId: number): void {
    this.#emptied.delete(serverId)
  }

  /** A learner has reported its acceptedEpoch. */
  reported(serverId: number, acceptedEpoch: number): void {
    if (this.#epoch !== undefined) return
    this.#highest = Math.max(this.#highest, acceptedEpoch)
    this.#reported.add(serverId)
  }

  /** Fixes the epoch when a quorum has reported; returns it once. */
  fixEpoch(): number | undefined {
    if (this.#epoch !== undefined || !this.#hasQuorum(this.#reported)) return undefined
    this.#epoch = this.#highest + 1
    assertInvariant(
      this.#epoch > this.#parts.acceptedEpoch,
      'a new epoch is higher than the accepted one',
      this.#epoch,
      this.#parts.acceptedEpoch,
    )
    return this.#epoch
  }

  /**
   * A learner has accepted the epoch.
   * @param currentEpoch −1 if the learner had already accepted it, which does not count as a vote
   * @returns false if the learner's ledger is ahead of the leader's, so that the leader must not lead it
   */
  accepted(learner: {
    readonly serverId: number
    readonly currentEpoch: number
    readonly lastZxid: Zxid
  }): boolean {
    this.#answered.add(learner.serverId)
    // Without a vote, only the zxid shows that the learner is empty.
    const learnerEpoch =
      learner.currentEpoch === -1 && learner.lastZxid === 0 ? 0 : learner.currentEpoch
    if (this.#parts.isEmptied(learner.serverId, learnerEpoch)) this.#emptied.add(learner.serverId)
    if (this.#isAgreed || learner.currentEpoch === -1) return true
    const { currentEpoch, lastZxid } = this.#parts
    const isAhead =
      learner.currentEpoch > currentEpoch ||
      (learner.currentEpoch === currentEpoch && learner.lastZxid > lastZxid)
    if (isAhead) return false
    if (learner.lastZxid !== -1) this.#accepted.add(learner.serverId)
    return true
  }

  /** Returns true once: at the first call after a quorum has accepted the epoch. */
  agree(): boolean {
    if (this.#isAgreed || this.#epoch === undefined || !this.#hasQuorum(this.#accepted))
      return false
    const isUnanimous = this.#parts.quorums().voterIds.every((id) => this.#accepted.has(id))
    const intact = [...this.#accepted].filter((id) => !this.#emptied.has(id))
    const needsEmptied = !this.#hasQuorum(new Set(intact))
    if (needsEmptied && !isUnanimous) return false
    if (needsEmptied) this.#emptied.clear()
    this.#isAgreed = true
    return true
  }

  #hasQuorum(servers: ReadonlySet<number>): boolean {
    return this.#parts.quorums().isQuorum((serverId) => servers.has(serverId))
  }
}
