/** Turns the leader's reports, which describe one moment, into durations. One tracker serves one term, so the timers restart with each leader. */
import { HierarchicalQuorums } from '@quorate/consensus/quorum/hierarchical-quorums'
import type { Membership } from '@quorate/consensus/quorum/membership'
import type { GroupHealth } from '@quorate/consensus/quorum/health'
import type { ClusterView, MemberView } from '../autopilot/view.ts'
import { hasAgent, recordOf, type RegistryState } from '../registry/registry-state.ts'
import type { AgentOptions, LeaderReport, PeerReport } from './agent-ports.ts'

interface Health {
  readonly isConnected: boolean
  readonly connectedAtMs: number | undefined
  readonly isHealthy: boolean
  readonly sinceMs: number
  readonly heardMs: number
  readonly isApache: boolean
}

export interface Observation {
  readonly membership: Membership
  readonly report: LeaderReport
  readonly registry: RegistryState | undefined
  readonly canTransfer: boolean
  readonly groupHosts?: readonly number[] | undefined
  readonly groups?: readonly GroupHealth[] | undefined
  readonly nowMs: number
}

export class HealthTracker {
  readonly #options: AgentOptions
  #healthById = new Map<number, Health>()

  constructor(options: AgentOptions) {
    this.#options = options
  }

  observe(observation: Observation): ClusterView {
    const { membership, report, registry, nowMs } = observation
    const ids = [...membership.memberById.keys()]
    this.#healthById = new Map(ids.map((id) => [id, this.#healthOf(id, report, nowMs)]))
    const members = [...this.#healthById].map(([id, health]): MemberView => {
      const record = registry && recordOf(registry, id)
      const hostsGroups =
        observation.groupHosts?.includes(id) === true && record?.isReplaced !== true
      return {
        id,
        isVoter: membership.quorums.isVoter(id),
        zone: record?.zone,
        isHealthy: health.isHealthy,
        forMs: nowMs - health.sinceMs,
        silentMs: nowMs - health.heardMs,
        isLeaving: record?.state === 'leaving',
        isObserverOnly: record?.isObserverOnly === true,
        isUnmanaged: health.isApache || (health.isConnected && !hasAgent(record)),
        ...(hostsGroups && { hostsGroups }),
        ...(report.divergedIds?.includes(id) === true && { isDiverged: true }),
      }
    })
    return {
      leaderId: this.#options.serverId,
      version: membership.version,
      members,
      ...(observation.groups && { dataGroups: observation.groups.slice(1) }),
      isReconfiguring: report.isReconfiguring,
      isWeighted: membership.quorums instanceof HierarchicalQuorums,
      hasHiddenObservers: report.hasHiddenObservers,
      votersMin: this.#options.votersMin ?? 1,
      canTransfer: observation.canTransfer,
    }
  }

  #healthOf(id: number, report: LeaderReport, nowMs: number): Health {
    const { serverId, policy } = this.#options
    const before = this.#healthById.get(id)
    const peer: PeerReport | undefined =
      id === serverId
        ? { id, isCaughtUp: report.isLogStalled !== true, silentMs: 0, isApache: false }
        : report.peers.find((other) => other.id === id)
    const isHealthy = peer !== undefined && peer.isCaughtUp && peer.silentMs <= policy.contactMs
    const connectedAtMs = peer?.connectedAtMs
    // A healthy member with a new connection was unhealthy in between. An unhealthy one gains no time by reconnecting.
    const isInterrupted = isHealthy && connectedAtMs !== before?.connectedAtMs
    return {
      isConnected: peer !== undefined,
      connectedAtMs,
      isHealthy,
      sinceMs: before?.isHealthy === isHealthy && !isInterrupted ? before.sinceMs : nowMs,
      heardMs: Math.max(before?.heardMs ?? nowMs, nowMs - (peer?.silentMs ?? Infinity)),
      isApache: peer?.isApache ?? before?.isApache ?? false,
    }
  }
}
