/**
 * The contract between the replica and any consensus engine.
 *
 * An engine runs in terms. In a term this server leads, follows or observes; between terms it has no role and serves no clients. The engine
 * notifies its {@link ConsensusHost} when a term starts and ends, and delivers the same transactions in the same order on every server:
 *
 * 1. Total order: if two servers deliver a transaction at a zxid, it is the same one, and each server delivers in zxid order.
 * 2. Primary order: a leader's transactions are delivered in submission order. A later leader's transactions come after all those delivered
 *    from earlier leaders, and their zxids have a higher epoch.
 * 3. Durability: a transaction is delivered in a term only when it is on the disks of a quorum.
 * 4. Before its term starts, a new leader has every transaction that any server ever delivered in a term.
 * 5. A leader's host is delivered exactly what it submitted in that term, never during `submit`. Inherited transactions and an engine's own
 *    entries are applied before the term starts. Once an engine drops a submission, it drops all later ones of the term.
 * 6. A learner's term starts only when it has applied everything that its leader inherited from earlier epochs, and everything that it has
 *    applied is committed.
 * 7. Once a leader or observer master serves a learner on a new connection, it processes nothing more from the learner's old one.
 *
 * docs/adr gives the reasons, and the testkit checks every engine against rules 1 to 5.
 */
import type { ForwardedRequestData } from '@quorate/protocol/peer/learner-records'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'

/** A transaction in flight. */
export interface Proposal {
  readonly zxid: Zxid
  /** TxnHeader, record and digest. Bytes from an engine stay valid until the end of the event-loop iteration that delivers the proposal. */
  readonly bytes: Uint8Array
}

/** The operations that an engine requests, in order, from its host's log and state. */
export interface ConsensusEffects {
  /** Append the proposal to the log. It need not be durable yet. */
  append(proposal: Proposal): void
  /** Make everything appended up to `upTo` durable, then call {@link ConsensusEngine.synced}. At most one call is in flight. */
  sync(upTo: Zxid): void
  /** The proposal is committed: apply it. */
  deliver(proposal: Proposal): void
}

export type Role = 'leading' | 'following' | 'observing'

/** A server that follows or observes, as its leader sees it; valid until that leader steps down. */
export interface Learner {
  readonly serverId: number
  /**
   * Whether its revalidations must be answered in request order, even those of different sessions. An Apache ZooKeeper observer master
   * compares each answer with its oldest request only, and one mismatch blocks all later answers to its observers.
   */
  readonly needsOrderedRevalidations: boolean
}

/** A client request that a learner forwards to the leader. */
export interface ForwardedRequest extends ForwardedRequestData {
  /** The client's request record as received, without its header. Valid only during the call that passes the request. */
  readonly body: Uint8Array
  /** Identities of the client's connection. */
  readonly identities: readonly { readonly scheme: string; readonly id: string }[]
}

/** The part of an engine that a leader's write pipeline uses. */
export interface ProposalSink {
  /** The zxid of the last proposal submitted, or of the last transaction before this server began to lead. */
  readonly lastZxid: Zxid
  /** The zxid that the next proposal must carry. */
  nextZxid(): Zxid
  /**
   * Takes a copy of the next proposal, whose bytes are valid during the call only; it must carry {@link nextZxid}.
   * @param membership for a reconfiguration, the text of the membership that the transaction activates
   */
  submit(proposal: Proposal, membership?: string): void
}

/** One period in which this server serves as the leader. Calls after it has ended have no effect. */
export interface LeaderTerm extends ProposalSink {
  readonly role: 'leading'
  readonly epoch: number
  /** Followers may deliver the proposals up to here before this server does (ADR 72). */
  readonly offeredZxid: Zxid
  /**
   * Calls `reached`, possibly at once, when this server has delivered what its followers had. It waits for no disk if they answer a ping.
   * @param learnerBits has `1 << serverId` for each follower that matters. Default: all.
   */
  catchUp(reached: () => void, learnerBits?: number): void
  /** Call this after all available input has been handled, so that appends share one fsync and each link gets one write. */
  turnEnded(): void
  /**
   * Calls `confirmed` once a quorum has shown, by messages sent after this call, that this server was the leader at the time of the call,
   * and everything submitted before the call has been delivered. `confirmed` is never called if this server stops leading first.
   */
  confirmLeadership(confirmed: () => void): void
  /** Like {@link confirmLeadership}, but it waits for no delivery, and so for no disk. A standalone server lacks it, because no other server can lead. */
  confirmQuorum?(confirmed: () => void): void
  /** Answers {@link LeaderHost.syncAsked}. The answer follows everything committed so far. */
  answerSync(learner: Learner): void
  answerRevalidation(learner: Learner, session: SessionId, isValid: boolean): void
  /**
   * Plans a change of the membership.
   * @returns the new membership's text, or the ErrorCode that the request is answered with
   */
  planReconfiguration(request: ReconfigurationRequest): string | number
  /**
   * Reports whether this server's store is behind with its writes. Call it at the end of each event-loop iteration.
   * @returns whether it is, a catch-up is short of memory, or so many followers' stores are behind that the others are no quorum.
   * The learners are told the result.
   */
  shareBacklog(isBehind: boolean): boolean
}

/** The fields of a reconfig request, as text; undefined: not given. */
export interface ReconfigurationRequest {
  readonly joining: string | undefined
  readonly leaving: string | undefined
  readonly newMembers: string | undefined
  /** The version the membership must have; −1: any. */
  readonly currentVersion: number
  /** The version of the new membership: the zxid of its transaction. */
  readonly newVersion: Zxid
}

/** One period in which this server serves as a follower or observer. Calls after it has ended have no effect. */
export interface LearnerTerm {
  readonly role: 'following' | 'observing'
  readonly epoch: number
  readonly leaderId: number
  /**
   * Whether this server has been served by more than one observer master in this epoch, or by a master and the leader. Requests that it
   * forwarded in an earlier term may then still reach the leader after those of this term.
   */
  readonly hasChangedMaster: boolean
  turnEnded(): void
  /** Forwards a request to the leader. Requests arrive in call order. */
  forward(request: ForwardedRequest): void
  /**
   * Asks the leader for an answer that follows everything it has committed by then. Answers arrive in call order
   * ({@link LearnerHost.syncAnswered}).
   */
  sync(request: ForwardedRequest): void
  /** Asks whether a session that has reconnected to this server is alive ({@link LearnerHost.revalidated}). */
  revalidate(session: SessionId, timeoutMs: number): void
  /** Reports {@link LearnerHost.takeTouches} to the leader. Its receipts arrive in call order, as revalidations of session 0. */
  reportTouches(): void
  /** Whether the leader adds a quarter of a tick to each session's timeout. */
  readonly hasExpiryGrace: boolean
  /** Like {@link LeaderTerm.shareBacklog}. @returns the latest result that the leader has sent */
  shareBacklog(isBehind: boolean): boolean
  /**
   * Whether the leader confirms its leadership before it answers a sync, which makes a sync a barrier for linearizable reads. Apache
   * ZooKeeper leaders do not.
   */
  readonly hasConfirmedSync: boolean
  /**
   * Whether, once a session's request through this server has been executed, its requests through any other server are rejected. This is
   * false under an Apache ZooKeeper observer master, because the leader sees all of that master's observers as one server.
   */
  readonly fencesMoves: boolean
  /** Whether the leader is older than ZooKeeper 3.5. Such a leader never answers write types that it does not know. */
  readonly isLeaderBefore35: boolean
  /** Whether the leader can prepare the writes of ClickHouse Keeper. */
  readonly hasKeeperWrites: boolean
  /** Whether the leader bounds the transaction of a multi that exceeds `jute.maxbuffer`. */
  readonly hasLongMultis: boolean
}

export type Term = LeaderTerm | LearnerTerm

/** The callbacks of a replica that leads. */
export interface LeaderHost {
  /** The proposal is committed: apply it, trigger watches and reply. */
  deliver(proposal: Proposal): void
  requestForwarded(learner: Learner, request: ForwardedRequest): void
  /** A learner asks for {@link LeaderTerm.answerSync}. */
  syncAsked(learner: Learner, request: ForwardedRequest): void
  /** A client has reconnected to a learner with this session. Answer with {@link LeaderTerm.answerRevalidation}. */
  revalidationAsked(learner: Learner, session: SessionId, timeoutMs: number): void
  /** A learner has seen activity on a session. */
  sessionTouched(learner: Learner, session: SessionId, timeoutMs: number): void
  learnerLeft(learner: Learner): void
}

/** The callbacks of a replica that follows or observes. */
export interface LearnerHost {
  deliver(proposal: Proposal): void
  syncAnswered(): void
  revalidated(session: SessionId, isValid: boolean): void
  /**
   * The session has moved to another server, and a request that it sent here will fail for that reason, whatever error its transaction
   * carries. Called before that transaction is delivered.
   */
  sessionMoved(session: SessionId): void
  /** Reports the sessions that were active since the last call. */
  takeTouches(touch: (session: SessionId, timeoutMs: number) => void): void
}

/** Is notified when this server starts and stops serving as a leader, follower or observer. */
export interface ConsensusHost {
  /** Set while memory is short: what may be queued for a learner that the quorum does not need. One that starts over gets up to four times as much. */
  readonly backlogBytesMax: number | undefined
  /** What the log may grow by before disk space must be freed. A learner that has more to write pauses its input. */
  readonly logRoomBytes: number
  /** This server leads. It has every transaction that was ever delivered, and serves clients from now on. */
  leadingStarted(term: LeaderTerm): LeaderHost
  /** This server is in sync with its leader, and serves clients from now on. */
  learningStarted(term: LearnerTerm): LearnerHost
  /**
   * The role has ended: its {@link LeaderHost} or {@link LearnerHost} receives no more calls.
   * @param contactMs when a learner last received anything from its leader, or a leader had last heard from a quorum, on the engine's
   * clock. Stalls of this server do not move it. The standalone engine passes none.
   */
  termEnded(reason: string, contactMs?: number): void
  /**
   * Between terms: other servers follow a newer leader than the one that this server last served under, and this server cannot connect to
   * it. May be called more than once.
   */
  leaderUnreachable(): void
  /**
   * Whether grants are enforced, so that the engine refuses the peers that cannot enforce them (ADR 61). Undefined if this host cannot.
   * @param tail returns the logged transactions that have not been applied
   */
  readonly enforcesGrants: ((tail: () => readonly Proposal[]) => boolean) | undefined
  /** A delivered transaction has changed the membership to this text. */
  membershipChanged(text: string): void
  /** There is work for `turnEnded`: call it once, after all available input has been handled. */
  requestTurnEnd(): void
}

/** The engine of a standalone server. It leads from the start and never steps down. */
export interface ConsensusEngine extends LeaderTerm {
  /** The fsync has completed: the log is durable up to `upTo`. */
  synced(upTo: Zxid): void
}
