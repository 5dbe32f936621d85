/**
 * Serves linearizable reads, each of which wraps an ordinary read.
 *
 * The leader's confirmation is requested at once, even if earlier requests are in flight. The read is executed when it is next in order.
 * A later write waits until then, as it does after a sync, so that the read cannot see it.
 */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { readInt32 } from '@quorate/protocol/jute/bytes'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import type { ClientConnection } from '../connection/client-connection.ts'
import type { ReplyOrder } from '../connection/reply-order.ts'
import { isAnnounced, operationOf } from '../front/operations.ts'
import type { UnansweredRequests } from '../hold/unanswered-requests.ts'
import type { Authority } from '../roles/authority.ts'
import type { ReadHandler } from './read-handler.ts'
import type { OrderedRequest } from './write.ts'

interface LinearizableReadsParts {
  readonly host: { readonly authority: Authority; readonly lastZxid: number }
  readonly reads: ReadHandler
  readonly order: ReplyOrder
  /** Undefined if connections are not held between terms. */
  readonly unanswered: UnansweredRequests | undefined
  /** Shared with the router, so it is reset before each use. */
  readonly reader: JuteReader
}

export class LinearizableReads {
  readonly #parts: LinearizableReadsParts

  constructor(parts: LinearizableReadsParts) {
    this.#parts = parts
  }

  /** @param bytes the request's frame, which the caller must not reuse */
  begin(request: OrderedRequest, bytes: Uint8Array): void {
    const { host, reads, order, unanswered, reader } = this.#parts
    const { connection, xid } = request
    const answerBytes =
      bytes.length < 12
        ? 0
        : reads.estimates.bytesOf(readInt32(bytes, 8), reader.reset(bytes, 12, bytes.length))
    connection.replyAccount.reserve(answerBytes)
    request.confirm = () =>
      host.authority.confirmRead(request, (err) =>
        order.ready(request, () => {
          connection.replyAccount.release(answerBytes)
          if (err === ErrorCode.Ok) this.#answer(connection, xid, bytes)
          else connection.reply(xid, host.lastZxid, err)
        }),
      )
    unanswered?.add(request, bytes, 0, 0)
    request.confirm()
  }

  #answer(connection: ClientConnection, xid: number, bytes: Uint8Array): void {
    const { host, reads, reader } = this.#parts
    const type = bytes.length < 12 ? undefined : readInt32(bytes, 8)
    if (type === undefined) connection.reply(xid, host.lastZxid, ErrorCode.MarshallingError)
    else if (
      reads.keeper.hides(type) ||
      !operationOf(type).isDataRead ||
      !isAnnounced(connection, type)
    )
      connection.reply(xid, host.lastZxid, ErrorCode.Unimplemented)
    else reads.answer(connection, xid, type, reader.reset(bytes, 12, bytes.length))
  }
}
