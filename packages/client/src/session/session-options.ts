/** The options, initial state and listener of a session. */
import type { SetWatches2Request, WatcherEvent } from '@quorate/protocol/client/client-records'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Credential } from '../auth/credential.ts'
import type { Call } from '../calls/call.ts'
import type { ConnectionLimits } from '../connection/connection.ts'
import type { XidSequence } from '../connection/xid-sequence.ts'
import type { OpenCalls } from '../calls/open-calls.ts'
import type { PendingLimits } from '../calls/pending-bound.ts'
import type { AsyncSaslMechanism, SaslMechanism } from '../auth/sasl.ts'
import type { SeenZxids } from './seen-zxids.ts'
import type { ServerAddress } from '../connection/server-address.ts'
import type { ServerList } from '../connection/server-list.ts'
import type { SessionIdentity, StateChange } from './session-state.ts'
import type { LastWrites } from '../calls/unresolved-writes.ts'
import type { WantedWatches } from '../watches/watch-intent.ts'
import type { ZooKeeperError } from '../zookeeper-error.ts'

export interface SessionOptions extends ConnectionLimits, PendingLimits {
  /** The session timeout to ask for; the server has its own bounds. */
  readonly timeoutMs: number
  /** Whether to accept a read-only server. */
  readonly acceptsReadOnly: boolean
  readonly name?: string | undefined
  /** The DNS name whose SRV records list the servers. */
  readonly srvName?: string | undefined
  readonly sasl: SaslMechanism | AsyncSaslMechanism | undefined
  /** An existing session to take over. */
  readonly identity: SessionIdentity | undefined
}

/** The watches to restore on a new connection. */
export interface WatchSource extends WantedWatches {
  setWatches(relativeZxid: Zxid): Iterable<SetWatches2Request>
}

/** A session that replaces a lost one. */
export interface Successor {
  inherit(reads: readonly Call[]): void
}

export interface SessionListener {
  stateChanged(change: StateChange): void
  /** A client that was connected before cannot log in. It keeps trying. */
  loginFailed(error: ZooKeeperError): void
  /** A server has accepted a connection, but neither granted nor rejected the session. */
  turnedAway(server: ServerAddress): void
  /** The session was lost with unanswered writes whose outcomes the servers may know. The listener must settle them. */
  leftWrites(writes: LastWrites): void
  /** The session that has replaced this one, if any. It resends the pending reads. */
  successor(): Successor | undefined
  /** False if a persistent watch has a listener that learns of gaps only from state changes. */
  canReportGap(): boolean
  /** A move may have cost the persistent watches some events. */
  reportGap(): void
  notified(event: WatcherEvent, zxid: Zxid | undefined): void
}

/** The initial state of a session: the servers, and what it inherits from the previous session. */
export interface SessionStart {
  readonly servers: ServerList
  /** Shared across sessions, so that an xid identifies one request of the client. */
  readonly xids: XidSequence
  readonly credentials: readonly Credential[]
  readonly seen: SeenZxids
  /** Whether the client had a session before. If so, a refused login is final only once every server has rejected the client. */
  readonly isRenewal: boolean
  /** Where the calls of the session are counted until they are settled. */
  readonly openCalls: OpenCalls
}
