/**
 * The global sessions on a leader: their owners and their expiry.
 *
 * 1. A session has one owner: the connection or learner that it last connected to.
 * 2. Every session gets its full timeout after an election. After a pause of this server, so does every session that is not connected to it.
 *    A pause that soon follows another adds only its own length, or the locks of dead clients would never be released.
 * 3. The latest handshake may be one that its client has abandoned, so activity counts for the timeout of its own connection (ADR 66).
 * 4. A session ends in one transaction. One that 0.7.0 has marked as ending is closed at once, and never resumed (ADR 70).
 *
 * Compatibility: an Apache ZooKeeper leader refuses a session at once, even if it has been deposed and does not know it yet. It does not
 * know the sessions that its successor created, so their clients lose live sessions. In Quorate a quorum confirms the leader first.
 */
import type { LeaderTerm, Learner } from '@quorate/consensus/engine/terms'
import { receiptSession } from '@quorate/consensus/parts/liveness/touch-reports'
import { OpCode } from '@quorate/protocol/client/op-code'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { threadHooks } from '@quorate/protocol/platform/thread-hooks'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { codeProbe, isSimulated } from '@quorate/protocol/platform/code-probes'
import { ClientConnection } from '../connection/client-connection.ts'
import { type OrderedRequest, serverWrite, type Write } from '../requests/write.ts'
import type { WritePipeline } from '../requests/write-pipeline.ts'
import { reportExpiry, SessionExpiry, type SessionExpiryHost } from './session-expiry.ts'
import { expiryGraceMs } from './connection-leases.ts'
import { type Session, SessionTracker } from './session-tracker.ts'
import type { AuthorityHost, AuthorityParts } from '../roles/authority.ts'
import { RevalidationAnswers } from './revalidation-answers.ts'
import type { SessionHolder } from '../monitoring/service-observer.ts'
import { closingTimeoutMs, isEnding, finishedCloseCxid } from './ending-mark.ts'

export interface LeaderSessionsParts extends AuthorityParts {
  readonly pipeline: WritePipeline
  readonly term: LeaderTerm
  readonly isStandalone: boolean
  /** Whether the closeSession of an expired session may be proposed now. */
  readonly mayExpire: (id: SessionId) => boolean
}

export class LeaderSessions implements SessionExpiryHost {
  readonly expiry: SessionExpiry
  /** See `Authority.confirmsTouches`. */
  readonly confirmsTouches: boolean
  readonly #parts: LeaderSessionsParts
  readonly #host: AuthorityHost
  readonly #term: LeaderTerm
  readonly #sessions: SessionTracker
  readonly #answers = new RevalidationAnswers()
  #tickedAtMs: number
  #pauseEndedAtMs = -Infinity
  #pausedTotalMs = 0

  constructor(parts: LeaderSessionsParts) {
    const { host, tree, options } = parts
    this.#parts = parts
    this.#host = host
    this.#term = parts.term
    this.confirmsTouches = parts.term.confirmQuorum !== undefined
    const graceMs = this.confirmsTouches ? expiryGraceMs(options.tickTimeMs) : 0
    this.#sessions = new SessionTracker(options.tickTimeMs, graceMs)
    this.#tickedAtMs = host.nowMs
    this.expiry = new SessionExpiry(this.#sessions, this, {
      cold: host.cold,
      sliceCost: options.expirySliceCost,
      ephemeralCountOf: ({ id }) => tree.znodes.ephemeralCountOf(id),
    })
    for (const [id, timeoutMs] of tree.timeoutMsBySession) {
      this.#sessions.add(id, timeoutMs, host.nowMs).learnerBits = -1
      if (isEnding(tree, id)) this.#sessions.setClosing(this.#sessions.get(id)!)
      threadHooks.progressed()
    }
  }

  get tracker(): SessionTracker {
    return this.#sessions
  }

  /** Closes the sessions that a 0.7.0 leader has marked. Call it once, after the election. */
  finishEnds(): void {
    const { tree, mayExpire, pipeline } = this.#parts
    for (const [id, mark] of tree.timeoutMsBySession) {
      if (!isEnding(tree, id) || !mayExpire(id)) continue
      const write = serverWrite(OpCode.closeSession, this.#sessions.get(id)!, this.#host.wallMs)
      pipeline.closeSession(
        mark === closingTimeoutMs ? { ...write, xid: finishedCloseCxid } : write,
      )
    }
  }

  /** Tracks a learner's new session at once, because a write of the session may arrive before its createSession is committed. */
  creationForwarded(learner: Learner, id: SessionId, timeoutMs: number): void {
    const created = this.#sessions.add(id, timeoutMs, this.#host.nowMs)
    created.owner = learner
    created.learnerBits |= 1 << learner.serverId
    created.reportedAtMs = this.#host.nowMs
  }

  /** A createSession has been applied. @param connection the connection to this server that waits for it, if any */
  created(id: SessionId, connection: ClientConnection | undefined): void {
    const timeoutMs = this.#parts.tree.timeoutMsBySession.get(id)!
    const session = this.#sessions.add(id, timeoutMs, this.#host.nowMs)
    if (connection === undefined || connection.isClosed) return
    session.owner = connection
    this.#host.welcome(connection, session)
  }

  /** Makes a local session of this server a global one. */
  upgrade(connection: ClientConnection, session: Session): void {
    session.isLocal = false
    session.owner = connection
    this.#sessions.adopt(session, this.#host.nowMs)
    const write = serverWrite(OpCode.createSession, session, this.#host.wallMs)
    this.#parts.pipeline.createSession(write, session.timeoutMs)
  }

  /** A follower may have shown the session what is not applied here, even in an event, whose zxid clients do not report (ADR 72). */
  #catchUp(session: Session, reached: () => void): void {
    this.#term.catchUp(reached, session.learnerBits)
  }

  reattach(connection: ClientConnection, id: SessionId, timeoutMs: number): void {
    const session = this.#sessions.get(id)
    if (session === undefined || session.isClosing) {
      codeProbe('session.refusal-awaits-quorum')
      this.#term.confirmLeadership(() => this.#host.refuse(connection, id))
      return
    }
    // One process has one set of bounds, so here a shorter timeout is what the client has asked for.
    if (this.#parts.isStandalone && session.owner !== undefined && timeoutMs < session.timeoutMs)
      this.#sessions.replaceTimeout(session, this.#host.nowMs, timeoutMs)
    const mustWait = this.#moveTo(connection, session, timeoutMs)
    session.timeoutMs = timeoutMs
    session.needsTakeoverFence = true
    const answer = (): void => {
      const isBehind = connection.awaitedZxid > this.#parts.tree.lastZxid
      if (isBehind || session.isClosing || session.owner !== connection) connection.close()
      if (connection.isClosed) return
      if (isSimulated())
        assertInvariant(
          timeoutMs <= this.#parts.tree.timeoutMsBySession.get(id)!,
          'a timeout is logged before it is granted',
        )
      this.#host.welcome(connection, session)
    }
    if (mustWait) this.#term.confirmLeadership(answer)
    else this.#catchUp(session, answer)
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
      term.answerRevalidation(learner, id, isAlive && this.#sessions.get(id) !== undefined),
    )
    if (id === receiptSession && term.confirmQuorum !== undefined) term.confirmQuorum(answer)
    else if (!isAlive || this.#moveTo(learner, session, timeoutMs)) term.confirmLeadership(answer)
    else this.#catchUp(session, answer)
    if (isAlive) session.learnerBits |= 1 << learner.serverId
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

  /** See `Authority.confirmTouches`. */
  confirmTouches(confirmed: (graceMs: number) => void): void {
    this.#term.confirmQuorum!(() => confirmed(this.#sessions.graceMs))
  }

  ticked(): void {
    this.#extendSessionsAfterPause(this.#host.nowMs)
    this.expiry.run(this.#host.nowMs)
    if (isSimulated()) this.#assertTracking()
  }

  turnEnded(): void {
    if (!this.expiry.isUnfinished) return
    this.expiry.resume(this.#host.nowMs)
    // A standalone server has already begun this event-loop iteration's fsync, so the closeSession proposals need another iteration.
    this.#host.requestTurnEnd()
  }

  /** Proposes the close that the session's client has requested. */
  close(write: Write, session: Session): void {
    codeProbe('session.close-begins')
    this.#parts.pipeline.closeSession(write)
    this.#sessions.setClosing(session)
  }

  /** The session's closeSession is applied next. The end of a marked session was reported at its mark. */
  ending(id: SessionId): void {
    const session = this.#sessions.get(id)
    if (session === undefined || isEnding(this.#parts.tree, id)) return
    const { latestTimeoutMs: timeoutMs, isExpired } = session
    const holder = holderOf(session)
    this.#host.sessionEnding({ id, timeoutMs, isLocal: false, isExpired, holder })
  }

  /** The session's closeSession has been applied. @param request the request of this server's client that asked for it, if any */
  closed(id: SessionId, request: OrderedRequest | undefined): void {
    this.#sessions.remove(id)
    const connection = this.#host.connectionOf(id)
    if (request !== undefined) this.#parts.order.replyToClose(request, this.#parts.tree)
    if (connection !== undefined && connection !== request?.connection) connection.close()
  }

  isInputPaused(session: Session): boolean {
    return this.#host.isInputPaused(session)
  }

  expire(session: Session): void {
    codeProbe('session.expiry-begins')
    reportExpiry(this.#host, session)
    session.isExpired = true
    const isClosable = this.#parts.mayExpire(session.id)
    this.#sessions.setClosing(session)
    if (!isClosable) return
    const closed = this.expiry.proposing(session)
    const applied = (): void => {
      closed()
      if (this.expiry.isUnfinished) this.#host.requestTurnEnd()
    }
    const write = serverWrite(OpCode.closeSession, session, this.#host.wallMs)
    this.#parts.pipeline.closeSession({ ...write, applied })
  }

  /**
   * Compatibility: an Apache ZooKeeper leader proposes a session's timeout only once. The next leader gives the client that long to
   * reconnect, even if it has negotiated a longer timeout since. Quorate proposes the longer timeout as well.
   * @returns whether the client must wait for that commit, before which another leader could expire the session without a warning
   */
  #moveTo(owner: object, session: Session, timeoutMs: number): boolean {
    const { tree, pipeline } = this.#parts
    const { nowMs, wallMs } = this.#host
    assertInvariant(!session.isClosing, 'a closing session gets no new owner')
    session.revalidatedTimeoutMs = owner instanceof ClientConnection ? undefined : timeoutMs
    session.longestTimeoutMs = Math.max(session.longestTimeoutMs, session.timeoutMs, timeoutMs)
    session.owner = owner
    session.reportedAtMs = nowMs
    this.#sessions.touch(session, nowMs, timeoutMs)
    // Another createSession may still be in flight, with any timeout, and the last one counts.
    const proposedMs = tree.timeoutMsBySession.get(session.id) ?? 0
    if (timeoutMs <= proposedMs) return false
    codeProbe('session.longer-timeout-waits')
    const write = serverWrite(OpCode.createSession, session, wallMs)
    pipeline.createSession(write, session.longestTimeoutMs)
    return true
  }

  #assertTracking(): void {
    const { tree, pipeline, options } = this.#parts
    for (const id of tree.timeoutMsBySession.keys())
      assertInvariant(this.#sessions.get(id) !== undefined, 'a leader tracks every session', id)
    for (const { id, isClosing, isLocal, expiresAtMs } of this.#sessions.all()) {
      assertInvariant(!isLocal, 'a session is either local or global', id)
      assertInvariant(isClosing === (expiresAtMs === 0), 'exactly the live sessions can expire', id)
      if (pipeline.inFlightCount > 0 || options.group !== undefined) continue
      assertInvariant(tree.timeoutMsBySession.has(id), 'a tracked session is logged', id)
      assertInvariant(isClosing === isEnding(tree, id), 'the end of a session is proposed', id)
    }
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
    codeProbe('session.extended-after-pause')
    const tickMs = options.tickTimeMs
    const runningMs = nowMs - pausedMs - this.#pauseEndedAtMs
    this.#pauseEndedAtMs = nowMs
    // Half a tick passes between two calls anyway. Rounding the total, and not each pause, lets the deadlines come nearer.
    const earlierTicks = Math.ceil(this.#pausedTotalMs / tickMs)
    this.#pausedTotalMs += pausedMs - tickMs / 2
    const ticks = Math.ceil(this.#pausedTotalMs / tickMs) - earlierTicks
    for (const session of this.#sessions.all()) {
      if (!hasGateway && holderOf(session).kind === 'here') continue
      const isRepeated = runningMs < session.latestTimeoutMs + 2 * tickMs
      this.#sessions.postpone(session, nowMs, isRepeated ? ticks : Infinity)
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
