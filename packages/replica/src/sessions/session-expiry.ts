/**
 * Expires the sessions that have been silent for their timeout.
 *
 * 1. At most {@link expiredPerTurnMax} expire per event-loop iteration, so that a mass expiry does not delay input.
 * 2. A session does not expire while this server itself leaves its pings unread.
 * 3. With a stored tree, a session ends only once its ephemerals are loaded. A heartbeat that arrives before then still counts.
 */
import { formatSessionId } from '@quorate/protocol'
import type { ColdReads, Load } from '../cold/cold-reads.ts'
import type { AuthorityHost } from '../roles/authority.ts'
import type { Session, SessionTracker } from './session-tracker.ts'

export const expiredPerTurnMax = 500

export interface SessionExpiryHost {
  /** Whether this server has stopped reading the session's input for its own reasons, not because the client leaves replies unread. */
  isInputPaused(session: Session): boolean
  expire(session: Session): void
}

/** Logs and counts the expiry of a session. Call it before the session leaves its bucket. */
export function reportExpiry(host: AuthorityHost, session: Session): void {
  const { timeoutMs, isLocal, isEndRequested } = session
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
  /** Whether more sessions may have expired, so that `run` must be called again in the next event-loop iteration. */
  isUnfinished = false
  readonly #sessions: SessionTracker
  readonly #host: SessionExpiryHost
  readonly #cold: ColdReads | undefined
  readonly #loads = new Map<Session, Load>()

  constructor(sessions: SessionTracker, host: SessionExpiryHost, cold?: ColdReads) {
    this.#cold = cold
    this.#sessions = sessions
    this.#host = host
  }

  run(nowMs: number): void {
    const countMax = expiredPerTurnMax + this.#loads.size
    const due = this.#sessions.expired(nowMs, countMax)
    let count = 0
    this.isUnfinished = false
    for (const session of due) {
      if (count === expiredPerTurnMax) break
      if (!session.isEndRequested && this.#host.isInputPaused(session))
        this.#sessions.touch(session, nowMs)
      else if (this.#isLoaded(session)) this.#host.expire(session)
      else continue
      count++
    }
    if (count === expiredPerTurnMax || due.length === countMax) this.isUnfinished = true
    for (const [session, load] of this.#loads) {
      if (!load.isDone) continue
      load.release()
      this.#loads.delete(session)
    }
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
