/**
 * The authority of a member that is partitioned from the quorum. It serves only reads, to clients that accept a read-only server
 * (`readonlymode.enabled`). Its sessions are local, and end when it finds a leader.
 *
 * Compatibility: Apache ZooKeeper creates sessions in this mode only if localSessionsEnabled is also set, and otherwise answers a
 * ConnectRequest with a reply header that no client expects. In Quorate, `readonlymode.enabled` is enough.
 */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { ClientConnection } from '../connection/client-connection.ts'
import type { OrderedRequest } from '../requests/write.ts'
import { isWrite } from '../front/operations.ts'
import { WritelessAuthority } from './writeless-authority.ts'

export class ReadOnlyAuthority extends WritelessAuthority {
  readonly isReadOnly = true

  takes(type: number): boolean {
    return isWrite(type) || type === OpCode.check || type === OpCode.deleteContainer
  }

  /** A server without a quorum cannot decide about a global session. It closes the connection, so that the client tries another server. */
  reattach(connection: ClientConnection, id: SessionId, timeoutMs: number): void {
    if (this.locals.reattach(connection, id, timeoutMs)) return
    if (this.tree.timeoutMsBySession.has(id)) {
      const reason = 'The server is read-only and cannot resume a global session'
      this.host.drop(connection, 'CONNECT_REFUSED', reason)
    } else this.host.refuse(connection, id)
  }

  write(request: OrderedRequest, _reader: JuteReader): void {
    if (request.type === OpCode.closeSession) this.closeSession(request)
    else this.fail(request, ErrorCode.NotReadOnly)
  }

  confirmRead(_request: OrderedRequest, confirmed: (err: number) => void): void {
    confirmed(ErrorCode.NotReadOnly)
  }

  fence(_request: OrderedRequest, fenced: (err: number) => void): void {
    fenced(ErrorCode.NotReadOnly)
  }

  /** There is no leader to ask. */
  fenceEnded(_request: OrderedRequest, _id: SessionId, fenced: (isOver: boolean) => void): void {
    fenced(false)
  }
}
