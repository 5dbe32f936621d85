/**
 * What gateways and the controller ask of a group. A command is decided by the group's leader and logged, and is idempotent. A query
 * is answered by the replica that receives it.
 */
import type { OutcomeQuestion } from '@quorate/protocol/client/outcome-records'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { LogCursor, LogPageHead } from '@quorate/replica/persistence/log-page'
import type { StepRefusal } from '@quorate/replica/requests/subtree-plan'
import type { LockParentRange, LockParents } from '@quorate/replica/monitoring/lock-parents'
import type { Identity } from '@quorate/tree/acl/identity'
import type { LogPoint } from '../backup/cut-record.ts'
import type { EnsembleHealth } from '../health/ensemble-health.ts'
import type { ChangeQueries } from './change-queries.ts'
import type { Checkpoint, Decision, GroupId, GroupRecord, StatZxid } from './records.ts'

/** A session id as `formatSessionId` writes it. */
export type SessionKey = string

/** Each entry gives the arguments of a call and its result. */
export interface RootCommands {
  initialise: { args: { patterns: readonly string[] }; result: {} }
  addGroup: { args: { id: GroupId; founders: readonly number[] }; result: {} }
  /** Keeps the stored founders. Refused as `stale` unless the stored record equals `previous`. */
  updateGroup: { args: { record: GroupRecord; previous?: GroupRecord }; result: {} }
  /** The group has had a leader. Clears its founders. */
  markFounded: { args: { id: GroupId }; result: {} }
  retireGroup: { args: { id: GroupId }; result: {} }
  recordDecision: { args: { decision: Decision }; result: {} }
  removeGroup: { args: { id: GroupId }; result: {} }
  /** Raises the session's generation. `ticket` is the root zxid of the command. */
  resumeSession: {
    args: { session: SessionKey }
    result: { generation: number; groups: readonly GroupId[]; ticket: Zxid }
  }
  recordAttachment: {
    args: { session: SessionKey; generation: number; group: GroupId }
    result: { ticket: Zxid }
  }
  /** Marks the session as closing, which blocks its writes in the root group. */
  beginClose: {
    args: { session: SessionKey; generation: number }
    result: { groups: readonly GroupId[]; closingAt: Zxid }
  }
  finishClose: { args: { session: SessionKey }; result: {} }
  checkpoint: { args: Omit<Checkpoint, 'zxid'>; result: {} }
  /**
   * Records the intent. The controller carries it out. A move to the root group replaces another move that has not been committed.
   * With `ifChangedAt`, it is refused as `stale` unless the unit's record has that `changedAt`, or 0 for no record.
   */
  beginMove: {
    args: { unit: string; to: GroupId; reason: string; restMs: number; ifChangedAt?: Zxid }
    result: {}
  }
  /** Replaces the given attempt. Only the caller that receives the result may use the new one. */
  renewMove: { args: Attempt; result: { attempt: Zxid } }
  /** Records the sessions as attached to the move's target. The attempt must not commit if any of them is `closing`. */
  attachOwners: {
    args: Attempt & { sessions: readonly SessionKey[] }
    result: { closing: readonly SessionKey[] }
  }
  commitMove: { args: Attempt; result: {} }
  /** Begins a last attempt, which only thaws the source. */
  abortMove: { args: Attempt; result: {} }
  finishMove: { args: Attempt; result: {} }
  /** Removes the records of a unit that has been deleted. */
  forgetUnit: { args: { unit: string; changedAt: Zxid }; result: {} }
}

/** One attempt to move a unit. See `Move.attempt`. */
export interface Attempt {
  readonly unit: string
  readonly attempt: Zxid
}

/** The steps of a move in its source and its target. */
export interface CopyCommands {
  /** Prepares an empty copy. While `isStaged` is false, each call deletes a slice of an earlier copy. */
  stage: { args: Attempt; result: { isStaged: boolean } }
  /** The payload is a page from `exportPage`. An attempt's pages are numbered from 0. */
  importPage: { args: Attempt & { page: number }; result: {} }
  freeze: { args: Attempt; result: { frozenAt: StatZxid } }
  /** Also fences the earlier attempts. */
  thaw: { args: Attempt; result: {} }
  seal: { args: Attempt & { pageCount: number }; result: {} }
  /** Continues the copy of the attempt `previous` in a new attempt. */
  unseal: { args: Attempt & { previous: Zxid }; result: {} }
  /** `releasedAt` is absent once the source has been purged, which happens only after the activation. */
  release: { args: Attempt & { to: GroupId }; result: { releasedAt?: StatZxid } }
  /** `changedAt` is from the source's `unitDigest`, if the caller has asked for that. */
  activate: {
    args: Attempt & { from: GroupId; releasedAt: StatZxid; changedAt?: StatZxid | undefined }
    result: {}
  }
  /** Deletes a slice of a copy that is not served, unless it belongs to a later attempt. */
  purge: { args: Attempt; result: { isDone: boolean } }
}

export interface CopyQueries {
  /**
   * The next page of the export `id`, as the payload, if anything is left to send. Sequence 0 starts the export, and ends any other one
   * of the unit. Refused as `stale` if the export is unknown here or `sequence` is not the next number. An export ends when the unit is
   * no longer served, or after a minute without a query.
   */
  exportPage: {
    args: { unit: string; id: number; sequence: number }
    /** `remainingCount` is exact once every node has been sent once (`isWalked`). It is 0 only if the pages so far equal the unit at `position`. */
    result: { remainingCount: number; isWalked: boolean; position: StatZxid }
  }
  endExport: { args: { unit: string; id: number }; result: {} }
  /** Refused as `busy` unless this replica's copy is frozen or sealed in this attempt, from start to end of the computation. */
  unitDigest: {
    args: Attempt
    /** The unit has neither changed nor arrived here after `changedAt`. */
    result: {
      digest: string
      nodeCount: number
      owners: readonly SessionKey[]
      changedAt: StatZxid
    }
  }
  /** The copies that have not been activated here. See `incomingCopies`. */
  incomingCopies: { args: {}; result: { copies: readonly Attempt[] } }
}

export interface GroupCommands {
  attach: { args: { session: SessionKey; generation: number; ticket: Zxid }; result: {} }
  block: { args: { session: SessionKey; closingAt: Zxid }; result: {} }
  /** Deletes the session's ephemerals and its record. */
  cleanUp: { args: { session: SessionKey; closingAt: Zxid }; result: {} }
  /** Refuses all changes until `resumeWrites`, the end of the leader's term, or `durationMs`. For a consistent backup. */
  pauseWrites: { args: { id: string; durationMs: number }; result: { pausedAt: StatZxid } }
  /** Refused as `stale` if the pause has ended early. Nothing has changed since `pausedAt`. */
  resumeWrites: { args: { id: string }; result: { pausedAt: StatZxid } }
  /** Makes the writes of clients fail with NotReadOnly, durably, or ends that. For a merge. */
  stopWrites: { args: { isStopped: boolean }; result: {} }
}

/** A replica has at most one image open. See `ImageQueries`. */
export interface BackupQueries {
  /** Refused as `busy` while another image of this replica is open. */
  openImage: { args: { id: string }; result: { position: StatZxid; point: LogPoint } }
  /** The next bytes, as the payload. The last page closes it. */
  readImage: { args: { id: string; offset: number }; result: { hasMore: boolean } }
  /** Renews the lease of an image that is not being read yet. */
  keepImage: { args: { id: string }; result: {} }
  closeImage: { args: { id: string }; result: {} }
}

export interface UnitLoad {
  readonly unit: string
  /** Writes applied at this replica since it started. */
  readonly writeCount: number
  readonly nodeCount: number
  readonly dataBytes: number
}

export interface GroupStatus {
  readonly serverId: number
  /** Undefined during an election. */
  readonly leaderId: number | undefined
  readonly epoch: number
  readonly position: StatZxid
  /** The position as a zxid of the group's log. */
  readonly zxid: Zxid
  readonly voters: readonly number[]
  readonly observers: readonly number[]
  /** Known to the leader only. */
  readonly caughtUp: readonly number[]
  /** The leader and the members that are connected to it. Known to the leader only, and absent in release 0.9.0. */
  readonly connected?: readonly number[]
  readonly nodeCount: number
  readonly ephemeralCount: number
  readonly watchCount: number
  readonly dataBytes: number
  /** Writes applied at this replica since it started. */
  readonly writeCount: number
}

export interface GroupQueries {
  status: { args: {}; result: GroupStatus }
  /** Only the root group's leader answers. */
  health: { args: {}; result: EnsembleHealth }
  /** The served units, busiest first. Sizes may be a few seconds old. */
  unitLoads: { args: { countMax: number }; result: { units: readonly UnitLoad[] } }
  /** Changes the members of a data group by one ordinary reconfiguration. */
  changeMember: { args: { serverId: number; role: 'voter' | 'observer' | 'none' }; result: {} }
  /** Keeps this replica from standing in an election in the next two ticks. Zab needs it to reach a chosen successor. */
  giveWay: { args: {}; result: {} }
  /** Refused unless this replica leads. */
  transferLeadership: { args: { to: number; isStopping?: boolean }; result: {} }
  /** The next committed transactions of this replica's log, as the payload. */
  readLog: { args: { after: LogCursor }; result: LogPageHead }
  /** The nodes below `path` in the units that this group serves, without the units' top nodes. */
  countBelow: { args: { path: string }; result: { count: number } }
  /** The session's ephemerals in the units that this group serves. */
  ephemeralsOf: { args: { session: SessionKey }; result: { paths: readonly string[] } }
  /** The nodes that may be locks, also in the copies that this group does not serve. Unknown to release 0.9.0 and earlier. */
  lockParents: { args: LockParentRange; result: LockParents }
}

/** The parts of Quorate's protocol extensions that a group answers. */
export interface ExtensionQueries {
  /** The payload is an `outcomesResponse`. `after` and `zxid` are zxids of this group's log. Only the root group has open sessions. */
  outcomes: {
    args: { session: SessionKey; questions: readonly OutcomeQuestion[] }
    result: { isOpen: boolean; zxid: Zxid }
  }
  /** Whether the identities have one of the permissions, or the node does not exist. Refused as `stale` unless the path is served. */
  permits: {
    args: { path: string; perms: number; identities: readonly Identity[] }
    result: { isPermitted: boolean }
  }
  /** One step of a recursive delete; see `planStep`. The payload is its multi. Refused as `stale` unless the path is served. */
  planDelete: {
    args: {
      xid: number
      path: string
      version: number
      limit: number
      resumeAt: string
      keepsRoot: boolean
      identities: readonly Identity[]
    }
    result: { lastPath: string } | { boundary: string } | StepRefusal
  }
}

export interface Commands extends RootCommands, GroupCommands, CopyCommands {}
export type CommandName = keyof Commands
export interface Calls
  extends Commands, GroupQueries, CopyQueries, BackupQueries, ExtensionQueries, ChangeQueries {}
export type CallName = keyof Calls

/**
 * - `unavailable`: the group has no leader, or the channel was lost. The outcome is unknown; repeat the call.
 * - `busy`: nothing changed; repeat the call later.
 * - `stale`: the attempt or ticket is too old.
 * - `moved`: the session has reconnected elsewhere. `closed`: the session is closing or gone.
 * - `invalid`: the call can never succeed as it is.
 */
export type Refusal = 'unavailable' | 'busy' | 'stale' | 'moved' | 'closed' | 'invalid'

/** `Outcome<never>` is a refusal of any call. */
export type Outcome<Name extends CallName> =
  /** `payload` carries bulk bytes, such as a page of nodes. */
  | {
      readonly ok: true
      readonly value: Calls[Name]['result']
      readonly payload?: Uint8Array
    }
  | { readonly ok: false; readonly refusal: Refusal; readonly message: string }

/** Error codes with which a group answers a client's request on a lane. The gateway never passes them to a client. */
export const LaneError = {
  /** The unit is frozen or not here, writes are paused, or an earlier request on the lane was refused. Nothing happened. */
  retry: -601,
  /** The request would delete a unit's top node, which only the root group can do. Nothing happened. */
  mustReturn: -602,
  /** The session's close needs the steps of `closeSession`. Nothing happened. */
  mustCloseInSteps: -603,
} as const
