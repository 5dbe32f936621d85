/** The read-only views of a replica for four-letter words, metrics and logs. All of them are cheap to obtain. */
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'

/** One client connection, as `cons` lists it. Times are ms on the replica's monotonic clock. */
export interface ConnectionView {
  readonly remoteAddress: string
  readonly remotePort: number
  /** 0n before a session is established. */
  readonly sessionId: SessionId
  readonly sessionTimeoutMs: number
  readonly establishedAtMs: number
  /** Requests that have not been answered yet. */
  readonly outstandingCount: number
  readonly receivedCount: number
  readonly sentCount: number
  /** OpCode of the last request that was answered; undefined before the first. */
  readonly lastOperation: number | undefined
  readonly lastCxid: number
  readonly lastZxid: Zxid
  readonly lastResponseAtMs: number
  readonly lastLatencyMs: number
  readonly latency: LatencyView
  readonly isReading: boolean
  resetStats(): void
}

export interface LatencyView {
  readonly minMs: number
  readonly averageMs: number
  readonly maxMs: number
  readonly count: number
}

/** Counters of the whole server since its start or the last `srst`. */
export interface ServerView {
  readonly latency: LatencyView
  readonly receivedCount: number
  readonly sentCount: number
  readonly outstandingCount: number
  readonly lastZxid: Zxid
  /** As `Node count` shows it: the root counts twice, once as "" and once as "/". */
  readonly nodeCount: number
  /** Bytes of all paths and data. */
  readonly approximateDataSize: number
  readonly ephemeralCount: number
  readonly watchCount: number
  /** Includes this server's local sessions. */
  readonly sessionCount: number
  /** Excludes local sessions. Default: `sessionCount`. */
  readonly globalSessionCount?: number
  /** The sessions that only this server knows. Default: 0. */
  readonly localSessionCount?: number
  readonly lastReplyBytes: number
  readonly minReplyBytes: number
  readonly maxReplyBytes: number
}

/** Monotonic counters, keyed by their names in Apache ZooKeeper's `mntr` (without `zk_`). */
export type Counters = Readonly<Record<string, number>>

/** Session ids by the time (monotonic ms) of their expiry bucket. */
export type SessionIdsByExpiry = ReadonlyMap<number, readonly SessionId[]>

/** Sessions and the ephemerals of each, for `dump`. */
export interface SessionsView {
  /** The global sessions. Undefined if another server is responsible for expiring them. */
  readonly sessionIdsByExpiryMs: SessionIdsByExpiry | undefined
  /** The local sessions. Undefined if this server does not create any. */
  readonly localSessionIdsByExpiryMs: SessionIdsByExpiry | undefined
  /** The global sessions and their timeouts. Available on every server. */
  readonly timeoutMsBySessionId: ReadonlyMap<SessionId, number>
  readonly ephemeralPathsBySessionId: ReadonlyMap<SessionId, readonly string[]>
}

export interface WatchesView {
  readonly connectionCount: number
  readonly pathCount: number
  readonly watchCount: number
  /**
   * Data watches only, as in Apache ZooKeeper's `wchc` and `wchp`. Iterate once. The entries are produced lazily, because there may be
   * millions. A watch that is set or removed during the iteration may or may not appear.
   */
  readonly pathsBySessionId: Iterable<readonly [SessionId, Iterable<string>]>
  readonly sessionIdsByPath: Iterable<readonly [string, readonly SessionId[]]>
  /** Does a slice of the work that reading the counts would do at once after connections have closed. Returns whether more remains. */
  sweep(): boolean
}
