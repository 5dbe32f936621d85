/** The options of a client and of its calls. */
import type { Acl } from '@quorate/protocol/client/acl'
import type { ChangeListener } from './watches/change.ts'
import type { CallOptions } from './calls/call.ts'
import type { AbortSignalLike } from './calls/calls-by-signal.ts'
import type { CreateOptions as NodeOptions } from './nodes/create-options.ts'
import type { AsyncSaslMechanism, SaslMechanism } from './auth/sasl.ts'
import type { SessionIdentity } from './session/session-state.ts'
import type { ClientCodec } from './codecs/codecs-by-path.ts'

/** The options that each view of a session can set for itself. */
export interface ViewOptions<C extends ClientCodec> {
  /** How values are converted to and from bytes, for all nodes or by path. Default: `'utf8'`. */
  readonly codec?: C
  /**
   * The deadline in milliseconds for calls that do not set one. By default a call waits until the session ends. A view inherits its
   * parent's value.
   */
  readonly deadlineMs?: number
  /**
   * The ACL of every node that is created without one, including parents and the nodes of transactions and recipes. A view inherits its
   * parent's value. Default: `openAcl`, which grants all permissions to every client.
   */
  readonly defaultAcl?: readonly Acl[]
}

/** The options of a client, except for `onExpired`. */
export interface ClientOptions<C extends ClientCodec> extends ViewOptions<C> {
  /** The session timeout to request, in milliseconds. The server adjusts it to its own minimum and maximum. Default: 30,000. */
  readonly timeout?: number
  /** What `quorate top` and the console call this client, such as `billing-worker`. At most 64 characters. Apache ZooKeeper ignores it. */
  readonly name?: string
  /** Whether to accept a read-only server, which has lost contact with the quorum. See `ZooKeeper.isReadOnly`. Default: false. */
  readonly readOnly?: boolean
  /**
   * Whether to keep the server list in sync with the ensemble's membership. The client then uses new members and stops using removed ones.
   * When the ensemble grows, some clients move to balance the load. Default: false.
   *
   * The configuration must include client ports (`server.1=host:2888:3888;2181`), and the client must be allowed to read
   * `/zookeeper/config`. With `tls`, those ports must accept TLS (`client.portUnification`).
   */
  readonly followConfig?: boolean
  /** A session to take over from another client, as returned by that client's `handOver()`. */
  readonly session?: SessionIdentity
  /** The SASL mechanism that authenticates each connection before any other request is sent. */
  readonly sasl?: SaslMechanism | AsyncSaslMechanism
  /**
   * The maximum number of calls that may wait for a reply. Further calls are rejected with `Overloaded`. Await `ZooKeeper.drained` in
   * loops that issue calls faster than the server answers them. Default: 131,072.
   */
  readonly pendingMax?: number
  /**
   * The maximum total size of pending requests, in bytes. The call that crosses the limit is accepted, and further calls are rejected with
   * `Overloaded`. Default: 64 MiB.
   */
  readonly pendingBytesMax?: number
  /**
   * The maximum size of a request, in bytes. A larger request is rejected with `RequestTooLarge` and is not sent. Set it to the server's
   * `jute.maxbuffer`. Default: 1,048,575.
   */
  readonly requestBytesMax?: number
  /**
   * The maximum size of a reply, in bytes, up to 2,147,483,647. A larger reply fails its call with `ReplyTooLarge`, and the connection
   * stays open. Default: 128 MiB.
   */
  readonly replyBytesMax?: number
}

export const timeoutMsDefault = 30_000
export const pendingMaxDefault = 131_072
export const pendingBytesMaxDefault: number = 64 * 1024 * 1024
export const replyBytesMaxDefault: number = 128 * 1024 * 1024

/** The options of `create`. */
export interface CreateOptions extends NodeOptions, CallOptions {
  /**
   * Recreates this ephemeral node, with the value that this client last wrote, when a new session replaces an expired one (see
   * `onExpired`). Cannot be combined with `sequential` or `protected`.
   */
  readonly keep?: boolean
  /** Also creates any missing ancestors. They are persistent and empty, and have the same ACL as the node. */
  readonly createParents?: boolean
  /**
   * Prefixes the name with a unique ID (`_c_<uuid>-`, as Curator does). If the connection is lost before the reply arrives, the client
   * finds the node by this ID, and the call resolves instead of failing with `applied: 'unknown'`. If another client deletes the node
   * before it is found, it is created again.
   */
  readonly protected?: boolean
}

/** The options of a read. */
export interface ReadOptions extends CallOptions {
  /**
   * The consistency of the read.
   *
   * - `'local'` (default): the state of the connected server. It is never older than what this client has already seen, but may be older
   *   than what other clients have seen.
   * - `'linearizable'`: includes every write that was acknowledged to any client before the call. Quorate confirms this with a quorum and
   *   writes nothing to its log. On Apache ZooKeeper the client sends a `sync` before the read. That can return stale data if a partitioned
   *   leader does not yet know that it has been replaced.
   */
  readonly read?: ReadLevel
}

/** The consistency of a read. See {@link ReadOptions.read}. */
export type ReadLevel = 'local' | 'linearizable'

/** The options of a read that can set a watch. */
export interface WatchOptions extends ReadOptions {
  /**
   * Sets a one-shot watch for the next change of the data that is read. The change is emitted as a `change` event. If you pass a function,
   * it is called as well. The server sets the watch atomically with the read, so no change is missed.
   */
  readonly watch?: boolean | ChangeListener
}

/** The option that makes a write conditional. */
export interface VersionOptions {
  /** The version that the node must have. Default: -1, which matches any version. */
  readonly version?: number
}

/** The options of a write that can depend on the node's version. */
export type SetOptions = VersionOptions & CallOptions

/** The options of `delete`. */
export interface DeleteOptions extends SetOptions {
  /** Deletes the node's descendants first. This is atomic only if the subtree fits in one transaction. */
  readonly recursive?: boolean
  /**
   * The maximum number of nodes in one transaction of a recursive delete. A transaction is also limited to 512 KiB of paths. Default:
   * 1,000.
   */
  readonly batchSize?: number
  /** Called repeatedly during a recursive delete: first while the subtree is listed or counted, then after each transaction. */
  readonly onProgress?: (progress: DeleteProgress) => void
}

/** The progress of a recursive delete. */
export interface DeleteProgress {
  /** The nodes found so far, including those already deleted. */
  readonly found: number
  /** The nodes deleted so far. */
  readonly deleted: number
}

/** The options of `addWatch`. */
export interface AddWatchOptions extends CallOptions {
  /** Also watches all descendants. A recursive watch reports each node's creation and deletion instead of `nodeChildrenChanged`. */
  readonly recursive?: boolean
  /** Called for each change, in addition to the client's `change` event. */
  readonly listener?: ChangeListener
}

/** The options of `watch`. */
export interface WatchStreamOptions {
  /** Also watches all descendants. A recursive watch reports each node's creation and deletion instead of `nodeChildrenChanged`. */
  readonly recursive?: boolean
  /** Aborting the signal removes the watch and ends the stream with `Aborted`. */
  readonly signal?: AbortSignalLike
}

/** The options of `removeWatches`. */
export interface RemoveWatchesOptions extends CallOptions {
  /** The type of watch to remove. Default: `'any'`. */
  readonly type?: 'any' | 'children' | 'data' | 'persistent' | 'persistentRecursive'
}

/** The options of `reconfig`. */
export interface ReconfigOptions extends CallOptions {
  /** The servers to add or change, separated by commas: `server.4=host:2888:3888:participant;2181`. */
  readonly joining?: string
  /** The IDs of the servers to remove, separated by commas. */
  readonly leaving?: string
  /** The complete new membership, in the format of `joining`. Cannot be combined with `joining` or `leaving`. */
  readonly members?: string
  /** Applies the change only if the active configuration has this version. Default: any version. */
  readonly version?: number
}
