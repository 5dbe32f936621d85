/** The facts that a server needs to explain ended sessions and slow requests. An observer never changes what the replica does. */
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { ClientConnection } from '../connection/client-connection.ts'
import type { FrontConnection } from '../front/front-connection.ts'
import type { RequestTracer } from '../front/request-tracer.ts'
import type { ReleaseReason } from '../hold/release-reason.ts'

/** How a connection ended while its session lived. */
export type Disconnection =
  /** The client or the network closed it. */
  | { readonly kind: 'lost' }
  /** This server closed it, and logged `code` and `reason`. */
  | { readonly kind: 'dropped'; readonly code: string; readonly reason: string }
  /** This server lost or changed its role. There is no `reason` if it is stopping, or does not hold connections. */
  | { readonly kind: 'term-ended'; readonly reason?: ReleaseReason }

/** Where the leader believes that a session is. */
export type SessionHolder =
  | { readonly kind: 'here' }
  /** No client has used the session since this leader was elected. */
  | { readonly kind: 'nobody' }
  | { readonly kind: 'learner'; readonly serverId: number; readonly reportedAtMs: number }

export interface SessionEnding {
  readonly id: SessionId
  readonly timeoutMs: number
  readonly isLocal: boolean
  /** False if the client asked to close the session. */
  readonly isExpired: boolean
  /** Known only to the leader. */
  readonly holder?: SessionHolder | undefined
}

/** Times are milliseconds on the replica's monotonic clock. */
export interface AnsweredRequest {
  /** OpCode */
  readonly type: number
  readonly receivedAtMs: number
  /** When it was passed to the engine. Undefined for a request that this server answers by itself. */
  readonly submittedAtMs?: number | undefined
}

export interface ServiceObserver {
  /** The latency from which {@link requestSlow} is called; Infinity for never. */
  readonly slowRequestMs: number
  readonly tracer?: RequestTracer | undefined
  requestSlow(connection: FrontConnection, request: AnsweredRequest, answeredAtMs: number): void
  sessionConnected(connection: ClientConnection): void
  /** The connection has been kept through a leader change, and this many of its writes are submitted again. */
  sessionResumed?(connection: ClientConnection, resentWriteCount: number): void
  sessionDisconnected(connection: ClientConnection, how: Disconnection): void
  /**
   * Called before the session's ephemeral nodes are deleted and its connection is closed.
   * @param connection its open connection to this server, if it has one
   */
  sessionEnding(ending: SessionEnding, connection: ClientConnection | undefined): void
}
