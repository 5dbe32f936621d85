/** What the checkers see of connections at a server's end. A client may have left a connection long before its server notices. */
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { ReleaseReason } from '@quorate/replica/hold/release-reason'

interface ServerMoment {
  readonly server: string
  readonly connection: number
}

/** A server's process has accepted a client's connection. */
export interface Accepted extends ServerMoment {
  readonly type: 'accepted'
  readonly client: string
}

/** A server has given a connection its session. */
export interface Attached extends ServerMoment {
  readonly type: 'attached'
  readonly session: SessionId
  readonly timeoutMs: number
  /** Whether the server is configured to hold connections between terms. */
  readonly isHoldable: boolean
}

/** A real client has received the acceptance of every credential that it has sent on a connection. */
export interface LoggedIn {
  readonly type: 'loggedIn'
  readonly client: string
}

/** A real client has received a frame that shows only that its server is alive: an event without a type, or a window notice. */
export interface HeartbeatReceived {
  readonly type: 'heartbeatReceived'
  readonly client: string
}

/** The autopilot agent in a server's process has connected or disconnected. Its messages do not cross the network. */
export interface AgentLinked {
  readonly type: 'agentLinked'
  readonly server: string
  readonly session: SessionId
  readonly isConnected: boolean
}

/** A server serves a connection again that it has held since an earlier term. */
export interface Resumed extends ServerMoment {
  readonly type: 'resumed'
}

/** A server is about to close a connection because a term has ended. */
export interface Released extends ServerMoment {
  readonly type: 'released'
  readonly reason: ReleaseReason | undefined
}

/** A server has written to a client's connection. */
export interface ServerSent extends ServerMoment {
  readonly type: 'serverSent'
}

/** A client's connection has ended at the server. The end of the server's process is reported only as `serverEnded`. */
export interface ServerClosed extends ServerMoment {
  readonly type: 'serverClosed'
  /** Whether the client or the network ended it. */
  readonly isLost: boolean
}

/** A server is about to close a client's connection, and has logged this code. */
export interface Dropped extends ServerMoment {
  readonly type: 'dropped'
  readonly code: string
}

/** A server has read bytes on a link between a leader and a learner. */
export interface PeerHeard extends ServerMoment {
  readonly type: 'peerHeard'
  /** `leaders` if the server opened the link. */
  readonly from: 'leaders' | 'learners'
  /** The server has only resumed reading. It may have handled packets that it had read before the pause. */
  readonly isBuffered?: boolean
}

/** A server's periodic timer has run on time, so all its earlier timers have run too. */
export interface Ticked {
  readonly type: 'ticked'
  readonly server: string
}

/** A client has sent a handshake that resumes its session. */
export interface ResumeAsked extends ServerMoment {
  readonly type: 'resumeAsked'
  /** If so, no `disconnected` follows a handshake that the client abandons. */
  readonly isRealClient?: boolean
  readonly client: string
  readonly session: SessionId
}

/**
 * The leader has uncommitted proposals, and no link between servers has opened or closed since it made them. Those links have nothing in
 * flight, and no process at their ends is paused.
 */
export interface LinksIdle {
  readonly type: 'linksIdle'
  readonly leader: string
  /** The client connections that are just as idle. */
  readonly connections: readonly number[]
  /** Whether the leader's store has so many unwritten changes that it accepts no more. */
  readonly isStoreFull?: boolean
}

export type ConnectionObservation =
  | ResumeAsked
  | LinksIdle
  | Accepted
  | Attached
  | AgentLinked
  | LoggedIn
  | HeartbeatReceived
  | Resumed
  | Released
  | ServerSent
  | ServerClosed
  | Dropped
  | PeerHeard
  | Ticked
