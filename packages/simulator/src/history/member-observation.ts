/**
 * Observations from processes that use the membership recipes: see `client/member-client.ts`. A process learns some of this from events
 * that fire when watches are re-registered. Those events have no zxid, and can reflect a newer state than the client's own zxid. No
 * observation reflects more than is committed when it is reported.
 */
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'

/** A process starts to maintain a node with this value. If the value is undefined, any value is acceptable. */
export interface NodeWanted {
  readonly type: 'nodeWanted'
  readonly client: string
  readonly path: string
  readonly value: string | undefined
  /** Whether the node is deleted, at the latest, when its session ends. */
  readonly isEphemeral: boolean
}

/** The recipe reports that the node exists with this value. */
export interface NodeHeld {
  readonly type: 'nodeHeld'
  readonly client: string
  readonly path: string
  readonly value: string
  /** The last transaction that the client had seen then. */
  readonly zxid: Zxid
}

/** A process starts to release the node. */
export interface NodeLeaving {
  readonly type: 'nodeLeaving'
  readonly client: string
  readonly path: string
}

/**
 * The recipe reports that the node is deleted. `session` is the session in which the release began. It is undefined if the session has
 * changed since, or if the node will be deleted later.
 */
export interface NodeLeft {
  readonly type: 'nodeLeft'
  readonly client: string
  readonly path: string
  readonly session: SessionId | undefined
}

/** A process starts to query the current children of a node. */
export interface LookBegun {
  readonly type: 'lookBegun'
  readonly client: string
  readonly parent: string
}

/** The children of a node as a recipe reports them. Values are keyed by path, or by value if the recipe reports no paths. */
export interface Looked {
  readonly type: 'looked'
  readonly client: string
  readonly parent: string
  readonly values: ReadonlyMap<string, string>
  /** Whether this answers the process's last query, and so must be at least as recent as that query. */
  readonly isAnswer: boolean
}

/** A process was assigned items exclusively, through locks held by this session. */
export interface ShareTaken {
  readonly type: 'shareTaken'
  readonly client: string
  readonly session: SessionId
  readonly items: readonly string[]
  /** The fencing token of each item, in the same order. */
  readonly tokens: readonly Zxid[]
  readonly zxid: Zxid
}

/** A process releases items that it was assigned. */
export interface ShareEnded {
  readonly type: 'shareEnded'
  readonly client: string
  /** Default: all of them. */
  readonly items?: readonly string[]
}

/** A process received a configuration, or found it in the configuration's history. The value is JSON. */
export interface ConfigSeen {
  readonly type: 'configSeen'
  readonly client: string
  readonly value: string
  /** Undefined if the recipe does not report a version. */
  readonly version: number | undefined
  /** Whether the recipe reports it as the current configuration. */
  readonly isPresent: boolean
}

/** The recipe reports that it wrote a configuration. */
export interface ConfigWritten {
  readonly type: 'configWritten'
  readonly client: string
  readonly value: string
  readonly version: number
}

/** A process found a barrier set, or removed, at some time after it had seen transaction `from`. */
export interface BarrierReported {
  readonly type: 'barrierTold'
  readonly client: string
  readonly path: string
  readonly isUp: boolean
  readonly from: Zxid
}

/** A process has entered a double barrier. */
export interface BarrierEntered {
  readonly type: 'barrierEntered'
  readonly client: string
  readonly path: string
  readonly memberCount: number
}

/** A process has left a double barrier, together with all other members. */
export interface BarrierLeft {
  readonly type: 'barrierLeft'
  readonly client: string
  readonly path: string
  readonly session: SessionId
  /** The last transaction that the process had seen when it began to leave. */
  readonly from: Zxid
}

/** A process has started a scheduled job, or was told that the firing belongs to another. It tries each key once under one `id`. */
export interface Fired {
  readonly type: 'fired'
  readonly client: string
  readonly id: string
  readonly path: string
  /** Undefined if a call by period has lost. */
  readonly key: string | undefined
  readonly hasRun: boolean
}

/** What a process sees after a period without changes. */
export interface Rested {
  readonly type: 'rested'
  readonly client: string
  /** Keyed by parent and then by path or value, as in {@link Looked}. A value is undefined if the recipe does not expose it. */
  readonly views: ReadonlyMap<string, ReadonlyMap<string, string | undefined>>
  /** The items assigned to the process. Undefined if it does not participate. */
  readonly items: readonly string[] | undefined
  /** The configuration as JSON; undefined when it has none. */
  readonly config: string | undefined
}

/** The process was killed, or restarts with a new client. */
export interface MemberEnded {
  readonly type: 'memberEnded'
  readonly client: string
}

export type MemberObservation =
  | NodeWanted
  | NodeHeld
  | NodeLeaving
  | NodeLeft
  | LookBegun
  | Looked
  | ShareTaken
  | ShareEnded
  | ConfigSeen
  | ConfigWritten
  | BarrierReported
  | BarrierEntered
  | BarrierLeft
  | Fired
  | Rested
  | MemberEnded
