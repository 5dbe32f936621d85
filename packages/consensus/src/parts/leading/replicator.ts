/** The part of an established leader that differs between engines: its learners, and the messages to them. */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Learner, Proposal } from '../../engine/terms.ts'
import type { Membership } from '../../quorum/membership.ts'
import type { BacklogLearner } from '../liveness/backlogs.ts'
import type { LinkDistance } from './link-distance.ts'

export interface TermLearner extends Learner, BacklogLearner {
  readonly ackedZxid: Zxid
  /** Set once a follower that accepts commit offers serves. */
  readonly distance: LinkDistance | undefined
}

export interface Replicator {
  readonly learners: Iterable<TermLearner>
  readonly hasPendingReconfiguration: boolean
  /** Whether these servers can commit the next proposal. */
  isQuorum(isIn: (serverId: number) => boolean): boolean
  /** Whether the voter counts towards a commit now. The leader does. */
  isInSync(serverId: number): boolean
  /** Whether the server is not in sync as a voter, but would acknowledge a reconfiguration that makes it one. */
  isPromotable(serverId: number, epoch: number): boolean
  /** Whether the engine cannot move to this configuration. It reports the reason. */
  refusesChange(membership: Membership): boolean
  propose(proposal: Proposal, membership: Membership | undefined): void
  /** Answers follow the commits of everything delivered so far. */
  answerSync(learner: Learner): void
  answerRevalidation(learner: Learner, reply: Uint8Array): void
}
