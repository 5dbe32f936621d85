/**
 * Tracks the origin of each request on a follower's single connection to the leader: this server, for its own clients, or an observer that it
 * serves.
 *
 * 1. The leader answers syncs in request order, and likewise the revalidations of each session.
 * 2. A session's client is at the origin that last revalidated it or, if none has, at the first that claimed it. The leader sees all origins
 *    on this connection as one server, so it cannot detect that a session has moved between them.
 */
import { isExclusiveXid } from '@quorate/protocol/client/xid-ranges'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { ForwardedRequest } from '../../engine/terms.ts'
import { endedFenceCxid, isTakeoverFence } from '../../parts/log/takeover-fence.ts'
import type { LearnerHandler } from '../leader/learner-handler.ts'

export type RequestOrigin = LearnerHandler | 'self'

/** The origin that a session's client is connected to, and the session's timeout there. */
interface Location {
  readonly origin: RequestOrigin
  readonly timeoutMs?: number
  /** The highest cxid that the origin has forwarded since, which is negative for a fence. */
  highestCxid?: number
}

export class RequestOrigins {
  /** Keyed by sequence number, because an array would shift all waiting entries on each answer. */
  readonly #syncs = new Map<number, RequestOrigin>()
  #syncsAsked = 0
  #syncsAnswered = 0
  readonly #originsBySession = new Map<SessionId, RequestOrigin[]>()
  /** The location of each session that has reconnected to one of the origins. Undefined if there is only one origin. */
  readonly #locationBySession: Map<SessionId, Location> | undefined

  constructor(areSeveral: boolean) {
    this.#locationBySession = areSeveral ? new Map() : undefined
  }

  /** Whether the session's client may be connected to this origin. */
  isAt(session: SessionId, origin: RequestOrigin): boolean {
    const known = this.#locationBySession?.get(session)?.origin ?? origin
    if (known === 'self' || origin === 'self') return known === origin
    // An observer that connects again keeps its sessions, because it has held their connections.
    return known.serverId === origin.serverId
  }

  /** A request has been forwarded unchanged. */
  forwarded({ session, cxid }: ForwardedRequest, origin: RequestOrigin): void {
    const location = this.#locationBySession?.get(session)
    if (location !== undefined && this.isAt(session, origin))
      location.highestCxid = Math.max(cxid, location.highestCxid ?? cxid)
  }

  /**
   * The session's present origin, if it could mistake the failure of this late request for the result of its own. That needs a second
   * process: a client that has moved continues with higher xids. An origin that has forwarded nothing yet begins with a takeover fence.
   */
  originThatMayAwait({ session, cxid }: ForwardedRequest): RequestOrigin | undefined {
    const location = this.#locationBySession?.get(session)
    if (location?.highestCxid === undefined || isTakeoverFence(cxid)) return undefined
    // Any server may ask whether a session has ended, and each can use the other's result.
    if (cxid === endedFenceCxid || isExclusiveXid(cxid)) return undefined
    return cxid < 0 || cxid >= location.highestCxid ? location.origin : undefined
  }

  /** The origin has kept the session's connection from an earlier term, without revalidating it. So may another origin have. */
  claim(session: SessionId, origin: RequestOrigin): void {
    if (this.#locationBySession?.has(session) === false)
      this.#locationBySession.set(session, { origin })
  }

  /** The client may have left the origin that reports it, or have abandoned the latest revalidation, so the longer timeout counts. */
  timeoutMsOf(session: SessionId, reportedMs: number): number {
    return Math.max(this.#locationBySession?.get(session)?.timeoutMs ?? 0, reportedMs)
  }

  /** Forgets the session's location, so that its requests are accepted from any origin. */
  forgetLocation(session: SessionId): void {
    this.#locationBySession?.delete(session)
  }

  syncAsked(origin: RequestOrigin): void {
    this.#syncs.set(this.#syncsAsked++, origin)
  }

  /** @returns the origin that the answer is for */
  syncAnswered(): RequestOrigin | undefined {
    const origin = this.#syncs.get(this.#syncsAnswered)
    if (origin !== undefined) this.#syncs.delete(this.#syncsAnswered++)
    return origin
  }

  revalidationAsked(
    session: SessionId,
    { origin, timeoutMs }: Required<Pick<Location, 'origin' | 'timeoutMs'>>,
  ): void {
    this.#locationBySession?.set(session, { origin, timeoutMs })
    const origins = this.#originsBySession.get(session)
    if (origins === undefined) this.#originsBySession.set(session, [origin])
    else origins.push(origin)
  }

  /** @returns the origin that the answer is for */
  revalidated(session: SessionId, isValid: boolean): RequestOrigin | undefined {
    const origins = this.#originsBySession.get(session)
    const origin = origins?.shift()
    if (origins?.length !== 0) return origin
    this.#originsBySession.delete(session)
    // The session has ended, or is a local session of a server that need not revalidate it.
    if (!isValid) this.forgetLocation(session)
    return origin
  }
}
