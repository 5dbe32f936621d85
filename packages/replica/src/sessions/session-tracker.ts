/**
 * The sessions that this server must keep alive, in buckets by expiry time.
 *
 * 1. A session is in exactly one bucket until it is closing, and in none afterwards.
 * 2. A bucket's time is the first multiple of the tick after every touch plus its timeout and `graceMs`. A touch with a shorter timeout
 *    does not move it back, because the client may rely on the longer one.
 * 3. The exception is the bucket of the sessions that an administrator has asked to end. It is always due, and no touch leaves it.
 *
 * Times are in milliseconds on a monotonic clock.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { type SessionId, sessionIdHigh, sessionIdLow } from '@quorate/protocol/txn/zxid'
import { isSimulated } from '@quorate/protocol/platform/code-probes'
import { TransientMap } from '../collections/transient-map.ts'

/** A session id in two halves, as transactions carry it. */
export interface SessionHalves {
  readonly idHigh: number
  readonly idLow: number
}

/** The expiry time of a session that an administrator has asked to end. */
const overdueMs = -1

/** A session that is alive, or closing until its closeSession has been applied. */
export class Session implements SessionHalves {
  readonly id: SessionId
  readonly idHigh: number
  readonly idLow: number
  /** The timeout that this server has granted, or else the one in the log. */
  timeoutMs: number
  /** On the leader: the timeout of the latest handshake, if that came through a learner. */
  revalidatedTimeoutMs: number | undefined
  /** On the leader: the longest timeout up to the latest handshake, or 0 before one. */
  longestTimeoutMs = 0
  /** The time of its expiry bucket, or 0 if it is in no bucket. */
  expiresAtMs = 0
  isClosing = false
  /** On the leader: it is closing because it timed out. */
  isExpired = false
  /** On the leader: when a learner last reported contact with its client. */
  reportedAtMs = 0
  /** Only the server that its client is connected to knows of it. */
  isLocal = false
  /** On the leader: the connection or learner that the session's writes must come through. Undefined until the session is first used. */
  owner: object | undefined
  /** On the leader: where its client was last heard from. A session that is kept through a leader change has no owner until it writes. */
  heardAt: object | undefined
  /** On the leader: `1 << serverId` of each learner that may have served it in this term. After an election, that can be any. */
  learnerBits = 0
  /** The session has reconnected or resumed, so a no-op write must precede this connection's next write or sync. */
  needsTakeoverFence = false

  constructor(id: SessionId, timeoutMs: number) {
    this.id = id
    this.idHigh = sessionIdHigh(id)
    this.idLow = sessionIdLow(id)
    this.timeoutMs = timeoutMs
  }

  get latestTimeoutMs(): number {
    return this.revalidatedTimeoutMs ?? this.timeoutMs
  }

  /** Whether it expires next because an administrator has asked for that. */
  get isEndRequested(): boolean {
    return this.expiresAtMs === overdueMs
  }

  /** Forgets what the tracker of an earlier term has recorded. */
  resetTracking(): void {
    this.expiresAtMs = 0
    this.isClosing = false
    this.isExpired = false
    this.revalidatedTimeoutMs = undefined
    this.owner = undefined
    this.heardAt = undefined
    this.learnerBits = -1
  }
}

export class SessionTracker {
  /** Is added to every timeout. */
  readonly graceMs: number
  readonly #tickMs: number
  readonly #sessions = new TransientMap<SessionId, Session>()
  readonly #sessionsByExpiry = new Map<number, Set<Session>>()

  constructor(tickMs: number, graceMs = 0) {
    this.graceMs = graceMs
    this.#tickMs = tickMs
  }

  get count(): number {
    return this.#sessions.size
  }

  /** The buckets, in no particular order, for `dump`. */
  get sessionsByExpiryMs(): ReadonlyMap<number, ReadonlySet<Session>> {
    return this.#sessionsByExpiry
  }

  get(id: SessionId): Session | undefined {
    return this.#sessions.get(id)
  }

  all(): Iterable<Session> {
    return this.#sessions.values()
  }

  /** Starts to track a session with its full timeout. A session that is already tracked is left unchanged. */
  add(id: SessionId, timeoutMs: number, nowMs: number): Session {
    return this.#sessions.get(id) ?? this.adopt(new Session(id, timeoutMs), nowMs)
  }

  /** Starts to track an existing `Session` object with its full timeout. */
  adopt(session: Session, nowMs: number): Session {
    if (isSimulated()) assertInvariant(!this.get(session.id), 'a session is tracked once')
    this.#sessions.set(session.id, session)
    this.#moveToBucket(session, this.#bucketOf(nowMs + session.timeoutMs))
    return session
  }

  /** Restarts the session's timeout. A session in no bucket is closing or has ended, and further input does not revive it. */
  touch(session: Session, nowMs: number, timeoutMs: number = session.timeoutMs): void {
    if (session.expiresAtMs <= 0) return
    const expiresAtMs = this.#bucketOf(nowMs + timeoutMs)
    if (expiresAtMs > session.expiresAtMs) this.#moveToBucket(session, expiresAtMs)
  }

  /** Moves the session's deadline by this many ticks, but no further than a full timeout from now. */
  postpone(session: Session, nowMs: number, ticks: number): void {
    if (session.expiresAtMs <= 0) return
    const fullMs = this.#bucketOf(nowMs + session.latestTimeoutMs)
    const laterMs = Math.min(fullMs, session.expiresAtMs + ticks * this.#tickMs)
    if (laterMs > session.expiresAtMs) this.#moveToBucket(session, laterMs)
  }

  /** Like {@link touch}, but it replaces a longer timeout at once. No client may still rely on that one. */
  replaceTimeout(session: Session, nowMs: number, timeoutMs: number): void {
    session.timeoutMs = timeoutMs
    if (session.expiresAtMs > 0) this.#moveToBucket(session, this.#bucketOf(nowMs + timeoutMs))
  }

  /** Makes a session expire at the next check, whatever its client sends. @returns whether the session is tracked */
  requestEnd(id: SessionId): boolean {
    const session = this.#sessions.get(id)
    if (session?.isClosing === false) this.#moveToBucket(session, overdueMs)
    return session !== undefined
  }

  #bucketOf(dueMs: number): number {
    return (Math.floor((dueMs + this.graceMs) / this.#tickMs) + 1) * this.#tickMs
  }

  #moveToBucket(session: Session, expiresAtMs: number): void {
    assertInvariant(!session.isClosing, 'a closing session is in no bucket', session.id)
    if (isSimulated())
      assertInvariant(this.get(session.id) === session, 'only tracked sessions expire')
    this.#leaveBucket(session)
    session.expiresAtMs = expiresAtMs
    const bucket = this.#sessionsByExpiry.get(expiresAtMs)
    if (bucket === undefined) this.#sessionsByExpiry.set(expiresAtMs, new Set([session]))
    else bucket.add(session)
  }

  /** Marks the session as closing. It can no longer be touched, and does not expire. */
  setClosing(session: Session): void {
    this.#leaveBucket(session)
    session.isClosing = true
  }

  remove(id: SessionId): void {
    const session = this.#sessions.get(id)
    if (session === undefined) return
    this.#leaveBucket(session)
    this.#sessions.delete(id, session)
  }

  /** Up to `countMax` sessions that have timed out. They stay in their bucket until {@link setClosing} or {@link touch}. */
  expired(nowMs: number, countMax: number): Session[] {
    const expired: Session[] = []
    for (const [expiresAtMs, sessions] of this.#sessionsByExpiry) {
      assertInvariant(sessions.size > 0, 'no empty bucket is kept')
      if (expiresAtMs > nowMs) continue
      for (const session of sessions) {
        if (expired.length === countMax) return expired
        expired.push(session)
      }
    }
    return expired
  }

  #leaveBucket(session: Session): void {
    const bucket = this.#sessionsByExpiry.get(session.expiresAtMs)
    const wasInBucket = bucket?.delete(session) === true
    assertInvariant(
      wasInBucket || session.expiresAtMs === 0,
      'a session is in the bucket of its expiry time',
      session.id,
    )
    if (bucket?.size === 0) this.#sessionsByExpiry.delete(session.expiresAtMs)
    session.expiresAtMs = 0
  }
}
