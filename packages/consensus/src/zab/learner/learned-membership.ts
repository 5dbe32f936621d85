/** The membership as a learner has it from its leader: with NEWLEADER, and with each reconfiguration that is committed. */
import { counterOf } from '@quorate/protocol'
import { isFollower, type Membership, staysLeader } from '../../quorum/membership.ts'
import type { RoleParts } from '../role-parts.ts'

export interface LearnedMembershipParts {
  readonly role: RoleParts
  readonly leaderId: number
  readonly isObserver: boolean
  /** This server has another role or leader now; undefined: it has to look for one. */
  readonly ended: (designatedLeader: number | undefined) => void
}

export class LearnedMembership {
  readonly #parts: LearnedMembershipParts
  /** Carried by NEWLEADER, in force with UPTODATE. */
  announced: Membership | undefined

  constructor(parts: LearnedMembershipParts) {
    this.#parts = parts
  }

  /** UPTODATE has come. @returns whether the role goes on */
  upToDate(): boolean {
    const { role, leaderId, ended } = this.#parts
    const { options, ports } = role
    const { announced } = this
    if (!options.reconfigEnabled || announced === undefined) return true
    const { committed } = ports.memberships
    if (announced.version <= committed.version || !this.#isCommitted(announced)) return true
    if (this.#activate(announced)) return true
    // Who has just put a membership in force in which it does not lead on leaves, and names nobody.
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
   * Compatibility: NEWLEADER carries the last membership that was proposed, and Apache's learners put that in force with UPTODATE, also
   * while its transaction may still be lost: then two memberships that have no server in common could each elect a leader.
   */
  #isCommitted({ version }: Membership): boolean {
    return counterOf(version) === 0 || version <= this.#parts.role.window.lastDelivered
  }

  /** @returns whether this server has the same role in it */
  #activate(membership: Membership): boolean {
    const { ports, options, activated } = this.#parts.role
    ports.memberships.setCommitted(membership)
    ports.host.membershipChanged(membership.text)
    activated(membership)
    const isObserver = options.isDiskless || !isFollower(membership, options.serverId)
    return isObserver === this.#parts.isObserver
  }
}
