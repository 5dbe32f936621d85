/**
 * Keeps each connection's replies in request order. A request that waits for a quorum's confirmation can complete after later writes.
 *
 * 1. A reply is sent only after all replies of its connection that have a lower ordinal, and each request is answered once.
 * 2. A reply that is ready early is encoded and queued, so it shows the state of that moment. A waiting read is executed when it is next.
 */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { readLong } from '@quorate/protocol/jute/bytes'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { ClientConnection } from './client-connection.ts'
import type { OrderedRequest } from '../requests/write.ts'

interface HeldAnswer {
  readonly request: OrderedRequest
  /** A complete frame, or a function that writes the reply. */
  readonly answer: Uint8Array | (() => void)
}

export class ReplyOrder {
  /** The number of replies that wait for an earlier reply, over all connections. */
  heldCount = 0
  /** The total size of the waiting replies that are already encoded. */
  heldBytes = 0
  readonly #answered: (request: OrderedRequest) => void
  readonly #close: (connection: ClientConnection) => void
  readonly #reconfigAnswered: ((connection: ClientConnection) => void) | undefined
  /** The replies that wait for an earlier one, by request ordinal, for the few connections that have any. */
  readonly #heldByConnection = new Map<ClientConnection, Map<number, HeldAnswer>>()

  /**
   * @param answered called after each reply
   * @param close closes a connection after the reply to its closeSession
   * @param reconfigAnswered called before the result of a reconfiguration can reach the link
   */
  constructor(
    answered: (request: OrderedRequest) => void,
    close = (connection: ClientConnection): void => connection.close('asked'),
    reconfigAnswered?: (connection: ClientConnection) => void,
  ) {
    this.#reconfigAnswered = reconfigAnswered
    this.#close = close
    this.#answered = answered
  }

  /** Ends the reply to `request` that the caller has begun. The caller must not begin a reply on a closed connection. */
  end(request: OrderedRequest): void {
    const { connection } = request
    if (request.type === OpCode.reconfig) this.#reconfigAnswered?.(connection)
    if (connection.isClosed) this.#count(request)
    else if (request.ordinal === connection.requests.answeredCount + 1) {
      connection.endReply()
      this.#count(request)
      this.#release(connection)
    } else this.#hold(request, connection.takeReply())
  }

  /** Calls `answer` when the request is next in order, possibly at once. It is not called if the connection closes first. */
  ready(request: OrderedRequest, answer: () => void): void {
    const { connection } = request
    if (connection.isClosed) this.#count(request)
    else if (request.ordinal === connection.requests.answeredCount + 1) {
      answer()
      this.#count(request)
      this.#release(connection)
    } else this.#hold(request, answer)
  }

  /** Answers a closeSession in order, and then closes its connection. */
  replyToClose(request: OrderedRequest, tree: { readonly lastZxid: Zxid }): void {
    const { connection } = request
    this.ready(request, () => {
      connection.reply(request.xid, tree.lastZxid, ErrorCode.Ok)
      this.#close(connection)
    })
  }

  /** Whether the request's reply is ready, and only waits for earlier ones. */
  hasAnswer({ connection, ordinal }: OrderedRequest): boolean {
    return this.#heldByConnection.get(connection)?.has(ordinal) === true
  }

  /** Discards the queued replies of a closed connection. */
  forget(connection: ClientConnection): void {
    for (const { answer } of this.#heldByConnection.get(connection)?.values() ?? [])
      this.#countHeld(answer, -1)
    this.#heldByConnection.delete(connection)
  }

  #hold(request: OrderedRequest, answer: HeldAnswer['answer']): void {
    const held = this.#heldByConnection.get(request.connection) ?? new Map<number, HeldAnswer>()
    assertInvariant(
      request.ordinal > request.connection.requests.answeredCount && !held.has(request.ordinal),
      'each request is answered once',
      request.ordinal,
    )
    this.#heldByConnection.set(request.connection, held.set(request.ordinal, { request, answer }))
    this.#countHeld(answer, 1)
    if (typeof answer !== 'function') request.zxid = readLong(answer, 4)
  }

  #countHeld(answer: HeldAnswer['answer'], change: 1 | -1): void {
    this.heldCount += change
    if (typeof answer !== 'function') this.heldBytes += change * answer.length
  }

  #release(connection: ClientConnection): void {
    if (this.heldCount === 0) return
    const held = this.#heldByConnection.get(connection)
    if (held === undefined) return
    while (!connection.isClosed) {
      const next = held.get(connection.requests.answeredCount + 1)
      if (next === undefined) return
      held.delete(next.request.ordinal)
      this.#countHeld(next.answer, -1)
      if (held.size === 0) this.#heldByConnection.delete(connection)
      if (typeof next.answer === 'function') next.answer()
      else connection.sendFrame(next.answer)
      this.#count(next.request)
    }
  }

  #count(request: OrderedRequest): void {
    const { flow, requests } = request.connection
    assertInvariant(
      request.ordinal === requests.answeredCount + 1 || flow.isClosed,
      'replies are sent in request order',
      request.ordinal,
      requests.answeredCount,
    )
    requests.answered(request.type)
    this.#answered(request)
  }
}
