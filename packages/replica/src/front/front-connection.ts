/**
 * What the front end keeps for one client connection: its link, its input, the output that it has yet to send, and its statistics. Each
 * backend extends it, and writes replies straight into the output.
 *
 * 1. Frames are sent in the order in which they are written.
 * 2. Nothing is sent while the connection is held (ADR 38), or before its lease allows it (ADR 54).
 */
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import { watcherEvent } from '@quorate/protocol/client/client-records'
import { burstWritesMax, windowNotice } from '@quorate/protocol/client/bursts'
import { Capability, moveNotice, type MoveNotice } from '@quorate/protocol/client/connect-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { Xid } from '@quorate/protocol/client/op-code'
import { EventType, KeeperState } from '@quorate/protocol/client/watch-event'
import { writeInt32, writeLong } from '@quorate/protocol/jute/bytes'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { formatSessionId, type SessionId, type Zxid } from '@quorate/protocol/txn/zxid'
import type { Identity } from '@quorate/tree/acl/identity'
import type { AccessGate } from '../access/access-gate.ts'
import type { AdmittedClient } from '../admission/admitted-client.ts'
import type { ClientLink, ReplicaReport } from '../driver-port.ts'
import { substituteErrors } from '../keeper/clickhouse-errors.ts'
import type { ConnectionView } from '../monitoring/inspection.ts'
import { Latency } from '../monitoring/latency.ts'
import { FlowControl } from './flow-control.ts'
import { FrameSplitter } from './frame-splitter.ts'
import { ReplyAccount } from './reply-account.ts'
import type { ReplyBuffers } from './reply-buffers.ts'
import type { RequestTracer } from './request-tracer.ts'
import { ConnectionLease, type ConnectionLeases } from '../sessions/connection-leases.ts'
import { type SharedBody, UnreadBodies } from './shared-replies.ts'
import type { Thresholds } from './thresholds.ts'

/** What a connection needs of its front end. */
export interface FrontHost {
  readonly buffers: ReplyBuffers
  readonly juteMaxBuffer: number
  readonly nowMs: number
  /** Whether many connections have unflushed output. */
  readonly isCrowded: boolean
  readonly thresholds: Thresholds
  readonly gate: AccessGate
  readonly tracer?: RequestTracer | undefined
  readonly leases: ConnectionLeases<FrontConnection>
  /** The connection has output, which must be flushed before the event-loop iteration ends. */
  outputAppeared(connection: FrontConnection): void
  replyEnded(lengthBytes: number): void
  /** The buffered output is large enough to be flushed now. */
  outputGrew(connection: FrontConnection): void
  /** `bytes[start, end)` is the event's path. */
  eventSent(
    lengthBytes: number,
    connection: FrontConnection,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void
}

const noBytes = new Uint8Array(0)
/** The part of a shared body that a link has encrypted, and not sent yet. */
const encryptedBytesMax = 65_536

export abstract class FrontConnection implements ConnectionView {
  abstract readonly session: { readonly timeoutMs: number } | undefined
  abstract readonly sessionId: SessionId
  abstract readonly sessionTimeoutMs: number
  abstract readonly identities: readonly Identity[]
  /** Undefined unless the client is Quorate's. */
  abstract readonly capabilities: number | undefined
  /** Whether the client has read Keeper's flags. */
  abstract readonly isKeeperClient: boolean
  abstract readonly outstandingCount: number
  abstract readonly isClosed: boolean
  /** The driver's link, or a wrapper around it. */
  link: ClientLink
  readonly splitter: FrameSplitter
  readonly establishedAtMs: number
  readonly latency: Latency = new Latency()
  /** Whether input is being read and, if not, why. */
  readonly flow: FlowControl = new FlowControl(this)
  readonly lease: ConnectionLease = new ConnectionLease()
  readonly replyAccount: ReplyAccount = new ReplyAccount()
  /** Its state in admission. It is set when the connection is accepted. */
  admitted!: AdmittedClient
  /** When the last input arrived, on the monotonic clock. Its requests may be processed later. */
  receivedAtMs: number
  receivedCount = 0
  sentCount = 0
  lastOperation: number | undefined
  /** −1 before the first request, and after {@link resetStats}. */
  lastCxid = -1
  lastZxid: Zxid = -1
  lastResponseAtMs = 0
  lastLatencyMs = 0
  /** Whether its unflushed output has a reply, and whether it waits for a later iteration. */
  hasReply = false
  isPostponed = false
  /** Whether the client is sent only the error codes that ClickHouse knows. */
  isClickHouse = false
  /** The unanswered writes that the client was last allowed. A gateway assumes this first value for each of its lanes. */
  writesMax: number = burstWritesMax
  readonly #host: FrontHost
  readonly #thresholds: Thresholds
  readonly #out: JuteWriter
  #isDirty = false
  #lastFlushBytes = 0
  #flushedBytes = 0
  #replyStart = 0
  #replyBytes = 0
  /** The end of the current reply, if that is shared. */
  #ending: { readonly body: SharedBody; readonly length: number } | undefined
  #unreadBodies: UnreadBodies | undefined

  constructor(link: ClientLink, host: FrontHost) {
    this.link = link
    this.#host = host
    this.#thresholds = host.thresholds
    this.splitter = new FrameSplitter(host.juteMaxBuffer, host.buffers)
    this.establishedAtMs = this.receivedAtMs = host.nowMs
    this.#out = new JuteWriter(0, host.buffers)
    this.#out.bytes = noBytes
  }

  get remoteAddress(): string {
    return this.link.remoteAddress
  }

  get remotePort(): number {
    return this.link.remotePort
  }

  get isReading(): boolean {
    return this.flow.expectsInput
  }

  get isInputPaused(): boolean {
    return this.flow.isInputPaused
  }

  /** When the latency of the next request began. It leaves out a wait that an administrator's limit has imposed. */
  get requestedAtMs(): number {
    return Math.max(this.receivedAtMs, this.admitted.limitedUntilMs)
  }

  /** All output that the client has read, or that the operating system has accepted for it. */
  get takenBytes(): number {
    return this.#flushedBytes - this.link.queuedBytes - this.lease.withheldBytes
  }

  /** What the connection holds of unread output and buffered input. A shared body is divided among its readers. */
  get memoryBytes(): number {
    const { link, lease, splitter } = this
    const savedBytes = this.#unreadBodies?.savedBytes(this.takenBytes) ?? 0
    const copiedBytes = savedBytes > 0 && link.isEncrypted === true ? encryptedBytesMax : 0
    const inputBytes = splitter.bytes.length + (this.flow.parkedRequest?.length ?? 0)
    return link.queuedBytes + lease.withheldBytes - savedBytes + copiedBytes + inputBytes
  }

  /** The size of the current reply so far, without its header. */
  get bodyBytes(): number {
    return this.#out.position - this.#replyStart - 20 + (this.#ending?.length ?? 0)
  }

  /** Output that has not been flushed. */
  get bufferedBytes(): number {
    return this.#out.position
  }

  /** The fields that identify the connection in log messages. */
  get logFields(): Readonly<Record<string, unknown>> {
    const remote = `${this.remoteAddress}:${this.remotePort}`
    return this.sessionId === 0n
      ? { remote }
      : { remote, sessionId: formatSessionId(this.sessionId) }
  }

  get gate(): AccessGate {
    return this.#host.gate
  }

  /** Whether the grants let the client read the node. */
  isGranted(path: string | Uint8Array): boolean {
    return this.gate.mayRead(this.admitted, path)
  }

  resetStats(): void {
    this.receivedCount = 0
    this.sentCount = 0
    this.latency.reset()
    this.lastOperation = undefined
    this.lastCxid = -1
    this.lastZxid = -1
    this.lastLatencyMs = 0
    this.lastResponseAtMs = 0
  }

  /** The output, for whole frames that the caller counts itself. */
  output(expectedBytes: number = this.#lastFlushBytes): JuteWriter {
    const out = this.#out
    if (out.bytes === noBytes) out.bytes = this.#host.buffers.takeFirst(expectedBytes)
    if (!this.#isDirty) {
      this.#isDirty = true
      this.#host.outputAppeared(this)
    }
    return out
  }

  /** Starts a frame; the caller writes its body to the returned writer and then calls {@link endFrame}. */
  beginFrame(): JuteWriter {
    const out = this.output()
    this.#replyStart = out.reserve(4)
    return out
  }

  endFrame(): void {
    writeInt32(this.#out.bytes, this.#replyStart, this.#out.position - this.#replyStart - 4)
  }

  /** Starts a reply: its frame and header. {@link endReply} ends it, or {@link failReply} turns it into an error. */
  beginReply(xid: number, zxid: Zxid, err: number): JuteWriter {
    const out = this.beginFrame()
    const at = out.reserve(16)
    writeInt32(out.bytes, at, xid)
    writeLong(out.bytes, at + 4, zxid)
    writeInt32(out.bytes, at + 12, err)
    return out
  }

  /** Discards the body of the current reply and sets its error code. */
  failReply(err: number): void {
    const out = this.#out
    out.position = this.#replyStart + 20
    writeInt32(out.bytes, this.#replyStart + 16, err)
  }

  /** Completes the current reply with this body, less some bytes at its end. {@link endReply} must follow. */
  endWith(body: SharedBody, omittedBytes = 0): void {
    const length = body.bytes.length - omittedBytes
    const { isHeld, isClosed } = this.flow
    if (length >= this.#thresholds.sharedBytesMin && this.link.writeShared && !isHeld && !isClosed)
      this.#ending = { body, length }
    else this.#out.writeBytes(body.bytes, 0, length)
  }

  /**
   * Call it when the body of the current reply is complete, if the body may contain error codes.
   * @param type the OpCode of the request
   */
  adaptErrors(type?: number): void {
    if (this.isClickHouse)
      substituteErrors(this.#out.bytes, this.#replyStart + 4, this.#out.position, type)
  }

  endReply(): void {
    this.#host.tracer?.replied(this.#out.bytes, this.#replyStart + 4, this.#out.position)
    this.adaptErrors()
    if (this.#ending !== undefined) return this.#sendShared(this.#ending.body, this.#ending.length)
    this.endFrame()
    this.countReply(this.#out.position - this.#replyStart)
    this.flushIfLong()
  }

  /** Ends a reply that is an event for the path `bytes[start, end)`. */
  endEvent(bytes: Uint8Array, start: number, end: number): void {
    this.endFrame()
    this.countEvent(this.#out.position - this.#replyStart, bytes, start, end)
    this.flushIfLong()
  }

  /** @param lengthBytes with the frame's length prefix */
  countReply(lengthBytes: number): void {
    this.sentCount++
    this.#replyBytes += lengthBytes
    if (this.isPostponed && !this.hasReply) this.#host.outputAppeared(this)
    this.hasReply = true
    this.#host.replyEnded(lengthBytes - 4)
  }

  countEvent(lengthBytes: number, bytes: Uint8Array, start: number, end: number): void {
    this.sentCount++
    this.#host.eventSent(lengthBytes, this, bytes, start, end)
    this.#host.replyEnded(lengthBytes - 4)
  }

  flushIfLong(): void {
    const { position } = this.#out
    if (position <= this.#thresholds.crowdedBytesMax) return
    if (position > this.#thresholds.gatheredBytesMax || this.#host.isCrowded)
      this.#host.outputGrew(this)
  }

  /** The size of the replies since the last call, without events. */
  takeReplyBytes(): number {
    const lengthBytes = this.#replyBytes
    this.#replyBytes = 0
    return lengthBytes
  }

  /** Removes the unfinished reply from the output and returns it without its length, to be sent later by {@link sendFrame}. */
  takeReply(): Uint8Array {
    const out = this.#out
    const frame = out.bytes.slice(this.#replyStart + 4, out.position)
    out.position = this.#replyStart
    return frame
  }

  sendFrame(frame: Uint8Array): void {
    this.beginFrame().writeBytes(frame, 0, frame.length)
    this.endReply()
  }

  reply(xid: number, zxid: Zxid, err: number): void {
    this.beginReply(xid, zxid, err)
    this.endReply()
  }

  /**
   * Shows that the server is alive to a client whose pings wait behind delayed requests. Apache ZooKeeper's clients accept a reply to a ping
   * at any time. Quorate's client would take that as proof that its last ping has arrived, so it gets an event without a type.
   */
  sendHeartbeat(): void {
    if (this.capabilities === undefined) return this.reply(Xid.ping, -1, ErrorCode.Ok)
    const event = { type: EventType.none, state: KeeperState.syncConnected, path: '/' }
    watcherEvent.encode(this.beginReply(Xid.notification, -1, ErrorCode.Ok), event)
    this.endReply()
  }

  /** Asks the client to continue its session on another server. A held connection gets the notice when it resumes. */
  askToMove(notice: MoveNotice): void {
    moveNotice.encode(this.beginReply(Xid.move, -1, ErrorCode.Ok), notice)
    this.endReply()
    this.flush()
  }

  /** Notifies the client if it may now have more or fewer unanswered writes. */
  offerWrites(writesMax: number): void {
    if (writesMax === this.writesMax || ((this.capabilities ?? 0) & Capability.bursts) === 0) return
    if (this.sessionId === 0n || this.isClosed) return
    this.writesMax = writesMax
    windowNotice.encode(this.beginReply(Xid.window, -1, ErrorCode.Ok), writesMax)
    this.endReply()
    this.flush()
  }

  /** Writes the buffered output to the link, unless the connection is held. */
  flush(): void {
    if (!this.#isDirty || this.flow.isHeld) return
    this.#isDirty = this.hasReply = false
    const out = this.#out
    if (this.flow.isClosed || out.position === 0) {
      out.clear()
      return
    }
    this.#lastFlushBytes = out.position
    this.#flushedBytes += out.position
    const isGone = this.#host.leases.write(this, out.bytes, out.position)
    if (isGone) this.#host.buffers.give(out.bytes)
    out.bytes = noBytes
    out.clear()
  }

  /** Flushes and closes; nothing is read or written afterwards. */
  protected closeLink(ending?: 'asked'): void {
    if (this.flow.isClosed) return
    this.flush()
    // Unconfirmed output is sent only if its last reply tells the client that it cannot go on.
    const isFinal = ending === 'asked' || this.flow.phase === 'refused'
    this.lease.release(isFinal && !this.flow.isHeld ? this.link : undefined)
    this.flow.close()
    this.link.close(ending)
  }

  /** The connection has ended, so its part of each shared body passes to the other readers. */
  releaseBodies(): void {
    this.#unreadBodies?.savedBytes(Infinity)
  }

  #sendShared(body: SharedBody, length: number): void {
    const lengthBytes = 20 + this.bodyBytes
    this.#ending = undefined
    writeInt32(this.#out.bytes, this.#replyStart, lengthBytes - 4)
    this.countReply(lengthBytes)
    this.flush()
    this.lease.writeShared(this.link, body.bytes.subarray(0, length))
    this.#unreadBodies ??= new UnreadBodies()
    this.#unreadBodies.add(body, this.#flushedBytes, (this.#flushedBytes += length))
    this.#host.outputGrew(this)
  }
}

/** The log line for a connection that the server closes. */
export function dropReport(
  { logFields }: FrontConnection,
  code: LogCode,
  reason: string,
): ReplicaReport {
  return { level: 'warn', code, message: `${reason}. Closing the connection.`, fields: logFields }
}
