/** What an agent needs from the server, or from the simulator, that hosts it. */
import type { Clock, ZooKeeper } from '@quorate/client/core'
import type { Membership } from '@quorate/consensus/quorum/membership'
import type { GroupHealth } from '@quorate/consensus/quorum/health'
import type { Policy } from '../autopilot/policy.ts'

/** A follower or observer that is connected to the leader. */
export interface PeerReport {
  readonly id: number
  /** It has finished its synchronisation, logs to its disk, and does not lag. A voter's acknowledgements count. */
  readonly isCaughtUp: boolean
  /** The time since the leader last heard from it. */
  readonly silentMs: number
  /** Identifies its connection. A change shows a restart that fell between two reports. */
  readonly connectedAtMs?: number | undefined
  readonly isApache: boolean
}

export interface LeaderReport {
  /** Differs between any two terms of this server. */
  readonly epoch: number
  /** Without the leader itself. Servers that are not members are ignored. */
  readonly peers: readonly PeerReport[]
  /** A reconfiguration has been proposed and is not committed yet. */
  readonly isReconfiguring: boolean
  /** `observerMasterPort` is set, so `peers` may lack observers that are running. */
  readonly hasHiddenObservers: boolean
  /** The leader's own log has stopped completing writes. */
  readonly isLogStalled?: boolean
  /** The members that stay out because they have another history. */
  readonly divergedIds?: readonly number[]
}

export interface AgentEvent {
  readonly level: 'info' | 'warn'
  readonly code: 'AUTOPILOT_STEP' | 'AUTOPILOT_WAITING' | 'AUTOPILOT_FAILED'
  readonly message: string
  readonly fields: Readonly<Record<string, string | number>>
}

export interface AgentPorts {
  readonly clock: Pick<Clock, 'nowMs' | 'wakeAfter'>
  /** Milliseconds since 1970. Used only to label decisions. */
  wallMs(): number
  newUuid(): string
  /** The active configuration, or undefined while this server does not serve. */
  membership(): Membership | undefined
  /** Undefined unless this server leads and serves. */
  leader(): LeaderReport | undefined
  /** The data of a znode in this server's tree. With it, an agent needs no session until it has something to change. */
  readLocal(path: string): Uint8Array | undefined
  /** A new client of this server, with the rights of the superuser. The agent closes it. */
  connect(): ZooKeeper
  /** Hands the leadership to a voter. Without this port, a leader that leaves hands over by its demotion. */
  transferLeadership?(toId: number): void
  /** The servers that run a replica of a partition group. Autopilot does not remove them. */
  groupHosts(): readonly number[]
  /** On the leader, the health of the root group and then of the data groups. If it is undefined, only the root group counts. */
  health(): readonly GroupHealth[] | undefined
  log(event: AgentEvent): void
}

export interface AgentOptions {
  readonly serverId: number
  /** Absent for a server that has its ID from a `myid` file. */
  readonly uuid?: string | undefined
  readonly zone?: string | undefined
  /** Autopilot never promotes it. */
  readonly isObserverOnly?: boolean | undefined
  /** The ensemble that this server's data directory belongs to. Default: the registry's, or a new UUID. */
  readonly clusterId?: string | undefined
  readonly policy: Policy
  /** The time between two evaluations. Default: 250. */
  readonly intervalMs?: number | undefined
  /** 2 with `standaloneEnabled`. Default: 1. */
  readonly votersMin?: number | undefined
}
