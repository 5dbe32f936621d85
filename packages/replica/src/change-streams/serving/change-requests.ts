/**
 * Operations 607 (readChanges), 608 (getHistory), 609 (getSubtreeHistory) and 610 (forgetHistory) on client connections.
 *
 * 1. A stream has at most one pending request, which ends with its last push, with the stream's next request or with the connection.
 * 2. A history request stays parked until its page is ready, so the connection's replies keep their order.
 */
import {
  ChangeRequestFlag,
  ChangeScope,
  ChangeStatus,
} from '@quorate/protocol/client/change-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { isValidPath } from '@quorate/protocol/client/path'
import { forgetReply, subtreeHistoryRequest } from '@quorate/protocol/client/subtree-records'
import { encode } from '@quorate/protocol/jute/codec'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import type { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Identity } from '@quorate/tree/acl/identity'
import type { ClientConnection } from '../../connection/client-connection.ts'
import { isAnnounced } from '../../front/operations.ts'
import { unlessMalformed } from '../../malformed-record.ts'
import type { ReplicaOptions } from '../../replica-options.ts'
import type { ChangeService, StreamRequest } from './change-service.ts'
import type { ChangeReader } from './change-source.ts'
import { emptyPage } from './page-writer.ts'
import { mayReadHistory } from './past-guard.ts'

export interface ChangeRequestsHost {
  readonly lastZxid: Zxid
  after(delayMs: number, run: () => void): void
}

interface PreparedHistory {
  /** An encoded page or an ErrorCode; undefined while it is being prepared. */
  reply: Uint8Array | number | undefined
  isParked: boolean
  cancel?: () => void
}

type Options = Pick<ReplicaOptions, 'queuedReplyBytesMax' | 'forget' | 'allowsAnonymousHistory'>

const writersWaitMsMax = 1_500

class ConnectionReader implements ChangeReader {
  readonly pendingByStreamId: Map<number, StreamRequest> = new Map()
  history: PreparedHistory | undefined
  readonly #connection: ClientConnection

  constructor(connection: ClientConnection) {
    this.#connection = connection
  }

  get identities(): readonly Identity[] {
    return this.#connection.identities
  }

  get isBlocked(): boolean {
    const { flow } = this.#connection
    return flow.isBacklogged || flow.isHeld || flow.isClosed
  }
}

export class ChangeRequests {
  readonly #service: ChangeService
  readonly #host: ChangeRequestsHost
  readonly #options: Options
  readonly #prepared: (connection: ClientConnection) => void
  readonly #readerByConnection = new Map<ClientConnection, ConnectionReader>()

  /** @param prepared called when the connection's parked request may continue */
  constructor(
    service: ChangeService,
    host: ChangeRequestsHost,
    options: Options,
    prepared: (connection: ClientConnection) => void,
  ) {
    this.#service = service
    this.#host = host
    this.#options = options
    this.#prepared = prepared
  }

  /**
   * @param reader positioned after the header
   * @returns false, without doing anything, unless this is one of the operations and the client has announced them
   */
  answer(connection: ClientConnection, xid: number, type: number, reader: JuteReader): boolean {
    if (!asksChanges(connection, type)) return false
    const reply =
      type === OpCode.readChanges
        ? this.#readChanges(connection, xid, reader)
        : asksHistory(type)
          ? this.#takeHistory(connection)
          : this.#forgetHistory(connection, reader)
    const { lastZxid } = this.#host
    if (typeof reply === 'number') connection.reply(xid, lastZxid, reply)
    else this.#endReply(connection, connection.beginReply(xid, lastZxid, ErrorCode.Ok), reply)
    return true
  }

  /**
   * Prepares the reply to a history request that has nothing in flight before it.
   * @returns whether the caller must park the request, and call this again when it continues
   */
  delaysHistory(connection: ClientConnection, type: number, reader: JuteReader): boolean {
    if (!asksChanges(connection, type)) return false
    const own = this.#readerOf(connection)
    if (own.history?.isParked !== true) own.history = this.#prepareHistory(connection, type, reader)
    own.history.isParked = own.history.reply === undefined
    return own.history.isParked
  }

  isPreparing(connection: ClientConnection): boolean {
    const history = this.#readerByConnection.get(connection)?.history
    return history !== undefined && history.reply === undefined
  }

  /** The client has read its output, or its connection is no longer held. */
  unblocked(connection: ClientConnection): void {
    const own = this.#readerByConnection.get(connection)
    if (own !== undefined) this.#service.unblocked(own)
  }

  forget(connection: ClientConnection): void {
    const own = this.#readerByConnection.get(connection)
    if (own === undefined) return
    this.#readerByConnection.delete(connection)
    for (const request of own.pendingByStreamId.values()) this.#service.cancel(request)
    own.history?.cancel?.()
  }

  /** @returns a page or an ErrorCode */
  #readChanges(connection: ClientConnection, xid: number, reader: JuteReader): Uint8Array | number {
    const fields = unlessMalformed(() => readChangesRequest(reader))
    if (fields === undefined) return ErrorCode.MarshallingError
    const { streamId, path, scope, flags, cursor } = fields
    const own = this.#readerOf(connection)
    const previous = own.pendingByStreamId.get(streamId)
    if (previous !== undefined) this.#service.cancel(previous)
    own.pendingByStreamId.delete(streamId)
    if ((flags & ChangeRequestFlag.closes) !== 0) return emptyPage(ChangeStatus.ok)
    if (!isPath(path) || scope < 0 || scope > ChangeScope.subtree) return ErrorCode.BadArguments
    const request: StreamRequest = {
      reader: own,
      path,
      scope,
      cursor,
      lists: (flags & ChangeRequestFlag.lists) !== 0,
      waits: (flags & ChangeRequestFlag.waits) !== 0,
      push: (page) => {
        if (!this.#service.isPending(request)) own.pendingByStreamId.delete(streamId)
        const out = connection.beginReply(Xid.changes, -1, ErrorCode.Ok)
        out.writeInt(streamId)
        out.writeInt(xid)
        // A push has no error code, so a client that has lost its grant is made to ask again.
        this.#endReply(
          connection,
          out,
          connection.isGranted(path) ? page : emptyPage(ChangeStatus.later),
        )
      },
    }
    const page = this.#service.read(request)
    if (this.#service.isPending(request)) own.pendingByStreamId.set(streamId, request)
    return page
  }

  #forgetHistory(connection: ClientConnection, reader: JuteReader): Uint8Array | number {
    const path = unlessMalformed(() => reader.readString() ?? '')
    if (path === undefined) return ErrorCode.MarshallingError
    const reply = this.#options.forget?.(connection, path)
    return reply ? encode(forgetReply, reply) : ErrorCode.Unimplemented
  }

  #prepareHistory(connection: ClientConnection, type: number, reader: JuteReader): PreparedHistory {
    if (!mayReadHistory(this.#options, connection.identities))
      return { reply: ErrorCode.NoAuth, isParked: false }
    const fields = unlessMalformed(() => readHistoryRequest(type, reader))
    if (fields === undefined) return { reply: ErrorCode.MarshallingError, isParked: false }
    const { path, before, limit, subtree } = fields
    if (!isPath(path) || limit < 1) return { reply: ErrorCode.BadArguments, isParked: false }
    const history: PreparedHistory = { reply: undefined, isParked: false }
    let withoutWriters: Uint8Array | undefined
    const finish = (page: Uint8Array | undefined): void => {
      withoutWriters = undefined
      if (history.reply !== undefined || page === undefined) return
      history.reply = page
      if (history.isParked) this.#prepared(connection)
    }
    const query = { reader: this.#readerOf(connection), path, before, limit }
    if (subtree !== undefined) {
      history.cancel = this.#service.subtreeHistory({ ...subtree, ...query }, finish)
      return history
    }
    history.cancel = this.#service.history(query, finish, (page) => {
      withoutWriters = page
      // The client's pings wait too, and it gives up on a server that is silent for two thirds of the session timeout.
      const waitMs = Math.min(connection.sessionTimeoutMs / 6, writersWaitMsMax)
      this.#host.after(waitMs, () => finish(withoutWriters))
    })
    return history
  }

  #takeHistory(connection: ClientConnection): Uint8Array | number {
    const own = this.#readerOf(connection)
    const history = own.history!
    const reply = history.reply!
    // A timer may still refer to the object, but must not keep the page.
    history.reply = ErrorCode.Ok
    own.history = undefined
    return reply
  }

  #endReply(connection: ClientConnection, out: JuteWriter, page: Uint8Array): void {
    out.writeBytes(page)
    if (page.length > this.#options.queuedReplyBytesMax) connection.flow.addLargeReply(page.length)
    connection.endReply()
  }

  #readerOf(connection: ClientConnection): ConnectionReader {
    let own = this.#readerByConnection.get(connection)
    if (own === undefined)
      this.#readerByConnection.set(connection, (own = new ConnectionReader(connection)))
    return own
  }
}

/** For a client that has not announced the extension, the operations are unknown. A gateway does not ask through its lanes. */
function asksChanges(connection: ClientConnection, type: number): boolean {
  if (type !== OpCode.readChanges && type !== OpCode.forgetHistory && !asksHistory(type))
    return false
  return isAnnounced(connection, type) && connection.lane === undefined
}

function asksHistory(type: number): boolean {
  return type === OpCode.getHistory || type === OpCode.getSubtreeHistory
}

/** Like the codec `changesRequest`, but leaves the path as bytes. */
function readChangesRequest(reader: JuteReader) {
  return {
    streamId: reader.readInt(),
    path: copyOfBuffer(reader),
    scope: reader.readByte(),
    flags: reader.readByte(),
    cursor: copyOfBuffer(reader),
  }
}

function readHistoryRequest(type: number, reader: JuteReader) {
  const start = reader.position
  const head = { path: copyOfBuffer(reader), before: copyOfBuffer(reader) }
  if (type === OpCode.getHistory) return { ...head, limit: reader.readInt(), subtree: undefined }
  const subtree = subtreeHistoryRequest.decode(reader.reset(reader.bytes, start, reader.end))
  return { ...head, limit: Infinity, subtree }
}

function copyOfBuffer(reader: JuteReader): Uint8Array | null {
  const bytes = reader.readBuffer()
  return bytes && new Uint8Array(bytes)
}

function isPath(path: Uint8Array | null): path is Uint8Array {
  return path !== null && isValidPath(path, 0, path.length)
}
