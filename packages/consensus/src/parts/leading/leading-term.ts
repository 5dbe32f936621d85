/**
 * The replica's interface to a leader, from when it starts to serve until it steps down. Later calls have no effect. It guards
 * proposals, confirmations and reconfigurations, and leaves the messages to the engine's {@link Replicator}.
 */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { encode } from '@quorate/protocol/jute/codec'
import { revalidationReply } from '@quorate/protocol/peer/learner-records'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { counterOf, epochOf, makeZxid, type SessionId, type Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe, isSimulated } from '@quorate/protocol/platform/code-probes'
import type { Learner, LeaderTerm, Proposal, ReconfigurationRequest } from '../../engine/terms.ts'
import type { Membership } from '../../quorum/membership.ts'
import { planReconfiguration } from '../../quorum/reconfiguration.ts'
import { shareBacklogWith } from '../liveness/backlogs.ts'
import type { RoleLife } from '../role-life.ts'
import type { CommitOffers } from './commit-offers.ts'
import type { Handover } from './handover.ts'
import type { LeadingServer } from './leading-server.ts'
import type { Replicator } from './replicator.ts'

export interface LeadingTermParts {
  readonly epoch: number
  readonly life: RoleLife
  readonly handover: Handover
  readonly replicator: Replicator
  readonly offers: CommitOffers
  /** Calls `confirmed` when a quorum has followed this leader, and everything up to `after` has been delivered. */
  readonly confirmation: { ask(confirmed: () => void, after: Zxid): void }
  readonly turnEnded: () => void
}

export class LeadingTerm implements LeaderTerm {
  readonly role = 'leading'
  readonly epoch: number
  readonly #server: LeadingServer
  readonly #parts: LeadingTermParts
  #planned: Membership | undefined

  constructor(server: LeadingServer, parts: LeadingTermParts) {
    this.#server = server
    this.#parts = parts
    this.epoch = parts.epoch
  }

  get lastZxid(): Zxid {
    return this.#server.window.lastZxid
  }

  get offeredZxid(): Zxid {
    return this.#parts.offers.lastZxid
  }

  nextZxid(): Zxid {
    return Math.max(this.lastZxid, makeZxid(this.epoch, 0)) + 1
  }

  submit(proposal: Proposal, membershipText?: string): void {
    const { life, replicator, handover } = this.#parts
    if (life.isOver || handover.hasBegun) return
    if (proposal.zxid !== this.nextZxid())
      throw new Error(`a proposal has zxid ${proposal.zxid}; expected ${this.nextZxid()}`)
    // The counter would overflow into the epoch (ZOOKEEPER-1277). An election starts the next epoch instead, and the client has to retry
    // its request.
    if (counterOf(proposal.zxid) > this.#server.options.zxidCounterMax) {
      const reason = 'the epoch has run out of zxids, so an election will start a new one'
      return handover.begin({ code: 'ZXID_ROLLOVER', reason })
    }
    const membership = membershipText === undefined ? undefined : this.#planned
    if (isSimulated()) {
      assertInvariant(epochOf(proposal.zxid) === this.epoch, 'a leader proposes in its own epoch')
      assertInvariant(membership?.text === membershipText, 'a reconfiguration is the planned one')
    }
    this.#planned = undefined
    replicator.propose(proposal, membership)
    this.#server.ports.host.requestTurnEnd()
  }

  turnEnded(): void {
    if (!this.#parts.life.isOver) this.#parts.turnEnded()
  }

  confirmLeadership(confirmed: () => void): void {
    // A handover drops proposals, and a confirmation would claim that they have been delivered.
    if (!this.#parts.handover.hasBegun) this.#confirm(confirmed, this.lastZxid)
  }

  confirmQuorum(confirmed: () => void): void {
    this.#confirm(confirmed, -1)
  }

  catchUp(reached: () => void, learnerBits = -1): void {
    this.#parts.offers.catchUp(reached, learnerBits, () => this.confirmQuorum(() => {}))
  }

  answerSync(learner: Learner): void {
    this.#parts.replicator.answerSync(learner)
  }

  answerRevalidation(learner: Learner, session: SessionId, isValid: boolean): void {
    const reply = encode(revalidationReply, { session, isValid })
    this.#parts.replicator.answerRevalidation(learner, reply)
  }

  shareBacklog(isBehind: boolean): boolean {
    const { learners } = this.#parts.replicator
    const bytesMax = this.#server.ports.host.backlogBytesMax
    if (this.#parts.life.isOver) return false
    return shareBacklogWith(learners, isBehind, this.#hasPromptQuorum, bytesMax)
  }

  planReconfiguration(request: ReconfigurationRequest): string | number {
    const { ports, options, grants } = this.#server
    const { replicator } = this.#parts
    if (!options.reconfigEnabled) return ErrorCode.ReconfigDisabled
    if (replicator.hasPendingReconfiguration) return ErrorCode.ReconfigInProgress
    const plan = planReconfiguration(ports.memberships.committed, request, options)
    if ('error' in plan) return plan.error
    const { membership } = plan
    if (grants?.refusesChange(membership) === true) return ErrorCode.NewConfigNoQuorum
    if (replicator.refusesChange(membership)) return ErrorCode.BadArguments
    // Without a quorum of the new configuration, neither this change nor any later write could be committed.
    const canVote = (id: number): boolean =>
      replicator.isInSync(id) || replicator.isPromotable(id, this.epoch)
    if (!membership.quorums.isQuorum(canVote)) return ErrorCode.NewConfigNoQuorum
    codeProbe('consensus.reconfiguration-begins')
    this.#planned = membership
    return membership.text
  }

  #confirm(confirmed: () => void, after: Zxid): void {
    if (this.#parts.life.isOver) return
    this.#parts.confirmation.ask(confirmed, after)
    this.#server.ports.host.requestTurnEnd()
  }

  readonly #hasPromptQuorum = (): boolean => {
    const { replicator } = this.#parts
    const slow = [...replicator.learners].filter((it) => it.backlog.isReported)
    return replicator.isQuorum(
      (id) => replicator.isInSync(id) && slow.every((it) => it.serverId !== id),
    )
  }
}
