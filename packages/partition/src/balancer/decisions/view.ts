/** The input of the balancer: what the root leader knows at one moment. */
import type { GroupStatus } from '../../model/commands.ts'
import type { GroupId, GroupRecord } from '../../model/records.ts'

/** A member of the root group. */
export interface ServerView {
  readonly id: number
  /** `ready`: it has been in sync for a while. `failed`: it has been out of sync for long. `unsettled`: neither. */
  readonly health: 'ready' | 'unsettled' | 'failed'
  /** It is leaving, or must never vote. */
  readonly isExcluded: boolean
}

/** A group's members, as its leader reports them. */
export interface Members extends Pick<GroupStatus, 'voters' | 'observers' | 'caughtUp'> {
  readonly leaderId: number
}

export interface HostedGroup {
  readonly record: GroupRecord
  /** Undefined while the group has no leader. */
  readonly members: Members | undefined
  /** Its leadership changed recently, or a transfer was tried. */
  readonly isLeaderCoolingDown: boolean
  /** Its change of replicas has lasted as long as a server takes to count as failed. */
  readonly isChangeOverdue: boolean
}

export interface HostingView {
  readonly rootLeaderId: number
  /** Default 1. */
  readonly rootVoterCount?: number
  readonly servers: readonly ServerView[]
  readonly groups: readonly HostedGroup[]
}

export interface Load {
  readonly writesPerSecond: number
  readonly nodeCount: number
}

export interface UnitView extends Load {
  readonly unit: string
  /** It must stay where it is for now. */
  readonly isCoolingDown: boolean
}

/** The group's load includes that of units which are too small to be listed. */
export interface LoadedGroup extends Load {
  readonly id: GroupId
  readonly units: readonly UnitView[]
}

export interface LoadView {
  readonly groups: readonly LoadedGroup[]
  /** The highest `demandOf` in the recent past. Infinite until the groups have been observed for long enough. */
  readonly peakDemand: number
  /** The lowest `demandOf` in the last few samples, so that a burst adds no group. */
  readonly sustainedDemand: number
}

export function isInSync(members: Members, serverId: number): boolean {
  return serverId === members.leaderId || members.caughtUp.includes(serverId)
}
