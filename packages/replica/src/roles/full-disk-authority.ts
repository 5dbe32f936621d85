/**
 * The authority of a standalone server whose disk is full. It serves reads to all clients, and refuses anything that needs a transaction.
 * The tree does not change meanwhile, so all reads are current.
 *
 * Global sessions continue and do not expire. Each gets its full timeout again when the server can write.
 *
 * Compatibility: an Apache ZooKeeper server stops when its disk is full, and has to be restarted.
 */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { ClientConnection } from '../connection/client-connection.ts'
import { Session } from '../sessions/session-tracker.ts'
import type { OrderedRequest } from '../requests/write.ts'
import { isWrite } from '../front/operations.ts'
import { WritelessAuthority } from './writeless-authority.ts'
import type { AuthorityParts } from './authority.ts'
import { isEnding } from '../sessions/ending-mark.ts'

export class FullDiskAuthority extends WritelessAuthority {
  /** Accepts all clients, so that those that did not ask for a read-only server can read too. */
  readonly isReadOnly = false
  override readonly isDiskFull = true
  readonly #sessions: ReadonlyMap<SessionId, Session>

  constructor(parts: AuthorityParts) {
    super(parts)
    this.#sessions = new Map(
      Array.from(parts.tree.timeoutMsBySession, ([id, timeoutMs]) => [
        id,
        new Session(id, timeoutMs),
      ]),
    )
  }

  override get sessionCount(): number {
    return this.#sessions.size + super.sessionCount
  }

  takes(type: number): boolean {
    return isWrite(type)
  }

  reattach(connection: ClientConnection, id: SessionId, timeoutMs: number): void {
    if (this.locals.reattach(connection, id, timeoutMs)) return
    const session = this.#sessions.get(id)
    if (session === undefined || isEnding(this.tree, id)) return this.host.refuse(connection, id)
    // A longer timeout cannot be logged, so it would not outlast the full disk.
    session.timeoutMs = Math.min(timeoutMs, this.tree.timeoutMsBySession.get(id)!)
    this.host.welcome(connection, session)
  }

  write(request: OrderedRequest, reader: JuteReader): void {
    if (request.type === OpCode.sync) this.#sync(request, reader)
    else if (request.type === OpCode.closeSession) this.closeSession(request)
    else this.fail(request, ErrorCode.NotReadOnly)
  }

  confirmRead(_request: OrderedRequest, confirmed: (err: number) => void): void {
    confirmed(ErrorCode.Ok)
  }

  /** A write that was not applied when the tree was loaded from disk will never be applied. */
  fence(_request: OrderedRequest, fenced: (err: number) => void): void {
    fenced(ErrorCode.Ok)
  }

  fenceEnded(_request: OrderedRequest, id: SessionId, fenced: (isOver: boolean) => void): void {
    fenced(!this.#sessions.has(id) && !this.locals.has(id))
  }

  #sync(request: OrderedRequest, reader: JuteReader): void {
    const path = reader.readBuffer()?.slice() ?? null
    this.order.ready(request, () => {
      const { connection } = request
      connection.beginReply(request.xid, this.tree.lastZxid, ErrorCode.Ok).writeBuffer(path)
      connection.endReply()
    })
  }
}
