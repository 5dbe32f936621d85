/** The state and the identity of a session. */
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { ServerAddress } from '../connection/server-address.ts'

/** The state of a client's session. */
export type SessionState =
  /** There is no session: no call has been made yet, or the last calls reached no server. */
  | 'idle'
  /** The client is making the session's first connection. */
  | 'connecting'
  | 'connected'
  /** The connection was lost and the client is reconnecting. The session may still be alive. */
  | 'disconnected'
  /** The session has ended, and its ephemeral nodes and watches are gone. This state is final unless `onExpired` renews the session. */
  | 'expired'
  /** The client was closed. This state is final. */
  | 'closed'

/** The payload of the `state` event. */
export interface StateChange {
  readonly state: SessionState
  /** The connected server, if the state is `'connected'`. A later move changes `ZooKeeper.server` without another event. */
  readonly server?: ServerAddress
  /** Why the connection or the session was lost. If the state is `'expired'`, it is a `SessionLoss`. */
  readonly cause?: unknown
}

/** The ID and password with which another client can take over a session. */
export interface SessionIdentity {
  readonly id: SessionId
  readonly password: Uint8Array
}

export function hasEnded({ state }: { readonly state: SessionState }): boolean {
  return state === 'expired' || state === 'closed'
}
