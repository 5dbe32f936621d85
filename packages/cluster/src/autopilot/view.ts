/** The input of autopilot: what a leader knows about its ensemble at one moment. All durations restart with each leader. */
import type { GroupHealth } from '@quorate/consensus/quorum/health'
import type { Zxid } from '@quorate/protocol/txn/zxid'

export interface MemberView {
  readonly id: number
  readonly isVoter: boolean
  readonly zone: string | undefined
  /** Connected, caught up and recently heard from. */
  readonly isHealthy: boolean
  /** How long `isHealthy` has had its value. */
  readonly forMs: number
  /** The time since the leader last heard from the member. */
  readonly silentMs: number
  /** Its departure has been requested. */
  readonly isLeaving: boolean
  /** It must not be promoted. */
  readonly isObserverOnly: boolean
  /** It runs Apache ZooKeeper, or is connected and runs no agent. */
  readonly isUnmanaged: boolean
  /** It has a replica of a data group of a partitioned ensemble, and has not lost its disk. */
  readonly hostsGroups?: boolean
  /** It stays out because the leader's history lacks its commits, so it may have the only copy of them. */
  readonly isDiverged?: boolean
}

export interface ClusterView {
  readonly leaderId: number
  /** The version of the active configuration. A step is conditional on it. */
  readonly version: Zxid
  /** The members of the active configuration, including the leader. */
  readonly members: readonly MemberView[]
  /** The data groups of a partitioned ensemble. */
  readonly dataGroups?: readonly GroupHealth[]
  /** A reconfiguration has been proposed and is not committed yet. */
  readonly isReconfiguring: boolean
  /** The configuration has groups or weights. */
  readonly isWeighted: boolean
  /** Followers may serve observers, which then look silent to the leader. */
  readonly hasHiddenObservers: boolean
  /** The fewest voters that a reconfiguration may leave. */
  readonly votersMin: number
  /** The leader can hand over without a reconfiguration. Otherwise its demotion hands over. */
  readonly canTransfer: boolean
}
