/** The word `auto`: the state of autopilot as one line of JSON. `GET /v1/autopilot` returns the same object. */
import type { AutopilotStatus } from '@quorate/cluster/agent/autopilot-status'

export interface AutopilotSource {
  readonly autopilot?: { status(): AutopilotStatus } | undefined
  /** Defined if autoscaling is on. The registry cannot show that, because it keeps the last observer target after autoscaling ends. */
  readonly load?: object | undefined
}

/** Every field is present, and null if this server does not know it. */
export interface AutopilotReport {
  readonly enabled: boolean
  readonly isFromLeader: boolean
  readonly state: string
  readonly reason: string
  readonly clusterId: string | null
  readonly targetVoters: number | null
  readonly failureTolerance: number | null
  readonly wantedObservers: number | null
  readonly members: {
    readonly id: number
    readonly isVoter: boolean
    readonly zone: string | null
    readonly state: string
    readonly isHealthy: boolean | null
    readonly forMs: number | null
  }[]
  /** Newest first. */
  readonly decisions: {
    readonly time: number
    readonly action: string
    readonly serverId: number | null
    readonly reason: string
  }[]
}

export function autopilotReport({ autopilot, load }: AutopilotSource = {}): AutopilotReport {
  const status = autopilot?.status()
  return {
    enabled: status?.enabled ?? false,
    isFromLeader: status?.isLeader ?? false,
    state: status?.state ?? 'disabled',
    reason: status?.reason ?? 'Autopilot is off.',
    clusterId: status?.clusterId ?? null,
    targetVoters: status?.enabled === true ? status.targetVoters : null,
    failureTolerance: status?.failureTolerance ?? null,
    wantedObservers: (load && status?.wantedObservers) ?? null,
    members: (status?.members ?? []).map(({ id, isVoter, zone, state, isHealthy, forMs }) => ({
      id,
      isVoter,
      zone: zone ?? null,
      state,
      isHealthy: isHealthy ?? null,
      forMs: forMs === undefined ? null : Math.round(forMs),
    })),
    decisions: (status?.decisions ?? [])
      .map(({ atMs, action, serverId, reason }) => ({
        time: atMs,
        action,
        serverId: serverId ?? null,
        reason,
      }))
      .toReversed(),
  }
}
