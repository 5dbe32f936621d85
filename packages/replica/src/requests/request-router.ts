/**
 * Passes each admitted request of a connection to the handler that the table of operations names for its type.
 *
 * A request can wait in two ways. A *deferred* request must not overtake a write of the same connection, so it is answered after that
 * write, while the connection's later requests are still handled. A *parked* request cannot be handled yet, and stops the connection's
 * input until it is dispatched again.
 */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { JuteError } from '@quorate/protocol/jute/jute-error'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { isSimulated } from '@quorate/protocol/platform/code-probes'
import type { LoginDelays } from '../access/login-delays.ts'
import type { Logins } from '../access/logins.ts'
import type { Auditor } from '../audit/auditor.ts'
import type { ChangeRequests } from '../change-streams/serving/change-requests.ts'
import type { ColdRequests } from '../cold/cold-requests.ts'
import { authenticate, isAuthenticatedEnough } from '../connection/authentication.ts'
import type { ClientConnection } from '../connection/client-connection.ts'
import type { DeferredRequest } from '../connection/outstanding-requests.ts'
import { operationIn } from '../front/request-view.ts'
import type { UnansweredRequest, UnansweredRequests } from '../hold/unanswered-requests.ts'
import { unlessMalformed } from '../malformed-record.ts'
import { answerAuth, answerSasl, type AuthReplyHost } from './auth-replies.ts'
import type { ChildIndexer } from './child-indexer.ts'
import { LinearizableReads } from './linearizable-reads.ts'
import type { OutcomeHandler } from './outcome-handler.ts'
import type { ReadHandler } from './read-handler.ts'
import type { ReplicaOptions } from '../replica-options.ts'
import type { ReplyOrder } from '../connection/reply-order.ts'
import type { Authority } from '../roles/authority.ts'
import { isAnnounced, isWrite, operationOf } from '../front/operations.ts'
import { SaslHandler } from './sasl-handler.ts'
import type { OrderedRequest } from './write.ts'

/** The replica, as the router sees it. */
export interface RouterHost extends AuthReplyHost {
  readonly authority: Authority
  readonly childIndexer: ChildIndexer
  readonly logins: Logins
  readonly loginDelays: LoginDelays
  readonly nowMs: number
  readonly wallMs: number
  readonly lastZxid: number
  readonly auditor?: Auditor | undefined
  after(delayMs: number, run: () => void): void
}

export class RequestRouter {
  /**
   * Requests of all connections that wait for writes. Those that only wait for their client to read are excluded: they delay no one else.
   */
  deferredCount = 0
  deferredBytes = 0
  /** Requests that were refused because they had waited for too long. */
  throttledCount = 0
  readonly #host: RouterHost
  readonly #reads: ReadHandler
  readonly #outcomes: OutcomeHandler
  readonly #sasl: SaslHandler
  readonly #linearizableReads: LinearizableReads
  readonly #order: ReplyOrder
  readonly #options: ReplicaOptions
  readonly #throttledOpWaitMs: number
  /** Whether only earlier requests can delay a plain read, and only its handler can refuse it. */
  readonly #takesShortcut: boolean
  readonly #reader: JuteReader
  readonly #cold: ColdRequests | undefined
  readonly #unanswered: UnansweredRequests | undefined
  readonly #changes: ChangeRequests | undefined

  constructor(parts: {
    readonly host: RouterHost
    readonly reads: ReadHandler
    readonly outcomes: OutcomeHandler
    readonly order: ReplyOrder
    readonly options: ReplicaOptions
    readonly cold: ColdRequests | undefined
    /** Undefined if connections are not held between terms. */
    readonly unanswered: UnansweredRequests | undefined
    readonly changes: ChangeRequests | undefined
  }) {
    this.#changes = parts.changes
    this.#unanswered = parts.unanswered
    this.#cold = parts.cold
    this.#host = parts.host
    this.#reads = parts.reads
    this.#outcomes = parts.outcomes
    this.#sasl = new SaslHandler(parts.options, parts.host.logins, parts.host.loginDelays)
    this.#order = parts.order
    this.#options = parts.options
    this.#throttledOpWaitMs = parts.options.throttledOpWaitMs
    const { juteMaxBuffer, enforceAuthSchemes } = parts.options
    this.#takesShortcut =
      parts.cold === undefined && this.#throttledOpWaitMs <= 0 && enforceAuthSchemes.length === 0
    this.#reader = new JuteReader(new Uint8Array(0), 0, 0, {
      lengthMax: 2 * juteMaxBuffer,
    })
    this.#linearizableReads = new LinearizableReads({ ...parts, reader: this.#reader })
  }

  /**
   * Takes a complete frame, without its length prefix, from a connection that has a session. A plain read is answered at once if nothing
   * can delay it. A long request, or one whose nodes must be read from the store, is parked. Any other is dispatched.
   */
  route(connection: ClientConnection, bytes: Uint8Array, start: number, end: number): void {
    if (connection.flow.phase === 'refused') return
    if (
      this.#takesShortcut &&
      !connection.requests.hasInFlight &&
      isPlainRead(readInt32(bytes, start + 4))
    )
      return this.#reads.answerPlain(connection, this.#reader.reset(bytes, start + 8, end))
    const isCold = this.#cold !== undefined && this.#cold.hold(connection, bytes, start, end)
    const { isLong } = operationIn(bytes, start, end)
    if (isLong || isCold) connection.flow.park(bytes.slice(start, end), isLong ? 'idle' : 'store')
    else this.dispatch(connection, bytes, start, end)
  }

  /**
   * Passes a request to the handler that its row in the table of operations names. A handler may park the request, which then comes here
   * again when {@link isWaitOver}.
   */
  dispatch(connection: ClientConnection, bytes: Uint8Array, start: number, end: number): void {
    const type = readInt32(bytes, start + 4)
    switch (operationOf(type).handler) {
      case 'read':
        return this.#answerOrDefer(connection, bytes, start, end)
      case 'write':
        return this.#handleWrite(connection, bytes, start, end)
      case 'auth':
        return this.#authenticate(connection, bytes, start, end)
      case 'sasl':
        return this.#evaluateSasl(connection, bytes, start, end)
      case 'childrenPage':
        return this.#handleChildrenPage(connection, bytes, start, end)
      case 'linearizableRead':
        return this.#handleLinearizableRead(connection, bytes, start, end)
      case 'outcomes':
        return this.#handleOutcomes(connection, bytes, start, end)
      case 'deleteSubtree':
        return this.#handleDeleteSubtree(connection, bytes, start, end)
      case 'history':
        return this.#handleHistory(connection, bytes, start, end)
    }
  }

  /** Answers a request that admission has refused, in order. */
  refuseOverLimit(connection: ClientConnection, bytes: Uint8Array, start: number): void {
    if (connection.flow.phase === 'refused') return
    const header = bytes.slice(start, start + 8)
    const { refusal } = connection.admitted
    if (connection.requests.hasInFlight) this.#defer(connection, header, { refusal })
    else this.#answerOverLimit(connection, header, connection.requestedAtMs, refusal)
  }

  /** Whether the connection's parked request may be dispatched again. Whatever its reason, it also waits for the earlier `replies`. */
  isWaitOver(connection: ClientConnection): boolean {
    const { flow, requests } = connection
    const reason = flow.parkReason
    if (reason === 'history') return !this.#changes!.isPreparing(connection)
    if (reason === 'idle') return this.#cold?.isHeld(connection) !== true && requests.count === 0
    if (reason === 'store' && this.#cold!.isHeld(connection)) return false
    if (reason === 'index' && this.#host.childIndexer.isWaiting(connection)) return false
    if (reason === 'login' && this.#host.loginDelays.isWaiting(connection)) return false
    if (this.#reads.keeper.isRemoving(connection)) return false
    return requests.barrierCount === 0 && requests.answerBytes === 0
  }

  /** Submits a request of an earlier term again. It keeps its place among the replies of its connection. */
  resubmit(entry: UnansweredRequest): void {
    const { body } = entry
    const request = { ...entry.request, timeMs: this.#host.wallMs }
    const { connection, type, xid } = request
    if (isSimulated())
      assertInvariant(
        request.ordinal > connection.requests.answeredCount && !this.#order.hasAnswer(request),
        'only an unanswered request is submitted again',
      )
    const reader = this.#reader.reset(body, 0, body.length)
    const refusal = refusalOf(connection)
    this.#unanswered?.add(request, body, 0, body.length)
    if (request.confirm !== undefined) request.confirm()
    else if (type === OpCode.outcomes) this.#outcomes.ask(request, reader)
    else if (refusal !== undefined) {
      // The new leader does not know that the previous one refused an earlier write of this connection.
      request.settled?.()
      this.#order.ready(request, () => connection.reply(xid, this.#host.lastZxid, refusal))
    } else {
      try {
        this.#submit(request, reader)
      } catch (error) {
        if (!(error instanceof JuteError)) throw error
        this.#host.authority.fail(request, ErrorCode.MarshallingError)
      }
    }
  }

  /** Discards the deferred requests and the SASL exchange of a closed connection. */
  forget(connection: ClientConnection): void {
    this.#sasl.forget(connection)
    this.#forgetDeferred(connection, connection.requests.deferred.length)
  }

  /**
   * Answers the deferred requests that are ready, after a write of this connection was answered or the client has read its replies. A
   * backlogged client has to wait, except for reads that precede a write in flight: they must not see that write or be answered after it.
   */
  resume(connection: ClientConnection): void {
    const { flow, requests } = connection
    const { deferred } = requests
    let count = 0
    while (
      count < deferred.length &&
      deferred[count]!.afterWrites <= requests.answeredCount &&
      !flow.isClosed &&
      (!flow.isBacklogged || deferred[count]!.afterWrites < requests.submittedCount)
    ) {
      const { bytes, receivedAtMs, authErr, saslReply, refusal } = deferred[count++]!
      if (refusal !== undefined) this.#answerOverLimit(connection, bytes, receivedAtMs, refusal)
      else if (authErr !== undefined)
        answerAuth(this.#host, connection, readInt32(bytes, 0), authErr)
      else if (saslReply) answerSasl(this.#host, connection, readInt32(bytes, 0), saslReply)
      else this.#answer(connection, bytes, 0, bytes.length, receivedAtMs)
    }
    this.#forgetDeferred(connection, count)
  }

  /**
   * Answers a request on this server: at once, or after the earlier requests of its connection. The other handlers also pass on the
   * requests that this server or this client does not support, and {@link #answer} refuses those in order.
   */
  #answerOrDefer(
    connection: ClientConnection,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void {
    if (!connection.requests.hasInFlight)
      return this.#answer(connection, bytes, start, end, connection.requestedAtMs)
    const reader = this.#reader.reset(bytes, start + 8, end)
    const answerBytes = this.#reads.estimates.bytesOf(readInt32(bytes, start + 4), reader)
    this.#defer(connection, bytes.slice(start, end), { answerBytes })
  }

  #handleWrite(connection: ClientConnection, bytes: Uint8Array, start: number, end: number): void {
    const type = readInt32(bytes, start + 4)
    if (!this.#host.authority.takes(type) || this.#reads.keeper.hides(type))
      this.#answerOrDefer(connection, bytes, start, end)
    else if (this.#isOverdue(type, connection.requestedAtMs) || refusalOf(connection) !== undefined)
      this.#refuseWrite(connection, bytes, start)
    else if (this.#mustWait(connection, type))
      connection.flow.park(bytes.slice(start, end), 'replies')
    else this.#write(connection, type, bytes, start, end)
  }

  #handleChildrenPage(
    connection: ClientConnection,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void {
    if (this.#host.childIndexer.delays(connection, bytes, start, end))
      connection.flow.park(bytes.slice(start, end), 'index')
    else this.#answerOrDefer(connection, bytes, start, end)
  }

  /** The read within may be a page of children. The request stays in flight like a write, so it also waits for space like one. */
  #handleLinearizableRead(
    connection: ClientConnection,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void {
    if (this.#host.childIndexer.delays(connection, bytes, start, end))
      connection.flow.park(bytes.slice(start, end), 'index')
    else if (connection.replyAccount.delaysWrite(this.#options))
      connection.flow.park(bytes.slice(start, end), 'replies')
    else if (isAnnounced(connection, OpCode.linearizableRead))
      this.#readLinearizably(connection, bytes.slice(start, end))
    else this.#answerOrDefer(connection, bytes, start, end)
  }

  /** The request stays in flight like a write, so it also waits for space like one. */
  #handleOutcomes(
    connection: ClientConnection,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void {
    if (connection.replyAccount.delaysWrite(this.#options))
      connection.flow.park(bytes.slice(start, end), 'replies')
    else if (isAnnounced(connection, OpCode.outcomes))
      this.#askOutcomes(connection, bytes, start, end)
    else this.#answerOrDefer(connection, bytes, start, end)
  }

  /** The request is parked while its reply is prepared, which may need values from files or from other members. */
  #handleHistory(
    connection: ClientConnection,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void {
    const isPreparing =
      this.#changes !== undefined &&
      isAuthenticatedEnough(connection, this.#options) &&
      this.#changes.delaysHistory(
        connection,
        readInt32(bytes, start + 4),
        this.#reader.reset(bytes, start + 8, end),
      )
    if (isPreparing) connection.flow.park(bytes.slice(start, end), 'history')
    else this.#answerOrDefer(connection, bytes, start, end)
  }

  #forgetDeferred(connection: ClientConnection, count: number): void {
    connection.requests.removeDeferred(count)
    this.#countDeferred(connection)
  }

  #countDeferred({ requests }: ClientConnection): void {
    const before = requests.blocked
    const now = requests.recountBlocked()
    this.deferredCount += now.count - before.count
    this.deferredBytes += now.bytes - before.bytes
  }

  /** Whether a write has to wait, because earlier reads that are still waiting must not see it. */
  #mustWait(connection: ClientConnection, type: number): boolean {
    const followsBarrier =
      connection.requests.barrierCount > 0 &&
      type !== OpCode.sync &&
      this.#host.authority.canWritesPassBarriers
    return followsBarrier || connection.replyAccount.delaysWrite(this.#options)
  }

  #write(
    connection: ClientConnection,
    type: number,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void {
    const reader = this.#reader.reset(bytes, start, end)
    const xid = reader.readInt()
    reader.readInt()
    if (this.#refuseUnauthenticated(connection, xid)) return
    const { keeper } = this.#reads
    const isRemoval = keeper.isRemoval(type, reader)
    if (isRemoval && keeper.isRemoving(connection))
      return connection.flow.park(bytes.slice(start, end), 'replies')
    const request = this.#ordered(connection, xid, type)
    this.#host.auditor?.requested(request, reader)
    try {
      this.#submit(request, reader)
    } catch (error) {
      if (!(error instanceof JuteError)) throw error
      if (type === OpCode.multi) this.#host.authority.fail(request, ErrorCode.MarshallingError)
      else {
        request.settled?.()
        connection.requests.withdraw(type, request.ordinal)
        return this.#refuseWrite(connection, bytes, start)
      }
    }
    if (isRemoval) keeper.removalSubmitted(connection)
    this.#unanswered?.add(request, bytes, start + 8, end)
  }

  /** @throws JuteError if the record cannot be decoded */
  #submit(request: OrderedRequest, reader: JuteReader): void {
    if (isSimulated())
      assertInvariant(!request.connection.flow.isHeld, 'a held connection submits nothing')
    const err = this.#reads.keeper.writeError(request.type, reader, request.connection.capabilities)
    if (err === ErrorCode.Ok) this.#host.authority.write(request, reader)
    else this.#host.authority.fail(request, err)
  }

  #ordered(connection: ClientConnection, xid: number, type: number): OrderedRequest {
    return {
      connection,
      session: connection.session!,
      xid,
      type,
      receivedAtMs: connection.requestedAtMs,
      submittedAtMs: this.#host.nowMs,
      timeMs: this.#host.wallMs,
      identities: connection.identities,
      ordinal: connection.requests.submit(type),
    }
  }

  #readLinearizably(connection: ClientConnection, bytes: Uint8Array): void {
    const xid = readInt32(bytes, 0)
    if (this.#refuseUnauthenticated(connection, xid)) return
    this.#linearizableReads.begin(this.#ordered(connection, xid, OpCode.linearizableRead), bytes)
  }

  /** This request has waited until all earlier requests of its connection were answered, so the deletion is planned on their result. */
  #handleDeleteSubtree(
    connection: ClientConnection,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void {
    if (!isAnnounced(connection, OpCode.deleteSubtree))
      return this.#answerOrDefer(connection, bytes, start, end)
    const xid = readInt32(bytes, start)
    if (this.#refuseUnauthenticated(connection, xid)) return
    const multi = this.#reads.subtrees.next(
      connection,
      xid,
      this.#reader.reset(bytes, start + 8, end),
    )
    const receivedAtMs = connection.requestedAtMs
    if (multi !== undefined) this.dispatch(connection, multi, 0, multi.length)
    else this.#host.requestAnswered(connection, { type: OpCode.deleteSubtree, xid, receivedAtMs })
  }

  #askOutcomes(connection: ClientConnection, bytes: Uint8Array, start: number, end: number): void {
    const reader = this.#reader.reset(bytes, start, end)
    const xid = reader.readInt()
    reader.readInt()
    if (this.#refuseUnauthenticated(connection, xid)) return
    const request = this.#ordered(connection, xid, OpCode.outcomes)
    this.#unanswered?.add(request, bytes, start + 8, end)
    this.#outcomes.ask(request, reader)
  }

  /**
   * Answers a rejected write in order, without using a zxid. The write was refused on a gateway connection, has waited too long, or is a
   * single operation that cannot be decoded. (A multi that cannot be decoded uses a zxid, in every version.)
   *
   * Compatibility: Apache ZooKeeper 3.8 logs an error transaction for a write that cannot be decoded. Quorate follows 3.9.
   */
  #refuseWrite(connection: ClientConnection, bytes: Uint8Array, start: number): void {
    const header = bytes.slice(start, start + 8)
    if (!connection.requests.hasInFlight)
      this.#answer(connection, header, 0, 8, connection.requestedAtMs)
    else this.#defer(connection, header)
  }

  #defer(
    connection: ClientConnection,
    bytes: Uint8Array,
    more: Partial<Pick<DeferredRequest, 'authErr' | 'saslReply' | 'answerBytes' | 'refusal'>> = {},
  ): void {
    const { answerBytes = 0 } = more
    connection.requests.defer({
      afterWrites: connection.requests.submittedCount,
      bytes,
      receivedAtMs: connection.requestedAtMs,
      ...more,
      answerBytes,
    })
    this.#countDeferred(connection)
  }

  #answer(
    connection: ClientConnection,
    bytes: Uint8Array,
    start: number,
    end: number,
    receivedAtMs: number,
  ): void {
    const reader = this.#reader.reset(bytes, start, end)
    const xid = reader.readInt()
    const type = reader.readInt()
    if (type !== OpCode.ping && this.#refuseUnauthenticated(connection, xid)) return
    if (this.#isOverdue(type, receivedAtMs)) this.#refuseOverdue(connection, xid)
    else if (this.#reads.keeper.hides(type)) this.#refuseUnknown(connection, xid, type)
    // A write comes here only if its gateway connection refuses all requests, or if it could not be decoded.
    else if (isWrite(type))
      connection.reply(
        xid,
        this.#host.lastZxid,
        refusalOf(connection) ?? ErrorCode.MarshallingError,
      )
    else if (
      !this.#reads.answer(connection, xid, type, reader) &&
      this.#changes?.answer(connection, xid, type, reader) !== true
    )
      this.#refuseUnknown(connection, xid, type)
    this.#host.requestAnswered(connection, { type, xid, receivedAtMs }, { bytes, start, end })
  }

  #answerOverLimit(
    connection: ClientConnection,
    header: Uint8Array,
    receivedAtMs: number,
    err: number,
  ): void {
    const xid = readInt32(header, 0)
    const type = readInt32(header, 4)
    connection.reply(xid, this.#host.lastZxid, err)
    this.#host.requestAnswered(connection, { type, xid, receivedAtMs })
  }

  /** Whether a request has waited so long that it is not worth executing, because its client has probably given up on it. */
  #isOverdue(type: number, receivedAtMs: number): boolean {
    return (
      this.#throttledOpWaitMs > 0 &&
      this.#host.nowMs - receivedAtMs > this.#throttledOpWaitMs &&
      type !== OpCode.ping &&
      type !== OpCode.closeSession
    )
  }

  #refuseOverdue(connection: ClientConnection, xid: number): void {
    this.throttledCount++
    connection.reply(xid, this.#host.lastZxid, ErrorCode.ThrottledOp)
  }

  /**
   * The identity takes effect on arrival, for all later requests, including a write that is checked while an earlier one is in flight. Only
   * the reply waits for earlier requests.
   */
  #authenticate(connection: ClientConnection, bytes: Uint8Array, start: number, end: number): void {
    const reader = this.#reader.reset(bytes, start, end)
    const xid = reader.readInt()
    reader.readInt()
    const authErr = this.#authError(connection, reader)
    if (authErr === ErrorCode.ThrottledOp)
      return connection.flow.park(bytes.slice(start, end), 'login')
    if (authErr !== ErrorCode.Ok) connection.flow.refuse()
    if (!connection.requests.hasInFlight) answerAuth(this.#host, connection, xid, authErr)
    else this.#defer(connection, bytes.slice(start, start + 8), { authErr })
  }

  #authError(connection: ClientConnection, reader: JuteReader): number {
    const login = (): number => authenticate(connection, reader, this.#options, this.#host.logins)
    return unlessMalformed(login) ?? ErrorCode.AuthFailed
  }

  /** Like an auth packet, a SASL token takes effect on arrival and is answered in order. */
  #evaluateSasl(connection: ClientConnection, bytes: Uint8Array, start: number, end: number): void {
    const saslReply = this.#sasl.evaluate(connection, this.#reader.reset(bytes, start + 8, end))
    if (saslReply === undefined) return connection.flow.park(bytes.slice(start, end), 'login')
    const xid = readInt32(bytes, start)
    const isRefused = saslReply.err !== ErrorCode.Ok
    const delayMs = isRefused
      ? (this.#options.sasl ?? this.#options.userSasl)?.refusalDelayMs
      : undefined
    if (isRefused) connection.flow.refuse()
    if (connection.requests.hasInFlight)
      this.#defer(connection, bytes.slice(start, start + 8), { saslReply })
    else if (delayMs === undefined) answerSasl(this.#host, connection, xid, saslReply)
    else
      this.#host.after(delayMs, () => {
        if (!connection.isClosed) answerSasl(this.#host, connection, xid, saslReply)
      })
  }

  #refuseUnauthenticated(connection: ClientConnection, xid: number): boolean {
    if (isAuthenticatedEnough(connection, this.#options)) return false
    connection.reply(xid, 0, ErrorCode.SessionClosedRequireSaslAuth)
    this.#host.drop(
      connection,
      'AUTH_REQUIRED',
      `The client sent a request before authenticating with ${this.#options.enforceAuthSchemes.join(' or ')}`,
    )
    return true
  }

  #refuseUnknown(connection: ClientConnection, xid: number, type: number): void {
    connection.reply(xid, Xid.notification, ErrorCode.Unimplemented)
    this.#host.drop(connection, 'UNKNOWN_OP', `Unknown request type ${type}`)
  }
}

/** The error with which all requests on a connection from a gateway are currently refused, if any. */
function refusalOf({ lane }: ClientConnection): number | undefined {
  return lane === undefined || lane.refusal === ErrorCode.Ok ? undefined : lane.refusal
}

function isPlainRead(type: number): boolean {
  const { paths, isKeeper } = operationOf(type)
  return paths === 'read' && !isKeeper
}
