/** A session over a raw connection. Requests can be pipelined, and notifications are recorded in the order of their arrival. */
import { openAcl } from '@quorate/protocol/client/acl'
import {
  createRequest,
  getDataResponse,
  pathRecord,
  pathWatchRequest,
  reconfigRequest,
  setDataRequest,
  watcherEvent,
  type WatcherEvent,
} from '@quorate/protocol/client/client-records'
import { replyHeader, replyHeaderLength } from '@quorate/protocol/client/connect-records'
import { errorName } from '@quorate/protocol/client/error-code'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { type Codec, decode, encode } from '@quorate/protocol/jute/codec'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { type Dial, newSession, RawClient } from './raw-client.ts'

export interface SessionStart extends Dial {
  readonly timeOut?: number
  readonly capabilities?: number
  /** The session to resume. */
  readonly sessionId?: SessionId
  readonly password?: Uint8Array
}

type NodeData = string | Uint8Array | null

export interface RawReply {
  readonly zxid: number
  readonly err: number
  /** The bytes after the header. */
  readonly body: Uint8Array
}

/** The connection was closed while a reply was awaited. */
export class ClosedError extends Error {
  override readonly name = 'ClosedError'
}

export class RawSession implements AsyncDisposable {
  readonly client: RawClient
  readonly sessionId: SessionId
  readonly password: Uint8Array
  readonly timeOut: number
  readonly notifications: WatcherEvent[] = []
  #xid = 0

  private constructor(
    client: RawClient,
    session: { readonly id: SessionId; readonly password: Uint8Array; readonly timeOut: number },
  ) {
    this.client = client
    this.sessionId = session.id
    this.password = session.password
    this.timeOut = session.timeOut
  }

  /** @throws Error when the server refuses the session or closes */
  static async open(port: number, start: SessionStart = {}): Promise<RawSession> {
    const client = await RawClient.connect(port, start)
    const request = newSession(start.timeOut ?? 30_000)
    const response = await client.handshake({
      ...request,
      ...(start.capabilities !== undefined && { capabilities: start.capabilities }),
      sessionId: start.sessionId ?? request.sessionId,
      passwd: start.password ?? request.passwd,
    })
    if (response === undefined || response.timeOut <= 0) {
      client.destroy()
      throw new Error(response === undefined ? 'closed at connect' : 'the session is refused')
    }
    return new RawSession(client, {
      id: response.sessionId,
      password: response.passwd ?? new Uint8Array(16),
      timeOut: response.timeOut,
    })
  }

  /** Sends a request without waiting for its reply. @returns its xid */
  send<Q>(type: OpCode, codec: Codec<Q>, request: Q): number {
    this.client.sendRequest(++this.#xid, type, encode(codec, request))
    return this.#xid
  }

  /**
   * The next reply. Notifications that precede it are recorded.
   * @throws ClosedError when the server has closed
   */
  async reply(timeoutMs?: number): Promise<RawReply & { readonly xid: number }> {
    for (;;) {
      const frame = await this.client.nextFrame(timeoutMs)
      if (frame === undefined) throw new ClosedError('the server closed the connection')
      const header = decode(replyHeader, frame)
      const body = frame.subarray(replyHeaderLength)
      if (header.xid !== Xid.notification) return { ...header, body }
      this.notifications.push(decode(watcherEvent, body))
    }
  }

  /** Sends a request and returns its reply, even if that is an error. */
  async call<Q>(type: OpCode, codec: Codec<Q>, request: Q): Promise<RawReply> {
    this.send(type, codec, request)
    return this.reply()
  }

  /** @throws Error for a reply with an error */
  async ask<Q, R>(type: OpCode, codec: Codec<Q>, request: Q, response: Codec<R>): Promise<R> {
    const { err, body } = await this.call(type, codec, request)
    if (err !== 0)
      throw new Error(`${JSON.stringify(request)} failed with ${errorName(err) ?? err}`)
    return decode(response, body)
  }

  sendCreate(path: string, data: NodeData = '', flags = 0): number {
    const bytes = typeof data === 'string' ? Buffer.from(data) : data
    return this.send(OpCode.create, createRequest, { path, data: bytes, acl: openAcl, flags })
  }

  create(path: string, data: NodeData = '', flags = 0): Promise<RawReply> {
    this.sendCreate(path, data, flags)
    return this.reply()
  }

  setData(path: string, data: string): Promise<RawReply> {
    return this.call(OpCode.setData, setDataRequest, { path, data: Buffer.from(data), version: -1 })
  }

  /** @returns the node's data, or the error code */
  async get(path: string): Promise<string | number> {
    const { err, body } = await this.call(OpCode.getData, pathWatchRequest, { path, watch: false })
    return err === 0 ? Buffer.from(decode(getDataResponse, body).data ?? []).toString() : err
  }

  sync(path: string): Promise<RawReply> {
    return this.call(OpCode.sync, pathRecord, { path })
  }

  /** Adds or changes the servers of these `server.N=…` lines. @returns the error code */
  async reconfigure(joiningServers: string): Promise<number> {
    const request = { joiningServers, leavingServers: null, newMembers: null, curConfigId: -1 }
    return (await this.call(OpCode.reconfig, reconfigRequest, request)).err
  }

  async ping(): Promise<RawReply> {
    this.client.sendRequest(Xid.ping, OpCode.ping)
    return this.reply()
  }

  /** Closes the session, and waits until the server has closed the connection. */
  async close(): Promise<void> {
    this.client.sendRequest(++this.#xid, OpCode.closeSession)
    await this.client.awaitClose(10_000)
    this.client.destroy()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  /** Drops the connection, and resumes the session on a new one. @throws Error as {@link open} does */
  moveTo(port: number): Promise<RawSession> {
    this.abandon()
    const { sessionId, password, timeOut } = this
    return RawSession.open(port, { sessionId, password, timeOut })
  }

  /** Drops the connection without closing the session. */
  abandon(): void {
    this.client.destroy()
  }
}
