/** Hooks for tracing calls, connections and sessions. */
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { StateChange } from './session/session-state.ts'
import type { ServerAddress } from './connection/server-address.ts'
import type { ZooKeeperError } from './zookeeper-error.ts'

/** A request, as reported to a tracer. */
export interface TracedCall {
  /** The operation's name in the protocol, such as `create` or `getData`. */
  readonly op: string
  /** The path that the caller passed. Undefined for calls without a path. */
  readonly path: string | undefined
  readonly sessionId: SessionId | undefined
  /** The server that was connected when the call was made, if any. */
  readonly server: ServerAddress | undefined
}

/** A connection attempt, an established connection or a lost connection, as reported to a tracer. */
export interface TracedConnection {
  readonly type: 'dialing' | 'connected' | 'lost'
  readonly server: ServerAddress
  readonly sessionId: SessionId | undefined
  readonly cause?: unknown
}

/** A change of a session's state, as reported to a tracer. */
export interface TracedState extends StateChange {
  readonly sessionId: SessionId | undefined
}

/** Receives trace events. Its methods run synchronously inside the client, so they must not throw or call the client. */
export interface Tracer {
  /** Whether calls are being traced. While it is false, `callStarted` is not called. */
  readonly isActive: boolean
  /** Called when a call is made. @returns a function that the client calls when the call settles, with `SESSION/XID` if it was sent */
  callStarted(call: TracedCall): (error?: ZooKeeperError, requestId?: string) => void
  connectionChanged(change: TracedConnection): void
  stateChanged(change: TracedState): void
}
