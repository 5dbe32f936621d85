/**
 * The local sessions, which no transaction records. Only this server knows and expires them, and they end with its term unless their
 * connection is held. They are used with `localSessionsEnabled`, and for every session of a read-only server.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { codeProbe } from '@quorate/protocol/platform/code-probes'
import type { ClientConnection } from '../connection/client-connection.ts'
import type { AuthorityHost } from '../roles/authority.ts'
import { reportExpiry, SessionExpiry, type SessionExpiryHost } from './session-expiry.ts'
import { Session, SessionTracker } from './session-tracker.ts'

export class LocalSessions implements SessionExpiryHost {
  readonly #host: AuthorityHost
  readonly #sessions: SessionTracker
  readonly #expiry: SessionExpiry

  constructor(host: AuthorityHost, tickMs: number) {
    this.#host = host
    this.#sessions = new SessionTracker(tickMs)
    this.#expiry = new SessionExpiry(this.#sessions, this)
  }

  get count(): number {
    return this.#sessions.count
  }

  get sessionsByExpiryMs(): ReadonlyMap<number, ReadonlySet<Session>> {
    return this.#sessions.sessionsByExpiryMs
  }

  has(id: SessionId): boolean {
    return this.#sessions.get(id) !== undefined
  }

  /** Unlike {@link has}, this covers a held connection that has not resumed yet, and will then submit its writes again. */
  mayWrite(id: SessionId): boolean {
    return this.has(id) || this.#host.connectionOf(id)?.session?.isLocal === true
  }

  create(connection: ClientConnection, id: SessionId, timeoutMs: number): void {
    const session = new Session(id, timeoutMs)
    session.isLocal = true
    this.#sessions.adopt(session, this.#host.nowMs)
    this.#host.welcome(connection, session)
  }

  /** @returns false if this server has no local session with this ID */
  reattach(connection: ClientConnection, id: SessionId, timeoutMs: number): boolean {
    const session = this.#sessions.get(id)
    if (session === undefined) return false
    this.#sessions.replaceTimeout(session, this.#host.nowMs, timeoutMs)
    this.#host.welcome(connection, session)
    return true
  }

  /** Takes over the session of a connection that was held since an earlier term. */
  resume(session: Session): void {
    // The client has closed the session, and the reply waits for earlier ones.
    if (session.isClosing) return
    session.resetTracking()
    this.#sessions.adopt(session, this.#host.nowMs)
  }

  touch(session: Session): void {
    this.#sessions.touch(session, this.#host.nowMs)
  }

  /** Ends the session at its client's request. */
  close(session: Session): void {
    this.#end(session, false)
  }

  /** See `SessionTracker.requestEnd`. */
  requestEnd(id: SessionId): boolean {
    return this.#sessions.requestEnd(id)
  }

  /** Removes a session that has ended or has been upgraded to a global one. */
  remove(session: Session): void {
    this.#sessions.remove(session.id)
  }

  isInputPaused(session: Session): boolean {
    return this.#host.isInputPaused(session)
  }

  expire(session: Session): void {
    codeProbe('session.local-expired')
    reportExpiry(this.#host, session)
    this.#end(session, true)
    this.#host.connectionOf(session.id)?.close()
  }

  ticked(): void {
    this.#expiry.run(this.#host.nowMs)
    if (this.#expiry.isUnfinished) this.#host.requestTurnEnd()
  }

  turnEnded(): void {
    if (this.#expiry.isUnfinished) this.#expiry.resume(this.#host.nowMs)
    if (this.#expiry.isUnfinished) this.#host.requestTurnEnd()
  }

  #end(session: Session, isExpired: boolean): void {
    assertInvariant(session.isLocal, 'only the log ends a global session')
    const { id, timeoutMs } = session
    if (this.has(id)) this.#host.sessionEnding({ id, timeoutMs, isLocal: true, isExpired })
    this.remove(session)
    session.isClosing = true
  }
}
