/**
 * Observes the socket of a real client, and gives the checkers the same observations as a simulated client does: requests with their xids,
 * replies with their zxids, watch events, and the session's connection to a server.
 *
 * 1. The tap only reads. The client receives the same bytes after the tap has reported them.
 * 2. A connection belongs to the session from the server's connect response until either side closes it.
 */
import { windowNotice } from '@quorate/protocol/client/bursts'
import { watcherEvent } from '@quorate/protocol/client/client-records'
import {
  connectRequest,
  connectResponse,
  replyHeaderLength,
} from '@quorate/protocol/client/connect-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { Xid } from '@quorate/protocol/client/op-code'
import { EventType } from '@quorate/protocol/client/watch-event'
import { decode } from '@quorate/protocol/jute/codec'
import { formatSessionId, type SessionId } from '@quorate/protocol/txn/zxid'
import type { ClientMoment } from '../history/observation.ts'
import type { Host } from '../host.ts'
import type { World } from '../world.ts'
import { FrameReader } from './frame-reader.ts'
import { type Answer, isWrite, OperationText } from './operation.ts'
import { readReplyHeader } from './operation-codec.ts'
import {
  decodeOutcomes,
  decodeReply,
  decodeRequest,
  type SentRequest,
} from './operation-decoder.ts'

export interface TapParts {
  readonly host: Host
  readonly server: string
  readonly connection: number
  observe: World['observe']
  /** Unanswered writes by xid, across all connections of the client. */
  readonly writes: Map<number, SentRequest>
}

const isUnknown = ({ state }: { readonly state: string }): boolean => state === 'unknown'

export class ConnectionTap {
  readonly #parts: TapParts
  readonly #sent = new FrameReader()
  readonly #received = new FrameReader()
  /** A FIFO queue for each xid, because requests with reserved xids can be answered ahead of others. */
  readonly #unanswered = new Map<number, SentRequest[]>()
  /** The writes that were open when each outcomes query was sent. A later query on another connection can be answered first. */
  readonly #writesByQuery = new WeakMap<SentRequest, ReadonlyMap<number, SentRequest>>()
  /** The session ID in the client's connect request. */
  #asked: SessionId | undefined
  #session: SessionId | undefined
  #isOver = false

  constructor(parts: TapParts) {
    this.#parts = parts
  }

  get isOver(): boolean {
    return this.#isOver
  }

  /** Whether the connection has a session, and the server's last frame is complete. */
  get isBetweenFrames(): boolean {
    return this.#session !== undefined && !this.#isOver && this.#received.keptLength === 0
  }

  sent(bytes: Uint8Array): void {
    for (const frame of this.#sent.push(bytes)) {
      if (this.#asked === undefined) this.#ask(decode(connectRequest, frame).sessionId)
      else this.#request(decodeRequest(frame))
    }
  }

  /**
   * Observes the frames and passes the bytes to the client. A client that is told of an unknown outcome may close the connection to ask
   * another server, and then reads no later frame. The bytes are therefore split after such a reply.
   */
  received(bytes: Uint8Array, deliver: (part: Uint8Array) => void): void {
    let start = 0
    let end = -this.#received.keptLength
    for (const frame of this.#received.push(bytes)) {
      if (this.#isOver) break
      end += 4 + frame.length
      if (this.#session === undefined) this.#welcome(frame)
      else if (this.#frame(frame, this.#session)?.outcomes?.some(isUnknown) === true) {
        deliver(bytes.subarray(start, end))
        start = end
      }
    }
    if (start < bytes.length) deliver(bytes.subarray(start))
  }

  /** Called when either side closes the connection. Only the first call has an effect. */
  closed(): void {
    if (this.#isOver) return
    this.#isOver = true
    if (this.#session === undefined) return
    this.#parts.host.note('lost its connection n%', this.#parts.connection)
    this.#parts.observe({ type: 'disconnected', ...this.#moment(this.#session) })
  }

  #ask(session: SessionId): void {
    const { server, observe } = this.#parts
    this.#asked = session
    if (session !== 0n)
      observe({ type: 'resumeAsked', ...this.#moment(session), server, isRealClient: true })
  }

  #request(request: SentRequest): void {
    const { host, connection, observe, writes } = this.#parts
    const { xid, operation } = request
    const session = this.#session
    const others = this.#unanswered.get(xid)
    if (others === undefined) this.#unanswered.set(xid, [request])
    else others.push(request)
    if (operation?.type === 'outcomes') this.#writesByQuery.set(request, new Map(writes))
    if (operation === undefined || session === undefined) return
    if (isWrite(operation)) writes.set(xid, request)
    host.note('sends request % %', xid, new OperationText(operation))
    observe({ type: 'invoked', client: host.name, session, connection, xid, operation })
  }

  #welcome(frame: Uint8Array): void {
    const { host, server, observe } = this.#parts
    const response = decode(connectResponse, frame)
    if (response.timeOut <= 0) {
      const session = this.#asked ?? (0n as SessionId)
      host.note(`session ${formatSessionId(session)} has ended`)
      this.#isOver = true
      const isReadOnly = response.readOnly === true
      observe({ type: 'refused', client: host.name, session, isReadOnly })
      return
    }
    this.#session = response.sessionId
    const isReadOnly = response.readOnly === true
    const kind = isReadOnly ? ', read-only' : ''
    host.note(`has session ${formatSessionId(response.sessionId)} with ${server}${kind}`)
    observe({
      type: 'connected',
      ...this.#moment(response.sessionId),
      server,
      timeoutMs: response.timeOut,
      isReadOnly,
    })
  }

  #frame(frame: Uint8Array, session: SessionId): Answer | undefined {
    const { host, connection, observe } = this.#parts
    const client = host.name
    const header = readReplyHeader(frame)
    const body = frame.subarray(replyHeaderLength)
    if (header.xid === Xid.notification) {
      const { type, path } = decode(watcherEvent, body)
      if (type === EventType.none) {
        observe({ type: 'heartbeatReceived', client })
        return undefined
      }
      host.note('receives event % % at %', type, path, header.zxid)
      const event = type as EventType
      observe({ type: 'notified', client, session, connection, event, path, zxid: header.zxid })
      return undefined
    }
    if (header.xid === Xid.changes) {
      host.note('receives a page of changes')
      return undefined
    }
    if (header.xid === Xid.window) {
      host.note('may have % unanswered writes', decode(windowNotice, body))
      observe({ type: 'heartbeatReceived', client })
      return undefined
    }
    const request = this.#unanswered.get(header.xid)?.shift()
    if (header.xid === Xid.auth) {
      if (header.err === ErrorCode.Ok && this.#unanswered.get(Xid.auth)?.length === 0)
        observe({ type: 'loggedIn', client })
      return undefined
    }
    host.note('receives reply % at % with result %', header.xid, header.zxid, header.err)
    this.#parts.writes.delete(header.xid)
    const isOk = request !== undefined && header.err === ErrorCode.Ok
    const answer = isOk ? this.#answer(request, body) : {}
    observe({
      type: 'replied',
      client,
      session,
      connection,
      xid: header.xid,
      zxid: header.zxid,
      err: header.err,
      operation: request?.operation,
      answer,
    })
    return answer
  }

  #answer(request: SentRequest, body: Uint8Array): Answer {
    const { operation } = request
    if (operation?.type !== 'outcomes') return decodeReply(request, body)
    const { writes, host } = this.#parts
    const outcomes = decodeOutcomes(body, this.#writesByQuery.get(request)!)
    for (const { xid, state } of outcomes) host.note('learns that % is %', xid, state)
    // If any outcome is still open, the client may ask about all these writes again, on this server or another.
    const hasUnknown = outcomes.some(({ state }) => state === 'unknown' || state === 'undecided')
    if (!hasUnknown) for (const { xid } of outcomes) writes.delete(xid)
    return { outcomes }
  }

  #moment(session: SessionId): ClientMoment {
    const { host, connection } = this.#parts
    return { client: host.name, session, connection }
  }
}
