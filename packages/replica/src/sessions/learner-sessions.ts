/**
 * The global sessions on a follower or observer. Only the leader expires them. This server reports which of them were active, asks the
 * leader about those that reconnect, and closes the connections of those that have ended.
 *
 * 1. The next report to the leader includes every session that was active since the last one.
 * 2. A session counts as active while this server leaves its input unread.
 * 3. The leader's receipts for the reports arrive in order, as revalidations of `receiptSession` (ADR 54).
 */
import type { LearnerTerm } from '@quorate/consensus/engine/terms'
import { receiptSession } from '@quorate/consensus/parts/liveness/touch-reports'
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { txnSession } from '@quorate/protocol/txn/txn-records'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { codeProbe, isSimulated } from '@quorate/protocol/platform/code-probes'
import type { Tree } from '@quorate/tree/tree'
import { Queue } from '../collections/queue.ts'
import type { ClientConnection } from '../connection/client-connection.ts'
import type { AuthorityHost, AuthorityParts } from '../roles/authority.ts'
import { endingTimeoutMs } from './ending-mark.ts'
import { Revalidations } from './revalidations.ts'
import { expiryGraceMs } from './connection-leases.ts'
import { Session } from './session-tracker.ts'

export class LearnerSessions {
  readonly #host: AuthorityHost
  readonly #tree: Tree
  readonly #term: LearnerTerm
  readonly #tickTimeMs: number
  readonly #revalidations = new Revalidations()
  /** The sessions that were active since the last report to the leader. */
  readonly #touched = new Set<Session>()
  readonly #receipts = new Queue<(graceMs: number) => void>()
  #scannedMs = -Infinity

  constructor(parts: AuthorityParts & { readonly term: LearnerTerm }) {
    this.#host = parts.host
    this.#tree = parts.tree
    this.#term = parts.term
    this.#tickTimeMs = parts.options.tickTimeMs
  }

  /** Whether a reconnecting client waits for the leader's answer. */
  get isRevalidating(): boolean {
    return this.#revalidations.count > 0
  }

  touch(session: Session): void {
    this.#touched.add(session)
  }

  /** See `Authority.confirmTouches`. */
  confirmTouches(confirmed: (graceMs: number) => void): void {
    this.#receipts.push(confirmed)
    this.#term.reportTouches()
  }

  takeTouches(touch: (session: SessionId, timeoutMs: number) => void): void {
    // A session whose input this server is not reading counts as active, so that a server stall does not expire it. Closed connections are
    // skipped, because their session may have reconnected with another timeout.
    const { nowMs } = this.#host
    const isScanDue = nowMs - this.#scannedMs >= this.#tickTimeMs / 4
    if (isScanDue) this.#scannedMs = nowMs
    for (const { session, isClosed } of isScanDue ? this.#host.connections() : []) {
      if (session === undefined || session.isLocal || isClosed) continue
      if (this.#host.isInputPaused(session)) this.#touched.add(session)
    }
    for (const { id, timeoutMs } of this.#touched) touch(id, timeoutMs)
    this.#touched.clear()
  }

  /** A client reconnects. @returns the function that asks the leader to revalidate its session */
  reattach(connection: ClientConnection, id: SessionId, timeoutMs: number): () => void {
    const before = this.#revalidations.add(id, { connection, timeoutMs })
    if (before !== undefined)
      this.#host.drop(
        before.connection,
        'SESSION_MOVED',
        'The session is reconnecting on another connection',
      )
    return () => {
      // The client may have resumed its session on another server by now, and a revalidation would take it away from there.
      if (connection.isClosed) this.#revalidations.take(id)
      else this.#term.revalidate(id, timeoutMs)
    }
  }

  revalidated(id: SessionId, isValid: boolean): void {
    if (id === receiptSession) {
      if (isSimulated()) assertInvariant(this.#receipts.length > 0, 'each report has one receipt')
      const hasGrace = this.#term.hasExpiryGrace
      return this.#receipts.shift()?.(hasGrace ? expiryGraceMs(this.#tickTimeMs) : 0)
    }
    const asked = this.#revalidations.take(id)
    if (asked === undefined || asked.connection.isClosed) return
    if (!isValid) {
      codeProbe('session.revalidation-refused')
      this.#host.refuse(asked.connection, id)
      return
    }
    const session = new Session(id, asked.timeoutMs)
    session.needsTakeoverFence = true
    this.touch(session)
    this.#host.welcome(asked.connection, session)
  }

  /** Takes over the session of a held connection. A revalidation would take it from a server that its client has moved to. */
  resume(session: Session): void {
    session.resetTracking()
    session.needsTakeoverFence = true
    this.touch(session)
  }

  /**
   * The end of a session is applied next. A closeSession that the leader proposes itself, on expiry, has the cxid 0.
   * @param isOwn whether this server has forwarded the request
   */
  ending(txn: Uint8Array, isOwn: boolean): void {
    const id = txnSession(txn)
    const timeoutMs = this.#tree.timeoutMsBySession.get(id)
    if (timeoutMs === undefined || timeoutMs <= endingTimeoutMs) return
    const isExpired = !isOwn && readInt32(txn, 8) === 0
    this.#host.sessionEnding({ id, timeoutMs, isLocal: false, isExpired })
  }

  /** Closes the connection of a session that has ended. If that connection asked for the close, it is closed after its reply instead. */
  closed(id: SessionId, asker: ClientConnection | undefined): void {
    // After an early commit, the leader may still answer that the session is alive.
    const reconnecting = this.#revalidations.latestOf(id)
    if (reconnecting !== undefined) this.#host.refuse(reconnecting.connection, id)
    const connection = this.#host.connectionOf(id)
    if (connection === undefined) return
    if (connection.session !== undefined) this.#touched.delete(connection.session)
    if (connection !== asker) connection.close()
  }
}
