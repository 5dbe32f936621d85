/** Applies the membership that a learner receives from its leader, with NEWLEADER and with each committed reconfiguration. */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { counterOf } from '@quorate/protocol/txn/zxid'
import { isSimulated } from '@quorate/protocol/platform/code-probes'
import { isFollower, type Membership, staysLeader } from '../../quorum/membership.ts'
import type { RoleParts } from '../role-parts.ts'

export interface LearnedMembershipParts {
  readonly role: RoleParts
  readonly leaderId: number
  readonly isObserver: boolean
  /** This server's role or leader has changed. Undefined means that it must look for a leader. */
  readonly ended: (designatedLeader: number | undefined) => void
}

export class LearnedMembership {
  readonly #parts: LearnedMembershipParts
  /** The membership sent with NEWLEADER. UPTODATE activates it if it is committed. */
  announced: Membership | undefined

  constructor(parts: LearnedMembershipParts) {
    this.#parts = parts
  }

  /** Handles UPTODATE. @returns whether the role continues */
  upToDate(): boolean {
    const { role, leaderId, ended } = this.#parts
    const { options, ports } = role
    const { announced } = this
    if (!options.reconfigEnabled || announced === undefined) return true
    const { committed } = ports.memberships
    if (announced.version <= committed.version || !this.#isCommitted(announced)) return true
    if (this.#activate(announced)) return true
    // A leader that activates a membership in which it cannot stay leader steps down without naming a successor.
    ended(staysLeader(leaderId, committed, announced) ? leaderId : undefined)
    return false
  }

  /** The transaction that was just delivered has changed the membership. */
  reconfigured(designatedLeader: number): void {
    const { role, leaderId, ended } = this.#parts
    if (!role.options.reconfigEnabled) return
    const hasSameRole = this.#activate(role.ports.memberships.lastSeen)
    if (!hasSameRole || designatedLeader !== leaderId) ended(designatedLeader)
  }

  /**
   * Compatibility: NEWLEADER carries the last proposed membership, and Apache learners activate it at UPTODATE even if its transaction can
   * still be lost. Two memberships with no server in common could then each elect a leader.
   */
  #isCommitted({ version }: Membership): boolean {
    return counterOf(version) === 0 || version <= this.#parts.role.window.lastDelivered
  }

  /** @returns whether this server keeps its role in the new membership */
  #activate(membership: Membership): boolean {
    const { ports, options, activated } = this.#parts.role
    if (isSimulated())
      assertInvariant(this.#isCommitted(membership), 'only a committed membership is activated')
    ports.memberships.setCommitted(membership)
    ports.host.membershipChanged(membership.text)
    activated(membership)
    const isObserver = options.isDiskless || !isFollower(membership, options.serverId)
    return isObserver === this.#parts.isObserver
  }
}
