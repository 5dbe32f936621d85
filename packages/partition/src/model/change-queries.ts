/** The queries from which a gateway assembles change streams and histories. A replica without a journal refuses them as `invalid`. */
import type { Acl } from '@quorate/protocol/client/acl'
import type { SubtreeHistoryRequest, SubtreePage } from '@quorate/protocol/client/subtree-records'
import type { PastBounds } from '@quorate/replica/access/past-bounds'
import type { DeleteRun } from '@quorate/replica/change-journal/delete-runs'
import type { LatestNode } from '@quorate/replica/change-streams/serving/change-source'
import type { Identity } from '@quorate/tree/acl/identity'
import type { GroupId, StatZxid } from './records.ts'

/** A place in a group's journal: a stamped position, and the number of changes of the next transaction that have been passed. */
export interface GroupPosition {
  readonly zxid: StatZxid
  readonly digestHigh: number
  readonly digestLow: number
  readonly index: number
}

/** Where a stream begins to read a group that was added after its start. */
export const groupBeginning: GroupPosition = { zxid: 0, digestHigh: 0, digestLow: 0, index: 0 }

/** A journal holds markers as JSON, so they are part of the stored format. */
export type Marker =
  /** Its own zxid is the `releasedAt` of the matching arrival. */
  | { readonly type: 'departure'; readonly unit: string; readonly to: GroupId }
  | ArrivalMarker
  /** `quorate recover` has repaired the group, so units may have lost changes. */
  | { readonly type: 'recovery'; readonly unit?: undefined }

export interface ArrivalMarker {
  readonly type: 'arrival'
  readonly unit: string
  readonly from: GroupId
  readonly releasedAt: StatZxid
  /** In the previous group, the unit neither changed nor arrived after this position. */
  readonly changedAt: StatZxid
}

export type Placed<Kind = Marker> = Kind & {
  readonly position: GroupPosition
  readonly timeMs: number
}

/** One incarnation of a node. */
export interface NodeId {
  readonly path: string
  readonly czxid: StatZxid
}

export function nodeKey({ path, czxid }: NodeId): string {
  return `${czxid}${path}`
}

/** The nodes of a page whose unit has left the group since, so that their latest ACLs are known elsewhere. */
export interface DepartedNodes {
  readonly unit: string
  /** The oldest of their changes in the page. */
  readonly after: StatZxid
  readonly nodes: readonly NodeId[]
}

export interface ReaderArgs {
  readonly path: string
  readonly identities: readonly Identity[]
  /** The latest ACLs of departed nodes, by {@link nodeKey}. The page assumes that all others are unchanged. */
  readonly acls: Readonly<Record<string, readonly Acl[]>>
  /** The latest nodes at their paths. */
  readonly latestByPath: Readonly<Record<string, LatestNode>>
  readonly bounds?: PastBounds
}

/** A unit that the root group has reached in a listing, but does not serve. */
export interface ListedUnit {
  readonly unit: string
  /** In a data group, the parent is a placeholder without its ACL. */
  readonly mayListParent: boolean
}

export interface ListingArgs {
  /** The last path that the reader has been sent. */
  readonly listed: string
  /** The listing has also passed the nodes up to this path, which the reader may not see. */
  readonly hiddenUntil?: string | undefined
  /** What the group lists once it has no more changes: nothing, whatever it serves up to the first other unit, or one unit. */
  readonly part: 'none' | 'served' | ListedUnit
}

/** As `hiddenUntil`, it passes all nodes of the unit. No valid name follows U+FFFF. */
export function endOfUnit(unit: string): string {
  return `${unit}/\uFFFF`
}

export interface ChangeQueries {
  /** The present position. Refused as `stale` if the path is in a unit that the group does not serve. */
  changePosition: {
    args: { path: string; withDeletes?: boolean }
    result: { position: GroupPosition; deletes?: readonly DeleteRun[] }
  }
  /**
   * The payload is a `ChangePage`. A stream within a unit stops before that unit's departure. A stream above units stops before an
   * arrival, unless `passed` covers its departure, or its `changedAt` if the previous group is among `removed`.
   */
  readChanges: {
    args: ReaderArgs & {
      scope: number
      from: GroupPosition
      listing: ListingArgs | null
      /** Null unless the stream is above units. */
      passed: Readonly<Record<GroupId, StatZxid>> | null
      removed: readonly GroupId[]
    }
    result: {
      departed: readonly DepartedNodes[]
      /** The page has all changes that the replica has applied. */
      isCaughtUp: boolean
      /** The page has all changes up to this marker. */
      stop?: Placed | undefined
      hiddenUntil?: string | undefined
      /** How the part of the listing has ended, if it has. Units are siblings that come next, with no other node between them. */
      partEnd?: 'complete' | 'unserved' | readonly ListedUnit[] | undefined
    }
  }
  /**
   * The payload is a `HistoryPage` that goes back to the unit's last arrival at most, and has no earlier state. With `stateBefore`, it has
   * only the state before that change. Without `before` or `stateBefore`, it is refused as `stale` unless the path is served.
   */
  readHistory: {
    args: ReaderArgs & { before: readonly number[] | null; limit: number; stateBefore: StatZxid }
    result: { departed: readonly DepartedNodes[]; stop?: Placed | undefined }
  }
  /** The payload is a `SubtreePage` without its `groups`, which are those from which a part of the subtree has arrived since. */
  readSubtreeHistory: {
    args: ReaderArgs & { before: readonly number[] | null } & Pick<
        SubtreeHistoryRequest,
        'sinceMs' | 'wanted'
      >
    result: { departed: readonly DepartedNodes[]; groups: SubtreePage['groups'] }
  }
  /**
   * The markers of the unit and of recoveries after `after`, and those of the nodes' ACLs that this group knows to have changed. The replica
   * first applies everything that is committed. `mayGrow`: more markers may appear, because a move or the filling of a gap is in progress.
   */
  traceUnit: {
    args: DepartedNodes
    result: { markers: readonly Placed[]; mayGrow: boolean } & Pick<
      ReaderArgs,
      'acls' | 'latestByPath'
    >
  }
  /**
   * Waits until something has changed since the previous answer with this ID, or for a few seconds. `units` has the empty string for
   * paths outside the units, and covers all changes up to `position`. Without `units`, anything may have changed.
   */
  awaitChanges: {
    args: { id: string }
    result: { units?: readonly string[]; position: GroupPosition }
  }
}
