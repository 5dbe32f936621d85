/**
 * The learner: a prefix of the log is chosen when a majority has accepted it in one ballot. It runs on the leader, which receives the
 * Accepted messages (Lamport's distinguished learner) and passes on what is chosen in commit messages.
 *
 * The log that the proposer adopted is proposed as a whole, so nothing is chosen in a ballot before all of that is.
 */
import type { Zxid } from '@quorate/protocol'
import type { QuorumSystem } from '../quorum/quorum-system.ts'
import { type CommitRule, majorityZxid } from '../replication/protocol.ts'

export class Learner implements CommitRule {
  readonly startZxid: Zxid
  #chosenZxid: Zxid = -1

  /** @param adoptedZxid the end of the log that the proposer adopted */
  constructor(adoptedZxid: Zxid) {
    this.startZxid = adoptedZxid
  }

  /** What is chosen stays chosen, even if an acceptor that accepted it disconnects. */
  committedZxid(quorums: QuorumSystem, acceptedBy: (serverId: number) => Zxid): Zxid {
    const acceptedZxid = majorityZxid(quorums, acceptedBy)
    if (acceptedZxid >= this.startZxid) this.#chosenZxid = Math.max(this.#chosenZxid, acceptedZxid)
    return this.#chosenZxid
  }
}
