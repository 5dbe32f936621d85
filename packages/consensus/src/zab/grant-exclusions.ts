/** Keeps the servers that cannot enforce grants from leading, following or serving this one while grants are enforced (ADR 61). */
import { PeerCapability } from '@quorate/protocol/peer/learner-records'
import { cannotEnforceReason, type GrantGate } from '../parts/peers/grant-gate.ts'
import type { Leader } from './leader/leader.ts'
import { Learner } from './learner/learner.ts'

export class GrantExclusions {
  /** Since this server's last term, a voter with a longer log has said that grants are enforced. */
  hasHeardOfGrants = false
  readonly #grants: GrantGate

  constructor(grants: GrantGate) {
    this.#grants = grants
  }

  /** What this server's notifications say about grants. */
  get capabilities(): number {
    return this.#grants.capability | (this.#grants.isRefusingAny ? PeerCapability.needsGrants : 0)
  }

  mayLead(serverId: number): boolean {
    return !this.#grants.isUnable(serverId) || !(this.hasHeardOfGrants || this.#grants.isEnforced)
  }

  dropRefusedPeers(role: Leader | Learner | undefined): void {
    if (!this.#grants.isEnforced) return
    for (const handler of role?.handlers ?? [])
      if (handler.phase !== 'connected' && this.#grants.refuses(handler.serverId, handler))
        handler.dismiss(cannotEnforceReason)
    if (role instanceof Learner) role.leavesRefusedPeer()
  }
}
