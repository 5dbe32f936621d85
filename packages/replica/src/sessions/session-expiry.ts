/**
 * Expires the sessions that have been silent for their timeout.
 *
 * 1. Sessions expire in slices, so that a mass expiry does not delay input. A slice includes the closes that are still in flight,
 *    because every server may apply those together.
 * 2. A session does not expire while this server itself leaves its pings unread. Only a tick finds sessions due, because it
 *    follows the input.
 * 3. With a stored tree, a session ends only once its ephemerals are loaded. A heartbeat that arrives before then still counts.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { formatSessionId } from '@quorate/protocol/txn/zxid'
import { isSimulated } from '@quorate/protocol/platform/code-probes'
import type { ColdReads, Load } from '../cold/cold-reads.ts'
import type { AuthorityHost } from '../roles/authority.ts'
import type { Session, SessionTracker } from './session-tracker.ts'

/** The work of ending a session, in deleted ephemerals. */
const sessionCost = 4
const usualSliceCost = 500

export interface SessionExpiryHost {
  /** Whether this server has stopped reading the session's input for its own reasons, not because the client leaves replies unread. */
  isInputPaused(session: Session): boolean
  expire(session: Session): void
}

export interface SessionExpiryOptions {
  readonly cold?: ColdReads | undefined
  /** See `ReplicaOptions.expirySliceCost`. */
  readonly sliceCost?: number | undefined
  readonly ephemeralCountOf?: (session: Session) => number
}

/** Logs and counts the expiry of a session. Call it before the session leaves its bucket. */
export function reportExpiry(host: AuthorityHost, session: Session): void {
  const { latestTimeoutMs: timeoutMs, isLocal, isEndRequested } = session
  if (isSimulated())
    assertInvariant(
      !session.isClosing && session.expiresAtMs <= host.nowMs,
      'a session expires once, and not before its time',
    )
  const sessionId = formatSessionId(session.id)
  const reason = isEndRequested
    ? 'an administrator has ended it'
    : `no heartbeat arrived within its timeout of ${timeoutMs} ms`
  host.report({
    level: 'info',
    code: 'SESSION_EXPIRED',
    message: `${isLocal ? 'Local session' : 'Session'} ${sessionId} expired: ${reason}.`,
    fields: { sessionId, timeoutMs },
  })
  if (!isEndRequested) host.sessionExpired()
}

export class SessionExpiry {
  /** Whether more sessions may have expired, so that `resume` must be called again in the next event-loop iteration. */
  isUnfinished = false
  readonly #sessions: SessionTracker
  readonly #host: SessionExpiryHost
  readonly #cold: ColdReads | undefined
  readonly #loads = new Map<Session, Load>()
  readonly #options: SessionExpiryOptions
  #tickedAtMs = 0
  #inFlightCost = 0
  #waitsForCommit = false

  constructor(
    sessions: SessionTracker,
    host: SessionExpiryHost,
    options: SessionExpiryOptions = {},
  ) {
    this.#cold = options.cold
    this.#sessions = sessions
    this.#host = host
    this.#options = options
  }

  /** Call it at each tick. */
  run(nowMs: number): void {
    this.#tickedAtMs = nowMs
    this.resume(nowMs)
  }

  /** The close of an expired session is being proposed. @returns the function to call when it has been applied */
  proposing(session: Session): () => void {
    const cost = this.#costOf(session)
    this.#inFlightCost += cost
    return () => {
      this.#inFlightCost -= cost
      assertInvariant(this.#inFlightCost >= 0, 'the close of a session is applied once')
      this.isUnfinished ||= this.#waitsForCommit
    }
  }

  resume(nowMs: number): void {
    const { sliceCost = usualSliceCost } = this.#options
    let leftCost = sliceCost - this.#inFlightCost
    this.isUnfinished = false
    this.#waitsForCommit = leftCost <= 0
    if (this.#waitsForCommit) return
    const countMax = Math.ceil(leftCost / sessionCost) + this.#loads.size
    const due = this.#sessions.expired(this.#tickedAtMs, countMax)
    for (const session of due) {
      if (leftCost <= 0) break
      if (!session.isEndRequested && this.#host.isInputPaused(session))
        this.#sessions.touch(session, nowMs)
      else if (this.#isLoaded(session)) this.#host.expire(session)
      else continue
      leftCost -= this.#costOf(session)
    }
    if (leftCost <= 0 || due.length === countMax) this.isUnfinished = true
    for (const [session, load] of this.#loads) {
      if (!load.isDone || (leftCost <= 0 && !session.isClosing)) continue
      load.release()
      this.#loads.delete(session)
    }
  }

  #costOf(session: Session): number {
    return sessionCost + (this.#options.ephemeralCountOf?.(session) ?? 0)
  }

  /** Starts to load the session's ephemerals if necessary. */
  #isLoaded(session: Session): boolean {
    const cold = this.#cold
    if (cold === undefined || cold.tree.znodes.ephemeralCountOf(session.id) === 0) return true
    const started = this.#loads.get(session)
    if (started !== undefined) return started.isDone
    if (cold.waitsForBudget()) {
      this.isUnfinished = true
      return false
    }
    const load = cold.load(cold.tree.znodes.ephemeralPaths(session.id), () => {
      this.isUnfinished = true
      cold.requestTurnEnd()
    })
    this.#loads.set(session, load)
    return load.isDone
  }
}
