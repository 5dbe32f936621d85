/**
 * The shared behaviour of servers that cannot propose: a member without a quorum, and a standalone server whose disk is full. New
 * sessions are local, and end when the server can write again. The tree does not change in the meantime.
 */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { Tree } from '@quorate/tree/tree'
import type { ClientConnection } from '../connection/client-connection.ts'
import { LocalSessions } from '../sessions/local-sessions.ts'
import type { ReplyOrder } from '../connection/reply-order.ts'
import type { SessionIds } from '../sessions/session-ids.ts'
import type { Session } from '../sessions/session-tracker.ts'
import type { OrderedRequest } from '../requests/write.ts'
import type { Authority, AuthorityHost, AuthorityParts } from './authority.ts'

export abstract class WritelessAuthority implements Authority {
  abstract readonly isReadOnly: boolean
  readonly isDiskFull: boolean = false
  readonly preparesWrites = false
  readonly lacksKeeperWrites = false
  readonly lacksLongMultis = false
  readonly leaderTerm: undefined = undefined
  readonly fencesEarlierLinks = false
  readonly mayHaveMaster = false
  readonly confirmsTouches = false
  readonly canWritesPassBarriers = false
  readonly fencesMoves = true
  readonly epochZxid = 0
  readonly inFlightCount = 0
  readonly inFlightBytes = 0
  readonly isTurnEndNeeded = false
  /** Global sessions do not expire, because their end could not be logged. */
  readonly sessionsByExpiryMs = undefined
  protected readonly host: AuthorityHost
  protected readonly order: ReplyOrder
  protected readonly tree: Tree
  protected readonly locals: LocalSessions
  readonly #sessionIds: SessionIds

  constructor({ host, order, tree, options, sessionIds }: AuthorityParts) {
    this.host = host
    this.order = order
    this.tree = tree
    this.locals = new LocalSessions(host, options.tickTimeMs)
    this.#sessionIds = sessionIds
  }

  get sessionCount(): number {
    return this.locals.count
  }

  get localSessionsByExpiryMs(): ReadonlyMap<number, ReadonlySet<Session>> {
    return this.locals.sessionsByExpiryMs
  }

  abstract takes(type: number): boolean

  createSession(connection: ClientConnection, timeoutMs: number): void {
    const { timeoutMsBySession } = this.tree
    const id = this.#sessionIds.next((it) => timeoutMsBySession.has(it) || this.locals.has(it))
    this.locals.create(connection, id, timeoutMs)
  }

  abstract reattach(connection: ClientConnection, id: SessionId, timeoutMs: number): void

  endSession(id: SessionId): boolean {
    return this.locals.requestEnd(id)
  }

  touch(session: Session): void {
    if (session.isLocal) this.locals.touch(session)
  }

  abstract write(request: OrderedRequest, reader: JuteReader): void

  fail(request: OrderedRequest, err: number): void {
    request.settled?.()
    request.connection.beginReply(request.xid, this.tree.lastZxid, err)
    this.order.end(request)
  }

  abstract confirmRead(request: OrderedRequest, confirmed: (err: number) => void): void
  abstract fence(request: OrderedRequest, fenced: (err: number) => void): void
  abstract fenceEnded(
    request: OrderedRequest,
    session: SessionId,
    fenced: (isOver: boolean) => void,
  ): void

  deliver(): void {
    assertInvariant(false, 'no transaction is delivered to a server that cannot write')
  }

  ticked(): void {
    this.locals.ticked()
  }

  turnEnded(): void {
    this.locals.turnEnded()
  }

  /** A global session cannot be closed now. Without its client, it expires once the server can log again. */
  protected closeSession(request: OrderedRequest): void {
    const { connection, session } = request
    if (session.isLocal) this.locals.close(session)
    this.order.ready(request, () => {
      const err = session.isLocal ? ErrorCode.Ok : ErrorCode.NotReadOnly
      connection.reply(request.xid, this.tree.lastZxid, err)
      connection.close()
    })
  }
}
