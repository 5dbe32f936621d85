/**
 * A protocol-level client. It keeps a session alive, reconnects after a lost connection, and sends its workload's requests. It reports
 * everything that it sends and receives, and leaves all checks to the checkers.
 *
 * 1. Xids increase across all connections of a session, so a session and an xid identify a request.
 * 2. A request interrupted by a disconnect is never resent. With `usesExtensions`, the client asks for its outcome.
 * 3. The client tries the servers in its own order, and resumes its session on each.
 * 4. A session that only a read-only server knows is abandoned when the client leaves that server.
 */
import { watcherEvent } from '@quorate/protocol/client/client-records'
import {
  Capability,
  connectRequest,
  connectResponse,
  type ConnectResponse,
  replyHeaderLength,
} from '@quorate/protocol/client/connect-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { Xid } from '@quorate/protocol/client/op-code'
import { EventType } from '@quorate/protocol/client/watch-event'
import { decode, encode } from '@quorate/protocol/jute/codec'
import { formatSessionId, type SessionId, type Zxid } from '@quorate/protocol/txn/zxid'
import type { Host } from '../host.ts'
import type { Prng } from '../prng.ts'
import type { Appointment } from '../scheduler.ts'
import type { Workload } from '../workload/workload.ts'
import { usPerMs, type World } from '../world.ts'
import type { ClientEndpoint, ClientNetwork } from './client-network.ts'
import type { ClientProcess, ClientSettings } from './client-process.ts'
import { ClientWatches } from './client-watches.ts'
import { FrameReader } from './frame-reader.ts'
import { LostWrites, type Unanswered } from './lost-writes.ts'
import { type Answer, isLinearizable, type Operation, OperationText } from './operation.ts'
import { decodeAnswer, encodeOperation, framed, readReplyHeader } from './operation-codec.ts'

interface Link {
  readonly server: string
  readonly endpoint: ClientEndpoint
  readonly frames: FrameReader
  /** Outstanding requests in the order sent, which is the order in which they must be answered. */
  readonly unanswered: Unanswered[]
  /** The last zxid that the server has reported on this connection. */
  zxid: Zxid
  /** The session that the server created or resumed. Undefined until the connect response arrives. */
  session: SessionId | undefined
  isReadOnly: boolean
  /** Whether the server supports linearizable reads. */
  hasLinearizableReads: boolean
}

/** The longest time that the client stays connected to a read-only server. */
const readOnlyStayMs = 1_000

const noSession = 0n as SessionId
const extensions = Capability.outcomes | Capability.outcomeProofs
const operationCapabilities = Capability.linearizableReads | Capability.subtreeDeletes

export class SimulatedClient implements ClientProcess {
  readonly host: Host
  isResting = false
  /** Whether it waits as long for a handshake as for a reply. */
  isPatient = false
  readonly #world: World
  readonly #network: ClientNetwork
  readonly #random: Prng
  readonly #settings: ClientSettings
  readonly #workload: Workload
  readonly #watches = new ClientWatches()
  readonly #lostWrites = new LostWrites()
  #session: SessionId = noSession
  #password = new Uint8Array(16)
  #timeoutMs: number
  #lastZxid: Zxid = 0
  /**
   * The zxid for setWatches. As in stock clients, only replies advance it: after one watch event, another of the same transaction may still
   * be missing.
   */
  #answeredZxid: Zxid = 0
  #lastXid = 0
  #heardAtUs = 0
  #sentAtUs = 0
  /** The servers, in the order in which the client tries them. */
  readonly #servers: readonly string[]
  #nextServer = 0
  /** Whether the session was created by a read-only server. */
  #isReadOnlySession = false
  #link: Link | undefined
  #thinking: Appointment | undefined
  #watching: Appointment | undefined
  #isStopping = false

  constructor(
    host: Host,
    parts: {
      readonly world: World
      readonly network: ClientNetwork
      readonly settings: ClientSettings
      readonly workload: Workload
    },
  ) {
    this.host = host
    this.#world = parts.world
    this.#network = parts.network
    this.#random = parts.world.random.fork(`client ${host.name}`)
    this.#settings = parts.settings
    this.#workload = parts.workload
    this.#timeoutMs = parts.settings.sessionTimeoutMs
    this.#servers = this.#random.shuffled(parts.settings.servers)
  }

  get isIdle(): boolean {
    return (this.#link?.unanswered.length ?? 0) === 0
  }

  /** The negotiated session timeout, or else the requested one. */
  get timeoutMs(): number {
    return this.#timeoutMs
  }

  start(): void {
    this.host.powerOn()
    this.#forgetSession()
    this.#lastZxid = 0
    this.#answeredZxid = 0
    this.#link = undefined
    this.#later(this.#random.below(50), 'dials', () => this.#dial())
  }

  stop(): void {
    this.#isStopping = true
  }

  prompt(): void {
    const link = this.#link
    if (link?.session === undefined || this.#isStopping || this.#session === noSession) return
    if (this.isResting || this.#isFull(link)) return
    const operation = this.#workload.next(this.host.name)
    if (operation !== undefined) this.#ask(link, operation)
  }

  /** Sends a request outside the workload. Returns its xid, or undefined if the client has no connected session. */
  ask(operation: Operation): number | undefined {
    const link = this.#link
    if (link?.session === undefined || this.#session === noSession) return undefined
    this.#ask(link, operation)
    return this.#lastXid
  }

  /** Closes the connection without waiting for replies, and resumes the session on the next server. */
  reconnect(): void {
    const link = this.#link
    if (link?.session === undefined) return
    link.endpoint.close()
    this.#disconnected(link, 'it moves to another server')
  }

  /** Makes the next connection go to the present server, as with a load balancer that pins clients. */
  stay(): void {
    if (this.#link !== undefined) this.#nextServer = this.#servers.indexOf(this.#link.server)
  }

  /** If the session is at `from`, resumes it at `to` without naming a zxid, like a process that was given only its ID and password. */
  handOver({ from, to }: Readonly<Record<'from' | 'to', string>>): void {
    const link = this.#link
    if (link?.session !== this.#session || link.server !== from || link.isReadOnly) return
    link.endpoint.close()
    this.#disconnected(link, 'it hands its session over', to)
  }

  /** When its pause ends, the client pings its server instead of leaving it, as if its clock had stopped during a suspend. */
  overlookPause(): void {
    this.host.firstOnResume('overlooks its pause', () => {
      this.#heardAtUs = this.host.nowUs
      if (this.#link !== undefined) this.#watchOver(this.#link)
    })
  }

  kill(losesPower: boolean): void {
    const link = this.#link
    if (link?.session !== undefined)
      this.#world.observe({ type: 'disconnected', ...this.#moment(link) })
    this.#thinking?.cancel()
    this.#thinking = undefined
    this.#network.processEnded(this.host, losesPower)
    this.host.endProcess(losesPower)
    this.#link = undefined
  }

  /** @param target the server of a {@link handOver} */
  #dial(target?: string): void {
    const server = target ?? this.#servers[this.#nextServer++ % this.#servers.length]!
    const endpoint = this.#network.dial(this.host, server, {
      opened: () => {
        const session = this.#session
        if (session !== noSession)
          this.#world.observe({ type: 'resumeAsked', ...this.#moment(link), session, server })
        endpoint.send(framed(this.#connectRequest(target !== undefined)))
      },
      failed: (cause) => this.#disconnected(link, cause),
    })
    const link: Link = {
      server,
      endpoint,
      frames: new FrameReader(),
      unanswered: [],
      zxid: 0,
      session: undefined,
      isReadOnly: false,
      hasLinearizableReads: false,
    }
    endpoint.handler = {
      received: (bytes) => this.#received(link, bytes),
      drained: () => {},
      closed: (cause) => this.#disconnected(link, cause),
    }
    this.#link = link
    this.#heardAtUs = this.host.nowUs
    this.#sentAtUs = this.host.nowUs
    this.#watchOver(link)
  }

  #connectRequest(isHandedOver: boolean): Uint8Array {
    return encode(connectRequest, {
      protocolVersion: 0,
      lastZxidSeen: isHandedOver ? 0 : this.#lastZxid,
      timeOut: this.#settings.sessionTimeoutMs,
      sessionId: this.#session,
      passwd: this.#password,
      readOnly: this.#settings.acceptsReadOnly && !isHandedOver,
      capabilities: operationCapabilities | (this.#settings.usesExtensions ? extensions : 0),
    })
  }

  #received(link: Link, bytes: Uint8Array): void {
    if (link !== this.#link) return
    this.#heardAtUs = this.host.nowUs
    for (const frame of link.frames.push(bytes)) {
      if (link !== this.#link) return
      if (link.session !== undefined) this.#frame(link, frame)
      else this.#welcome(link, decode(connectResponse, frame))
    }
  }

  #welcome(link: Link, response: ConnectResponse): void {
    if (response.timeOut <= 0) {
      this.#world.observe({
        type: 'refused',
        client: this.host.name,
        session: this.#session,
        isReadOnly: response.readOnly === true,
      })
      this.host.note(`session ${formatSessionId(this.#session)} has ended`)
      this.#forgetSession()
      return
    }
    link.session = response.sessionId
    link.isReadOnly = response.readOnly === true
    const capabilities = response.capabilities ?? 0
    link.hasLinearizableReads = (capabilities & Capability.linearizableReads) !== 0
    this.#isReadOnlySession = link.isReadOnly && this.#session !== response.sessionId
    this.#session = response.sessionId
    this.#password = response.passwd?.slice() ?? new Uint8Array(16)
    this.#timeoutMs = response.timeOut
    const kind = link.isReadOnly ? ', read-only' : ''
    this.host.note(`has session ${formatSessionId(this.#session)} with ${link.server}${kind}`)
    this.#world.observe({
      type: 'connected',
      ...this.#moment(link),
      server: link.server,
      timeoutMs: this.#timeoutMs,
      isReadOnly: link.isReadOnly,
    })
    if (link.isReadOnly)
      this.#later(readOnlyStayMs, 'looks for another server', () => this.#leave(link))
    const opening = this.#isStopping ? [] : [...(this.#workload.opening?.() ?? [])]
    // Some stock clients log in before they restore their watches, and others afterwards.
    if (opening.length > 0 && this.#random.chance(0.5)) this.#ask(link, opening.shift()!)
    const relativeZxid = this.#answeredZxid
    for (const watches of this.#watches.packets(this.#settings.splitsSetWatches === true))
      this.#send(link, Xid.setWatches, { type: 'setWatches', relativeZxid, watches })
    link.zxid = response.outcomes?.zxid ?? 0
    const query = response.outcomes && this.#lostWrites.query(this.#session)
    if (query !== undefined) this.#ask(link, query)
    for (const operation of opening) this.#ask(link, operation)
    this.#watchOver(link)
    this.#think()
  }

  #frame(link: Link, frame: Uint8Array): void {
    const header = readReplyHeader(frame)
    const body = frame.subarray(replyHeaderLength)
    if (header.zxid > this.#lastZxid) this.#lastZxid = header.zxid
    if (header.xid === Xid.notification) {
      const { type, path } = decode(watcherEvent, body)
      if (type === EventType.none) return
      this.#watches.notified(type as EventType, path)
      this.host.note('receives event % % at %', type, path, header.zxid)
      this.#world.observe({
        type: 'notified',
        client: this.host.name,
        session: link.session ?? noSession,
        connection: link.endpoint.connection,
        event: type as EventType,
        path,
        zxid: header.zxid,
      })
      return
    }
    this.#answeredZxid = Math.max(this.#answeredZxid, header.zxid)
    link.zxid = Math.max(link.zxid, header.zxid)
    const operation = takeUnanswered(link, header.xid)
    const isOk = header.err === ErrorCode.Ok
    const answer = operation !== undefined && isOk ? this.#decode(operation, body) : {}
    this.host.note('receives reply % at % with result %', header.xid, header.zxid, header.err)
    this.#world.observe({
      type: 'replied',
      client: this.host.name,
      session: link.session ?? noSession,
      connection: link.endpoint.connection,
      xid: header.xid,
      zxid: header.zxid,
      err: header.err,
      operation,
      answer,
    })
    if (operation === undefined) return
    // A refused `exists` sets no watch.
    if (isOk || header.err === ErrorCode.NoNode) this.#watches.answered(operation, isOk)
    this.#workload.answered(operation, header.err, answer)
    if (operation.type === 'closeSession') this.#forgetSession()
    this.#think()
  }

  #decode(operation: Operation, body: Uint8Array): Answer {
    if (operation.type === 'outcomes') return this.#lostWrites.answered(body)
    return decodeAnswer(operation, body)
  }

  /** Schedules the next operation. */
  #think(): void {
    if (this.#thinking !== undefined || this.#isStopping) return
    const { burstChance, thinkMostMs } = this.#settings
    const delayMs = this.#random.chance(burstChance) ? 0 : this.#random.below(thinkMostMs)
    this.#thinking = this.#later(delayMs, 'thinks', () => {
      this.#thinking = undefined
      const link = this.#link
      if (link?.session === undefined || this.#isStopping || this.#session === noSession) return
      this.prompt()
      if (!this.#isFull(link)) this.#think()
    })
  }

  /** Pings do not count: with a short timeout and a busy server, one is nearly always in flight. */
  #isFull({ unanswered }: Link): boolean {
    const { depthMax } = this.#settings
    if (unanswered.length < depthMax) return false
    return unanswered.filter(({ xid }) => xid !== Xid.ping).length >= depthMax
  }

  /** Sends the operation. A linearizable read becomes an ordinary read if the server does not support it. */
  #ask(link: Link, operation: Operation): void {
    // A read-only server does not announce this operation.
    if (operation.type === 'deleteSubtree' && link.isReadOnly) return
    if (!isLinearizable(operation) || link.hasLinearizableReads)
      this.#send(link, ++this.#lastXid, operation)
    else this.#send(link, ++this.#lastXid, { ...operation, isLinearizable: false } as Operation)
  }

  #send(link: Link, xid: number, operation: Operation): void {
    link.unanswered.push({ xid, operation, after: link.zxid })
    this.host.note('sends request % %', xid, new OperationText(operation))
    // The fields are listed one by one, because spreading into a non-empty object costs as much as running a checker.
    this.#world.observe({
      type: 'invoked',
      client: this.host.name,
      session: link.session ?? noSession,
      connection: link.endpoint.connection,
      xid,
      operation,
    })
    this.#sentAtUs = this.host.nowUs
    link.endpoint.send(encodeOperation(xid, operation))
  }

  /** Like a stock client, pings after sending nothing for a third of the timeout, and disconnects if the server stays silent. */
  #watchOver(link: Link): void {
    this.#watching?.cancel()
    if (link !== this.#link) return
    const { nowUs } = this.host
    const leaveAtUs = this.#heardAtUs + this.#patienceMs(link) * usPerMs
    if (nowUs >= leaveAtUs) return this.#leave(link)
    const idleUsMax = link.session === undefined ? Infinity : (this.#timeoutMs / 3) * usPerMs
    if (nowUs >= this.#sentAtUs + idleUsMax) this.#send(link, Xid.ping, { type: 'ping' })
    const delayMs = Math.ceil((Math.min(leaveAtUs, this.#sentAtUs + idleUsMax) - nowUs) / usPerMs)
    this.#watching = this.#later(delayMs, 'checks its session', () => this.#watchOver(link))
  }

  /** How long a server may be silent. During the session handshake, each server gets an equal share of the timeout. */
  #patienceMs({ session }: Link): number {
    return session === undefined && !this.isPatient
      ? Math.max(150, this.#timeoutMs / this.#servers.length)
      : (this.#timeoutMs * 2) / 3
  }

  #leave(link: Link): void {
    if (link !== this.#link) return
    link.endpoint.close()
    const why = link.isReadOnly ? 'the server is read-only' : 'the server is silent'
    this.#disconnected(link, why)
  }

  #disconnected(link: Link, cause: string, target?: string): void {
    if (link !== this.#link) return
    this.#link = undefined
    this.host.note(`lost its connection: ${cause}`)
    if (link.session !== undefined)
      this.#world.observe({ type: 'disconnected', ...this.#moment(link) })
    if (link.session !== undefined && link.session === this.#session)
      this.#lostWrites.lost({ id: link.session, passwd: this.#password }, link.unanswered)
    if (this.#isReadOnlySession) this.#forgetSession()
    const delayMs = target === undefined ? this.#random.between(5, 200) : 0
    this.#later(delayMs, 'reconnects', () => this.#dial(target))
  }

  #forgetSession(): void {
    this.#session = noSession
    this.#isReadOnlySession = false
    this.#password = new Uint8Array(16)
    this.#lastXid = 0
    this.#watches.clear()
  }

  #moment(link: Link): { client: string; session: SessionId; connection: number } {
    return {
      client: this.host.name,
      session: link.session ?? noSession,
      connection: link.endpoint.connection,
    }
  }

  #later(delayMs: number, what: string, run: () => void): Appointment {
    return this.host.after(delayMs * usPerMs, 'timer', what, run)
  }
}

/** Removes and returns the outstanding operation with this xid. */
function takeUnanswered({ unanswered }: Link, xid: number): Operation | undefined {
  const at = unanswered.findIndex((request) => request.xid === xid)
  if (at < 0) return undefined
  const { operation } = unanswered[at]!
  unanswered.splice(at, 1)
  return operation
}
