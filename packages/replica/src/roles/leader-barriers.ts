/**
 * The two barriers that a leader's clients can wait for:
 *
 * 1. A confirmation shows that this server still leads, which makes a read linearizable.
 * 2. A fence is a transaction that changes nothing. Once it is committed, no earlier write of its session can still be applied.
 */
import { endedFenceCxid } from '@quorate/consensus/parts/log/takeover-fence'
import type { LeaderTerm } from '@quorate/consensus/engine/terms'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { fenceCxid, type OrderedRequest } from '../requests/write.ts'
import type { WritePipeline } from '../requests/write-pipeline.ts'
import { Session } from '../sessions/session-tracker.ts'
import type { AuthorityHost } from './authority.ts'
import { globalError, type SessionChecks } from '../sessions/session-checks.ts'

export interface BarrierParts {
  readonly host: AuthorityHost
  readonly term: LeaderTerm
  readonly pipeline: WritePipeline
  readonly checks: SessionChecks
}

export class LeaderBarriers {
  readonly #host: AuthorityHost
  readonly #term: LeaderTerm
  readonly #pipeline: WritePipeline
  readonly #checks: SessionChecks
  #waitingCount = 0

  constructor({ host, term, pipeline, checks }: BarrierParts) {
    this.#host = host
    this.#term = term
    this.#pipeline = pipeline
    this.#checks = checks
  }

  /** The number of requests that wait for a leadership confirmation or for a no-op transaction to commit. */
  get waitingCount(): number {
    return this.#waitingCount
  }

  confirm(confirmed: (err: number) => void): void {
    this.#waitingCount++
    this.#term.confirmLeadership(() => {
      this.#waitingCount--
      assertInvariant(this.#waitingCount >= 0, 'each barrier is confirmed once')
      confirmed(ErrorCode.Ok)
      // The confirmation arrives with the answer to a ping, which does not request a flush of the replies.
      this.#host.requestTurnEnd()
    })
  }

  /** Commits a no-op transaction after all earlier writes of the request's session. `fenced` then receives an ErrorCode. */
  fence(request: OrderedRequest, fenced: (err: number) => void): void {
    const { session, connection } = request
    const err = session.isLocal ? ErrorCode.Ok : globalError(session, connection)
    if (err === ErrorCode.Ok) this.#fence(fenceCxid(request.xid), session, () => fenced(err))
    else fenced(err)
  }

  /** Commits a no-op transaction after all writes of an ended session. A closing session's closeSession has already been proposed. */
  fenceEnded(id: SessionId, fenced: (isOver: boolean) => void): void {
    if (!this.#checks.isOver(id)) return fenced(false)
    this.#fence(endedFenceCxid, new Session(id, 0), () => fenced(true))
  }

  /**
   * Records in the log that a session has moved to this connection, so that other servers do not resume its earlier ones.
   * @returns false if it has already moved on
   */
  fenceTakeover({ session, connection }: OrderedRequest): boolean {
    const err = globalError(session, connection)
    if (err !== ErrorCode.Ok) return err !== ErrorCode.SessionMoved
    assertInvariant(session.owner === connection, 'only the owner of a session logs a takeover')
    this.#fence(this.#host.takeoverBegan(connection), session, () => {
      connection.takeoverCxid = undefined
    })
    return true
  }

  #fence(xid: number, session: Session, fenced: () => void): void {
    this.#waitingCount++
    const write = { type: OpCode.delete, session, xid, timeMs: this.#host.wallMs, identities: [] }
    this.#pipeline.fence(write, () => {
      this.#waitingCount--
      fenced()
    })
  }
}
