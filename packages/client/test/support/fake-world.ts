/**
 * A `World` without sockets or timers. The test opens links, supplies the server's replies and advances the clock. Nothing
 * happens by itself, so every run is the same.
 */
import { setImmediate as microtasksDone } from 'node:timers/promises'
import { watcherEvent } from '@quorate/protocol/client/client-records'
import {
  Capability,
  connectRequest,
  type ConnectRequest,
  connectResponse,
  type OutcomeTerms,
  replyHeader,
  requestHeader,
} from '@quorate/protocol/client/connect-records'
import { type Codec, encode } from '@quorate/protocol/jute/codec'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { ownSessionXidMin } from '@quorate/protocol/client/xid-ranges'
import { frame, FrameReader } from '../../../../harness/frames.ts'
import type { Alarm, Clock, Link, LinkListener, ServerAddress, World } from '../../src/index.ts'

/** A request as the server sees it. */
export interface SeenRequest {
  readonly xid: number
  readonly type: number
  body<T>(codec: Codec<T>): T
}

export interface Reply {
  readonly zxid?: number
  readonly err?: number
  readonly body?: Uint8Array
}

export interface GrantedSession {
  readonly id?: bigint
  readonly timeOut?: number
  readonly readOnly?: boolean
  readonly capabilities?: number
  /** Set for a server that reports the outcomes of writes. */
  readonly outcomes?: OutcomeTerms
}

/** The server's end of a link. */
export class FakeLink implements Link {
  readonly server: ServerAddress
  readonly writes: Uint8Array[] = []
  isClosed = false
  readonly #listener: LinkListener
  readonly #reader = new FrameReader()
  readonly #unread: Uint8Array[] = []

  constructor(server: ServerAddress, listener: LinkListener) {
    this.server = server
    this.#listener = listener
  }

  send(bytes: Uint8Array): void {
    this.writes.push(bytes)
    this.#unread.push(...this.#reader.push(bytes))
  }

  close(): void {
    this.isClosed = true
  }

  /** The connection is made. */
  connect(): void {
    this.#listener.opened()
  }

  /** The connection is made; returns the client's connect request. */
  open(): ConnectRequest {
    this.#listener.opened()
    return connectRequest.decode(readerOf(this.#unread.shift()!))
  }

  /** Opens the link and takes the session. */
  accept(session: GrantedSession = {}): ConnectRequest {
    const request = this.open()
    this.grant(session)
    return request
  }

  /** Answers the connect request of an open link. */
  grant(session: GrantedSession = {}): void {
    const { outcomes } = session
    const id = (session.id ?? 0x1234n) as SessionId
    this.receive(
      frame(
        encode(connectResponse, {
          protocolVersion: 0,
          timeOut: session.timeOut ?? 30_000,
          sessionId: id,
          passwd: new Uint8Array(16).fill(7),
          readOnly: session.readOnly ?? false,
          ...(outcomes === undefined
            ? session.capabilities === undefined
              ? {}
              : { capabilities: session.capabilities }
            : { capabilities: Capability.outcomes | (session.capabilities ?? 0), outcomes }),
        }),
      ),
    )
  }

  /** The requests received since the last call. */
  requests(): readonly SeenRequest[] {
    return this.#unread
      .splice(0)
      .map(readerOf)
      .map((reader) => {
        const { xid, type } = requestHeader.decode(reader)
        return { xid, type, body: (codec) => codec.decode(reader) }
      })
  }

  reply(xid: number, { zxid = 0, err = 0, body = new Uint8Array(0) }: Reply = {}): void {
    this.receive(replyFrame(xid, { zxid, err, body }))
  }

  event(type: number, path: string, zxid = -1): void {
    this.receive(eventFrame(type, path, zxid))
  }

  receive(...frames: readonly Uint8Array[]): void {
    this.#listener.received(Buffer.concat(frames))
  }

  break(cause?: unknown): void {
    this.isClosed = true
    this.#listener.closed(cause)
  }
}

function readerOf(body: Uint8Array): JuteReader {
  return new JuteReader(new Uint8Array(body))
}

export class FakeWorld implements World {
  readonly links: FakeLink[] = []
  readonly warnings: Error[] = []
  readonly warn = (error: Error): void => void this.warnings.push(error)
  readonly random: { next(): number } = { next: () => 0.5 }
  readonly transport = {
    dial: (server: ServerAddress, listener: LinkListener): Link => {
      const link = new FakeLink(server, listener)
      this.links.push(link)
      return link
    },
  }
  readonly clock: Clock = {
    nowMs: () => this.#nowMs,
    wakeAfter: (delayMs, wake) => this.#wakeAfter(delayMs, wake),
    afterTurn: (run) => void this.#turns.push(run),
  }
  #nowMs = 1000
  #turns: (() => void)[] = []
  readonly #alarms = new Set<{ readonly atMs: number; readonly wake: () => void }>()

  get lastLink(): FakeLink {
    return this.links.at(-1)!
  }

  get alarmCount(): number {
    return this.#alarms.size
  }

  /** Connects the client, and accepts its session. */
  async connect(zk: { connect(): void }, session?: GrantedSession): Promise<void> {
    zk.connect()
    await this.accept(session)
  }

  /** Accepts the session on the last link, and lets the client react. */
  async accept(session?: GrantedSession): Promise<void> {
    this.lastLink.accept(session)
    await this.settle()
  }

  /** Lets the client send, and returns the requests that are new on the last link. */
  async sentRequests(): Promise<readonly SeenRequest[]> {
    await this.settle()
    return this.lastLink.requests()
  }

  /** Replies on the last link, and lets the client react. */
  async reply(xid: number, reply?: Reply): Promise<void> {
    this.lastLink.reply(xid, reply)
    await this.settle()
  }

  /** Lets the client send, and replies to the first new request. */
  async replyToNext(reply: Reply): Promise<void> {
    const [request] = await this.sentRequests()
    this.lastLink.reply(request.xid, reply)
  }

  /** Breaks the last link, and gives the client time to dial again. */
  async dropConnection(redialMs: number): Promise<void> {
    this.lastLink.break()
    await this.advance(redialMs)
  }

  /** Advances the clock until the client has an open link. */
  async untilRedialled(): Promise<void> {
    while (this.lastLink.isClosed) await this.advance(50)
  }

  /** Drops the connection, and lets the next server reject the session. A renewing client has dialled again when this resolves. */
  async loseSession(redialMs = 100): Promise<void> {
    await this.dropConnection(redialMs)
    await this.accept({ id: 0n, timeOut: 0 })
  }

  /** Ends the session of a renewing client, and grants it a new one. */
  async replaceSession(session: GrantedSession): Promise<void> {
    await this.loseSession()
    await this.accept(session)
  }

  /** Runs all pending callbacks and promises. */
  async settle(): Promise<void> {
    do {
      await microtasksDone()
      const turns = this.#turns
      this.#turns = []
      for (const run of turns) run()
      await microtasksDone()
    } while (this.#turns.length > 0)
  }

  /** Moves the clock from alarm to alarm. */
  async advance(ms: number): Promise<void> {
    const endMs = this.#nowMs + ms
    for (;;) {
      const next = [...this.#alarms].toSorted((a, b) => a.atMs - b.atMs)[0]
      if (next === undefined || next.atMs > endMs) break
      this.#nowMs = Math.max(this.#nowMs, next.atMs)
      this.#alarms.delete(next)
      next.wake()
      await this.settle()
    }
    this.#nowMs = endMs
    await this.settle()
  }

  /** Simulates a pause of the process: time passes, but no timer fires. */
  stall(ms: number): void {
    this.#nowMs += ms
  }

  /**
   * One event-loop iteration of a process that works in synchronous steps: timers, input, the step, and then what the first two deferred.
   */
  step(ms: number, input: () => void): void {
    for (const alarm of [...this.#alarms].toSorted((a, b) => a.atMs - b.atMs))
      if (alarm.atMs <= this.#nowMs && this.#alarms.delete(alarm)) alarm.wake()
    input()
    this.stall(ms)
    for (const run of this.#turns.splice(0)) run()
  }

  #wakeAfter(delayMs: number, wake: () => void): Alarm {
    const alarm = { atMs: this.#nowMs + delayMs, wake }
    this.#alarms.add(alarm)
    return { cancel: () => void this.#alarms.delete(alarm) }
  }
}

export function typesOf(requests: readonly SeenRequest[]): readonly number[] {
  return requests.map(({ type }) => type)
}

export function replyFrame(xid: number, { zxid = 0, err = 0, body }: Reply): Uint8Array {
  return frame(Buffer.concat([encode(replyHeader, { xid, zxid, err }), body ?? new Uint8Array(0)]))
}

export function eventFrame(type: number, path: string, zxid = -1): Uint8Array {
  return replyFrame(-1, { zxid, body: encode(watcherEvent, { type, state: 3, path }) })
}

/** The xid of a client's `n`th request, counting from 1. */
export function nthXid(n: number): number {
  return ownSessionXidMin + n
}
