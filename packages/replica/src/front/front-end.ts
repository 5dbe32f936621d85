/**
 * Owns a server's client connections, and all that concerns a socket rather than a tree: admission, batched output, the bounds for slow
 * clients, silence, session leases and statistics. Its backend executes the requests. That is a replica, or the gateway of a partitioned
 * server, whose lanes are in turn connections of each group's front end.
 *
 * 1. A connection's requests are admitted in order, and one that has to wait stays in its input.
 * 2. A client that does not read costs bounded memory: first its requests are no longer read, then it is disconnected.
 * 3. An event may wait for a later event-loop iteration, but not beyond the next reply of its connection.
 */
import { OpCode } from '@quorate/protocol/client/op-code'
import type { EventType } from '@quorate/protocol/client/watch-event'
import { readInt32 } from '@quorate/protocol/jute/bytes'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { AccessGate, type GatePorts } from '../access/access-gate.ts'
import { Admission, type AdmissionPorts, type Verdict } from '../admission/admission.ts'
import { largeBytes } from '../admission/traffic-meter.ts'
import { Queue } from '../collections/queue.ts'
import { TransientMap } from '../collections/transient-map.ts'
import { identifiesClickHouse } from '../keeper/clickhouse-errors.ts'
import { LongRequests } from '../keeper/long-requests.ts'
import type { ReplicaOptions } from '../replica-options.ts'
import type { AnsweredRequest } from '../monitoring/service-observer.ts'
import type { FrameVerdict } from './frame-splitter.ts'
import type { FrontConnection, FrontHost } from './front-connection.ts'
import type { FrontStats } from './front-stats.ts'
import { ReplyBuffers } from './reply-buffers.ts'
import type { RequestTracer } from './request-tracer.ts'
import type { Frame } from './request-view.ts'
import { type LeasePorts, ConnectionLeases } from '../sessions/connection-leases.ts'
import { SharedReplies } from './shared-replies.ts'
import { SilentConnections } from './silent-connections.ts'
import { thresholdDefaults, type Thresholds } from './thresholds.ts'
import { UnreadOutput } from './unread-output.ts'

/** A connection that holds less does not count against `queuedBytesTotalMax`. */
const countedBytesMin = 2_048

export type FrontOptions = Pick<
  ReplicaOptions,
  | 'tickTimeMs'
  | 'juteMaxBuffer'
  | 'queuedReplyBytesMax'
  | 'queuedBytesMax'
  | 'queuedBytesTotalMax'
  | 'observer'
  | 'memory'
  | 'audit'
  | 'thresholds'
>

export interface Backend<Connection>
  extends
    Omit<AdmissionPorts, 'counters' | 'memory' | 'gate' | 'audit' | 'thresholds'>,
    GatePorts,
    Pick<LeasePorts<Connection>, 'touch' | 'isInTerm' | 'confirmTouches' | 'drop'> {
  /** May count a watch twice. */
  watchCountOf(connection: Connection): number
  watchedPathsOf(connection: Connection): Iterable<Frame>
  /** Sends an event that was held until the client had a grant for it. */
  sendEvent(connection: Connection, type: EventType, path: Uint8Array): void
  /** The connection's waiting request may be offered again. */
  resume(connection: Connection): void
  /** The client has left more than `queuedReplyBytesMax` unread, so no more of its requests may be executed. */
  backlogBegan(connection: Connection): void
  backlogEnded(connection: Connection): void
  /** The client reads its backlog. So it is alive, although its pings are not read before it has it all. */
  backlogShrank(connection: Connection): void
  /** A held connection has buffered more than `queuedReplyBytesMax`. */
  holdOverflowed(connection: Connection): void
}

export class FrontEnd<Connection extends FrontConnection> implements FrontHost {
  readonly admission: Admission
  readonly gate: AccessGate
  readonly leases: ConnectionLeases<Connection>
  readonly buffers: ReplyBuffers = new ReplyBuffers()
  readonly replies: SharedReplies
  readonly stats: FrontStats
  readonly juteMaxBuffer: number
  readonly thresholds: Thresholds
  readonly tracer?: RequestTracer | undefined
  readonly #backend: Backend<Connection>
  readonly #options: FrontOptions
  /** A reload changes the value. */
  readonly #threshold: { readonly slowRequestMs: number }
  readonly #connections = new TransientMap<number, Connection>()
  readonly #unread: UnreadOutput<Connection>
  readonly #silent: SilentConnections<Connection>
  readonly #longRequests: LongRequests
  /** The connections with output that has not been flushed. */
  #dirty: Connection[] = []
  /** Those whose events wait for a later iteration. */
  readonly #postponed = new Queue<Connection>()
  /** The reads that {@link readAnswered} has yet to record. */
  #runConnection: Connection | undefined
  #runLatencyMs = 0
  #runCount = 0

  constructor(backend: Backend<Connection>, options: FrontOptions, stats: FrontStats) {
    this.#backend = backend
    this.#options = options
    this.stats = stats
    this.juteMaxBuffer = options.juteMaxBuffer
    this.thresholds = options.thresholds ?? thresholdDefaults
    // A gateway meters the clients of lanes, and reports their slow requests.
    this.#threshold = (backend.storedLimits && options.observer) ?? { slowRequestMs: Infinity }
    this.tracer = backend.storedLimits && options.observer?.tracer
    this.gate = new AccessGate(backend, stats.refusals, () => this.#unread.bytesMax / 2)
    this.admission = new Admission({
      ...backend,
      gate: this.gate,
      audit: options.audit,
      counters: stats.admissions,
      memory: options.memory,
      thresholds: this.thresholds,
    })
    this.leases = new ConnectionLeases({
      ...backend,
      queuedReplyBytesMax: options.queuedReplyBytesMax,
      drained: (connection) => this.drained(connection),
    })
    this.#unread = new UnreadOutput(options.queuedBytesTotalMax)
    this.replies = new SharedReplies(options.queuedBytesTotalMax / 32)
    this.#silent = new SilentConnections(options.tickTimeMs, this.nowMs)
    this.#longRequests = new LongRequests(options)
  }

  get nowMs(): number {
    return this.#backend.clock.nowMs
  }

  // Connections.

  open(connection: Connection): void {
    const { splitter } = connection
    const description = {
      connection,
      watchCountMax: () => this.#backend.watchCountOf(connection),
      watchedPaths: () => this.#backend.watchedPathsOf(connection),
    }
    connection.admitted = this.admission.open(description, () => this.#backend.resume(connection))
    this.#connections.set(connection.admitted.ordinal, connection)
    splitter.judgeLongFrame = (bytes, start, end) =>
      this.#judgeLongFrame(connection, { bytes, start, end })
  }

  has(connection: Connection): boolean {
    return this.#connections.get(connection.admitted.ordinal) === connection
  }

  [Symbol.iterator](): Iterator<Connection> {
    return this.#connections.values()
  }

  forget(connection: Connection): void {
    connection.flow.close()
    connection.releaseBodies()
    this.#connections.delete(connection.admitted.ordinal, connection)
    this.admission.close(connection.admitted)
    this.#longRequests.forget(connection.splitter)
    this.#unread.forget(connection)
  }

  /** Call it every half tick, before sessions are expired. */
  ticked(): void {
    this.#unread.bytesMax = this.#options.memory?.outputBytes ?? this.#unread.bytesMax
    for (const connection of this.#unread.takers())
      if (connection.flow.isBacklogged && connection.sessionId !== 0n && !connection.isClosed) {
        this.#backend.backlogShrank(connection)
        this.leases.heard(connection)
      }
    this.admission.ticked()
    this.releaseHeld()
    this.gate.ticked()
    this.replies.ticked()
  }

  /** Serves the clients that have regained access to what they watch. */
  releaseHeld(): void {
    for (const { ordinal } of this.gate.holders) this.release(this.#connections.get(ordinal)!)
  }

  release(connection: Connection): void {
    const due = this.gate.release(connection.admitted)
    if (due === undefined) return
    for (const { type, path } of due.events) this.#backend.sendEvent(connection, type, path)
    const reason = 'The client has regained access, and must read again what it watches'
    if (due.mustReconnect) this.#backend.drop(connection, 'ACCESS_REGAINED', reason)
  }

  /** Call it every half tick, with the connections whose pings arrive here. */
  dropSilent(connections: Iterable<Connection>): void {
    const reason = 'The client sent nothing for longer than its session timeout'
    for (const connection of this.#silent.find(connections, this.nowMs))
      this.#backend.drop(connection, 'CLIENT_SILENT', reason)
  }

  // Requests.

  /**
   * Offers the connection's next frame, `bytes[start, end)`. After `waits`, the backend offers it again when it is resumed.
   * @param log identifies the log to which a write goes
   */
  admit(connection: Connection, bytes: Uint8Array, start: number, end: number, log = 0): Verdict {
    const { admitted } = connection
    let verdict: Verdict = 'waits'
    if (connection.flow.phase !== 'new') {
      // Admission may refuse this very request. A lane's errors are for its gateway, which has a front end of its own.
      if (identifiesClickHouse(bytes, start, end) && connection.link.lane === undefined)
        connection.isClickHouse = connection.capabilities === undefined
      verdict = this.admission.admit(admitted, bytes, start, end, log)
    } else if (this.admission.admitHandshake(admitted, { bytes, start, end })) verdict = 'admitted'
    if (verdict === 'waits') return verdict
    connection.receivedCount++
    this.stats.receivedCount++
    return verdict
  }

  /**
   * The reply to a request or to the handshake has been written, with this zxid.
   * @param frame the request, if it is still at hand
   */
  answered(
    connection: Connection,
    request: AnsweredRequest & { readonly xid: number },
    zxid: Zxid,
    frame?: Frame,
  ): void {
    const { nowMs } = this
    const { type, xid } = request
    const latencyMs = nowMs - request.receivedAtMs
    this.stats.answered(type, latencyMs)
    connection.latency.record(latencyMs)
    connection.lastLatencyMs = latencyMs
    connection.lastResponseAtMs = nowMs
    connection.lastOperation = type
    connection.lastZxid = zxid
    if (xid >= 0) connection.lastCxid = xid
    if (type === OpCode.createSession) return
    this.stats.operations.record(type)
    this.admission.replied(connection.admitted, type, connection.takeReplyBytes(), frame)
    if (type === OpCode.auth || type === OpCode.sasl) this.release(connection)
    const isSlow = latencyMs >= this.#threshold.slowRequestMs
    this.tracer?.answered(connection, request, zxid, isSlow ? latencyMs : 0)
    if (isSlow) this.#options.observer!.requestSlow(connection, request, nowMs)
  }

  /**
   * Like {@link answered}, for a read that was answered as it arrived. Such reads of one chunk of input have the same latency, so they are
   * recorded together, by {@link endRun}.
   */
  readAnswered(
    connection: Connection,
    zxid: Zxid,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void {
    const xid = readInt32(bytes, start)
    const type = readInt32(bytes, start + 4)
    if (this.#runConnection !== connection || this.tracer?.samplesRead(connection, xid) === true) {
      this.endRun()
      const receivedAtMs = connection.requestedAtMs
      this.answered(connection, { type, xid, receivedAtMs }, zxid, { bytes, start, end })
      this.#runLatencyMs = connection.lastLatencyMs
      if (this.#runLatencyMs < this.#threshold.slowRequestMs) this.#runConnection = connection
      return
    }
    const { admitted } = connection
    const lengthBytes = connection.takeReplyBytes()
    const isSmall = lengthBytes < largeBytes && admitted.visitCount === 0
    this.#runCount++
    this.stats.operations.record(type)
    connection.lastOperation = type
    if (xid >= 0) connection.lastCxid = xid
    this.admission.replied(admitted, type, lengthBytes, isSmall ? undefined : { bytes, start, end })
  }

  endRun(): void {
    if (this.#runCount > 0) {
      this.stats.readsAnswered(this.#runLatencyMs, this.#runCount)
      this.#runConnection!.latency.record(this.#runLatencyMs, this.#runCount)
    }
    this.#runConnection = undefined
    this.#runCount = 0
  }

  // Output.

  get isFlushNeeded(): boolean {
    return this.#dirty.length > 0
  }

  /** Whether the unread output of all clients together exceeds the limit for a single client. */
  get isCongested(): boolean {
    return this.#unread.exceeds(this.#options.queuedBytesMax)
  }

  get isCrowded(): boolean {
    return this.#dirty.length + this.#postponed.length > this.thresholds.flushCountMax
  }

  outputAppeared(connection: Connection): void {
    this.#dirty.push(connection)
  }

  replyEnded(lengthBytes: number): void {
    this.stats.replied(lengthBytes)
  }

  eventSent(
    lengthBytes: number,
    { admitted }: Connection,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void {
    this.stats.eventCount++
    this.stats.eventBytes += lengthBytes
    this.admission.notified(admitted, bytes, start, end, lengthBytes)
  }

  outputGrew(connection: Connection): void {
    this.flush(connection)
    if (connection.bufferedBytes > this.#options.queuedReplyBytesMax)
      this.#backend.holdOverflowed(connection)
  }

  /** It may drop any connection, including this one. */
  flush(connection: Connection): void {
    connection.flush()
    if (this.tracer !== undefined && !connection.flow.isHeld) this.tracer.flushed(connection)
    if (this.#dirty.at(-1) === connection) this.#dirty.pop()
    this.#bound(connection)
  }

  /** Flushes all replies, and the events of some connections. */
  flushDue(): void {
    const dirty = this.#dirty
    if (dirty.length === 0) return
    this.#dirty = []
    let leftCount = this.#postponed.length > 0 ? 0 : this.thresholds.promptFlushCountMax
    for (const connection of dirty)
      if (connection.hasReply || leftCount-- > 0) this.flush(connection)
      else if (!connection.isPostponed) {
        connection.isPostponed = true
        this.#postponed.push(connection)
      }
    if (this.#postponed.length > 0) this.#backend.requestTurnEnd()
  }

  flushAll(): void {
    this.flushDue()
    this.#flushPostponed(Infinity)
  }

  /** Call it when the backend's `requestTurnEnd` is due. The replies to writes do not wait for the next slice of reads. */
  turnEnded(): void {
    this.flushDue()
    this.#flushPostponed(this.thresholds.flushCountMax)
    for (const { ordinal } of this.gate.takeExcess()) {
      const connection = this.#connections.get(ordinal)!
      const reason = 'Watches without a grant take too much memory, and this client has many'
      this.#backend.drop(connection, 'WATCH_LIMIT_REACHED', reason)
      connection.link.destroy?.()
    }
    this.admission.turnEnded()
  }

  /** The client has read everything that was queued for it. */
  drained(connection: Connection): void {
    const { flow, lease } = connection
    this.#unread.shrank(connection)
    if (connection.isClosed || !flow.isBacklogged || lease.withheldBytes > 0) return
    flow.endBacklog()
    this.#unread.forget(connection)
    this.#backend.backlogEnded(connection)
  }

  /** The connection's input or unread output has grown. It may drop any connection, including this one. */
  boundMemory(connection: Connection): void {
    if (connection.flow.isClosed) return
    const { queuedReplyBytesMax } = this.#options
    const bytes = Math.max(connection.memoryBytes, connection.link.queuedBytes)
    // A lane reports output that its gateway has, and counts, already.
    if (bytes <= queuedReplyBytesMax && (bytes <= countedBytesMin || connection.link.lane)) return
    this.#unread.grew(connection)
    for (let it = this.#unread.victim(); it !== undefined; it = this.#unread.victim())
      this.#dropSlow(it, `all clients together exceed the limit of ${this.#unread.bytesMax}`)
  }

  #judgeLongFrame(connection: Connection, arrived: Frame): FrameVerdict {
    if (!connection.isKeeperClient || connection.isClosed) return 'invalid'
    const problem = this.#longRequests.problemOf(connection.splitter, arrived)
    if (problem === undefined) return 'accept'
    const message = `${problem}. It fails with BadArguments, and the session continues. Use smaller batches in ClickHouse, or raise jute.maxbuffer on all servers.`
    const { logFields: fields } = connection
    this.#backend.report({ level: 'warn', code: 'FRAME_LENGTH', message, fields })
    return 'shorten'
  }

  #flushPostponed(countMax: number): void {
    for (let count = 0; this.#postponed.length > 0; count++) {
      if (count === countMax) return this.#backend.requestTurnEnd()
      const connection = this.#postponed.shift()!
      connection.isPostponed = false
      this.flush(connection)
    }
  }

  #bound(connection: Connection): void {
    const { link, flow, lease } = connection
    const queuedBytes = link.queuedBytes + lease.withheldBytes
    const { queuedReplyBytesMax, queuedBytesMax } = this.#options
    if (!flow.isClosed && queuedBytes > queuedBytesMax + flow.largeReplyBytes)
      this.#dropSlow(connection, `the limit is ${queuedBytesMax}`)
    else this.boundMemory(connection)
    if (queuedBytes <= queuedReplyBytesMax) return flow.forgetLargeReplies()
    if (flow.isClosed || flow.isBacklogged) return
    flow.beginBacklog()
    this.#backend.backlogBegan(connection)
  }

  #dropSlow(connection: Connection, limit: string): void {
    this.#unread.forget(connection)
    const { link, splitter } = connection
    const input =
      splitter.keptLength > link.queuedBytes
        ? `, and ${splitter.keptLength} bytes of its input are buffered`
        : ''
    const reason = `The client has not read ${link.queuedBytes} bytes of output${input}; ${limit}`
    this.#backend.drop(connection, 'PEER_DOES_NOT_READ', reason)
    connection.releaseBodies()
    link.destroy?.()
  }
}
