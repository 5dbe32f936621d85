/**
 * The global sessions on a leader: their owners and their expiry.
 *
 * 1. A session has one owner: the connection or learner that it last connected to.
 * 2. Every session gets its full timeout after an election. After a pause of this server, so does every session that is not connected to it.
 * 3. The latest handshake may be one that its client has abandoned, so activity counts for the timeout of its own connection (ADR 66).
 * 4. A large session is marked as ending in the log before it loses an ephemeral, and no leader resumes a marked session (ADR 70).
 *
 * Compatibility: an Apache ZooKeeper leader refuses a session at once, even if it has been deposed and does not know it yet. It does not
 * know the sessions that its successor created, so their clients lose live sessions. In Quorate a quorum confirms the leader first.
 */
import type { LeaderTerm, Learner } from '@quorate/consensus'
import { receiptSession } from '@quorate/consensus/internal'
import { ErrorCode, OpCode, type SessionId } from '@quorate/protocol'
import type { Tree } from '@quorate/tree'
import { ClientConnection } from '../connection/client-connection.ts'
import type { ReplicaOptions } from '../replica-options.ts'
import { isOrdered, serverWrite, type Write } from '../requests/write.ts'
import type { WritePipeline } from '../requests/write-pipeline.ts'
import { reportExpiry, SessionExpiry, type SessionExpiryHost } from '../sessions/session-expiry.ts'
import type { Session, SessionTracker } from '../sessions/session-tracker.ts'
import type { AuthorityHost } from './authority.ts'
import { RevalidationAnswers } from './revalidation-answers.ts'
import type { SessionHolder } from '../sessions/service-observer.ts'
import { closingTimeoutMs, endingTimeoutMs, isEnding, sliceCxid } from '../sessions/ending-mark.ts'
import type { EphemeralSlicer } from '../sessions/ephemeral-slicer.ts'

export interface LeaderSessionsParts {
  readonly host: AuthorityHost
  readonly tree: Tree
  readonly options: ReplicaOptions
  readonly term: LeaderTerm
  readonly isStandalone: boolean
  readonly pipeline: WritePipeline
  readonly sessions: SessionTracker
  readonly slicer: EphemeralSlicer
  /** Whether the closeSession of an expired session may be proposed now. */
  readonly mayExpire: (id: SessionId) => boolean
}

export class LeaderSessions implements SessionExpiryHost {
  readonly expiry: SessionExpiry
  readonly #parts: LeaderSessionsParts
  readonly #host: AuthorityHost
  readonly #term: LeaderTerm
  readonly #sessions: SessionTracker
  readonly #answers = new RevalidationAnswers()
  /** The closeSession of each marked session, until it is proposed. */
  readonly #closesBySession = new Map<SessionId, Write>()
  #tickedAtMs: number

  constructor(parts: LeaderSessionsParts) {
    const { host, tree } = parts
    this.#parts = parts
    this.#host = host
    this.#term = parts.term
    this.#sessions = parts.sessions
    this.#tickedAtMs = host.nowMs
    this.expiry = new SessionExpiry(parts.sessions, this, {
      cold: host.cold,
      sliceCost: parts.options.expirySliceCost,
      ephemeralCountOf: ({ id }) => tree.znodes.ephemeralCountOf(id),
    })
    for (const [id, timeoutMs] of tree.timeoutMsBySession) {
      this.#sessions.add(id, timeoutMs, host.nowMs)
      if (timeoutMs <= endingTimeoutMs) this.#sessions.setClosing(this.#sessions.get(id)!)
      parts.options.platform.progressed?.()
    }
  }

  /** Continues with the sessions that an earlier leader has marked. Call it once, after the election. */
  finishEnds(): void {
    const { tree, mayExpire } = this.#parts
    for (const [id, mark] of tree.timeoutMsBySession) {
      if (!isEnding(tree, id) || !mayExpire(id)) continue
      const write = serverWrite(OpCode.closeSession, this.#sessions.get(id)!, this.#host.wallMs)
      this.#closesBySession.set(
        id,
        mark === closingTimeoutMs ? { ...write, xid: sliceCxid } : write,
      )
      this.#slice(id)
    }
  }

  /** A group needs no mark, and so no capability of its members: the root group has its own record of a closing session. */
  endsInSlices(id: SessionId): boolean {
    const { slicer, isStandalone, options } = this.#parts
    if (this.#closesBySession.has(id)) return true
    if (!slicer.isLarge(id)) return false
    return isStandalone || options.group !== undefined || this.#term.allowsSlicedEnds?.() === true
  }

  /**
   * Proposes one transaction with the write's cxid at once: its closeSession, the mark of a large session, or an error after a mark.
   * @param applied called when that transaction has been applied
   */
  close(session: Session, write: Write, applied?: () => void): void {
    const { pipeline, options } = this.#parts
    const { id } = session
    const observed = applied === undefined ? write : { ...write, applied }
    if (this.#closesBySession.has(id))
      return pipeline.submitError(observed, ErrorCode.SessionExpired)
    // A mark after a closeSession would create the session again.
    const isOpen = this.#sessions.get(id)?.isClosing === false
    this.#sessions.setClosing(session)
    if (!isOpen || options.group !== undefined || !this.endsInSlices(id))
      return pipeline.closeSession(observed)
    const marked = (): void => {
      const connection = this.#host.connectionOf(id)
      if (!isOrdered(write) || connection !== write.connection) connection?.close()
      this.#slice(id)
      applied?.()
    }
    const mark = serverWrite(OpCode.createSession, session, write.timeMs)
    this.#closesBySession.set(id, write)
    const timeoutMs = write.xid === 0 ? endingTimeoutMs : closingTimeoutMs
    pipeline.createSession({ ...mark, xid: write.xid, applied: marked }, timeoutMs)
  }

  #slice(id: SessionId): void {
    if (!this.#parts.slicer.start(id, () => this.#finish(id))) this.#finish(id)
  }

  #finish(id: SessionId): void {
    const write = this.#closesBySession.get(id)!
    this.#closesBySession.delete(id)
    this.#parts.pipeline.closeSession(write)
  }

  /** The session, unless its mark or its closeSession has been applied. */
  #unended(id: SessionId): Session | undefined {
    const session = this.#sessions.get(id)
    return session?.isClosing === true && isEnding(this.#parts.tree, id) ? undefined : session
  }

  /** A follower may have answered a write that is not applied here. A session that moves must still see it. */
  get #mayTrail(): boolean {
    return (this.#term.offeredZxid ?? -1) > this.#parts.tree.lastZxid
  }

  reattach(connection: ClientConnection, id: SessionId, timeoutMs: number): void {
    const session = this.#sessions.get(id)
    if (session === undefined || session.isClosing) {
      this.#term.confirmLeadership(() => this.#host.refuse(connection, id))
      return
    }
    // One process has one set of bounds, so here a shorter timeout is what the client has asked for.
    if (this.#parts.isStandalone && session.owner !== undefined && timeoutMs < session.timeoutMs)
      this.#sessions.replaceTimeout(session, this.#host.nowMs, timeoutMs)
    const mustWait = this.#moveTo(connection, session, timeoutMs) || this.#mayTrail
    session.timeoutMs = timeoutMs
    session.needsTakeoverFence = true
    if (!mustWait) return this.#host.welcome(connection, session)
    this.#term.confirmLeadership(() => {
      if (session.isClosing || session.owner !== connection) connection.close()
      if (!connection.isClosed) this.#host.welcome(connection, session)
    })
  }

  /**
   * Tracks the session of a held connection, without making the connection its owner: the client may have left it.
   * @returns false if the session has been used or closed in this term
   */
  resume(connection: ClientConnection, session: Session): boolean {
    const tracked = this.#sessions.get(session.id)
    if (tracked === undefined || tracked.isClosing || tracked.owner !== undefined) return false
    this.#sessions.remove(session.id)
    session.resetTracking()
    session.heardAt = connection
    session.needsTakeoverFence = true
    this.#sessions.adopt(session, this.#host.nowMs)
    return true
  }

  revalidate(learner: Learner, id: SessionId, timeoutMs: number): void {
    const term = this.#term
    const session = this.#sessions.get(id)
    const isAlive = session !== undefined && !session.isClosing
    // Look the session up again when answering: it may end while the answer waits, and no later transaction would tell the learner.
    const answer = this.#answers.reserve(learner, id, () =>
      term.answerRevalidation(learner, id, isAlive && this.#unended(id) !== undefined),
    )
    if (id === receiptSession && term.confirmQuorum !== undefined) term.confirmQuorum(answer)
    else if (!isAlive || this.#moveTo(learner, session, timeoutMs) || this.#mayTrail)
      term.confirmLeadership(answer)
    else answer()
  }

  /**
   * Compatibility: an Apache leader adopts the timeout that a learner reports with a touch, even from a connection that the session
   * has left. Quorate never moves a deadline back, and never counts less than the timeout of the latest handshake.
   */
  touched(learner: Learner, id: SessionId, timeoutMs: number): void {
    const session = this.#sessions.get(id)
    if (session === undefined || session.isClosing) return
    session.heardAt = learner
    session.reportedAtMs = this.#host.nowMs
    this.#sessions.touch(session, this.#host.nowMs, Math.max(timeoutMs, session.latestTimeoutMs))
  }

  ticked(): void {
    this.#extendSessionsAfterPause(this.#host.nowMs)
    this.expiry.run(this.#host.nowMs)
  }

  /** The session's mark or closeSession is applied next. */
  ending(id: SessionId): void {
    const session = this.#unended(id)
    if (session === undefined) return
    const { latestTimeoutMs: timeoutMs, isExpired } = session
    const holder = holderOf(session)
    this.#host.sessionEnding({ id, timeoutMs, isLocal: false, isExpired, holder })
  }

  isInputPaused(session: Session): boolean {
    return this.#host.isInputPaused(session)
  }

  expire(session: Session): void {
    reportExpiry(this.#host, session)
    session.isExpired = true
    if (!this.#parts.mayExpire(session.id)) return this.#sessions.setClosing(session)
    const closed = this.expiry.proposing(session)
    const applied = (): void => {
      closed()
      if (this.expiry.isUnfinished) this.#host.requestTurnEnd()
    }
    this.close(session, serverWrite(OpCode.closeSession, session, this.#host.wallMs), applied)
  }

  /**
   * Compatibility: an Apache ZooKeeper leader proposes a session's timeout only once. The next leader gives the client that long to
   * reconnect, even if it has negotiated a longer timeout since. Quorate proposes the longer timeout as well.
   * @returns whether the client must wait for that commit, before which another leader could expire the session without a warning
   */
  #moveTo(owner: object, session: Session, timeoutMs: number): boolean {
    const { tree, pipeline } = this.#parts
    const { nowMs, wallMs } = this.#host
    session.revalidatedTimeoutMs = owner instanceof ClientConnection ? undefined : timeoutMs
    session.longestTimeoutMs = Math.max(session.longestTimeoutMs, session.timeoutMs, timeoutMs)
    session.owner = owner
    session.reportedAtMs = nowMs
    this.#sessions.touch(session, nowMs, timeoutMs)
    // Another createSession may still be in flight, with any timeout, and the last one counts.
    const proposedMs = tree.timeoutMsBySession.get(session.id) ?? 0
    if (timeoutMs > proposedMs)
      pipeline.createSession(
        serverWrite(OpCode.createSession, session, wallMs),
        session.longestTimeoutMs,
      )
    return timeoutMs > proposedMs
  }

  /**
   * While this server was paused, it did not ask the learners for their heartbeats. In a partitioned ensemble, those of its own clients
   * are late too, because the gateway passes them on only after this tick.
   */
  #extendSessionsAfterPause(nowMs: number): void {
    const pausedMs = nowMs - this.#tickedAtMs
    this.#tickedAtMs = nowMs
    const { options, isStandalone } = this.#parts
    const hasGateway = options.group !== undefined
    if (pausedMs <= options.tickTimeMs || (isStandalone && !hasGateway)) return
    for (const session of this.#sessions.all()) {
      if (hasGateway || holderOf(session).kind !== 'here')
        this.#sessions.touch(session, nowMs, session.latestTimeoutMs)
    }
  }
}

/** Where a session is, as far as the leader knows. */
function holderOf({ owner, heardAt, reportedAtMs }: Session): SessionHolder {
  const place = owner ?? heardAt
  if (place === undefined) return { kind: 'nobody' }
  if (place instanceof ClientConnection) return { kind: 'here' }
  return { kind: 'learner', serverId: (place as Learner).serverId, reportedAtMs }
}
