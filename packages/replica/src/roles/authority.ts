/**
 * The behaviour that differs between a leader, a learner and a read-only server: who manages sessions and how writes are handled.
 * Everything else (connections, reads, watches, counters) is shared, in {@link ClientService}.
 */
import type { LeaderTerm, Proposal } from '@quorate/consensus/engine/terms'
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import type { Tree } from '@quorate/tree/tree'
import type { ColdReads } from '../cold/cold-reads.ts'
import type { ClientConnection } from '../connection/client-connection.ts'
import type { ReplicaReport } from '../driver-port.ts'
import type { ReleaseReason } from '../hold/release-reason.ts'
import type { SessionEnding } from '../monitoring/service-observer.ts'
import type { Session } from '../sessions/session-tracker.ts'
import type { OrderedRequest, Write } from '../requests/write.ts'
import type { ReplyOrder } from '../connection/reply-order.ts'
import type { ReplicaOptions } from '../replica-options.ts'
import type { SessionIds } from '../sessions/session-ids.ts'

export interface Authority {
  /** Whether the server serves only reads, and only to clients that accept a read-only server. */
  readonly isReadOnly: boolean
  readonly isDiskFull: boolean
  /** Whether {@link write} reads the nodes that a request names. */
  readonly preparesWrites: boolean
  /** Whether the leader is Apache ZooKeeper, or a release that does not know the writes of ClickHouse Keeper. */
  readonly lacksKeeperWrites: boolean
  /** Whether the leader would log a multi above `jute.maxbuffer` even if ZooKeeper could not read the transaction. */
  readonly lacksLongMultis: boolean
  /** Whether a write may be delivered before a preceding sync or linearizable read is confirmed. */
  readonly canWritesPassBarriers: boolean
  /**
   * The tree holds all transactions from epochs before this zxid's. Apache ZooKeeper leaders report this zxid to clients, although no
   * transaction has it.
   */
  readonly epochZxid: Zxid
  /** Undefined unless this server leads. */
  readonly leaderTerm: Pick<LeaderTerm, 'offeredZxid' | 'catchUp'> | undefined
  /** Requests of the server's own clients that have not been answered. */
  readonly inFlightCount: number
  /** The memory that those requests hold. */
  readonly inFlightBytes: number
  /** Whether work, such as a proposal passed to the engine, waits for the end of the event-loop iteration. */
  readonly isTurnEndNeeded: boolean
  readonly sessionCount: number
  /** The global sessions by expiry time. Undefined if another server is responsible for expiring them. */
  readonly sessionsByExpiryMs: ReadonlyMap<number, ReadonlySet<Session>> | undefined
  /** The local sessions by expiry time. Undefined if this server does not create any. */
  readonly localSessionsByExpiryMs: ReadonlyMap<number, ReadonlySet<Session>> | undefined
  /** Whether requests of this type are passed to {@link write}. */
  takes(type: number): boolean
  /** A client asks for a new session. Calls {@link AuthorityHost.welcome}, now or later. */
  createSession(connection: ClientConnection, timeoutMs: number): void
  /** A client reconnects with a session ID and the correct password. Welcomes or refuses it, now or later. */
  reattach(connection: ClientConnection, id: SessionId, timeoutMs: number): void
  /** Takes over a connection that was held since an earlier term, or returns why it cannot. Undefined on a server that cannot write. */
  resume?(connection: ClientConnection): ReleaseReason | undefined
  /** Whether {@link barrier} also waits for the requests that this server forwarded to the same leader in an earlier term. */
  readonly fencesEarlierLinks: boolean
  /** Whether an observer master may serve this server. */
  readonly mayHaveMaster: boolean
  /** No more calls follow. Marks the connections that this authority knows to be superseded. */
  termEnded?(): void
  /** Makes a session expire at the next tick. Returns false unless this server is the one that expires it. */
  endSession(id: SessionId): boolean
  /** Records that input from the session has arrived. */
  touch(session: Session): void
  /** Whether another server could expire the global sessions, so that {@link confirmTouches} is needed. */
  readonly confirmsTouches: boolean
  /**
   * Calls `confirmed`, in call order, when the leader has heard of every touch so far and a quorum has followed it since.
   * It is passed the time that this leader adds to each session's timeout.
   */
  confirmTouches?(confirmed: (graceMs: number) => void): void
  /**
   * @param reader positioned at the request's record
   * @throws JuteError if the record cannot be decoded; the call then has no effect
   */
  write(request: OrderedRequest, reader: JuteReader): void
  /** Fails the request with this ErrorCode, in request order. */
  fail(request: OrderedRequest, err: number): void
  /**
   * Calls `confirmed` when reads on this server reflect everything that was committed anywhere before this call. Passes an ErrorCode other
   * than Ok if that cannot be guaranteed.
   */
  confirmRead(request: OrderedRequest, confirmed: (err: number) => void): void
  /**
   * Calls `fenced` when every request that the session has sent so far, through any server, has been applied here or will never be applied
   * anywhere. Passes an ErrorCode other than Ok if that cannot be guaranteed. Later requests are not covered. If the session has moved away
   * from the connection, the connection is closed.
   */
  fence(request: OrderedRequest, fenced: (err: number) => void): void
  /** Whether {@link fence} also covers the requests that the session sent through another server. If false, they may be applied later. */
  readonly fencesMoves: boolean
  /**
   * Calls `fenced` with true once the session has ended and each of its requests has been applied here or will never be applied anywhere.
   * Calls it with false if the session may still be alive.
   */
  fenceEnded(request: OrderedRequest, session: SessionId, fenced: (isOver: boolean) => void): void
  /** On the leader of a group in a partitioned ensemble: returns the session unless it is closing. */
  trackedSession?(id: SessionId): Session | undefined
  /** Partitioned ensembles: submits a command or a reconfiguration to the leader. Undefined on a server that cannot write. */
  control?(write: Write & { readonly session: Session }, body: Uint8Array): void
  /** Like {@link confirmRead}, without a connection. Undefined on a server whose tree does not change. */
  barrier?(session: Session, reached: () => void): void
  /** Applies a committed proposal, fires its watches and answers its request. */
  deliver(proposal: Proposal): void
  ticked(): void
  turnEnded(): void
}

/** The constructor arguments of every {@link Authority}. */
export interface AuthorityParts {
  readonly host: AuthorityHost
  readonly order: ReplyOrder
  readonly tree: Tree
  readonly options: ReplicaOptions
  readonly sessionIds: SessionIds
}

/** What an authority needs from its client service. */
export interface AuthorityHost {
  readonly nowMs: number
  readonly wallMs: number
  /** The loads of the current term. Undefined unless the tree is kept in a store. */
  readonly cold: ColdReads | undefined
  /** Sends the connect response and starts to handle the client's requests. */
  welcome(connection: ClientConnection, session: Session): void
  /** Replies that the session is unknown or has ended, and closes the connection. */
  refuse(connection: ClientConnection, id: SessionId): void
  /** Logs the reason and closes the connection. Replies that have already been written are still sent. */
  drop(connection: ClientConnection, code: LogCode, reason: string): void
  connectionOf(id: SessionId): ClientConnection | undefined
  connections(): Iterable<ClientConnection>
  /** Whether this server has stopped reading the session's input for its own reasons, not because the client leaves replies unread. */
  isInputPaused(session: Session): boolean
  /** Requests a call of {@link Authority.turnEnded} after all available input has been handled. */
  requestTurnEnd(): void
  /** Calls `run` after `delayMs`, unless the term ends first. If the driver has no timers, `run` is never called; only ticks occur. */
  after(delayMs: number, run: () => void): void
  txnApplied(lengthBytes: number): void
  /** The transaction that was applied last is not one that this server has forwarded. */
  otherTxnApplied(txn: Uint8Array): void
  /** Begins the takeover fence of a connection. @returns its cxid */
  takeoverBegan(connection: ClientConnection): number
  sessionExpired(): void
  /** Call this before the session's end is applied. */
  sessionEnding(ending: SessionEnding): void
  report(report: ReplicaReport): void
}
