/** The replica's interface to a leader, from when it starts to serve until it steps down. Later calls have no effect. */
import {
  counterOf,
  encode,
  ErrorCode,
  makeZxid,
  PacketType,
  revalidationReply,
  type SessionId,
  type Zxid,
} from '@quorate/protocol'
import type { Learner, LeaderTerm, Proposal, ReconfigurationRequest } from '../../engine/terms.ts'
import { shareBacklogWith } from '../../parts/liveness/backlogs.ts'
import type { Membership } from '../../quorum/membership.ts'
import { planReconfiguration } from '../../quorum/reconfiguration.ts'
import type { Broadcast } from './broadcast.ts'
import type { LeadershipConfirmation } from './leadership-confirmation.ts'
import type { LearnerHandler } from './learner-handler.ts'
import type { RoleLife } from '../../parts/role-life.ts'
import type { RoleParts } from '../role-parts.ts'
import { allowsSlicedEnds } from '../../parts/peers/sliced-ends.ts'

export interface LeadingTermParts {
  readonly epoch: number
  readonly life: RoleLife
  readonly broadcast: Broadcast
  readonly confirmation: LeadershipConfirmation
  readonly handlers: ReadonlySet<LearnerHandler>
  /** Whether a server is in sync with this leader. */
  readonly isInSync: (serverId: number) => boolean
  readonly turnEnded: () => void
  /** The epoch has no zxid left. */
  readonly zxidsExhausted: () => void
  /** The leader is about to step down: nothing more is proposed. */
  readonly isHandingOver: () => boolean
}

export class LeadingTerm implements LeaderTerm {
  readonly role = 'leading'
  readonly epoch: number
  readonly #role: RoleParts
  readonly #parts: LeadingTermParts
  #planned: Membership | undefined

  constructor(role: RoleParts, parts: LeadingTermParts) {
    this.#role = role
    this.#parts = parts
    this.epoch = parts.epoch
  }

  get lastZxid(): Zxid {
    return this.#role.window.lastZxid
  }

  nextZxid(): Zxid {
    return Math.max(this.lastZxid, makeZxid(this.epoch, 0)) + 1
  }

  submit(proposal: Proposal, membershipText?: string): void {
    const { life, broadcast, zxidsExhausted, isHandingOver } = this.#parts
    if (life.isOver || isHandingOver()) return
    if (proposal.zxid !== this.nextZxid()) {
      throw new Error(`a proposal has zxid ${proposal.zxid}; expected ${this.nextZxid()}`)
    }
    // The counter would overflow into the epoch (ZOOKEEPER-1277). An election starts the next epoch instead, and the client has to retry
    // its request.
    if (counterOf(proposal.zxid) > this.#role.options.zxidCounterMax) return zxidsExhausted()
    const membership = membershipText === undefined ? undefined : this.#planned
    this.#planned = undefined
    broadcast.propose(proposal, membership)
    this.#role.ports.host.requestTurnEnd()
  }

  turnEnded(): void {
    this.#parts.turnEnded()
  }

  confirmLeadership(confirmed: () => void): void {
    // A handover drops proposals, and a confirmation would claim that they have been delivered.
    if (this.#parts.life.isOver || this.#parts.isHandingOver()) return
    this.#parts.confirmation.ask(confirmed)
    this.#role.ports.host.requestTurnEnd()
  }

  confirmQuorum(confirmed: () => void): void {
    if (this.#parts.life.isOver) return
    this.#parts.confirmation.ask(confirmed, -1)
    this.#role.ports.host.requestTurnEnd()
  }

  allowsSlicedEnds(): boolean {
    const { options, ports } = this.#role
    const { broadcast, handlers } = this.#parts
    if (broadcast.hasPendingReconfiguration) return false
    // A connection that has not introduced itself may be a health check.
    const learners = [...handlers].filter(({ phase }) => phase !== 'connected')
    return allowsSlicedEnds(options.serverId, ports.memberships.committed, learners)
  }

  answerSync(learner: Learner): void {
    ;(learner as LearnerHandler).feed.send(PacketType.sync, 0)
  }

  answerRevalidation(learner: Learner, session: SessionId, isValid: boolean): void {
    const data = encode(revalidationReply, { session, isValid })
    ;(learner as LearnerHandler).feed.send(PacketType.revalidate, -1, data)
  }

  shareBacklog(isBehind: boolean): boolean {
    const { life, handlers } = this.#parts
    const bytesMax = this.#role.ports.host.backlogBytesMax
    return !life.isOver && shareBacklogWith(handlers, isBehind, this.#hasPromptQuorum, bytesMax)
  }

  readonly #hasPromptQuorum = (): boolean => {
    const { handlers, isInSync } = this.#parts
    const slowIds = [...handlers].filter((it) => it.backlog.isReported).map((it) => it.serverId)
    const { quorums } = this.#role.ports.memberships.committed
    return quorums.isQuorum((id) => isInSync(id) && !slowIds.includes(id))
  }

  planReconfiguration(request: ReconfigurationRequest): string | number {
    const { ports, options } = this.#role
    const { broadcast, isInSync } = this.#parts
    if (!options.reconfigEnabled) return ErrorCode.ReconfigDisabled
    if (broadcast.hasPendingReconfiguration) return ErrorCode.ReconfigInProgress
    const plan = planReconfiguration(ports.memberships.committed, request, options)
    if ('error' in plan) return plan.error
    if (this.#role.grants.refusesChange(plan.membership)) return ErrorCode.NewConfigNoQuorum
    // Without a quorum of the new configuration, neither this change nor any later write could be committed.
    const canVote = (id: number): boolean => isInSync(id) || broadcast.isPromotable(id, this.epoch)
    if (!plan.membership.quorums.isQuorum(canVote)) return ErrorCode.NewConfigNoQuorum
    this.#planned = plan.membership
    return plan.membership.text
  }
}
