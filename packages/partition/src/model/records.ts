/** The replicated records of a partitioned ensemble. Each is stored as JSON in the control table of one group. */
import type { Zxid } from '@quorate/protocol/txn/zxid'

/** Data groups are numbered from 1. A number is never reused. */
export type GroupId = number
/** Holds everything outside the units, the sessions and the placement map. It runs on every server. */
export const rootGroup: GroupId = 0

/** A zxid as Stats show it: the zxid in a group's log plus that group's offset. It only rises when a unit moves. */
export type StatZxid = number

// Records of the root group.

export interface Layout {
  readonly version: 1
  /** The time of its creation. A restored tree gets a new layout, whose groups reuse the numbers of the old one. Default 0. */
  readonly id?: number
  readonly patterns: readonly string[]
  readonly nextGroupId: GroupId
}

export interface GroupRecord {
  readonly id: GroupId
  /** The servers of its first configuration. Only they may start it from empty directories. */
  readonly founders: readonly number[]
  /** The servers that are to run a replica, including one that is still catching up or being removed. */
  readonly hosts: readonly number[]
  /** It takes no more units, and is removed when it is empty. */
  readonly isRetiring?: boolean
  /** The change of replicas in progress. Both servers are in `hosts`. `add` becomes a voter before `remove` is removed. */
  readonly change?: { readonly add?: number; readonly remove?: number }
}

/** Something that the balancer or an operator has begun. */
export interface Decision {
  /** Milliseconds since 1970. */
  readonly atMs: number
  readonly action: 'add-group' | 'retire-group' | 'move-unit' | 'move-leader' | 'move-replica'
  readonly group: GroupId
  /** What was decided and why, in whole sentences. It may contain a unit's path. */
  readonly reason: string
}

export interface Move {
  readonly from: GroupId
  readonly to: GroupId
  /** The root zxid at which the current attempt began. Groups refuse the commands of older attempts. */
  readonly attempt: Zxid
  readonly phase: 'copying' | 'committed' | 'aborted'
  readonly reason: string
  /** The cooldown after the move, during which only an operator or a delete moves the unit. */
  readonly restMs?: number
  /** An earlier attempt may have frozen the source. */
  readonly mayBeFrozen?: boolean
}

/** A unit without a record lives in the root group. */
export interface UnitRecord {
  /** The owner. It changes at the commit point of a move. */
  readonly group: GroupId
  /** The root zxid of this record's last change. */
  readonly changedAt: Zxid
  readonly move?: Move
  /** Milliseconds since 1970 before which only an operator or a delete moves the unit. */
  readonly restUntilMs?: number
}

/** A session without a record has generation 0 and no groups. */
export interface SessionRecord {
  /** Rises with each reconnect. */
  readonly generation: number
  /** The data groups in which it may have written or may own ephemerals. */
  readonly groups: readonly GroupId[]
  /** The root zxid at which it began to close. */
  readonly closingAt?: Zxid
  /** Its client asked for the close, so that client's gateway is running the steps. */
  readonly isCloseRequested?: boolean
}

export interface Checkpoint {
  /** The root zxid at which it was logged. Reply headers carry it. */
  readonly zxid: Zxid
  /** The root zxid from before the positions were sampled. A unit whose record changed later may have moved. */
  readonly mapZxid: Zxid
  /** One committed position per group. A group that could not be reached keeps its previous position. */
  readonly positions: Readonly<Record<GroupId, StatZxid>>
  /**
   * The data groups' positions as zxids of their logs. Checkpoints that releases up to 0.4.0 have stored lack them. Absent too if a group that
   * may have writes has no position.
   */
  readonly zxids?: Readonly<Record<GroupId, Zxid>> | undefined
  /** How many data groups had been removed when the positions were sampled. Default 0. */
  readonly removedGroupCount?: number | undefined
}

// Records of every group.

/**
 * - `staged`: receives the copy. `sealed`: the copy is complete. Neither is visible.
 * - `active`: serves reads and writes. `frozen`: serves reads only.
 * - `released`: belongs to another group, and is being deleted. The root group keeps the top node's name.
 */
export type CopyState = 'staged' | 'sealed' | 'active' | 'frozen' | 'released'

/** Without a record, a unit is active in the root group and absent from a data group. */
export interface CopyRecord {
  readonly state: CopyState
  readonly attempt: Zxid
  /** For a unit that arrived by a move: its previous group, and that group's position when it released the unit. */
  readonly origin?: {
    readonly group: GroupId
    readonly releasedAt: StatZxid
    /** The unit neither changed nor arrived there after this position. Default: `releasedAt`. */
    readonly changedAt?: StatZxid
  }
  /** For a released copy that was served here: its next group, and the position of the release. */
  readonly destination?: { readonly group: GroupId; readonly releasedAt: StatZxid }
  /** For a staged or sealed copy: the pages imported in this attempt. Absent while an earlier copy is being deleted. */
  readonly pageCount?: number
  /** The root group only: just the stub is left. */
  readonly isPurged?: boolean
}

/** Allows a session to write in a data group. */
export interface AttachmentRecord {
  readonly generation: number
  readonly isBlocked?: boolean
}

export function isServed(state: CopyState | undefined): boolean {
  return state === 'active' || state === 'frozen'
}
