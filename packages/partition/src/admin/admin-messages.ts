/** The requests and replies of `OpCode.partitionAdmin`. Each is one JSON object, in which null stands for an unknown value. */
import type { Decision, GroupId, Move } from '../model/records.ts'

export const unitPageLengthMax = 1_000

/** Each entry gives the arguments of a request, beside its `type`, and its result. */
export interface AdminCalls {
  overview: { args: {}; result: PartitionOverview }
  /** The units after the path `after`, in the order of their paths. */
  units: { args: { after?: string; limit?: number; group?: GroupId }; result: UnitPage }
  unit: { args: { unit: string }; result: UnitPlace }
  /** Begins the move, unless the unit is in that group or on its way there. In either case the unit then rests for an hour. */
  move: { args: { unit: string; to: GroupId }; result: UnitPlace }
}

export type AdminCall = {
  [Type in keyof AdminCalls]: { readonly type: Type } & AdminCalls[Type]['args']
}[keyof AdminCalls]

export type AdminErrorCode =
  /** The request is not valid JSON of a known type. */
  | 'PARTITION_REQUEST_INVALID'
  /** The path is not the top node of a unit. */
  | 'PARTITION_NOT_A_UNIT'
  /** There is no group with that number. */
  | 'PARTITION_NO_GROUP'
  /** The unit does not exist or cannot move. */
  | 'PARTITION_MOVE_REFUSED'
  /** The unit is moving elsewhere, or the target group has fewer working replicas than the unit's current group. Retry later. */
  | 'PARTITION_BUSY'
  /** The root group has no leader. Repeat the request. */
  | 'PARTITION_UNAVAILABLE'

export type AdminReply<Type extends keyof AdminCalls = keyof AdminCalls> =
  | { readonly result: AdminCalls[Type]['result'] }
  | { readonly error: { readonly code: AdminErrorCode; readonly message: string } }

export interface UnitPlace {
  readonly unit: string
  readonly group: GroupId
  readonly move: Pick<Move, 'from' | 'to' | 'phase' | 'reason'> | null
  /** Milliseconds since 1970 until which the unit is not moved automatically. */
  readonly restUntilMs: number | null
}

export interface MeasuredLoad {
  readonly writesPerSecond: number | null
  readonly nodeCount: number | null
  readonly dataBytes: number | null
}

export interface UnitSummary extends UnitPlace, MeasuredLoad {}

export interface UnitPage {
  readonly units: readonly UnitSummary[]
  /** The `after` of the next page, or null on the last one. */
  readonly next: string | null
}

export interface GroupSummary extends MeasuredLoad {
  readonly id: GroupId
  /** `unavailable`: it has no leader that answers. `degraded`: a voter is not in sync. `changing`: a replica is being added or removed. */
  readonly state: 'serving' | 'unavailable' | 'degraded' | 'changing' | 'retiring'
  readonly servers: readonly number[]
  readonly leaderId: number | null
  /** The servers whose replica is not in sync with the leader. */
  readonly behind: readonly number[]
  /** Those of `behind` that are connected neither to this group's leader nor to that of the root group. Absent in release 0.9.0. */
  readonly unreachable?: readonly number[]
  readonly unitCount: number
}

export interface PartitionOverview {
  readonly patterns: readonly string[]
  readonly groupsSetting: number | 'auto'
  readonly replicas: number
  /** The root group comes first. */
  readonly groups: readonly GroupSummary[]
  readonly busiestUnits: readonly UnitSummary[]
  /** At most 100 of the `moveCount` units that are being moved. */
  readonly moves: readonly UnitPlace[]
  readonly moveCount: number
  /** Newest first. */
  readonly decisions: readonly Decision[]
}
