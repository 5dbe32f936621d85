/**
 * While grants are enforced, keeps out the Zab peers that cannot enforce them, such as Apache ZooKeeper (ADR 61).
 *
 * 1. A peer is admitted on what its own connection announces. What is remembered only withholds votes and refuses reconfigurations.
 * 2. A refusal looks like a lost connection, so the safety of an engine does not depend on it.
 */
import { PeerCapability } from '@quorate/protocol/peer/learner-records'
import type { EnginePorts, EngineReport } from '../../engine/engine-ports.ts'
import type { Proposal } from '../../engine/terms.ts'
import type { Membership } from '../../quorum/membership.ts'
import { serverOfLearner } from './diskless-id.ts'
import type { ProposalWindow } from '../log/proposal-window.ts'
import { ReportLimiter } from '../report-limiter.ts'
import { peerTooOld } from './old-peer.ts'

type GatePorts = Pick<EnginePorts, 'clock' | 'report' | 'host' | 'memberships'>

export const cannotEnforceReason = 'it cannot enforce grants'
/** An Apache ZooKeeper server without a leader calls at least once a minute. After this time, its ID may be another server's. */
const presenceMs = 70_000
/** At this limit, all servers are forgotten. */
const serverCountMax = 1_024

function cannotEnforce(serverId: number, refused = 'server'): EngineReport {
  return {
    level: 'warn',
    code: 'PEER_CANNOT_ENFORCE',
    message: `Refused ${refused} ${serverId}: it runs Apache ZooKeeper or an old release of Quorate, which cannot enforce grants. Upgrade or remove it, or run "quorate grants mode off".`,
    fields: { serverId },
  }
}

export class GrantGate {
  /** What this server announces: `PeerCapability.grants`, or 0. */
  readonly capability: number
  readonly #ports: GatePorts
  readonly #tail: () => readonly Proposal[]
  readonly #reports: ReportLimiter
  /** The servers that cannot enforce grants. */
  readonly #heardAtMsByServerId = new Map<number, number>()

  constructor(ports: GatePorts, window: ProposalWindow) {
    this.capability = ports.host.enforcesGrants === undefined ? 0 : PeerCapability.grants
    this.#ports = ports
    this.#tail = () => window.outstanding()
    this.#reports = new ReportLimiter(ports)
  }

  get isEnforced(): boolean {
    return this.#ports.host.enforcesGrants?.(this.#tail) === true
  }

  get isRefusingAny(): boolean {
    return this.#heardAtMsByServerId.size > 0 && this.isEnforced
  }

  isUnable(serverId: number): boolean {
    return this.#heardAtMsByServerId.has(serverId)
  }

  /** Whether the peer that has announced these capabilities is refused. If so, that is logged. */
  refuses(peerId: number, { capabilities = 0 }: { readonly capabilities?: number }): boolean {
    const serverId = serverOfLearner(peerId)
    const unable = this.#heardAtMsByServerId
    unable.delete(serverId)
    if ((capabilities & PeerCapability.grants) !== 0) return false
    // Apache ZooKeeper announces nothing, and every supported release of Quorate announces grants.
    if (capabilities !== 0 && this.capability !== 0) this.#reports.report(peerTooOld(serverId))
    if (unable.size >= serverCountMax) unable.clear()
    unable.set(serverId, this.#ports.clock.nowMs)
    if (!this.isEnforced) return false
    this.#reports.report(cannotEnforce(serverId))
    return true
  }

  /** Whether the membership adds or promotes a server that is being refused. If so, that is logged. */
  refusesChange({ memberById }: Membership): boolean {
    const { memberships, clock } = this.#ports
    for (const [id, heardAtMs] of this.#heardAtMsByServerId) {
      const before = memberships.committed.memberById.get(id)
      const after = memberById.get(id)
      const gains = after !== undefined && (!before || (after.isVoter && !before.isVoter))
      if (!gains || clock.nowMs - heardAtMs > presenceMs || !this.isEnforced) continue
      this.#reports.report(cannotEnforce(id, 'a reconfiguration that adds server'))
      return true
    }
    return false
  }
}
